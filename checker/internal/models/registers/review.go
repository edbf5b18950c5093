package registers

import (
	"context"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// A review names the violations of one key by its whole history, as "Naming" in package anomaly
// describes. A witness proves that there is no order, but it may omit the write that shows why.
// And the first few witnesses say nothing about the others that the key may have.
type review struct {
	*facts
	memory *court.Memory
	claim  policy.Policy
	found  []confirmed
	// excused are the observers that a named anomaly accounts for. From then on such a swap counts
	// as a write, and such a read is ignored.
	excused map[int32]bool
	// blameLoss means that the claim allows lost commits but no stale reads, and that the former
	// explain the latter.
	blameLoss bool
}

// ofUpdates are the anomalies that updates can show without any stale read.
var ofUpdates = []anomaly.Name{anomaly.DoubleSwap, anomaly.LostCommit, anomaly.Resurrected, anomaly.Disorder}

// ofOrder are all anomalies of registers except phantom reads.
var ofOrder = append([]anomaly.Name{anomaly.StaleRead, anomaly.DirtyRead}, ofUpdates...)

const errHidden = court.Reason("the allowed anomalies may hide others, which could not be ruled out within the budget; raise --check-time, or spread the operations over more keys")

// review corrects the names of the violations in v. If the claim admits them all, it adds any
// anomaly that the claim does not admit, or sets v.err if it cannot tell.
func (h *object) review(ctx context.Context, memory *court.Memory, v *verdict) {
	if len(v.found) == 0 {
		return
	}
	r := &review{facts: h.facts(v.counts), memory: memory, claim: policy.Of(h.run.Manifest.Claim)}
	var lost []*history.Operation
	if r.claim.BlamesLoss() {
		lost, r.blameLoss = r.onlyLoses(ctx)
	}
	var doubtful []confirmed
	for _, c := range v.found {
		c = r.named(c)
		if r.isFact(c) {
			r.found = append(r.found, c)
		} else {
			doubtful = append(doubtful, c)
		}
	}
	if len(doubtful) > 0 || !r.settled() {
		ctx, cancel := court.Share(ctx, 2)
		defer cancel()
		switch complete := r.complete(ctx, doubtful); {
		case complete && len(r.found) > 0:
		case r.decisive():
			v.err = errHidden
			r.found = append(r.found, slices.DeleteFunc(doubtful, func(c confirmed) bool { return !r.admits(c.name) })...)
		case len(r.found) == 0:
			r.found = doubtful
		}
	}
	r.proveLoss(ctx)
	v.found = r.found
	for _, c := range v.found {
		v.first = min(v.first, c.at())
	}
	if r.blameLoss {
		v.blameLoss(lost)
	}
	v.countAtOdds()
}

// proveLoss replaces the lost commits whose witnesses would be stale reads by themselves, if a final read gives a better one.
// The candidates miss that read if the write that it saw returned late, and only an earlier read shows that the write was over.
func (r *review) proveLoss(ctx context.Context) {
	all := r.found
	r.found = slices.DeleteFunc(slices.Clone(all), r.onlySuggestsLoss)
	others := len(r.found)
	if others < len(all) && len(r.missedAtEnd) > 0 {
		w := slices.Min(slices.Collect(maps.Keys(r.missedAtEnd)))
		r.show(ctx, anomaly.LostCommit, r.missedAtEnd[w], w)
	}
	if proven := len(r.found) > others && r.found[others].anomaly == anomaly.LostCommit; !proven {
		r.found = all
	}
}

// named gives a violation the name that its witness suggests.
func (r *review) named(c confirmed) confirmed {
	c.name = c.anomaly
	if c.atOdds {
		c.name, c.reversal = anomaly.StaleRead, r.reversalIn(c.witness)
	} else if c.anomaly == refused {
		c.name = anomaly.Disorder
	}
	if c.reversal != nil && c.reversal.rolledBack {
		c.name = anomaly.DirtyRead
	}
	return c
}

// isFact reports whether the facts of the whole key confirm the name of a violation.
func (r *review) isFact(c confirmed) bool {
	switch {
	case c.name == anomaly.DirtyRead:
		return true
	case c.anomaly == anomaly.PhantomRead:
		return len(r.phantom) > 0
	case c.anomaly == anomaly.DoubleSwap:
		return r.doubled(r.stepOf(c.told[0])) && r.doubled(r.stepOf(c.told[1]))
	case c.anomaly != anomaly.StaleRead && c.anomaly != anomaly.LostCommit:
		return false
	}
	observer, newer := r.stepOf(c.told[0]), r.stepOf(c.told[1])
	_, lost := r.lost[newer]
	gone := lost && r.goneAt(newer) < r.steps[observer].Call
	switch {
	case r.phantom[observer] || !r.older(observer, newer):
		return false
	case c.anomaly == anomaly.StaleRead:
		return !gone
	}
	return lost
}

func (r *review) admits(name anomaly.Name) bool {
	return r.claim.MayAllow(name) || r.blameLoss && name == anomaly.StaleRead
}

// either is like model.Either.
func (r *review) either(first, second anomaly.Name) anomaly.Name {
	if r.admits(second) && !r.admits(first) {
		return second
	}
	return first
}

func (r *review) shows(name anomaly.Name) bool {
	return slices.ContainsFunc(r.found, func(c confirmed) bool { return c.name == name })
}

// settled reports whether a violation was found that breaks the claim.
func (r *review) settled() bool {
	return slices.ContainsFunc(r.found, func(c confirmed) bool {
		mayBeRenamed := c.name == anomaly.LostCommit && r.admits(anomaly.Resurrected) // by nameResurrections
		return !r.admits(c.name) && !mayBeRenamed
	})
}

// decisive reports whether the verdict still depends on how other violations are named.
func (r *review) decisive() bool {
	return !r.settled() && r.forbidsAny(ofOrder...) && (len(r.found) > 0 || slices.ContainsFunc(ofOrder, r.admits))
}

func (r *review) forbidsAny(names ...anomaly.Name) bool {
	return slices.ContainsFunc(names, func(name anomaly.Name) bool { return !r.admits(name) })
}

// complete finds the anomalies that are not yet shown. It reports false if it could not decide.
func (r *review) complete(ctx context.Context, doubtful []confirmed) bool {
	r.excused = r.missingLost()
	maps.Copy(r.excused, r.phantom)
	for i := range r.twin {
		r.excused[i] = true
	}
	for i := range r.outdated {
		r.excused[i] = r.excused[i] || r.steps[i].Ret != register.Never
	}
	if !r.showFacts(ctx) {
		return false
	}
	if len(doubtful) == 0 && !r.decisive() {
		return true
	}
	return r.checkUpdates(ctx) && r.checkRefusals(ctx) && r.checkReads(ctx, doubtful)
}

// showFacts adds a violation for each kind of fact that has none.
func (r *review) showFacts(ctx context.Context) bool {
	shown := true
	if len(r.phantom) > 0 {
		i, late := slices.Min(slices.Collect(maps.Keys(r.phantom))), int32(-1)
		if writers := r.index.Writers(r.steps[i].From); len(writers) > 0 {
			late = writers[0]
		}
		shown = r.show(ctx, anomaly.PhantomRead, i, late)
	}
	if len(r.twin) > 0 {
		i := slices.Min(slices.Collect(maps.Keys(r.twin)))
		shown = r.show(ctx, anomaly.DoubleSwap, i, r.twin[i]) && shown
	}
	for _, i := range slices.Sorted(maps.Keys(r.outdated)) {
		if r.steps[i].Ret != register.Never {
			return r.show(ctx, anomaly.LostCommit, i, r.outdated[i]) && shown
		}
	}
	if len(r.missedAtEnd) > 0 {
		w := slices.Min(slices.Collect(maps.Keys(r.missedAtEnd)))
		return r.show(ctx, anomaly.LostCommit, r.missedAtEnd[w], w) && shown
	}
	return shown
}

// show adds a violation about some steps, in the roles of candidate.told, unless one of that name
// is shown already. It reports false if Porcupine does not confirm it.
func (r *review) show(ctx context.Context, name anomaly.Name, told ...int32) bool {
	if r.shows(name) {
		return true
	}
	c, steps := confirmed{anomaly: name, name: name}, slices.Clone(told)
	for n, i := range told {
		if i < 0 {
			c.told = append(c.told, nil)
			continue
		}
		c.told = append(c.told, r.operation(i))
		if s := &r.steps[i]; n == 0 && (name == anomaly.LostCommit || name == anomaly.StaleRead) && s.Observes() && s.From != register.Nothing {
			steps = append(steps, r.firstWitness(s.From)) // it may be what shows that the value was over
		} else if s.Writes() && s.Ret == register.Never {
			steps = append(steps, r.firstWitness(s.To))
		}
	}
	witness := r.origins().enclose(ctx, r.memory, candidate{anomaly: name, told: steps})
	if witness == nil {
		return false
	}
	smallest := witness.minimise(ctx)
	shows := !slices.ContainsFunc(told, func(i int32) bool { return i >= 0 && !smallest.in[i] })
	switch {
	case shows:
	case r.decisive(): // the steps also contradict each other in a simpler way, which may be allowed
		smallest, shows = witness, true
	case len(r.found) > 0:
		return true
	}
	part := smallest.history()
	for i := range int32(len(part.steps)) {
		c.witness = append(c.witness, part.operation(i))
	}
	// The write of a phantom can be in time if it is a swap whose expected value was not.
	if !shows || name == anomaly.PhantomRead && told[1] >= 0 && r.steps[told[1]].Call <= r.steps[told[0]].Ret {
		c.anomaly, c.told = anomaly.Disorder, c.witness
	} else if name == anomaly.DirtyRead {
		c.reversal = r.classify(told[0], told[1], told[2])
	}
	r.found = append(r.found, c)
	return true
}

// firstWitness returns the observer of a value that returned first of those with a source, or -1.
func (r *review) firstWitness(v register.Value) int32 {
	first := int32(-1)
	for _, i := range slices.Concat(r.index.Readers(v), r.index.Swaps(v)) {
		if r.effective[i] && len(r.sourcesOf(i)) > 0 && (first < 0 || r.steps[i].Ret < r.steps[first].Ret) {
			first = i
		}
	}
	return first
}
