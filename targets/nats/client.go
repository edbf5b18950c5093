package nats

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/errgroup"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/workloads"
)

// A client is each of the clients that it can be:
//
//	Register   a bucket; a compare-and-set replaces the revision that was read
//	Set        a subject for each element
//	Queue      a work queue, with a consumer for each queue
//	Log        a stream; a message's sequence is its offset
//
// It sends the requests of JetStream's API itself, each once: NATS' client repeats some.
type client struct {
	address string
	get     string // the request that reads a message: throughLeader or direct
	codec   harness.ValueCodec
	acks    *acknowledgments // nil outside a trial

	mu     sync.Mutex
	conn   *nats.Conn // nil until the first request
	closed bool
}

const (
	throughLeader = "STREAM.MSG.GET."
	direct        = "DIRECT.GET."
)

var (
	_ workloads.RegisterClient = (*client)(nil)
	_ workloads.SetClient      = (*client)(nil)
	_ workloads.QueueClient    = (*client)(nil)
	_ workloads.LogClient      = (*client)(nil)
)

// open is the Target's Open. It does not connect.
func (o Options) open(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
	if o.directReads {
		return &client{address: c.Address(node), get: direct, acks: acknowledgmentsOf(c)}, nil
	}
	return &client{address: c.Address(node), get: throughLeader, acks: acknowledgmentsOf(c)}, nil
}

// connection is to one server alone, and to no other that it names. One that is lost is made
// anew by the next request.
func (c *client) connection(ctx context.Context) (*nats.Conn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, nats.ErrConnectionClosed
	}
	if c.conn != nil && !c.conn.IsClosed() {
		return c.conn, nil
	}
	timeout := nats.DefaultTimeout
	if deadline, bounded := ctx.Deadline(); bounded {
		timeout = time.Until(deadline)
	}
	conn, err := nats.Connect("nats://"+c.address, nats.NoReconnect(), nats.IgnoreDiscoveredServers(), nats.Timeout(timeout),
		nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {})) // or it prints them
	if err == nil {
		c.conn = conn
	}
	return conn, err
}

// maxPayload leaves room for headers within the server's default max_payload of 1 MiB.
const maxPayload = 1023 << 10

// UsePayloads implements harness.PayloadClient. A set is read by subject, not by payload.
func (c *client) UsePayloads(workload string, codec harness.ValueCodec) error {
	c.codec = codec
	return capability.CheckPayloads(workload, codec, maxPayload, "register", "queue", "log")
}

func (c *client) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	if c.conn != nil {
		c.conn.Close()
	}
	return nil
}

// request sends a message, and returns the reply.
func (c *client) request(ctx context.Context, message *nats.Msg) (*nats.Msg, error) {
	conn, err := c.connection(ctx)
	if err != nil {
		return nil, harness.Definite(err) // nothing was sent
	}
	return conn.RequestMsgWithContext(ctx, message)
}

// An answer is what is used of the replies of JetStream's API.
type answer struct {
	Error    *jetstream.APIError `json:"error"`
	Sequence int64               `json:"seq"`
	Message  message             `json:"message"`
	Total    int                 `json:"total"` // subjects, of which State may have but the first
	State    struct {
		LastSequence int64          `json:"last_seq"`
		Subjects     map[string]int `json:"subjects"`
	} `json:"state"`
	Config struct {
		Replicas int `json:"num_replicas"`
	} `json:"config"`
	Cluster group `json:"cluster"`
}

type message struct {
	Sequence int64  `json:"seq"`
	Data     []byte `json:"data"`
	Header   []byte `json:"hdrs"`
}

// ask sends a request of JetStream's API; the body may be nil.
func (c *client) ask(ctx context.Context, request string, body map[string]any) (told answer, err error) {
	message, err := asking(request, body)
	if err != nil {
		return told, err
	}
	return c.tell(ctx, message)
}

func asking(request string, body map[string]any) (message *nats.Msg, err error) {
	message = &nats.Msg{Subject: "$JS.API." + request}
	if body != nil {
		message.Data, err = json.Marshal(body)
	}
	return message, err
}

// tell sends a message to whoever answers for JetStream.
func (c *client) tell(ctx context.Context, message *nats.Msg) (told answer, err error) {
	reply, err := c.request(ctx, message)
	if err == nil {
		told, err = parse(reply)
	}
	return told, outcome(err)
}

// parse reads an answer, or the error that it is.
func parse(reply *nats.Msg) (told answer, err error) {
	if err := json.Unmarshal(reply.Data, &told); err != nil {
		return told, fmt.Errorf("invalid JetStream reply %.100q: %w", reply.Data, err)
	}
	if told.Error != nil {
		return told, told.Error
	}
	return told, nil
}

// noMessage is the code of JetStream's error that a stream has no such message.
const noMessage = 10037

// outcome marks the error after which certainly nothing was done: no server was there to take the message.
// A refusal is not definite. Every server that believes that it leads receives an update, so the real leader
// may apply one that a deposed leader has refused.
func outcome(err error) error {
	if errors.Is(err, nats.ErrNoResponders) {
		return harness.Definite(err)
	}
	return err
}

