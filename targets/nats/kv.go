package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/workloads"
)

// The kv and watch workloads use a bucket that keeps every revision, so that a watch must miss none. A revision is a
// sequence of its stream. A read reports that of its entry, but not the stream's.
const (
	keySubjects = "$KV.keys."
	// operationHeader marks a delete, which is a message too.
	operationHeader = "KV-Operation"
	deleteOperation = "DEL"
)

var _ workloads.WatchClient = (*client)(nil)

// keySubject has a token for each character, because a wildcard matches only whole tokens.
func keySubject(key string) string {
	return keySubjects + strings.Join(strings.Split(strings.ReplaceAll(key, ".", "="), ""), ".")
}

func subjectKey(subject string) string {
	return strings.NewReplacer(".", "", "=", ".").Replace(strings.TrimPrefix(subject, keySubjects))
}

func (c *client) GetKey(ctx context.Context, key string) (kv.Result, error) {
	last, err := c.message(ctx, keys, map[string]any{"last_by_subj": keySubject(key)})
	if err != nil || last.sequence == 0 {
		return kv.Result{}, err
	}
	return kv.Result{Entries: []kv.Entry{{Key: key, Value: last.value, Revision: last.sequence}}}, nil
}

func (c *client) PutKey(ctx context.Context, key string, value int64) (int64, error) {
	return c.publish(ctx, keySubject(key), value, nil)
}

func (c *client) DeleteKey(ctx context.Context, key string) (kv.Result, error) {
	return c.update(ctx, kv.Step{Kind: kv.Delete, Query: kv.Query{Key: key}}, nats.Header{})
}

func (c *client) update(ctx context.Context, step kv.Step, header nats.Header) (kv.Result, error) {
	message := &nats.Msg{Subject: keySubject(step.Key), Header: header}
	if step.Kind == kv.Delete {
		header.Set(operationHeader, deleteOperation)
	} else {
		message.Data = []byte(c.codec.Encode(step.Value))
	}
	told, err := c.tell(ctx, message)
	return kv.Result{Revision: told.Sequence, Count: kv.Uncounted}, err
}

// RunTxn supports the update of one key at an expected revision. A refusal is an error rather than a false condition,
// because the leader also refuses while another update is under way, which may yet fail.
func (c *client) RunTxn(ctx context.Context, txn kv.Txn) (kv.Result, error) {
	if len(txn.If) != 1 || txn.If[0].Test != kv.HasRevision || len(txn.Else) > 0 ||
		len(txn.Then) != 1 || txn.Then[0].Key != txn.If[0].Key || txn.Then[0].Kind != kv.Put && txn.Then[0].Kind != kv.Delete {
		return kv.Result{}, errors.ErrUnsupported
	}
	step, err := c.update(ctx, txn.Then[0], nats.Header{"Nats-Expected-Last-Subject-Sequence": {strconv.FormatInt(txn.If[0].Operand, 10)}})
	return kv.Result{Revision: step.Revision, Succeeded: true, Steps: []kv.Result{step}}, err
}

const (
	heartbeat = 500 * time.Millisecond
	// silence ends a watch, whose consumer may be gone with its server.
	silence = 4 * heartbeat
)

// A watch is the ordered consumer of NATS' KV watchers: a push consumer without acknowledgements, in the memory of one
// server. Like the library, it notices a lost message by the consumer's sequence, and a lost consumer by its
// heartbeats. Unlike the library, it then ends instead of resuming, so that the history shows that.
// It answers flow control once the earlier messages have been read, so the server waits for a slow watch.
type watch struct {
	client    *client
	conn      *nats.Conn
	messages  *nats.Subscription
	start     int64
	delivered uint64 // the consumer's sequence
	heard     time.Time
}

func (c *client) WatchKeys(ctx context.Context, query kv.Query) (kv.Stream, int64, error) {
	info, err := c.ask(ctx, "STREAM.INFO."+keys, nil)
	if err != nil {
		return nil, 0, harness.Definite(err) // a watch changes nothing
	}
	w, filter := &watch{client: c, start: query.Revision}, keySubject(query.Key)
	if w.start == 0 {
		w.start = info.State.LastSequence + 1
	}
	if query.Prefix {
		filter += ".>"
	}
	if w.conn, err = c.connection(ctx); err == nil {
		w.messages, err = w.conn.SubscribeSync(w.conn.NewInbox())
	}
	if err != nil {
		return nil, 0, harness.Definite(err)
	}
	if _, err := c.ask(ctx, "CONSUMER.CREATE."+keys, map[string]any{"stream_name": keys, "config": map[string]any{
		"deliver_subject": w.messages.Subject, "filter_subject": filter, "deliver_policy": "by_start_sequence", "opt_start_seq": w.start,
		"ack_policy": "none", "max_deliver": 1, "idle_heartbeat": heartbeat, "flow_control": true, "num_replicas": 1, "mem_storage": true,
	}}); err != nil {
		return nil, 0, harness.Definite(errors.Join(err, w.Close()))
	}
	w.heard = time.Now()
	return w, info.State.LastSequence, nil
}

func (w *watch) Next(ctx context.Context) (kv.Batch, error) {
	for {
		if pending, _, _ := w.messages.Pending(); pending == 0 && time.Since(w.heard) > silence {
			return kv.Batch{}, errors.New("the consumer's heartbeats have stopped")
		}
		message, err := w.messages.NextMsgWithContext(ctx)
		if err != nil {
			return kv.Batch{}, err
		}
		w.heard = time.Now()
		if message.Header.Get("Status") != "" {
			// A request for flow control has a reply subject. Anything else must be a heartbeat, which names that
			// subject again while the consumer waits for the answer.
			if message.Reply == "" && message.Header.Get("Nats-Last-Consumer") != strconv.FormatUint(w.delivered, 10) {
				return kv.Batch{}, fmt.Errorf("after %d messages, the consumer sent %v", w.delivered, message.Header)
			}
			if reply := cmp.Or(message.Reply, message.Header.Get("Nats-Consumer-Stalled")); reply != "" {
				if err := w.conn.Publish(reply, nil); err != nil {
					return kv.Batch{}, err
				}
			}
			continue
		}
		// A server may move a start in the future back to the end of its stream.
		if event, err := w.event(message); err != nil || event.Revision >= w.start {
			return kv.Batch{Events: []kv.Entry{event}}, err
		}
	}
}

func (w *watch) event(message *nats.Msg) (event kv.Entry, err error) {
	meta, err := message.Metadata()
	if err != nil {
		return event, err
	}
	w.delivered++
	if meta.Sequence.Consumer != w.delivered {
		return event, fmt.Errorf("message %d of the consumer was lost", w.delivered)
	}
	event = kv.Entry{Key: subjectKey(message.Subject), Revision: int64(meta.Sequence.Stream)}
	event.Deleted = message.Header.Get(operationHeader) == deleteOperation
	if !event.Deleted {
		event.Value, err = w.client.codec.Decode(string(message.Data))
	}
	return event, err
}

// Close leaves it to the server to delete a consumer that nobody listens to.
func (w *watch) Close() error { return w.messages.Unsubscribe() }
