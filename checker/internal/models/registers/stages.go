package registers

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/ledger"
	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/checker/internal/models/search"
	"github.com/rashomon-io/rashomon/checker/internal/models/zones"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// mostRounds bounds how often a review excuses swaps and checks the updates again. If the verdict
// does not depend on it, fewRounds does.
const (
	mostRounds = 200
	fewRounds  = 3
)

// rest returns the history without what is excused. Change may modify each step, or drop it.
func (r *review) rest(change func(i int32, s *register.Step) (keep bool)) *object {
	rest := r.only(nil)
	for i, s := range r.steps {
		if r.excused[int32(i)] {
			s.From, s.Not = register.None, false
		}
		if change(int32(i), &s) && (s.Writes() || s.From != register.None) {
			rest.steps, rest.of = append(rest.steps, s), append(rest.of, r.of[i])
		}
	}
	rest.order()
	return rest
}

// withAnyStaleness returns the rest in which reads may be arbitrarily stale. All that remains of
// them is that each value was written before its first read returned. Not even that remains if the
// write has an unknown outcome, because the read may be dirty, unless the write is an outdated swap.
func (r *review) withAnyStaleness(refusals bool) *object {
	sightings := map[int32]int64{} // the first read of each value, and the first call of a write of it
	for v := register.Value(1); int(v) < r.values; v++ {
		writers, first := r.index.Writers(v), int32(-1)
		if len(writers) == 0 || slices.ContainsFunc(writers, func(w int32) bool {
			_, outdated := r.outdated[w]
			return r.steps[w].Ret == register.Never && !outdated
		}) {
			continue
		}
		for _, i := range r.index.Readers(v) {
			if !r.phantom[i] && (first < 0 || r.steps[i].Ret < r.steps[first].Ret) {
				first = i
			}
		}
		sightings[first] = r.steps[writers[0]].Call
	}
	return r.rest(func(i int32, s *register.Step) bool {
		call, sighting := sightings[i]
		if sighting {
			s.From, s.Call = r.steps[i].From, min(s.Call, call)
		}
		return sighting || s.Writes() || s.Not && refusals
	})
}

// unexplained is like refute, but leaves out violations that an allowed anomaly explains as well as
// their own name does. A read can look stale because of a double swap among repeated values, or
// because a swap failed without reason.
func (r *review) unexplained(ctx context.Context, h *object) (found []confirmed, decided bool) {
	found, decided = r.refute(ctx, h)
	if len(found) == 0 || !r.decisive() {
		return found, decided
	}
	if r.admits(anomaly.Disorder) && !r.admits(anomaly.StaleRead) && slices.ContainsFunc(h.steps, func(s register.Step) bool { return s.Not }) {
		var kept []int32
		for i, s := range h.steps {
			if !s.Not {
				kept = append(kept, int32(i))
			}
		}
		h = h.only(kept)
		h.order()
		refusals := found
		found, decided = r.refute(ctx, h)
		if len(found) == 0 && decided {
			r.add(ctx, refusals, anomaly.Disorder, refused)
		}
	}
	if len(found) > 0 && r.admits(anomaly.DoubleSwap) && h.sharingExplains(ctx) {
		r.add(ctx, found, anomaly.DoubleSwap, anomaly.DoubleSwap)
		return nil, true
	}
	return found, decided
}

// sharingExplains reports whether a bounded search finds an order with double swaps.
func (h *object) sharingExplains(ctx context.Context) bool {
	h = h.withoutUnneeded()
	operations := xslices.Map(h.steps, func(s register.Step) search.Operation { return search.Operation{Call: s.Call, Ret: s.Ret} })
	model := search.Comparable(sharing{replaced: register.None}, func(state sharing, i int) (sharing, bool) { return sharingStep(h.steps[i]).Apply(state) })
	model.ReadOnly = func(i int) bool { return !h.steps[i].Writes() }
	s := search.NewGeneric(model, operations, search.NewMemory(searchBytes))
	return s.Run(ctx, searchEffort) && s.Answer().Verdict == search.Valid
}

// refute returns violations of a variant of the history, or none if it is linearizable.
func (r *review) refute(ctx context.Context, h *object) (found []confirmed, decided bool) {
	if zones.Decide(h.steps, h.values).Verdict == zones.Valid {
		return nil, true
	}
	v := verdict{counts: &ledger.Counts{}}
	h.confirm(ctx, r.memory, &v)
	if len(v.found) > 0 {
		return v.found, true
	}
	effort := searchEffort
	if r.decisive() {
		effort = math.MaxInt
	}
	h = h.withoutUnneeded()
	s := search.NewRegister(h.steps, search.NewMemory(searchBytes))
	if !s.Run(ctx, effort) || s.Answer().Verdict != search.Invalid {
		return nil, s.Answer().Verdict == search.Valid
	}
	h.prove(ctx, r.memory, s.Answer().Step, &v)
	return v.found, len(v.found) > 0
}

