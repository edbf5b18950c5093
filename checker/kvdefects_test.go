package checker_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A kvSystem generates the history of a store with watches.
type kvSystem struct {
	*kvSource
	defect kvDefect
	// serial means that every update is acknowledged before the next begins. startHidden means that the reply to a
	// watch has no revision, and uncounted that no delete says whether it removed anything.
	serial, startHidden, uncounted bool

	states     []kvStore // before each request, and after the last
	operations []history.Operation
	// wrong means that a correct store could not have delivered some stream without revisions. plain means that such a
	// stream also begins with a put, so that its first events cannot stand for several older deletes.
	wrong, plain bool
}

// A kvDefect is the one way in which a system is wrong.
type kvDefect struct {
	name  string
	allow []anomaly.Name
	// stream changes the batches of a correct watch, which has one for each update, and those before its start.
	stream func(g *kvSystem, before, batches []kv.Batch) []kv.Batch
	// read returns what a read at the latest state sees instead, and how many requests earlier it began.
	read           func(g *kvSystem) (seen kvStore, earlier int)
	needsRevisions bool
}

func lastRevision(b kv.Batch) int64 { return b.Events[len(b.Events)-1].Revision }

func swapping(allowed func(a, b kv.Batch) bool) func(*kvSystem, []kv.Batch, []kv.Batch) []kv.Batch {
	return func(g *kvSystem, _, batches []kv.Batch) []kv.Batch {
		for i := 1; i < len(batches); i++ {
			if g.IntN(3) == 0 && allowed(batches[i-1], batches[i]) {
				batches[i-1], batches[i] = batches[i], batches[i-1]
			}
		}
		return batches
	}
}

func rewinding(beforeStart bool) func(*kvSystem, []kv.Batch, []kv.Batch) []kv.Batch {
	return func(g *kvSystem, before, batches []kv.Batch) (sent []kv.Batch) {
		if !beforeStart {
			before = nil
		}
		for i, b := range batches {
			sent = append(sent, b)
			if past := slices.Concat(before, batches[:i+1]); g.IntN(5) == 0 {
				again := past[max(len(past)-1-g.IntN(4), 0):]
				sent = append(sent, again[:1+g.IntN(len(again))]...)
			}
		}
		return sent
	}
}

// coalescing sends the difference between the states before and after some updates, in any order.
func coalescing(g *kvSystem, _, batches []kv.Batch) (sent []kv.Batch) {
	for some := range slices.Chunk(batches, 1+g.IntN(4)) {
		existed, last := g.states[len(g.states)-1].at(some[0].Events[0].Revision-1), map[string]kv.Entry{}
		for _, b := range some {
			for _, e := range b.Events {
				last[e.Key] = e
			}
		}
		for _, i := range g.Perm(2) {
			e, changed := last[[]string{"a", "b"}[i]]
			if _, was := existed[e.Key]; changed && (was || !e.Deleted) {
				sent = append(sent, kv.Batch{Events: []kv.Entry{e}})
			}
		}
		sent = append(sent, kv.Batch{Progress: lastRevision(some[len(some)-1])})
	}
	return sent
}

