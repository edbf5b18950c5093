package weaker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/sequential"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/sessions"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/stale"
	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/checker/internal/models/search"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

var sessionGuarantees = map[string]sessions.Guarantee{
	history.MonotonicReads: sessions.MonotonicReads, history.ReadYourWrites: sessions.ReadYourWrites,
	history.MonotonicWrites: sessions.MonotonicWrites, history.WritesFollowReads: sessions.WritesFollowReads,
}

// sessions checks all session guarantees together, key by key, because they must hold for one order of the writes.
func (j *judge) sessions(ctx context.Context) {
	j.split()
	j.bySession = map[string]*Finding{}
	var asked sessions.Guarantee
	for _, g := range j.Policy.Guarantees() {
		if session := sessionGuarantees[g.Name]; session != 0 {
			asked, j.bySession[g.Name] = asked|session, &Finding{}
		}
	}
	order := sessions.Any
	if !j.ofKeyValues && (j.Policy.Has(history.LinearizableWrites) || j.Policy.Has(history.Linearizable)) {
		order = sessions.RealTime
	}
	if j.Model.Versioned {
		order = sessions.Versions
	}
	var tested sessions.Guarantee
	reason, doubted := "", ""
	for n, k := range j.keys {
		if ctx.Err() != nil {
			reason = "the time budget ran out before all keys were checked; raise --check-time"
			break
		}
		h, of := j.sessionsOf(k, order)
		share, cancel := court.Share(ctx, min(len(j.keys)-n, 4)) // so that a hard key leaves time for the others
		exercised, why := j.keySessions(share, k, h, of, asked)
		tested, reason = tested|exercised, cmp.Or(why, reason)
		if order == sessions.Any && asked&ofWrites != 0 && doubted == "" && j.mayBeReordered(share, h) {
			doubted = fmt.Sprintf("key %q: reads ended at or went back to an older value, and the history does not show whether writes were reordered; "+
				"claim %s too, or record versions", k.name, history.LinearizableWrites)
		}
		cancel()
	}
	for name, f := range j.bySession {
		switch session := sessionGuarantees[name]; {
		case reason != "":
			f.doubt(reason)
		case tested&session == 0:
			f.Unexercised = "no process ran the sequence of operations on one key that would test it; run longer or use fewer keys"
		case session&ofWrites != 0:
			f.doubt(doubted)
		}
	}
}

// keySessions checks one key. It returns the guarantees that it tested, and why some are undecided.
func (j *judge) keySessions(ctx context.Context, k *key, h sessions.History, of []int32, asked sessions.Guarantee) (tested sessions.Guarantee, reason string) {
	answer := j.decideSessions(ctx, h, asked)
	for _, c := range answer.Broken {
		j.contradiction(ctx, k, h, of, c)
	}
	with := func(order sessions.Order, causal bool) {
		exercised, why := j.keySessions(ctx, k, sessions.History{Operations: h.Operations, Values: h.Values, Order: order, Causal: causal}, of, asked)
		tested, reason = tested|exercised, cmp.Or(reason, why)
	}
	tested = answer.Tested
	switch {
	case answer.Err != nil:
		reason = fmt.Sprintf("key %q: %v; write unique values, or spread the operations over more keys", k.name, answer.Err)
	case !answer.Disordered:
	case h.Order == sessions.RealTime: // so writes are not linearizable, which is another verdict
		with(sessions.Any, true)
	case h.Order == sessions.Versions && h.Causal: // the two orders disagree, and the guarantees must hold for each
		with(sessions.Versions, false)
		with(sessions.Any, true)
	case h.Causal:
		reason = fmt.Sprintf("key %q: processes saw each other's later writes, so the writes have no order", k.name)
		with(sessions.Any, false)
	default:
		reason = fmt.Sprintf("key %q: the versions contradict each other, so they do not define a write order", k.name)
	}
	return tested, reason
}

// ofWrites are the guarantees about the order in which writes take effect.
const ofWrites = sessions.MonotonicWrites | sessions.WritesFollowReads