// add records violations under a name, unless that is shown already. Those whose form is not one of
// the given ones are explained by their whole witness.
func (r *review) add(ctx context.Context, found []confirmed, name anomaly.Name, forms ...anomaly.Name) {
	if r.shows(name) {
		return
	}
	for _, c := range found {
		if !r.decisive() {
			c = r.minimal(ctx, c)
		}
		if !slices.Contains(forms, c.anomaly) {
			c.anomaly, c.told = anomaly.Disorder, c.witness
		}
		c.atOdds = name == anomaly.StaleRead && c.anomaly != anomaly.StaleRead
		c = r.named(c)
		if c.name != anomaly.DirtyRead || r.admits(anomaly.DirtyRead) != r.admits(anomaly.StaleRead) {
			c.name = name
		}
		if c.name != anomaly.DirtyRead && c.reversal != nil && c.reversal.rolledBack {
			c.reversal = nil
		}
		r.found = append(r.found, c)
	}
}

// minimal removes the operations that a witness needed only in the variant of the history where it was found.
func (r *review) minimal(ctx context.Context, c confirmed) confirmed {
	steps := xslices.Map(c.witness, func(o *history.Operation) int32 { return r.stepOf(o) })
	closed := r.origins().enclose(ctx, r.memory, candidate{anomaly: anomaly.Disorder, told: steps})
	if closed == nil {
		return c
	}
	part := closed.minimise(ctx).history()
	if len(part.steps) >= len(c.witness) {
		return c
	}
	c.witness = nil
	for i := range int32(len(part.steps)) {
		c.witness = append(c.witness, part.operation(i))
	}
	if slices.ContainsFunc(c.told, func(o *history.Operation) bool { return o != nil && !slices.Contains(c.witness, o) }) {
		c.anomaly, c.told = anomaly.Disorder, c.witness
	}
	return c
}

// checkUpdates finds what is wrong however stale the reads are, and excuses the swaps at fault.
func (r *review) checkUpdates(ctx context.Context) bool {
	for round := 0; ; round++ {
		needed := r.decisive() && r.forbidsAny(ofUpdates...)
		if round == mostRounds && needed {
			return false
		}
		if round == mostRounds || round >= fewRounds && !needed && (!r.decisive() || r.admits(anomaly.StaleRead)) {
			for i, s := range r.steps {
				r.excused[int32(i)] = r.excused[int32(i)] || s.Writes()
			}
			return true
		}
		found, decided := r.unexplained(ctx, r.withAnyStaleness(false))
		if len(found) == 0 {
			return decided
		}
		for _, c := range found {
			name := r.nameOfUpdates(ctx, c)
			r.add(ctx, []confirmed{c}, name, name, anomaly.Resurrected)
			r.excuseSwaps(c.witness)
		}
	}
}

func (r *review) excuseSwaps(witness []*history.Operation) {
	for _, o := range witness {
		if i := r.stepOf(o); r.steps[i].Writes() {
			r.excused[i] = true
		}
	}
}

// nameOfUpdates names a violation that checkUpdates found. Where values repeat, it may be open
// which swaps replaced the same write, although some must have.
func (r *review) nameOfUpdates(ctx context.Context, c confirmed) anomaly.Name {
	var steps []sharingStep
	for _, o := range c.witness {
		if s := r.steps[r.stepOf(o)]; s.Writes() {
			steps = append(steps, sharingStep(s))
		}
	}
	for i, s := range steps { // a swap whose source the witness lacks was cut
		if !slices.ContainsFunc(steps, func(w sharingStep) bool { return w.To == s.From }) {
			steps[i].From = register.None
		}
	}
	if len(steps) == len(c.witness) {
		if explained, err := court.Linearizable[sharing](ctx, r.memory, steps); explained && err == nil {
			return anomaly.DoubleSwap
		}
	}
	name := anomaly.Disorder
	if slices.Contains(ofUpdates, c.anomaly) {
		name = c.anomaly
	}
	circular := slices.ContainsFunc(c.witness, func(o *history.Operation) bool {
		i := r.stepOf(o)
		return r.observed(i) && !r.excused[i] && r.unfounded[r.steps[i].From]
	})
	if name == anomaly.DoubleSwap || circular {
		return name
	}
	return r.either(anomaly.LostCommit, name) // in every order, a swap ignores an update before it
}