func hasCode(err error, code jetstream.ErrorCode) bool {
	var refused *jetstream.APIError
	return errors.As(err, &refused) && refused.ErrorCode == code
}

// A stored message is one of a stream; the zero one is none.
type stored struct{ sequence, value int64 }

// message returns the one that the request describes.
func (c *client) message(ctx context.Context, stream string, which map[string]any) (stored, error) {
	get, err := asking(c.get+stream, which)
	if err != nil {
		return stored{}, err
	}
	reply, err := c.request(ctx, get)
	if err != nil {
		return stored{}, err
	}
	var m message
	switch status := reply.Header.Get("Status"); {
	case status == "404":
		return stored{}, nil
	case status != "":
		return stored{}, fmt.Errorf("get message: %s %s", status, reply.Header.Get("Description"))
	case c.get == direct:
		m.Data = reply.Data
		m.Sequence, err = strconv.ParseInt(reply.Header.Get("Nats-Sequence"), 10, 64)
	default:
		var told answer
		if told, err = parse(reply); hasCode(err, noMessage) {
			return stored{}, nil
		}
		m = told.Message
	}
	if err != nil {
		return stored{}, err
	}
	if reply.Header.Get(operationHeader) == deleteOperation || strings.Contains(string(m.Header), operationHeader+": "+deleteOperation) {
		return stored{}, nil
	}
	value, err := c.codec.Decode(string(m.Data))
	return stored{m.Sequence, value}, err
}

func subjectOf(key string) string { return "$KV.registers." + key }

func (c *client) last(ctx context.Context, key string) (stored, error) {
	return c.message(ctx, registers, map[string]any{"last_by_subj": subjectOf(key)})
}

func (c *client) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	last, err := c.last(ctx, key)
	return last.value, last.sequence > 0, err
}

func (c *client) Write(ctx context.Context, key string, value int64) error {
	_, err := c.publish(ctx, subjectOf(key), value, nil)
	return err
}

func (c *client) publish(ctx context.Context, subject string, value int64, header nats.Header) (sequence int64, err error) {
	told, err := c.tell(ctx, &nats.Msg{Subject: subject, Header: header, Data: []byte(c.codec.Encode(value))})
	return told.Sequence, err
}

// CompareAndSet replaces the revision that it has read. It never reports a mismatch: the read may be stale,
// and the leader also refuses while another update is under way, which may yet fail.
func (c *client) CompareAndSet(ctx context.Context, key string, old, new int64) (swapped bool, err error) {
	last, err := c.last(ctx, key)
	switch {
	case err != nil:
		return false, err
	case last.sequence == 0 || last.value != old:
		return false, harness.Definite(errors.New("read another value, which may be stale"))
	}
	_, err = c.publish(ctx, subjectOf(key), new, nats.Header{"Nats-Expected-Last-Subject-Sequence": {strconv.FormatInt(last.sequence, 10)}})
	return err == nil, err
}

func (c *client) Add(ctx context.Context, element int64) error {
	_, err := c.publish(ctx, fmt.Sprint(set, ".", element), element, nil)
	return err
}

// Elements asks the leader for the subjects of all messages.
func (c *client) Elements(ctx context.Context) ([]int64, error) {
	told, err := c.ask(ctx, "STREAM.INFO."+set, map[string]any{"subjects_filter": ">"})
	if err != nil {
		return nil, err
	}
	return told.elements()
}

func (a answer) elements() ([]int64, error) {
	if told := len(a.State.Subjects); told < a.Total { // and what a second answer has is of another time
		return nil, fmt.Errorf("the set has %d elements, but JetStream returns only %d per request; lower --duration or --rate", a.Total, told)
	}
	var elements []int64
	for subject := range a.State.Subjects {
		element, err := harness.ValueCodec{}.Decode(strings.TrimPrefix(subject, set+"."))
		if err != nil {
			return nil, err
		}
		elements = append(elements, element)
	}
	return elements, nil
}

func (c *client) Append(ctx context.Context, value int64) (offset int64, err error) {
	return c.publish(ctx, log, value, nil)
}

// Entries asks the leader where the log ends, and then for all messages at once. Of what is
// missing, each answer is the next message that is there.
func (c *client) Entries(ctx context.Context, from int64, most int) ([]workloads.Entry, error) {
	told, err := c.ask(ctx, "STREAM.INFO."+log, nil)
	if err != nil {
		return nil, err
	}
	var entries []workloads.Entry
	end := told.State.LastSequence + 1
	for next := max(from, 1); next < end && len(entries) < most; {
		begun := next
		got := make([]stored, min(int64(most-len(entries)), end-next))
		var gets errgroup.Group
		for i := range got {
			gets.Go(func() (err error) {
				got[i], err = c.message(ctx, log, map[string]any{"seq": begun + int64(i), "next_by_subj": log})
				return err
			})
		}
		if err := gets.Wait(); err != nil {
			return nil, err
		}
		for _, m := range got {
			if next <= m.sequence && m.sequence < end {
				entries = append(entries, workloads.Entry{Offset: m.sequence, Value: m.value})
				next = m.sequence + 1
			}
		}
		if next == begun { // whoever answers has no more
			break
		}
	}
	return entries, nil
}
