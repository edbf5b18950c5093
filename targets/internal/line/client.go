package line

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/workloads"
)

// maxHops bounds how many nodes a client asks for one operation. One redirect
// finds the primary; the others are for nodes that have just lost theirs.
const maxHops = 4

// A Client asks one node, and those that it is sent to. It is a
// client of the workloads register, set, counter, bank, unique-ids and log.
type Client struct {
	// Codec encodes registers. If it has a size, the nodes must accept a payload as the last
	// word of set and cas, and return it in place of the integer.
	Codec harness.ValueCodec

	node    cluster.Node
	cluster cluster.Cluster

	mu     sync.Mutex
	closed bool
	conns  map[cluster.Node]*Conn
}

// Open is a harness.Target's Open. It does not connect.
func Open(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
	return &Client{node: node, cluster: c, conns: map[cluster.Node]*Conn{}}, nil
}

// Ready returns nil once every node answers a ping.
func Ready(ctx context.Context, c cluster.Cluster) error {
	for _, node := range c.Nodes() {
		if err := ping(ctx, c, node); err != nil {
			return fmt.Errorf("%s: %w", node, err)
		}
	}
	return nil
}

func ping(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	_, err := Ask(ctx, c, node, "ping")
	return err
}

func (c *Client) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	return c.maybe(ctx, "value", "none", "get", key)
}

func (c *Client) Write(ctx context.Context, key string, value int64) error {
	return c.do(ctx, c.withValue(value, "set", key)...)
}

func (c *Client) CompareAndSet(ctx context.Context, key string, old, new int64) (swapped bool, err error) {
	reply, err := c.call(ctx, c.withValue(new, "cas", key, strconv.FormatInt(old, 10))...)
	switch {
	case err != nil:
		return false, err
	case len(reply) == 1 && reply[0] == "ok":
		return true, nil
	case len(reply) == 2 && reply[0] == "saw" && reply[1] == "none":
		return false, &workloads.Mismatch{}
	case reply[0] == "saw":
		value, err := c.Codec.Decode(strings.Join(reply[1:], " "))
		if err != nil {
			return false, err
		}
		return false, &workloads.Mismatch{Value: value, Found: true}
	}
	return false, unexpected(reply)
}

func (c *Client) Add(ctx context.Context, element int64) error {
	return c.do(ctx, "add", strconv.FormatInt(element, 10))
}

func (c *Client) Elements(ctx context.Context) ([]int64, error) {
	reply, err := c.call(ctx, "elements")
	switch {
	case err != nil:
		return nil, err
	case reply[0] != "elements":
		return nil, unexpected(reply)
	}
	return values(reply[1:])
}

// withValue appends a register's new value to a request.
func (c *Client) withValue(value int64, request ...string) []string {
	request = append(request, strconv.FormatInt(value, 10))
	if c.Codec.Size() > 0 {
		request = append(request, c.Codec.Encode(value))
	}
	return request
}

// values parses the words of a successful reply. Its error reports a corrupt read.
func values(words []string) ([]int64, error) {
	numbers, err := Numbers(words)
	if wrong, ok := errors.AsType[*strconv.NumError](err); ok {
		return nil, harness.Corrupt(wrong.Num)
	}
	return numbers, err
}

// do calls for an "ok".
func (c *Client) do(ctx context.Context, request ...string) error {
	reply, err := c.call(ctx, request...)
	if err == nil && (len(reply) != 1 || reply[0] != "ok") {
		err = unexpected(reply)
	}
	return err
}

// maybe calls for a number after the word yes, or else for the word no.
func (c *Client) maybe(ctx context.Context, yes, no string, request ...string) (number int64, found bool, err error) {
	reply, err := c.call(ctx, request...)
	switch {
	case err != nil:
		return 0, false, err
	case len(reply) == 1 && reply[0] == no:
		return 0, false, nil
	case reply[0] == yes:
		number, err = c.Codec.Decode(strings.Join(reply[1:], " "))
		return number, err == nil, err
	}
	return 0, false, unexpected(reply)
}

// call follows redirects. Each of them, as each refusal, says that nothing was
// done, so the outcome is that of the last node asked.
func (c *Client) call(ctx context.Context, request ...string) ([]string, error) {
	for i, word := range request {
		isPayload := i > 2 && word != "" && len(word) == c.Codec.Size()
		if !isPayload && !ValidWord(word) {
			return nil, harness.Definite(fmt.Errorf("key %.200q: want 1 to 128 visible ASCII characters", word))
		}
	}
	return c.Request(ctx, request...)
}

// Request is call without its check of the words, which must contain no white space.
func (c *Client) Request(ctx context.Context, request ...string) ([]string, error) {
	node := c.node
	for range maxHops {
		reply, err := c.ask(ctx, node, request)
		switch {
		case err != nil:
			return nil, fmt.Errorf("request to %s: %w", node, err)
		case reply[0] == "refused":
			return nil, harness.Definite(fmt.Errorf("%s: %s", node, strings.Join(reply, " ")))
		case reply[0] == "moved" && len(reply) == 2:
			node = reply[1]
			harness.ServedBy(ctx, node)
		default:
			return reply, nil
		}
	}
	return nil, harness.Definite(fmt.Errorf("redirected %d times, last to %s: the nodes disagree on the leader", maxHops, node))
}

func (c *Client) ask(ctx context.Context, node cluster.Node, request []string) ([]string, error) {
	conn, err := c.conn(ctx, node)
	if err != nil {
		return nil, err
	}
	reply, err := conn.Call(ctx, request...)
	if err != nil {
		c.mu.Lock()
		delete(c.conns, node)
		c.mu.Unlock()
		conn.Close()
	}
	return reply, err
}

func (c *Client) conn(ctx context.Context, node cluster.Node) (*Conn, error) {
	c.mu.Lock()
	conn, closed := c.conns[node], c.closed
	c.mu.Unlock()
	if closed {
		return nil, harness.Definite(net.ErrClosed)
	}
	if conn != nil {
		return conn, nil
	}
	if !slices.Contains(c.cluster.Nodes(), node) {
		return nil, harness.Definite(errors.New("no such node"))
	}
	conn, err := Dial(ctx, c.cluster, node)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		conn.Close()
		return nil, harness.Definite(net.ErrClosed)
	}
	c.conns[node] = conn
	return conn, nil
}

// Detach returns the connection to the client's own node, for a protocol that takes it over. Closing the client, or
// the next Detach, closes it.
func (c *Client) Detach(ctx context.Context) (*Conn, error) {
	conn, err := c.conn(ctx, c.node)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	const detached = "" // no node's name
	if previous := c.conns[detached]; previous != nil {
		previous.Close()
	}
	delete(c.conns, c.node)
	c.conns[detached] = conn
	return conn, nil
}

// Close makes a call that hangs return.
func (c *Client) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	for _, conn := range c.conns {
		conn.Close()
	}
	return nil
}

func unexpected(reply []string) error {
	return fmt.Errorf("unexpected reply %.100q", strings.Join(reply, " "))
}