// sharing is the state of a register in which several swaps can replace the same write.
type sharing struct{ held, replaced register.Value }

// A sharingStep is a step of such a register.
type sharingStep register.Step

func (s sharingStep) Interval() (call, ret time.Duration) { return step(s).Interval() }

func (s sharingStep) Apply(state sharing) (sharing, bool) {
	if s.To == register.None {
		return state, (s.From == state.held) != s.Not
	}
	if s.From != register.None && s.From != state.held && s.From != state.replaced {
		return state, s.Ret == register.Never
	}
	return sharing{s.To, s.From}, true
}

// checkRefusals finds failed swaps that no order of the updates explains, and excuses them all.
// A swap that failed because it missed an update is a stale read.
func (r *review) checkRefusals(ctx context.Context) bool {
	if !slices.ContainsFunc(r.steps, func(s register.Step) bool { return s.Not }) {
		return true
	}
	found, decided := r.unexplained(ctx, r.withAnyStaleness(true))
	if baseless := r.baselessRefusal(); len(found) > 0 && baseless != nil {
		r.add(ctx, []confirmed{*baseless}, anomaly.Disorder, refused)
	} else {
		r.add(ctx, found, r.either(anomaly.StaleRead, anomaly.Disorder), refused)
	}
	for i, s := range r.steps {
		if s.Not && len(found) > 0 {
			r.excused[int32(i)] = true
		}
	}
	return decided
}

// baselessRefusal returns a swap that failed although the key had never held anything but its
// expected initial value, so that no stale replica explains it. It returns nil if there is none.
func (r *review) baselessRefusal() *confirmed {
	initial := r.operation(0)
	if initial.Kind != history.Write || initial.Outcome != history.OK || initial.Complete > 0 || initial.Node != "" {
		return nil
	}
	value, changed := r.steps[0].To, register.Never
	if i := slices.IndexFunc(r.steps, func(s register.Step) bool { return s.Writes() && s.To != value }); i >= 0 {
		changed = r.steps[i].Call
	}
	since := r.steps[0].Ret // 0, or earlier in a rewrite
	i := slices.IndexFunc(r.steps, func(s register.Step) bool { return s.Not && s.From == value && s.Call > since && s.Ret < changed })
	if i < 0 {
		return nil
	}
	swap := r.operation(int32(i))
	return &confirmed{anomaly: refused, told: []*history.Operation{swap, initial, nil}, witness: []*history.Operation{initial, swap}}
}

// checkReads finds the stale and dirty reads. Nothing else is left that could be wrong.
func (r *review) checkReads(ctx context.Context, doubtful []confirmed) bool {
	if r.admits(anomaly.DirtyRead) != r.admits(anomaly.StaleRead) {
		for _, steps := range r.dirtyReads(ctx) {
			if !r.show(ctx, anomaly.DirtyRead, steps...) {
				return false
			}
			for _, read := range r.index.Readers(r.steps[steps[0]].To) {
				r.excused[read] = true
			}
		}
		if ctx.Err() != nil {
			return false
		}
	} else if r.shows(anomaly.DirtyRead) && len(doubtful) == 0 {
		return true
	}
	if r.shows(anomaly.StaleRead) || len(doubtful) == 0 && r.admits(anomaly.StaleRead) {
		return true
	}
	found, decided := doubtful, true
	if len(r.excused) > 0 || len(doubtful) == 0 || !r.admits(anomaly.StaleRead) && r.decisive() || r.shows(anomaly.DoubleSwap) {
		found, decided = r.unexplained(ctx, r.rest(func(int32, *register.Step) bool { return true }))
	}
	if decided && len(found) == 0 && len(r.lost) > 0 {
		found, decided = r.unexplained(ctx, r.withoutLost())
	}
	r.add(ctx, found, anomaly.StaleRead, anomaly.StaleRead, anomaly.Resurrected)
	if read, newer := r.missedSurvivor(); read >= 0 && r.decisive() {
		return r.show(ctx, anomaly.StaleRead, read, newer) && decided
	}
	return decided
}

// withoutLost returns the rest as if the lost commits had never been made. A read that missed one
// is stale nevertheless if it also missed an update that survived.
func (r *review) withoutLost() *object {
	gone := map[register.Value]bool{}
	for w := range r.lost {
		gone[r.steps[w].To] = true
	}
	missing := r.missingLost()
	return r.rest(func(i int32, s *register.Step) bool {
		if missing[i] && !r.phantom[i] {
			*s = r.steps[i]
		}
		if s.Not || gone[s.From] {
			s.From, s.Not = register.None, false
		}
		_, lost := r.lost[i]
		return !lost
	})
}