var kvDefects = []kvDefect{
	{name: "none"},
	{name: "drops events", allow: []anomaly.Name{anomaly.MissedEvent}, stream: func(g *kvSystem, _, batches []kv.Batch) (sent []kv.Batch) {
		for _, b := range batches {
			sent = append(sent, kv.Batch{Events: xslices.Filter(b.Events, func(kv.Entry) bool { return g.IntN(6) > 0 })})
			if g.IntN(4) == 0 {
				sent = append(sent, kv.Batch{Progress: lastRevision(b)})
			}
		}
		return sent
	}},
	{name: "coalesces", allow: []anomaly.Name{anomaly.MissedEvent, anomaly.SplitTransaction, anomaly.EventOutOfOrder}, stream: coalescing},
	{name: "repeats", allow: []anomaly.Name{anomaly.DuplicateEvent}, stream: rewinding(false)},
	{name: "at least once", allow: []anomaly.Name{anomaly.DuplicateEvent, anomaly.EarlyEvent}, stream: rewinding(true)},
	{name: "orders only each key", allow: []anomaly.Name{anomaly.EventOutOfOrder}, stream: swapping(func(a, b kv.Batch) bool {
		return len(a.Events)+len(b.Events) == 2 && a.Events[0].Key != b.Events[0].Key
	})},
	{name: "has no order", allow: []anomaly.Name{anomaly.EventOutOfOrder, anomaly.EventWentBack}, stream: swapping(func(_, _ kv.Batch) bool { return true })},
	{name: "splits", allow: []anomaly.Name{anomaly.SplitTransaction}, stream: func(_ *kvSystem, _, batches []kv.Batch) (sent []kv.Batch) {
		for _, b := range batches {
			for e := range slices.Chunk(b.Events, 1) {
				sent = append(sent, kv.Batch{Events: e})
			}
		}
		return sent
	}},
	{name: "reports progress early", allow: []anomaly.Name{anomaly.EarlyProgress}, needsRevisions: true, stream: func(g *kvSystem, _, batches []kv.Batch) (sent []kv.Batch) {
		for i, b := range batches {
			if i > 0 && g.IntN(4) == 0 {
				sent = append(sent, kv.Batch{Progress: lastRevision(b)})
			}
			sent = append(sent, b)
		}
		return sent
	}},
	{name: "reads stale", allow: []anomaly.Name{anomaly.StaleRead}, read: func(g *kvSystem) (kvStore, int) {
		return g.states[max(len(g.states)-1-g.IntN(6), 0)], 0
	}},
	{name: "reads keys one by one", allow: []anomaly.Name{anomaly.InconsistentSnapshot}, read: func(g *kvSystem) (kvStore, int) {
		now, then := g.states[len(g.states)-1], g.states[max(len(g.states)-5, 0)]
		now.changes = xslices.Filter(now.changes, func(e kv.Entry) bool { return e.Key == "b" || e.Revision <= then.revision })
		return now, 4
	}},
}

// momentOf returns when a request took effect.
func momentOf(request int) time.Duration { return time.Duration(1000 + 10*request) }

func (g *kvSystem) record(o history.Operation, from, to time.Duration) {
	o.Invoke, o.Complete = from-1, to+1
	if !g.serial {
		o.Invoke, o.Complete = o.Invoke-time.Duration(g.IntN(25)), o.Complete+time.Duration(g.IntN(25))
	}
	g.operations = append(g.operations, o)
}

func (g *kvSystem) serve(i int) {
	r, s, earlier := g.request(), g.states[i], 0
	after, result := s.apply(r, s.revision+1)
	if len(after.changes) == len(s.changes) {
		after, result = s.apply(r, s.revision)
	}
	if g.defect.read != nil && r.Txn == nil && kvop.IsRead(r.Step) {
		r.Revision, r.Limit, r.CountOnly = 0, 0, false
		s, earlier = g.defect.read(g)
		_, result = s.apply(r, s.revision)
	}
	if g.uncounted && r.Kind == kv.Delete {
		result.Count = kv.Uncounted
	}
	o := r.Operation("")
	o.Process = 10 + i
	if g.serial || g.IntN(8) > 0 {
		o.Outcome, o.Output = history.OK, kvOutput(r, result, g.revisions)
		g.acknowledged = append(g.acknowledged, after.changes[len(g.states[i].changes):]...)
	} else if g.IntN(3) == 0 {
		after = g.states[i]
	}
	g.states = append(g.states, after)
	g.record(o, momentOf(i-earlier), momentOf(i))
}

func anonymous(events []kv.Entry) []kv.Entry {
	return xslices.Map(events, func(e kv.Entry) kv.Entry { return kv.Entry{Key: e.Key, Value: e.Value, Deleted: e.Deleted} })
}

