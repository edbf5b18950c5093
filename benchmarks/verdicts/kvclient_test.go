package verdicts

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history/kv"
)

// firstRevision is that of the first update. The empty store has the one before.
const firstRevision = 2

func (s *store) reported(revision int64) int64 {
	if !s.revisions {
		return 0
	}
	return revision
}

// latest returns the newest revision that the transaction can see.
func (t *transaction) latest() int64 {
	if len(t.effects) > 0 {
		return t.revision
	}
	for _, u := range slices.Backward(t.store.updates) {
		if u.effects[0].visible(t.replica, t.time) {
			return u.revision
		}
	}
	return firstRevision - 1
}

// modified returns the revision of a key that exists.
func (t *transaction) modified(key string) int64 {
	if slices.ContainsFunc(t.effects, func(e *effect) bool { return e.key == key }) {
		return t.revision
	}
	view := t.store.view(key, t.replica, t.time)
	return view[len(view)-1].revision
}

func matches(query kv.Query, key string) bool {
	return key == query.Key || query.Prefix && strings.HasPrefix(key, query.Key)
}

func (t *transaction) query(query kv.Query) (result kv.Result) {
	keys := slices.Collect(maps.Keys(t.store.keys))
	for _, e := range t.effects {
		keys = append(keys, e.key)
	}
	keys = filter(keys, func(key string) bool { return matches(query, key) })
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		if t.expired(key) {
			continue
		}
		for _, value := range t.read(key) {
			result.Entries = append(result.Entries, kv.Entry{Key: key, Value: value, Revision: t.store.reported(t.modified(key))})
		}
	}
	result.Count = len(result.Entries)
	return result
}

func (t *transaction) step(step kv.Step) kv.Result {
	switch step.Kind {
	case kv.Put:
		t.write(step.Key, assign, step.Value)
		return kv.Result{}
	case kv.Delete:
		count := kv.Uncounted
		if t.store.revisions {
			count = len(t.peek(step.Key))
		}
		if count != 0 {
			t.write(step.Key, erase, 0)
		} else {
			t.store.idleDeletes[step.Key] = t.time
			for _, e := range t.store.keys[step.Key] {
				e.excused = true
			}
		}
		return kv.Result{Count: count}
	default:
		return t.query(step.Query)
	}
}

func (t *transaction) fails(condition kv.Condition) bool {
	value, found := first(t.peek(condition.Key))
	switch condition.Test {
	case kv.HasValue:
		return !found || value != condition.Operand
	case kv.HasRevision:
		return !found || t.modified(condition.Key) != condition.Operand
	default:
		return found
	}
}

func unsupported(step kv.Step) bool { return step.Revision != 0 || step.Limit != 0 || step.CountOnly }

func (c *client) step(ctx context.Context, a access, step kv.Step) (result kv.Result, err error) {
	if unsupported(step) {
		return result, errors.ErrUnsupported
	}
	err = c.do(ctx, a, func(t *transaction) {
		result = t.step(step)
		result.Revision = c.store.reported(t.latest())
	})
	return result, err
}

func (c *client) GetKey(ctx context.Context, key string) (kv.Result, error) {
	return c.ReadRange(ctx, kv.Query{Key: key})
}

func (c *client) ReadRange(ctx context.Context, query kv.Query) (kv.Result, error) {
	return c.step(ctx, reads, kv.Step{Kind: kv.Range, Query: query})
}

func (c *client) PutKey(ctx context.Context, key string, value int64) (int64, error) {
	result, err := c.step(ctx, updates, kv.Step{Kind: kv.Put, Query: kv.Query{Key: key}, Value: value})
	return result.Revision, err
}

func (c *client) DeleteKey(ctx context.Context, key string) (kv.Result, error) {
	return c.step(ctx, updates, kv.Step{Kind: kv.Delete, Query: kv.Query{Key: key}})
}

func (c *client) RunTxn(ctx context.Context, txn kv.Txn) (result kv.Result, err error) {
	if slices.ContainsFunc(slices.Concat(txn.Then, txn.Else), unsupported) {
		return result, errors.ErrUnsupported
	}
	err = c.do(ctx, updates, func(t *transaction) {
		result.Succeeded = !slices.ContainsFunc(txn.If, t.fails)
		steps := txn.Else
		if result.Succeeded {
			steps = txn.Then
		}
		for _, step := range steps {
			result.Steps = append(result.Steps, t.step(step))
		}
		result.Revision = c.store.reported(t.latest())
	})
	return result, err
}

// A watch polls its node for the updates from query.Revision on.
type watch struct {
	client *client
	query  kv.Query
}

func (c *client) WatchKeys(ctx context.Context, query kv.Query) (_ kv.Stream, revision int64, err error) {
	err = c.do(ctx, reads, func(t *transaction) { revision = t.latest() })
	if err != nil {
		return nil, 0, err
	}
	if query.Revision == 0 {
		query.Revision = revision + 1
	}
	return &watch{c, query}, revision, nil
}

func (w *watch) Close() error { return nil }

func (w *watch) Next(ctx context.Context) (batch kv.Batch, err error) {
	for err == nil {
		err = w.client.do(ctx, reads, func(t *transaction) { batch.Events = w.poll(t) })
		if err != nil || len(batch.Events) > 0 {
			break
		}
		err = sleep(ctx, 50*time.Millisecond)
	}
	return batch, err
}

func (w *watch) poll(t *transaction) (events []kv.Entry) {
	w.query.Revision = max(w.query.Revision, firstRevision)
	for ; len(events) == 0 && w.query.Revision <= t.latest(); w.query.Revision++ {
		for _, e := range t.store.updates[w.query.Revision-firstRevision].effects {
			if !matches(w.query, e.key) || !e.visible(t.replica, t.time) {
				continue
			}
			event := kv.Entry{Key: e.key, Value: e.value, Revision: e.revision, Deleted: e.deletes()}
			events = append(events, event)
			if e.twice {
				events = append(events, event)
				t.violate(anomaly.DuplicateEvent)
			}
		}
	}
	return events
}

func (t *transaction) expired(key string) bool {
	deadline, leased := t.store.deadlines[key]
	return leased && t.time > deadline
}

func (c *client) GrantLease(ctx context.Context, lease kv.Lease) (kv.Lease, error) {
	return lease, c.do(ctx, updates, func(t *transaction) {
		t.write(lease.Key, assign, lease.Value)
		c.store.deadlines[lease.Key] = t.time + lease.TTL
	})
}

func (c *client) RenewLease(ctx context.Context, lease kv.Lease) (renewed bool, err error) {
	err = c.do(ctx, updates, func(t *transaction) {
		renewed = !t.expired(lease.Key) && len(t.peek(lease.Key)) > 0
		if renewed {
			c.store.deadlines[lease.Key] = t.time + lease.TTL
		} else if t.time+moment < c.store.deadlines[lease.Key] {
			t.violate(anomaly.EarlyExpiry)
		}
	})
	return renewed, err
}
