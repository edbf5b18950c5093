package raft

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/targets/internal/line"
	"github.com/rashomon-io/rashomon/workloads"
)

// revisions is whether the clients of the kv, watch and lease workloads report revisions.
type revisions string

// Without revisions, the target stands for a system that has none, and the checker must search for an order.
const (
	showRevisions revisions = "yes"
	HideRevisions revisions = "no"
)

var (
	_ workloads.WatchClient = client{}
	_ workloads.LeaseClient = client{}
)

// A kvClient makes the requests that start with kvVerb.
type kvClient struct {
	lines *line.Client
	hides bool // revisions
}

func (c *kvClient) call(ctx context.Context, r kvop.Request) (kv.Result, error) {
	words, err := c.lines.Request(ctx, kvWords(r)...)
	if err != nil {
		return kv.Result{}, err
	}
	reply, err := parseReply(r, words)
	if c.hides {
		reply.Revision = 0
		hideRevisions(reply.Entries)
		for _, step := range reply.Steps {
			hideRevisions(step.Entries)
		}
	}
	return reply.Result, err
}

func hideRevisions(entries []kv.Entry) {
	for i := range entries {
		entries[i].Revision = 0
	}
}

func parseReply(r kvop.Request, words []string) (kvop.Reply, error) {
	var output history.Value
	switch {
	case words[0] == "compacted":
		return kvop.Reply{}, kv.ErrCompacted
	case words[0] == "expired":
		return kvop.Reply{}, errExpired
	case len(words) != 2 || words[0] != "ok" || output.UnmarshalJSON([]byte(words[1])) != nil:
		return kvop.Reply{}, fmt.Errorf("unexpected reply %.100q", strings.Join(words, " "))
	}
	return kvop.ParseReply(&r, output)
}

func request(kind history.Kind, query kv.Query, value int64) kvop.Request {
	return kvop.Request{Step: kv.Step{Kind: kind, Query: query, Value: value}}
}

func (c *kvClient) GetKey(ctx context.Context, key string) (kv.Result, error) {
	return c.call(ctx, request(kv.Get, kv.Query{Key: key}, 0))
}

func (c *kvClient) ReadRange(ctx context.Context, query kv.Query) (kv.Result, error) {
	return c.call(ctx, request(kv.Range, query, 0))
}

func (c *kvClient) PutKey(ctx context.Context, key string, value int64) (int64, error) {
	result, err := c.call(ctx, request(kv.Put, kv.Query{Key: key}, value))
	return result.Revision, err
}

func (c *kvClient) DeleteKey(ctx context.Context, key string) (kv.Result, error) {
	return c.call(ctx, request(kv.Delete, kv.Query{Key: key}, 0))
}

func (c *kvClient) RunTxn(ctx context.Context, txn kv.Txn) (kv.Result, error) {
	return c.call(ctx, kvop.Request{Step: kv.Step{Kind: kv.Transact}, Txn: &txn})
}

func (c *kvClient) CompactHistory(ctx context.Context, revision int64) error {
	_, err := c.call(ctx, request(kv.Compact, kv.Query{Revision: revision}, 0))
	return err
}

func (c *kvClient) GrantLease(ctx context.Context, lease kv.Lease) (kv.Lease, error) {
	r := request(kv.Grant, kv.Query{Key: lease.Key}, lease.Value)
	r.TTL = lease.TTL
	_, err := c.call(ctx, r)
	return lease, err
}

func (c *kvClient) RenewLease(ctx context.Context, lease kv.Lease) (bool, error) {
	_, err := c.call(ctx, request(kv.Renew, kv.Query{Key: lease.Key}, 0))
	if errors.Is(err, errExpired) {
		return false, nil
	}
	return err == nil, err
}

// WatchKeys watches at the client's own node, whether it leads or not.
func (c *kvClient) WatchKeys(ctx context.Context, query kv.Query) (kv.Stream, int64, error) {
	conn, err := c.lines.Detach(ctx)
	if err != nil {
		return nil, 0, err
	}
	r, created := request(kv.Watch, query, 0), kvop.Reply{}
	words, err := conn.Call(ctx, kvWords(r)...)
	if err == nil {
		created, err = parseReply(r, words)
	}
	if err = errors.Join(err, conn.SetDeadline(time.Time{})); err != nil {
		_ = conn.Close()
		return nil, 0, harness.Definite(err) // a watch changes nothing
	}
	if c.hides {
		created.Revision = 0
	}
	return &stream{conn: conn, hides: c.hides}, created.Revision, nil
}

// A stream is the client's end of serveWatch.
type stream struct {
	conn      *line.Conn
	hides     bool
	batches   []kv.Batch
	receiving chan error // nil unless a goroutine is reading a line into batches
}

func (s *stream) Next(ctx context.Context) (batch kv.Batch, err error) {
	if s.receiving == nil && len(s.batches) == 0 {
		result := make(chan error, 1)
		s.receiving = result
		go func() { result <- s.receive() }()
	}
	if s.receiving != nil {
		select {
		case <-ctx.Done():
			return batch, ctx.Err()
		case err = <-s.receiving:
			s.receiving = nil
			if err != nil {
				return batch, err
			}
		}
	}
	batch, s.batches = s.batches[0], s.batches[1:]
	if s.hides {
		hideRevisions(batch.Events)
		if batch.Compacted != 0 {
			return kv.Batch{}, kv.ErrCompacted
		}
		batch.Progress = 0
	}
	return batch, nil
}

func (s *stream) receive() error {
	words, err := s.conn.Receive()
	if err != nil {
		return err
	}
	var output history.Value
	if err := output.UnmarshalJSON([]byte(words[0])); err != nil {
		return err
	}
	poll, err := kvop.ParsePoll(output)
	s.batches = poll.Batches
	if err == nil && len(s.batches) == 0 {
		return errors.New("a line of the watch has no batch")
	}
	return err
}

func (s *stream) RequestProgress(context.Context) error {
	if s.hides {
		return errors.ErrUnsupported
	}
	return s.conn.Send("progress")
}

func (s *stream) Close() error { return s.conn.Close() }