// mayBeReordered reports whether reads went back, or the final reads agree on an overwritten value.
// A system that reorders writes does that, but so does one that has stale replicas or loses writes.
func (j *judge) mayBeReordered(ctx context.Context, h sessions.History) bool {
	final := int64(j.Run.PhaseBegins(history.Final))
	last := xslices.Filter(h.Operations, func(o sessions.Operation) bool { return !o.Write && o.Call >= final })
	if len(xslices.Set(last, func(o sessions.Operation) register.Value { return o.Value })) == 1 {
		for i, o := range h.Operations {
			if o.Write && o.Ret < final { // Add a session that reads this value, and then the final one.
				end := last[0]
				o.Write, o.Session, end.Session = false, int32(-1-i), int32(-1-i)
				h.Operations = append(h.Operations, o, end)
			}
		}
	}
	answer := j.decideSessions(ctx, h, sessions.MonotonicReads)
	return len(answer.Broken) > 0 || answer.Err != nil
}

// decideSessions uses the fastest method that is exact for one key.
func (j *judge) decideSessions(ctx context.Context, h sessions.History, asked sessions.Guarantee) sessions.Answer {
	if j.Ordered.Clean() && j.apart {
		return sessions.Answer{Tested: sessions.Tested(h)}
	}
	if answer := sessions.Decide(h, asked); !answer.Repeated {
		return answer
	}
	return sessions.Search(ctx, h, asked)
}

// contradiction notes one for each guarantee that is part of it.
func (j *judge) contradiction(ctx context.Context, k *key, h sessions.History, of []int32, c sessions.Contradiction) {
	part := sessions.History{Values: h.Values, Order: h.Order, Causal: h.Causal}
	var witness []int32
	for _, o := range c.Operations {
		part.Operations = append(part.Operations, h.Operations[o])
		witness = append(witness, of[o])
	}
	witness = slices.Compact(witness) // a compare-and-set may be there twice
	var explained bool
	var steps []string
	if c.Cycle != nil {
		explained = sessions.Explained(part, c.Together)
	} else {
		explained = !j.confirmed(ctx, c.Proof)
		steps = []string{j.told(func(int32) string { return k.name }, witness)}
	}
	involved := xslices.Filter(j.Policy.Guarantees(), func(g guarantee.Guarantee) bool { return c.Together&sessionGuarantees[g.Name] != 0 })
	names := xslices.Map(involved, func(g guarantee.Guarantee) string { return g.Text })
	for _, step := range c.Cycle {
		if text := j.why(k, h, of, step); text != "" {
			steps = append(steps, text)
		}
	}
	text := fmt.Sprintf("%s; no ordering of these writes satisfies %s", strings.Join(steps, "; "), plural.And(slices.Compact(names)))
	for _, g := range involved {
		if explained {
			j.bySession[g.Name].doubt(unconfirmed)
		} else {
			j.bySession[g.Name].refute(j.violation(g, k.name, witness, text))
		}
	}
}

// why says in words why one value is no newer than another; empty where there is nothing
// to say, for nothing was written before.
func (j *judge) why(k *key, h sessions.History, of []int32, step sessions.Step) string {
	operations := slices.Clone(step.Operations)
	slices.Sort(operations)
	told := xslices.Map(operations, func(o int32) string { return j.Tell(k.name, &j.Run.History.Operations[of[o]]) })
	told = slices.Compact(told)
	switch {
	case step.By == 0 && len(told) == 2 && h.Order == sessions.RealTime:
		return told[0] + ", before " + told[1]
	case len(told) == 2 && (step.By != 0 || h.Order == sessions.Any):
		return told[0] + ", and then " + told[1]
	case step.Older == register.Nothing:
		return ""
	}
	return plural.And(told)
}

// stale judges how stale reads are, and whether writes alone are linearizable, key by key.
func (j *judge) stale(ctx context.Context, g guarantee.Guarantee) (f Finding) {
	if j.Ordered.Clean() {
		return f
	}
	j.split()
	for n, k := range j.keys {
		steps, of := k.steps, k.of
		if g.Name == history.LinearizableWrites {
			steps, of = k.writes()
		}
		share, cancel := court.Share(ctx, len(j.keys)-n)
		var answer stale.Answer
		if g.Name == history.StaleByVersions {
			answer = stale.ByVersions(share, steps, k.values(), g.Versions, j.Budget.MemoryBytes)
		} else {
			answer = stale.ByTime(share, steps, k.values(), int64(g.Time), j.Budget.MemoryBytes)
		}
		if j.Model.Versioned && answer.Verdict != search.Invalid {
			j.staleByVersion(share, &f, g, k)
		}
		cancel()
		switch answer.Verdict {
		case search.Unknown:
			f.doubt(fmt.Sprintf("key %q: %v; raise the budget, or spread the operations over more keys", k.name, answer.Err))
		case search.Invalid:
			j.tooStale(ctx, &f, g, k, steps, of, answer.Witness)
		}
	}
	return f
}

