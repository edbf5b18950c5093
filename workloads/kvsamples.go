package workloads

import (
	"fmt"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A sampleTurn builds the samples of one turn. Each needs as few optional features as it can.
type sampleTurn int

// value returns the turn's nth value, for n from 0 to 9.
func (t sampleTurn) value(n int) int64 { return int64(10*int(t) + n) }

func (t sampleTurn) put(key string, n int) kvop.Request { return kvRequest(kv.Put, key, t.value(n)) }

func (t sampleTurn) has(key string, n int) []kv.Condition {
	return []kv.Condition{{Key: key, Test: kv.HasValue, Operand: t.value(n)}}
}

// revision returns that of the turn's value 0, or 0 until the store has reported it.
func (t sampleTurn) revision(known *kvKnowledge, key string) int64 {
	if e := known.entry(key); e.Value == t.value(0) {
		return e.Revision
	}
	return 0
}

func sampleQuery(kind history.Kind, q kv.Query) kvop.Request {
	return kvop.Request{Step: kv.Step{Kind: kind, Query: q}}
}

func sampleTxn(conditions []kv.Condition, then ...kvop.Request) kvop.Request {
	steps := xslices.Map(then, func(r kvop.Request) kv.Step { return r.Step })
	return kvop.Request{Step: kv.Step{Kind: kv.Transact}, Txn: &kv.Txn{If: conditions, Then: steps}}
}

func sampleOperations(namespace string, requests []kvop.Request) []history.Operation {
	return xslices.Map(requests, func(r kvop.Request) history.Operation { return r.Operation(namespace) })
}

// Samples implements harness.Sampler. A read follows each update, to show what it did.
func (w *KV) Samples(turn int) []history.Operation {
	t, get1, get2, del := sampleTurn(turn), kvRequest(kv.Get, "a1", 0), kvRequest(kv.Get, "a2", 0), kvRequest(kv.Delete, "a1", 0)
	all, otherwise := sampleQuery(kv.Range, kv.Query{Key: "a", Prefix: true}), sampleTxn(t.has("a2", 0), t.put("a2", 8))
	otherwise.Txn.Else = []kv.Step{get2.Step}
	requests := []kvop.Request{
		t.put("a0", 0), kvRequest(kv.Get, "a0", 0), t.put("a1", 1), t.put("a2", 2), del, get1, del,
		sampleTxn(t.has("a2", 2), t.put("a2", 3)), get2,
		sampleTxn(t.has("a2", 0), t.put("a2", 4)), get2, otherwise,
		sampleTxn([]kv.Condition{{Key: "a1", Test: kv.IsAbsent}}, t.put("a1", 5)), get1,
		sampleTxn(nil, t.put("a1", 6), t.put("a2", 7)), get1, get2,
		sampleTxn(t.has("a1", 6), del), get1, sampleTxn(t.has("a2", 7), all),
		all, sampleQuery(kv.Range, kv.Query{Key: "a", Prefix: true, Limit: 1}), sampleQuery(kv.Range, kv.Query{Key: "a", Prefix: true, CountOnly: true}),
	}
	if revision := t.revision(&w.known, "a0"); revision != 0 {
		requests = append(requests,
			sampleTxn([]kv.Condition{{Key: "a0", Test: kv.HasRevision, Operand: revision}}, t.put("a0", 9)), kvRequest(kv.Get, "a0", 0),
			sampleQuery(kv.Range, kv.Query{Key: "a0", Revision: revision}), sampleQuery(kv.Range, kv.Query{Key: "a", Prefix: true, Revision: revision}),
			sampleQuery(kv.Compact, kv.Query{Revision: revision}), get2)
	}
	return sampleOperations(kvNamespace, requests)
}

// Samples implements harness.Sampler. Each watch must deliver the last put before its poll.
func (w *Watch) Samples(turn int) []history.Operation {
	t, poll := sampleTurn(turn), kvRequest(kv.Events, "", 0)
	key, prefix, progress := kv.Query{Key: "a0"}, kv.Query{Key: "a", Prefix: true}, poll
	progress.Progress = true
	requests := []kvop.Request{
		t.put("b0", 0), // so that a client that must find the leader does that before it watches
		sampleQuery(kv.Watch, key), t.put("a0", 1), poll,
		sampleQuery(kv.Watch, prefix), t.put("a1", 2), kvRequest(kv.Delete, "a1", 0), sampleTxn(nil, t.put("a1", 3), t.put("a2", 4)), t.put("a0", 5), poll,
		sampleQuery(kv.Watch, key), t.put("a0", 6), progress,
	}
	key.Revision = t.revision(&w.known, "b0")
	if key.Revision != 0 {
		requests = append(requests, sampleQuery(kv.Watch, key), t.put("a0", 7), poll)
	}
	return sampleOperations(watchNamespace, requests)
}

// Samples implements harness.Sampler.
func (l *Lease) Samples(turn int) []history.Operation {
	key := fmt.Sprint("l", turn)
	return []history.Operation{l.grant(key, int64(turn)), kvRequest(kv.Renew, key, 0).Operation(leaseNamespace), kvRequest(kv.Get, key, 0).Operation(leaseNamespace)}
}
