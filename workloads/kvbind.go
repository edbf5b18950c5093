package workloads

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/node/aging"
)

// longestPoll limits how long one operation waits for events.
const longestPoll = 500 * time.Millisecond

// A kvSession converts between the operations of one client and its caller's requests.
type kvSession struct {
	caller kvCaller
	known  *kvKnowledge
	watch  kv.Query // the open one, with the next revision that it needs
}

// bindKV binds a client of type C to a workload whose clients share what they know.
func bindKV[C any](workload string, client harness.Client, known *kvKnowledge) (harness.Invoke, error) {
	caller, err := newKVCaller[C](workload, client)
	if err != nil {
		return nil, err
	}
	return (&kvSession{caller: caller, known: known}).invoke, nil
}

func (s *kvSession) invoke(ctx context.Context, o history.Operation) (output history.Value, err error) {
	if c, ok := s.caller.(anyCaller); ok && kvop.Kinds[o.Kind] == (history.Meaning{}) { // as with the other workloads
		return c.client.Invoke(ctx, o)
	}
	request, err := kvop.ParseRequest(&o)
	if err != nil {
		return output, harness.Definite(fmt.Errorf("invalid %s: %w", o.Kind, err))
	}
	switch {
	case o.Kind == kv.Events:
		output, err = s.poll(ctx, o.Key, request)
	case o.Kind == kv.Compact && isShared(o.Key):
		err = errSharedHistory
	default:
		output, err = s.call(ctx, o.Key, request)
	}
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		s.known.refuse(request.Features())
		return output, harness.Definite(fmt.Errorf("%s%w", kvop.UnsupportedPrefix, err))
	case errors.Is(err, kv.ErrCompacted):
		return output, harness.ErrPrecondition
	}
	return output, err
}

var errSharedHistory = fmt.Errorf("%w: a compaction would discard the history of all keys in an attached cluster", errors.ErrUnsupported)

// isShared reports whether the harness has given a namespace the prefix of a cluster that is not the trial's own.
func isShared(namespace string) bool {
	namespace = strings.TrimPrefix(namespace, aging.KeyPrefix)
	return namespace != kvNamespace && namespace != watchNamespace
}

func (s *kvSession) call(ctx context.Context, namespace string, request kvop.Request) (history.Value, error) {
	sent := inNamespace(namespace, request)
	if request.Kind == kv.Renew { // the ID stays out of the history, because a replay gets another
		lease, granted := s.known.lease(request.Key)
		if !granted {
			return history.Value{}, harness.Definite(errors.New("the lease was not granted"))
		}
		sent.Value, sent.TTL, sent.Lease = lease.Value, lease.TTL, lease.ID
	}
	began := time.Now()
	reply, err := s.caller.call(ctx, sent)
	if err != nil {
		return history.Value{}, err
	}
	if reply.Entries, err = withoutNamespace(namespace, reply.Entries); err != nil {
		return history.Value{}, err
	}
	reply.Steps = slices.Clone(reply.Steps)
	for i := range reply.Steps {
		if reply.Steps[i].Entries, err = withoutNamespace(namespace, reply.Steps[i].Entries); err != nil {
			return history.Value{}, err
		}
	}
	output := reply.Value(request)
	if _, err := kvop.ParseReply(&request, output); err != nil {
		return history.Value{}, fmt.Errorf("the client's %s returned %.200s: %w", request.Kind, output, err)
	}
	if request.Kind == kv.Watch {
		s.watch = sent.Query
		if request.Revision == 0 && reply.Revision != 0 {
			s.watch.Revision = reply.Revision + 1
		}
	}
	s.known.learn(request, reply, began)
	return output, nil
}

// poll leaves half of the call's time for the answer, so that waiting in vain is no timeout.
func (s *kvSession) poll(ctx context.Context, namespace string, request kvop.Request) (history.Value, error) {
	wait := longestPoll
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(deadline)/2)
	}
	s.watch.Limit = request.Limit
	request.Query = s.watch // for a client that keeps no stream
	poll, err := s.caller.poll(ctx, request, wait)
	if err != nil {
		return history.Value{}, err
	}
	for i := range poll.Batches {
		batch := &poll.Batches[i]
		if batch.Events, err = withoutNamespace(namespace, batch.Events); err != nil {
			return history.Value{}, err
		}
		s.watch.Revision = resumeAt(s.watch.Revision, *batch)
	}
	return poll.Value(), nil
}

// resumeAt returns the first revision that a watch needs after a batch.
func resumeAt(next int64, batch kv.Batch) int64 {
	reached := batch.Progress
	for _, event := range batch.Events {
		reached = max(reached, event.Revision)
	}
	if reached == 0 {
		return next
	}
	return max(next, reached+1)
}

func inNamespace(namespace string, r kvop.Request) kvop.Request {
	if t := r.Txn; t != nil {
		r.Txn = &kv.Txn{If: slices.Clone(t.If), Then: slices.Clone(t.Then), Else: slices.Clone(t.Else)}
		for i := range r.Txn.If {
			r.Txn.If[i].Key = namespace + t.If[i].Key
		}
	}
	for step := range r.Steps() {
		if step.Kind != kv.Compact && step.Kind != kv.Transact {
			step.Key = namespace + step.Key
		}
	}
	return r
}

func withoutNamespace(namespace string, entries []kv.Entry) ([]kv.Entry, error) {
	entries = slices.Clone(entries)
	for i, e := range entries {
		key, inside := strings.CutPrefix(e.Key, namespace)
		if !inside || !utf8.ValidString(key) || e.Revision < 0 {
			return nil, harness.Corrupt(kvop.EntryText(e))
		}
		entries[i].Key = key
	}
	return entries, nil
}
