package workloads

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/corrupt"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

// A KVClient serves the kv workload. It may also have any of these methods:
//
//	// DeleteKey's result has the Count 1 if the key existed, 0 if not, or kv.Uncounted.
//	DeleteKey(ctx context.Context, key string) (kv.Result, error)
//	// ReadRange reads a prefix, or a key at a past revision.
//	ReadRange(ctx context.Context, query kv.Query) (kv.Result, error)
//	RunTxn(ctx context.Context, txn kv.Txn) (kv.Result, error)
//	// CompactHistory discards the versions that are not needed to read at the revision or later.
//	CompactHistory(ctx context.Context, revision int64) error
//
// For a request that the system cannot serve, such as a range with a limit, a method must do nothing and return an
// error that wraps [errors.ErrUnsupported]. The workload then stops making such requests, and the report lists them.
type KVClient interface {
	// GetKey returns a result with one entry, or none if the key is absent.
	GetKey(ctx context.Context, key string) (kv.Result, error)
	// PutKey returns the update's revision, or 0 if the system has none.
	PutKey(ctx context.Context, key string, value int64) (revision int64, err error)
	Close() error
}

// A WatchClient serves the watch workload. Closing it must also end its streams.
type WatchClient interface {
	KVClient
	// WatchKeys returns once the watch is established; ctx applies only until then. If the query has no Revision, the
	// watch delivers the changes after the returned revision, which is 0 if the system does not report it. It may
	// begin earlier.
	WatchKeys(ctx context.Context, query kv.Query) (stream kv.Stream, revision int64, err error)
}

// A LeaseClient serves the lease workload. A lease must outlive the client that granted it.
type LeaseClient interface {
	// GetKey is that of [KVClient]. If its result may be stale, the claim must allow that.
	GetKey(ctx context.Context, key string) (kv.Result, error)
	// GrantLease puts the key with the TTL. It returns the lease with the TTL that the system granted, and any ID.
	GrantLease(ctx context.Context, lease kv.Lease) (kv.Lease, error)
	// RenewLease starts the TTL again. It returns false if the lease has expired.
	RenewLease(ctx context.Context, lease kv.Lease) (renewed bool, err error)
	Close() error
}

// The other optional methods of a KVClient.
type (
	rangeReader interface {
		ReadRange(context.Context, kv.Query) (kv.Result, error)
	}
	txnRunner interface {
		RunTxn(context.Context, kv.Txn) (kv.Result, error)
	}
	compactor interface {
		CompactHistory(context.Context, int64) error
	}
)

// A kvCaller makes the requests of one client. Their keys include the namespace.
type kvCaller interface {
	call(context.Context, kvop.Request) (kvop.Reply, error)
	// poll returns the batches of the last watch that arrive within the given time, or a bit more.
	poll(ctx context.Context, request kvop.Request, wait time.Duration) (kvop.Poll, error)
}

// newKVCaller returns the caller for a client of type C, or for an AnyClient that serves the workload.
func newKVCaller[C any](workload string, client harness.Client) (kvCaller, error) {
	if _, err := bindOwn[C](workload, client, nil); err != nil {
		return nil, err
	}
	if _, typed := client.(C); typed {
		return &methodCaller{client: client}, nil
	}
	return anyCaller{client.(AnyClient)}, nil
}

// A methodCaller calls the methods of a Go client.
type methodCaller struct {
	client harness.Client
	stream kv.Stream // nil if no watch is open
}

func (m *methodCaller) call(ctx context.Context, r kvop.Request) (reply kvop.Reply, err error) {
	err = errors.ErrUnsupported
	lease := kv.Lease{Key: r.Key, Value: r.Value, TTL: r.TTL, ID: r.Lease}
	if c, ok := m.client.(KVClient); ok && r.Kind == kv.Put {
		reply.Revision, err = c.PutKey(ctx, r.Key, r.Value)
	} else if ok && r.Kind == kv.Get {
		reply.Result, err = c.GetKey(ctx, r.Key)
	} else if c, ok := m.client.(capability.KeyDeleter); ok && r.Kind == kv.Delete {
		reply.Result, err = c.DeleteKey(ctx, r.Key)
	} else if c, ok := m.client.(rangeReader); ok && r.Kind == kv.Range {
		reply.Result, err = c.ReadRange(ctx, r.Query)
	} else if c, ok := m.client.(txnRunner); ok && r.Kind == kv.Transact {
		reply.Result, err = c.RunTxn(ctx, *r.Txn)
	} else if c, ok := m.client.(compactor); ok && r.Kind == kv.Compact {
		err = c.CompactHistory(ctx, r.Revision)
	} else if c, ok := m.client.(WatchClient); ok && r.Kind == kv.Watch {
		m.closeStream()
		var stream kv.Stream
		if stream, reply.Revision, err = c.WatchKeys(ctx, r.Query); err == nil {
			m.stream = stream
		}
	} else if c, ok := m.client.(LeaseClient); ok {
		return callLease(ctx, c, r.Kind, lease)
	}
	return reply, err
}