func (g *kvSystem) watch(process int) {
	query, opened := []kv.Query{{Prefix: true}, {Prefix: true}, {Key: "a"}}[g.IntN(3)], g.IntN(len(g.states)/2)
	var all []kv.Batch
	var moments []time.Duration
	start := 0
	for i, s := range g.states[1:] {
		if events := xslices.Filter(s.changes[len(g.states[i].changes):], func(e kv.Entry) bool { return kvop.Matches(query, e.Key) }); len(events) > 0 {
			all, moments = append(all, kv.Batch{Events: events}), append(moments, momentOf(i))
		}
		if i < opened {
			start = len(all)
		}
	}
	request, reply := kvop.Request{Step: kv.Step{Kind: kv.Watch, Query: query}}, kvop.Reply{}
	if g.revisions && !g.startHidden {
		reply.Revision = g.states[opened].revision
	}
	o := request.Operation("")
	o.Process, o.Outcome, o.Output = process, history.OK, reply.Value(request)
	g.record(o, momentOf(opened)-5, momentOf(opened)-5)

	sent := slices.Clone(all[start:])
	if g.defect.stream != nil {
		sent = g.defect.stream(g, all[:start], sent)
	}
	sent = xslices.Filter(sent[:g.IntN(len(sent)+1)], func(b kv.Batch) bool { return len(b.Events) > 0 || b.Progress != 0 && g.revisions })
	now := g.operations[len(g.operations)-1].Complete
	var polls []time.Duration
	for i, b := range sent {
		reached := b.Progress
		if reached == 0 {
			reached = lastRevision(b)
		}
		changed := moments[slices.IndexFunc(all, func(update kv.Batch) bool { return lastRevision(update) == reached })]
		poll := history.Operation{Kind: kv.Events, Process: process, Outcome: history.OK, Invoke: now + 1}
		now = max(now+2, changed) + time.Duration(g.IntN(g.IntN(100)+1))
		if !g.revisions {
			sent[i].Events = anonymous(b.Events)
		}
		poll.Complete, poll.Output = now, kvop.Poll{Batches: sent[i : i+1]}.Value()
		g.operations, polls = append(g.operations, poll), append(polls, now)
	}
	// Each batch has at most one update's events, so it must have all of them.
	isRightFrom := func(first int) bool {
		for i, b := range sent {
			if first+i >= len(all) || moments[first+i]-1 > polls[i] || len(b.Events) != len(all[first+i].Events) ||
				slices.ContainsFunc(anonymous(all[first+i].Events), func(e kv.Entry) bool { return !slices.Contains(b.Events, e) }) {
				return false
			}
		}
		return true
	}
	if !g.revisions && !slices.ContainsFunc(xslices.Indices[int](start+1), isRightFrom) {
		g.wrong, g.plain = true, g.plain || !sent[0].Events[0].Deleted
	}
}

func (g *kvSystem) run(seed uint64, revisions bool) *history.Run {
	g.kvSource, g.states = &kvSource{Rand: rand.New(rand.NewPCG(seed, 4)), revisions: revisions}, []kvStore{{revision: 1}}
	for i := range 8 + g.IntN(16) {
		g.serve(i)
	}
	for process := range 1 + g.IntN(2) {
		g.watch(process)
	}
	slices.SortStableFunc(g.operations, func(a, b history.Operation) int { return history.ByInvocation(&a, &b) })
	return &history.Run{History: history.History{Operations: g.operations}}
}

func allowing(names []anomaly.Name) history.Claim {
	return history.Claim{Allow: xslices.Map(names, func(name anomaly.Name) string { return string(name) })}
}

// checkAllowance fails unless a run passes when its defect is allowed. It reports whether the defect shows.
func checkAllowance(t *testing.T, seed uint64, run *history.Run, model checker.Model, allow []anomaly.Name) (shows bool) {
	t.Helper()
	strict := checkWithWitnesses(t, run, model)
	run.Manifest.Claim = allowing(allow)
	if result := checker.Check(t.Context(), run, model, checker.Options{}); result.AsClaimed != checker.AsClaimed {
		sentences := xslices.Map(result.Violations, func(v anomaly.Violation) string { return fmt.Sprint("\n", v.Anomaly, ": ", v.Sentence) })
		t.Fatalf("seed %d: %s: %s %s\n%s", seed, result.Judgement(), result.Reason, sentences, describeKV(run.History.Operations))
	}
	return strict.AsClaimed == checker.NotAsClaimed
}

