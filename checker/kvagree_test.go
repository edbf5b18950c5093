package checker_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A kvStore is the definition of the kv model: a list of changes, from which every answer follows.
type kvStore struct {
	revision int64
	changes  []kv.Entry
}

func (s kvStore) at(revision int64) map[string]kv.Entry {
	entries := map[string]kv.Entry{}
	for _, e := range s.changes {
		if e.Revision <= revision {
			entries[e.Key] = e
		}
	}
	maps.DeleteFunc(entries, func(_ string, e kv.Entry) bool { return e.Deleted })
	return entries
}

// apply runs a request at a revision, which must be a new one if the request changes anything.
func (s kvStore) apply(r kvop.Request, revision int64) (after kvStore, result kv.Result) {
	after = kvStore{revision, slices.Clone(s.changes)}
	steps := []kv.Step{r.Step}
	if r.Txn != nil {
		result.Succeeded = !slices.ContainsFunc(r.Txn.If, func(c kv.Condition) bool {
			e, present := s.at(revision)[c.Key]
			return ![]bool{present && e.Value == c.Operand, present && e.Revision == c.Operand, !present}[c.Test]
		})
		steps = r.Txn.Else
		if result.Succeeded {
			steps = r.Txn.Then
		}
	}
	for _, step := range steps {
		var one kv.Result
		entries := after.at(cmp.Or(step.Revision, revision))
		_, present := entries[step.Key]
		switch {
		case step.Kind == kv.Put, step.Kind == kv.Delete && present:
			after.changes, one.Count = append(after.changes, kv.Entry{Key: step.Key, Value: step.Value, Revision: revision, Deleted: step.Kind == kv.Delete}), 1
		case kvop.IsRead(step):
			for _, key := range slices.Sorted(maps.Keys(entries)) {
				if kvop.Matches(step.Query, key) {
					one.Count++
					if !step.CountOnly && (step.Limit == 0 || one.Count <= step.Limit) {
						one.Entries = append(one.Entries, entries[key])
					}
				}
			}
		}
		result.Steps = append(result.Steps, one)
	}
	if r.Txn == nil {
		result = result.Steps[0]
	}
	result.Revision = revision
	return after, result
}

func kvOutput(r kvop.Request, result kv.Result, revisions bool) history.Value {
	if !revisions {
		result.Revision = 0
		for _, step := range append(result.Steps, result) {
			for i := range step.Entries {
				step.Entries[i].Revision = 0
			}
		}
	}
	return kvop.Reply{Result: result}.Value(r)
}

// kvExplains tries every order of the operations, and every revision for those of unknown outcome.
func kvExplains(s kvStore, operations []history.Operation, revisions bool, highest int64) bool {
	if !slices.ContainsFunc(operations, func(o history.Operation) bool { return o.Outcome == history.OK }) {
		return true
	}
	for i, o := range operations {
		if slices.ContainsFunc(operations, func(other history.Operation) bool { return other.Outcome == history.OK && other.Complete < o.Invoke }) {
			continue
		}
		r, _ := kvop.ParseRequest(&o)
		low, high := s.revision+1, s.revision+1
		if reply, _ := kvop.ParseReply(&r, o.Output); revisions && o.Outcome == history.OK {
			low, high = reply.Revision, reply.Revision
		} else if revisions {
			high = highest
		}
		for revision := max(low, s.revision); revision <= high; revision++ {
			after, result := s.apply(r, revision)
			future := false
			for step := range r.Steps() {
				future = future || step.Revision > revision
			}
			if len(after.changes) > len(s.changes) && revision == s.revision || o.Outcome == history.OK && (future || !kvOutput(r, result, revisions).Equal(o.Output)) {
				continue
			}
			if kvExplains(after, slices.Delete(slices.Clone(operations), i, i+1), revisions, highest) {
				return true
			}
		}
	}
	return false
}