func callLease(ctx context.Context, c LeaseClient, kind history.Kind, lease kv.Lease) (reply kvop.Reply, err error) {
	switch kind {
	case kv.Get:
		reply.Result, err = c.GetKey(ctx, lease.Key)
	case kv.Grant:
		lease, err = c.GrantLease(ctx, lease)
		reply.TTL, reply.Lease = lease.TTL, lease.ID
	case kv.Renew:
		err = precondition(c.RenewLease(ctx, lease))
	default:
		err = errors.ErrUnsupported
	}
	return reply, err
}

func (m *methodCaller) closeStream() {
	if m.stream != nil {
		_ = m.stream.Close() // it may have failed already
		m.stream = nil
	}
}

const (
	// mostEvents ends a poll, which keeps the lines of a history short.
	mostEvents = 1000
	// furtherWait is how long a poll that has received something waits for more.
	furtherWait = 2 * time.Millisecond
)

func (m *methodCaller) poll(ctx context.Context, request kvop.Request, wait time.Duration) (poll kvop.Poll, err error) {
	if m.stream == nil {
		return kvop.Poll{Ended: "no watch is open"}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	if request.Progress {
		requester, ok := m.stream.(interface{ RequestProgress(context.Context) error })
		if !ok {
			return poll, errors.ErrUnsupported
		}
		if err := requester.RequestProgress(ctx); errors.Is(err, errors.ErrUnsupported) { // Next reports a broken stream
			return poll, err
		}
	}
	for events := 0; events < mostEvents && len(poll.Batches) < cmp.Or(request.Limit, mostEvents) && m.stream != nil && ctx.Err() == nil; wait = furtherWait {
		next, cancel := context.WithTimeout(ctx, wait)
		batch, err := m.stream.Next(next)
		waited := next.Err() != nil && errors.Is(err, next.Err())
		cancel()
		switch _, damaged := errors.AsType[*corrupt.Error](err); {
		case waited:
			return poll, nil
		case damaged:
			return poll, err
		case err != nil:
			poll.Ended = fmt.Sprintf("%+.200q", err.Error())
			poll.Ended = poll.Ended[1 : len(poll.Ended)-1]
			m.closeStream()
		case len(batch.Events) > 0 || batch.Progress != 0 || batch.Compacted != 0:
			poll.Batches, events = append(poll.Batches, batch), events+max(len(batch.Events), 1)
			if batch.Compacted != 0 {
				m.closeStream()
			}
		}
	}
	return poll, nil
}

// An anyCaller passes requests to an AnyClient as operations, whose Key is the request's own.
type anyCaller struct{ client AnyClient }

func (a anyCaller) call(ctx context.Context, r kvop.Request) (kvop.Reply, error) {
	output, err := a.client.Invoke(ctx, r.Operation(r.Key))
	if errors.Is(err, harness.ErrPrecondition) && r.Kind != kv.Renew && r.Features()&(kvop.PastReads|kvop.Compaction|kvop.WatchesFromRevision) == 0 {
		return kvop.Reply{}, fmt.Errorf("the client refused a %s, which has no precondition", r.Kind)
	}
	if err != nil {
		return kvop.Reply{}, err
	}
	reply, err := kvop.ParseReply(&r, output)
	if err != nil {
		return reply, malformed(r.Operation(r.Key), output, "a result: "+err.Error(), true)
	}
	return reply, nil
}

func (a anyCaller) poll(ctx context.Context, r kvop.Request, wait time.Duration) (kvop.Poll, error) {
	r.Wait, r.Limit = wait, 0 // the client decides how much it returns
	output, err := a.client.Invoke(ctx, r.Operation(r.Key))
	if err != nil {
		return kvop.Poll{}, err
	}
	poll, err := kvop.ParsePoll(output)
	if err != nil {
		return poll, malformed(r.Operation(r.Key), output, "a list of batches: "+err.Error(), true)
	}
	return poll, nil
}