func TestDefectiveStoresAgreeWithAllowances(t *testing.T) {
	for _, defect := range kvDefects {
		for _, revisions := range []bool{true, false}[:2-btoi(defect.needsRevisions)] {
			t.Run(fmt.Sprintf("%s/revisions=%t", defect.name, revisions), func(t *testing.T) {
				shown, histories := 0, script.Histories(t)/20
				for seed := range uint64(histories) {
					g := kvSystem{defect: defect, serial: seed%4 == 0, startHidden: seed%3 == 0, uncounted: seed%5 == 0}
					shown += btoi(checkAllowance(t, seed, g.run(seed, revisions), checker.Watch, defect.allow))
				}
				if defect.allow != nil && shown <= histories/100 {
					t.Errorf("the defect shows in %d of %d histories", shown, histories)
				}
			})
		}
	}
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// If no updates overlap, real time gives their order, so a stream needs no revisions to be decided.
func TestWatchesWithoutRevisionsAgreeWithTheirDefinition(t *testing.T) {
	streams := xslices.Filter(kvDefects, func(d kvDefect) bool { return d.read == nil && !d.needsRevisions })
	wrong, histories := 0, script.Histories(t)/2
	for seed := range uint64(histories) {
		g := kvSystem{defect: streams[seed%uint64(len(streams))], serial: true}
		run := g.run(seed, false)
		wrong += btoi(g.plain)
		if result := checker.Check(t.Context(), run, checker.Watch, checker.Options{}); g.plain && result.Verdict != checker.Invalid || !g.wrong && result.Verdict != checker.Valid {
			t.Fatalf("seed %d (%s): %s: %s %+v\n%s", seed, g.defect.name, result.Verdict, result.Reason, result.Violations, describeKV(run.History.Operations))
		}
	}
	if wrong < histories/10 {
		t.Errorf("%d of %d histories are invalid", wrong, histories)
	}
}

// leaseHistory runs one lease with a TTL of 2 s on a store that has at most one defect.
func leaseHistory(seed uint64, defect anomaly.Name) *history.Run {
	random, run := rand.New(rand.NewPCG(seed, 5)), &history.Run{}
	life, step, lag := 2*time.Second, time.Second, time.Duration(0)
	switch defect {
	case anomaly.EarlyExpiry:
		life /= 3
	case anomaly.NoExpiry:
		life, step = time.Hour, 40*time.Second
	case anomaly.StaleRead:
		lag = random.N(3 * time.Second)
	}
	var renewed []time.Duration
	isAlive := func(now time.Duration) bool {
		return slices.ContainsFunc(renewed, func(at time.Duration) bool { return at <= now && now < at+life })
	}
	for i, now := 0, time.Second; i < 20; i, now = i+1, now+random.N(step) {
		request, reply, node := kvop.Request{Step: kv.Step{Kind: kv.Get, Query: kv.Query{Key: "l"}}}, kvop.Reply{}, random.IntN(2)
		outcome := history.OK
		switch {
		case i == 0:
			request.Kind, request.Value, request.TTL, renewed = kv.Grant, 1, 2*time.Second, append(renewed, now)
		case random.IntN(3) > 0:
			if isAlive(now - time.Duration(node)*lag) {
				reply.Entries = []kv.Entry{{Key: "l", Value: 1}}
			}
		case isAlive(now) || defect == anomaly.Resurrected:
			request.Kind, renewed = kv.Renew, append(renewed, now)
		default:
			request.Kind, outcome = kv.Renew, history.Fail
		}
		o := request.Operation("")
		o.Process, o.Node, o.Outcome, o.Invoke, o.Complete = i, []string{"n1", "n2"}[node], outcome, now-time.Duration(random.Int64N(1e8)), now+time.Duration(random.Int64N(1e8))
		if outcome == history.OK {
			o.Output = reply.Value(request)
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	return run
}

func TestDefectiveLeasesAgreeWithAllowances(t *testing.T) {
	for _, allow := range [][]anomaly.Name{nil, {anomaly.StaleRead}, {anomaly.EarlyExpiry}, {anomaly.NoExpiry}, {anomaly.Resurrected}} {
		t.Run(fmt.Sprint(allow), func(t *testing.T) {
			shown, unhidden, histories := 0, 0, script.Histories(t)/20
			for seed := range uint64(histories) {
				run := leaseHistory(seed, append(allow, "")[0])
				shown += btoi(checkAllowance(t, seed, run, checker.Lease, allow))
				run.Manifest.Claim = allowing([]anomaly.Name{anomaly.StaleRead})
				unhidden += btoi(checker.Check(t.Context(), run, checker.Lease, checker.Options{}).AsClaimed == checker.NotAsClaimed)
			}
			if allow != nil && (shown < histories/10 || allow[0] != anomaly.StaleRead && unhidden == 0) {
				t.Errorf("the defect shows in %d of %d histories, and in %d if stale reads are allowed", shown, histories, unhidden)
			}
		})
	}
}
