package target

import (
	"bufio"
	"context"
	"errors"
	"net"
	"sync"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/workloads"
)

var (
	errRefused = harness.Definite(errors.New("refused"))
	errUnknown = errors.New("the request timed out on the node")
)

// A client is a workloads.RegisterClient and a workloads.SetClient for one node. It connects on demand.
type client struct {
	cluster cluster.Cluster
	node    cluster.Node
	in      *bufio.Reader

	mu   sync.Mutex // Close may run during a call.
	conn net.Conn
}

func (c *client) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	conn := c.conn
	c.conn = nil
	if conn == nil {
		return nil
	}
	return conn.Close()
}

func (c *client) call(ctx context.Context, req request) ([]int64, error) {
	c.mu.Lock()
	conn := c.conn
	c.mu.Unlock()
	var out []byte
	if conn == nil {
		var err error
		if conn, err = c.cluster.Dial(ctx, c.cluster.Address(c.node)); err != nil {
			return nil, harness.Definite(err)
		}
		c.mu.Lock()
		c.conn = conn
		c.mu.Unlock()
		c.in, out = bufio.NewReader(conn), []byte{clientGreeting}
	}
	r, err := c.exchange(ctx, conn, appendFrame(out, req.encode()))
	switch {
	case err != nil:
		_ = c.Close()
		return nil, err
	case r.outcome == refused:
		return nil, errRefused
	case r.outcome != done:
		return nil, errUnknown
	}
	return r.values, nil
}

func (c *client) exchange(ctx context.Context, conn net.Conn, out []byte) (response, error) {
	deadline, _ := ctx.Deadline()
	if err := conn.SetDeadline(deadline); err != nil {
		return response{}, err
	}
	if _, err := conn.Write(out); err != nil {
		return response{}, err
	}
	frame, err := readFrame(c.in)
	if err != nil {
		return response{}, err
	}
	return decodeResponse(frame)
}

func (c *client) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	values, err := c.call(ctx, request{op: opRead, key: key})
	if len(values) == 0 {
		return 0, false, harness.Definite(err)
	}
	return values[0], true, nil
}

func (c *client) Write(ctx context.Context, key string, value int64) error {
	_, err := c.call(ctx, request{op: opWrite, key: key, value: value})
	return err
}

func (c *client) CompareAndSet(ctx context.Context, key string, old, value int64) (swapped bool, err error) {
	seen, err := c.call(ctx, request{op: opSwap, key: key, old: old, value: value})
	switch {
	case err != nil:
		return false, err
	case len(seen) == 0:
		return false, &workloads.Mismatch{}
	case seen[0] != old:
		return false, &workloads.Mismatch{Value: seen[0], Found: true}
	}
	return true, nil
}

func (c *client) Add(ctx context.Context, element int64) error {
	_, err := c.call(ctx, request{op: opAdd, value: element})
	return err
}

func (c *client) Elements(ctx context.Context) ([]int64, error) {
	elements, err := c.call(ctx, request{op: opElements})
	return elements, harness.Definite(err)
}