// writes are the steps that write, and the operations of these.
func (k *key) writes() (steps []register.Step, of []int32) {
	for i, s := range k.steps {
		if s.Writes() {
			steps, of = append(steps, s), append(of, k.of[i])
		}
	}
	return steps, of
}

// tooStale puts a witness before Porcupine, and notes it.
func (j *judge) tooStale(ctx context.Context, f *Finding, g guarantee.Guarantee, k *key, steps []register.Step, of []int32, witness []int32) {
	var part []register.Step
	var operations []int32
	for _, s := range witness {
		part = append(part, steps[s])
		operations = append(operations, of[s])
	}
	ctx, cancel := context.WithTimeout(ctx, confirmTime)
	defer cancel()
	memory := court.NewMemory(j.Budget.MemoryBytes)
	var explained bool
	var err error
	allowed := "even with the claimed staleness allowed"
	if g.Name == history.StaleByVersions {
		explained, err = court.Linearizable[stale.Window](ctx, memory, windowed(part, g.Versions))
	} else {
		explained, err = court.Linearizable[register.Value](ctx, memory, moved(part, int64(g.Time)))
	}
	if g.Name == history.LinearizableWrites {
		allowed = "even with reads ignored"
	}
	if err != nil || explained {
		f.doubt(fmt.Sprintf("key %q: %s", k.name, unconfirmed))
		return
	}
	key := func(int32) string { return k.name }
	f.refute(j.violation(g, k.name, operations, fmt.Sprintf("%s, no ordering explains these operations: %s", allowed, j.told(key, operations))))
}

// Sequential checks sequential consistency, of all keys together.
func (j *judge) Sequential(ctx context.Context, g guarantee.Guarantee) (f Finding) {
	if j.noSessions() != "" {
		return Finding{Undecided: j.noSessions()}
	}
	if j.Model.Versioned { // Each write reports a version, which can contradict the order.
		f = j.withObservers(f)
	} else {
		f = j.withSessions(f)
	}
	if j.Ordered.Clean() && j.apart { // each key, and so all of them, in an order that is each process's as well
		return f
	}
	j.split()
	h := sequential.History{Values: make([]int, len(j.keys))}
	var of []int32
	if j.Model.Versioned {
		h.Precedence = j.inSessionsAndVersions
	}
	for n, k := range j.keys {
		h.Values[n] = k.values()
	}
	for _, p := range j.order {
		k := j.keys[p.key]
		operation := k.of[p.step]
		h.Operations = append(h.Operations, sequential.Operation{
			Step: k.steps[p.step], Session: j.session(j.Run.History.Operations[operation].Process), Register: p.key,
		})
		of = append(of, operation)
	}
	answer := sequential.Decide(ctx, h)
	switch answer.Verdict {
	case search.Valid:
		if h.Precedence != nil && !j.explainsVersions(answer.Order) {
			f.doubt("an order explains the values, but reads returned versions that could not be matched to writes; write unique values")
		}
	case search.Unknown:
		f.doubt(fmt.Sprintf("%v; write unique values, or run fewer operations", answer.Err))
	case search.Invalid:
		j.disordered(ctx, &f, g, of, answer)
	}
	return f
}

// inSessionsAndVersions is the precedence among operations of versioned registers, by their indices in j.order.
func (j *judge) inSessionsAndVersions(indices []int32, operations []sequential.Operation) sequential.Precedence {
	precedence := sequential.InSessions(operations)
	precedence.AddVersions(operations, func(i int32) int64 {
		p := j.order[indices[i]]
		return j.keys[p.key].versions[p.step]
	})
	return precedence
}

// disordered puts a witness before Porcupine, and notes it.
func (j *judge) disordered(ctx context.Context, f *Finding, g guarantee.Guarantee, of []int32, answer sequential.Answer) {
	if !j.confirmed(ctx, answer) {
		f.doubt(unconfirmed)
		return
	}
	operations := xslices.Pick(of, answer.Witness)
	keys := xslices.Set(operations, func(o int32) string { return j.Run.History.Operations[o].Key })
	name := ""
	if len(keys) == 1 {
		name = j.Run.History.Operations[operations[0]].Key
	}
	key := func(o int32) string { return j.Run.History.Operations[o].Key }
	f.refute(j.violation(g, name, operations, "no ordering that preserves each process's order explains these operations: "+j.told(key, operations)))
}