// A kvSource draws small requests. Its conditions name only acknowledged revisions, as a client's would.
type kvSource struct {
	*rand.Rand
	revisions    bool
	value        int64
	acknowledged []kv.Entry
}

func (g *kvSource) step(key string) kv.Step {
	step := kv.Step{Kind: []history.Kind{kv.Put, kv.Put, kv.Delete, kv.Delete, kv.Get, kv.Range}[g.IntN(6)], Query: kv.Query{Key: key}}
	switch step.Kind {
	case kv.Put:
		g.value++
		step.Value = g.value
	case kv.Range:
		step.Query = kv.Query{Prefix: true, Limit: g.IntN(2), CountOnly: g.IntN(3) == 0}
	}
	return step
}

func (g *kvSource) request() kvop.Request {
	keys := []string{"a", "b"}
	g.Shuffle(2, func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
	seen := kv.Entry{Key: keys[0], Deleted: true}
	if n := len(g.acknowledged); n > 0 {
		seen = g.acknowledged[max(n-1-g.IntN(3), 0)]
	}
	if g.IntN(3) > 0 {
		step := g.step(keys[0])
		if step.Kind == kv.Range && g.revisions && g.IntN(2) == 0 {
			step.Revision = seen.Revision
		}
		return kvop.Request{Step: step}
	}
	c := kv.Condition{Key: seen.Key, Test: kv.IsAbsent}
	if !seen.Deleted {
		c.Test, c.Operand = kv.HasValue, seen.Value
		if g.revisions && g.IntN(2) == 0 {
			c.Test, c.Operand = kv.HasRevision, seen.Revision
		}
	}
	t := &kv.Txn{If: []kv.Condition{c}[:g.IntN(4)%3%2], Then: []kv.Step{g.step(keys[0]), g.step(keys[1])}, Else: []kv.Step{g.step(keys[0])}[:g.IntN(2)]}
	return kvop.Request{Step: kv.Step{Kind: kv.Transact}, Txn: t}
}

// smallKVHistory runs a store that sometimes answers from an earlier state, or forgets an update.
func smallKVHistory(seed uint64, revisions bool) (operations []history.Operation, highest int64) {
	g := &kvSource{Rand: rand.New(rand.NewPCG(seed, 1)), revisions: revisions}
	states := []kvStore{{revision: 1}}
	for i := range 4 + g.IntN(5) {
		r, s := g.request(), states[len(states)-1]
		if g.IntN(9) == 0 {
			s.changes = states[g.IntN(len(states))].changes
		} else if g.IntN(30) == 0 && !slices.ContainsFunc(slices.Collect(r.Steps()), func(step *kv.Step) bool { return step.Revision != 0 }) {
			s = states[g.IntN(len(states))]
		}
		after, result := s.apply(r, s.revision+1+int64(g.IntN(5)/4))
		if len(after.changes) == len(s.changes) {
			after, result = s.apply(r, s.revision)
		}
		o := r.Operation("")
		at := time.Duration(100 + 10*i)
		o.Process, o.Invoke, o.Complete = i, at-time.Duration(g.IntN(25)), at+time.Duration(g.IntN(25))
		if g.IntN(5) < 3 {
			o.Outcome, o.Output = history.OK, kvOutput(r, result, revisions)
			g.acknowledged = append(g.acknowledged, after.changes[len(s.changes):]...)
		}
		highest = max(highest, after.revision)
		if o.Outcome == history.OK || g.IntN(4) > 0 {
			states = append(states, after)
		}
		operations = append(operations, o)
	}
	return operations, highest
}

func TestKVAgreesWithBruteForce(t *testing.T) {
	for _, revisions := range []bool{true, false} {
		invalid, histories := 0, script.Histories(t)
		for seed := range uint64(histories) {
			operations, highest := smallKVHistory(seed, revisions)
			want := checker.Valid
			if !kvExplains(kvStore{}, operations, revisions, highest) {
				want, invalid = checker.Invalid, invalid+1
			}
			result := checkWithWitnesses(t, &history.Run{History: history.History{Operations: operations}}, checker.KV)
			if result.Verdict != want {
				t.Fatalf("seed %d: %s, want %s: %s %+v\n%s", seed, result.Verdict, want, result.Reason, result.Violations, describeKV(operations))
			}
		}
		if invalid < histories/50 || invalid > histories/2 {
			t.Errorf("%d of %d histories are invalid", invalid, histories)
		}
	}
}

func describeKV(operations []history.Operation) (text string) {
	for _, o := range operations {
		call, _ := kvop.Describe(&o)
		if o.Kind == kv.Events {
			call = o.Output.String()
		}
		text += fmt.Sprintf("p%d %d-%d %s %s\n", o.Process, o.Invoke, o.Complete, o.Outcome, call)
	}
	return text
}

// A stream is right if its events are a prefix of the changes that it owes, and every batch and every progress
// notification ends with a whole revision.
func isRightStream(owed []kv.Entry, start int64, batches []kv.Batch) bool {
	reached := start - 1
	for _, batch := range batches {
		if batch.Progress != 0 && batch.Progress < reached {
			return false
		}
		reached = max(reached, batch.Progress)
		for _, e := range batch.Events {
			reached = max(reached, e.Revision)
		}
		due := 0
		for due < len(owed) && owed[due].Revision <= reached {
			due++
		}
		// The events of one revision may come in any order.
		inOrder := slices.IsSortedFunc(batch.Events, func(a, b kv.Entry) int { return cmp.Compare(a.Revision, b.Revision) })
		if !inOrder || due != len(batch.Events) || slices.ContainsFunc(owed[:due], func(e kv.Entry) bool { return !slices.Contains(batch.Events, e) }) {
			return false
		}
		owed = owed[due:]
	}
	return true
}

func TestWatchesAgreeWithTheirDefinition(t *testing.T) {
	invalid, histories := 0, script.Histories(t)
	for seed := range uint64(histories) {
		g, s := &kvSource{Rand: rand.New(rand.NewPCG(seed, 2))}, kvStore{revision: 1}
		query := []kv.Query{{Prefix: true}, {Key: "a"}}[g.IntN(2)]
		query.Revision = 1 + g.Int64N(5)
		operations := []history.Operation{kvop.Request{Step: kv.Step{Kind: kv.Watch, Query: query}}.Operation("")}
		for range 8 {
			r := g.request()
			after, result := s.apply(r, s.revision+1)
			if len(after.changes) == len(s.changes) {
				after, result = s.apply(r, s.revision)
			}
			o := r.Operation("")
			s, o.Process, o.Output = after, 1, kvOutput(r, result, true)
			operations = append(operations, o)
		}
		owed := slices.DeleteFunc(slices.Clone(s.changes), func(e kv.Entry) bool { return !kvop.Matches(query, e.Key) || e.Revision < query.Revision })
		var batches []kv.Batch
		for i, e := range owed[:g.IntN(len(owed)+1)] {
			if g.IntN(25) == 0 {
				e = s.changes[g.IntN(len(s.changes))]
			}
			if n := len(batches); n > 0 && batches[n-1].Progress == 0 && (g.IntN(3) == 0 || e.Revision == owed[i-1].Revision && g.IntN(9) > 0) {
				batches[n-1].Events = append(batches[n-1].Events, e)
			} else if g.IntN(25) > 0 {
				batches = append(batches, kv.Batch{Events: []kv.Entry{e}})
			}
			if g.IntN(8) == 0 {
				batches = append(batches, kv.Batch{Progress: e.Revision + []int64{0, 0, 0, 1, -1}[g.IntN(5)]})
			}
		}
		operations = append(operations, history.Operation{Kind: kv.Events, Output: kvop.Poll{Batches: batches}.Value()})
		for i := range operations {
			operations[i].Invoke, operations[i].Complete, operations[i].Outcome = time.Duration(2*i), time.Duration(2*i+1), history.OK
		}
		want := checker.Valid
		if !isRightStream(owed, query.Revision, batches) {
			want, invalid = checker.Invalid, invalid+1
		}
		if result := checkWithWitnesses(t, &history.Run{History: history.History{Operations: operations}}, checker.Watch); result.Verdict != want {
			t.Fatalf("seed %d: %s, want %s: %s %+v\n%s%+v", seed, result.Verdict, want, result.Reason, result.Violations, describeKV(operations), batches)
		}
	}
	if invalid < histories/20 || invalid > histories/2 {
		t.Errorf("%d of %d histories are invalid", invalid, histories)
	}
}

// longKVHistory returns the operations of a correct store, of which one in 200 has an unknown outcome, and the polls
// of watchers that receive every change.
func longKVHistory(count, watchers int, revisions bool) *history.Run {
	g, s, run := &kvSource{Rand: rand.New(rand.NewPCG(1, 3)), revisions: revisions}, kvStore{revision: 1}, &history.Run{}
	add := func(o history.Operation, process int, at time.Duration) {
		o.Process, o.Invoke, o.Complete = process, at, at+time.Duration(1+g.IntN(40))
		run.History.Operations = append(run.History.Operations, o)
	}
	for w := range watchers {
		o := kvop.Request{Step: kv.Step{Kind: kv.Watch, Query: kv.Query{Prefix: true, Revision: 2}}}.Operation("")
		o.Outcome = history.OK
		add(o, w, 0)
	}
	var poll kvop.Poll
	for i := range count {
		r, at := g.request(), time.Duration(100+10*i)
		if r.Revision != 0 {
			r.Revision = s.revision // the store keeps no history
		}
		s.changes = slices.SortedFunc(maps.Values(s.at(s.revision)), func(a, b kv.Entry) int { return cmp.Compare(a.Revision, b.Revision) })
		after, result := s.apply(r, s.revision+1)
		if changes := after.changes[len(s.changes):]; len(changes) > 0 {
			poll.Batches, g.acknowledged = append(poll.Batches, kv.Batch{Events: changes}), changes
		} else {
			after, result = s.apply(r, s.revision)
		}
		o := r.Operation("")
		s = after
		if g.IntN(200) > 0 {
			o.Outcome, o.Output = history.OK, kvOutput(r, result, revisions)
		}
		add(o, watchers+i, at)
		if i%100 == 99 {
			events := history.Operation{Kind: kv.Events, Outcome: history.OK, Output: poll.Value()}
			for w := range watchers {
				add(events, w, at+1)
			}
			poll.Batches = nil
		}
	}
	return run
}

func TestLongKVHistoriesAreValid(t *testing.T) {
	testtier.Full(t, "checks long histories")
	for name, run := range map[string]*history.Run{
		"watched": longKVHistory(20_000, 2, true), "with hidden updates": longKVHistory(20_000, 0, true), "without revisions": longKVHistory(3000, 0, false),
	} {
		if result := checker.Check(t.Context(), run, checker.KV, checker.Options{}); result.Verdict != checker.Valid {
			t.Errorf("%s: %s: %s %+v", name, result.Verdict, result.Reason, result.Violations)
		}
	}
}

func BenchmarkKV(b *testing.B) {
	for _, watchers := range []int{0, 10} {
		b.Run(fmt.Sprintf("operations=1000000/watchers=%d", watchers), func(b *testing.B) {
			run := longKVHistory(1_000_000, watchers, true)
			for b.Loop() {
				if result := checker.Check(b.Context(), run, checker.Watch, checker.Options{}); result.Verdict != checker.Valid {
					b.Fatalf("%s: %s %+v", result.Verdict, result.Reason, result.Violations)
				}
			}
		})
	}
}
