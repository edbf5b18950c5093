package sets

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// changes are the elements of one set that are removed or added again.
type changes struct {
	claim      policy.Policy
	run        *history.Run
	key        string
	operations []*history.Operation // of the whole set
	end        *loss.Ending
	elements   []*life
	byNumber   map[int64]*life // nil if the set only grows

	// These are set by follow.
	fates      map[int64]fate
	found      []model.Candidate
	staleReads []*history.Operation
	lost       []model.LostUpdate
}

func newChanges(run *history.Run, key string, operations []*history.Operation) *changes {
	c := &changes{claim: policy.Of(run.Manifest.Claim), run: run, key: key, operations: operations, end: loss.EndingOf(run, account.Rules{}, operations)}
	isRemove := func(o *history.Operation) bool { return o.Kind == history.Remove }
	if run.Manifest.Deletes > 0 || c.claim.Needs(guarantee.Removes) || slices.ContainsFunc(operations, isRemove) {
		c.elements, c.byNumber = livesOf(operations, func(e *life) bool { return len(e.removes) > 0 || len(e.adds) > 1 })
		c.fates = map[int64]fate{}
	}
	return c
}

// follow finds the reads that contradict an acknowledged update of one element.
func (c *changes) follow(ctx context.Context) error {
	if len(c.elements) == 0 {
		return nil
	}
	isStale := map[*history.Operation]bool{}
	for _, e := range c.elements {
		if err := ctx.Err(); err != nil {
			return err
		}
		c.fates[e.number] = c.followOne(e, isStale)
	}
	c.staleReads = xslices.Filter(c.operations, func(o *history.Operation) bool { return isStale[o] })
	return nil
}

// followOne returns an element's fate, and marks the reads that are stale for it.
func (c *changes) followOne(e *life, isStale map[*history.Operation]bool) fate {
	if e.firstShown != nil && len(e.adds) == 0 {
		c.report(anomaly.PhantomRead, e, e.firstShown, nil)
		return unexpected
	}
	if e.firstShown != nil && e.firstShown.Complete < e.adds[0].Invoke {
		c.report(anomaly.PhantomRead, e, e.firstShown, e.adds[0])
		return unexpected
	}
	lastPresent, lastAbsent := e.lastRead(true), e.lastRead(false)
	outcome, lostUpdate := fine, c.lostUpdate(e)
	for i, read := range e.reads {
		missed := e.missedBy(i)
		if missed == nil {
			continue
		}
		appears := min(lastPresent, lastAbsent) >= read.Invoke
		if !appears && lostUpdate != nil {
			continue
		}
		isStale[read] = true
		if outcome == fine {
			c.report(c.nameOfMiss(e, missed, read, appears), e, read, missed)
		}
		outcome = stale
	}
	if lostUpdate == nil {
		return outcome
	}
	c.lost = append(c.lost, model.LossOf(lostUpdate, lostUpdate.Complete))
	c.report(nameOfLoss(lostUpdate), e, e.reads[len(e.reads)-1], lostUpdate)
	return lost
}

func nameOfLoss(update *history.Operation) anomaly.Name {
	if update.Kind == history.Remove {
		return anomaly.Resurrected
	}
	return anomaly.LostCommit
}

// nameOfMiss names a read that missed an update which is not known to be lost. A loss also explains the
// miss if no later read contains the update, or if a client repeated it.
func (c *changes) nameOfMiss(e *life, missed, read *history.Operation, appears bool) anomaly.Name {
	repeated := slices.ContainsFunc(slices.Concat(e.adds, e.removes), func(o *history.Operation) bool {
		return o != missed && o.Kind == missed.Kind && model.Returns(o) >= read.Invoke
	})
	if (!appears || repeated) && c.claim.Either(anomaly.StaleRead, anomaly.LostCommit) != anomaly.StaleRead {
		return nameOfLoss(missed)
	}
	return anomaly.StaleRead
}

// lostUpdate returns an update that the element's last state contradicts, or nil. Where adds win, a remove
// that had not seen every add is not lost.
func (c *changes) lostUpdate(e *life) *history.Operation {
	last := len(e.reads) - 1
	if last < 0 {
		return nil
	}
	missed, present := e.missedBy(last), e.shown.has(last)
	if missed == nil || present && c.claim.Has(history.AddWins) && e.proofOfRemoval(c.run) == nil {
		return nil
	}
	if c.end.Gone(missed, e.reads[last], e.lastRead(!present)) {
		return missed
	}
	return nil
}

// report adds a candidate, unless there are enough of its kind. The update may be nil.
func (c *changes) report(name anomaly.Name, e *life, read, update *history.Operation) {
	if xslices.Count(c.found, func(other model.Candidate) bool { return other.Anomaly == name }) >= model.PerKey {
		return
	}
	told := []*history.Operation{read, update}
	if name != anomaly.PhantomRead {
		earlier := xslices.Filter(slices.Concat(e.adds, e.removes), func(o *history.Operation) bool { return o.Invoke <= read.Complete })
		if update.Kind == history.Remove && model.Returns(e.adds[0]) >= update.Invoke {
			earlier = append(earlier, e.firstShown) // which dates the add
		}
		told = xslices.DistinctPointers(append(told, earlier...)...)
	}
	c.found = append(c.found, candidate{anomaly: name, told: told, elements: []int64{e.number}}.witnessed(c.key))
}

// count adds the elements to the counts. One whose remove is lost counts as lost.
func (c *changes) count(set *counts.Set) {
	for _, e := range c.elements {
		set.Attempted += min(1, len(e.adds))
		set.Acknowledged += min(1, xslices.Count(e.adds, isAcknowledged))
		name := func(names []int64) []int64 { return append(names, e.number)[:min(len(names)+1, maxNamed)] }
		switch c.fates[e.number] {
		case lost:
			set.Lost++
			set.LostElements = name(set.LostElements)
		case stale:
			set.Stale++
			set.StaleElements = name(set.StaleElements)
		case unexpected:
			set.Unexpected++
			set.UnexpectedElements = name(set.UnexpectedElements)
		default:
			set.OK += min(1, len(e.adds))
		}
	}
}

// disorder searches for an order of the elements with which nothing is wrong, unless what was found
// already decides the run. Rest has the elements that do not change.
func (c *changes) disorder(ctx context.Context, rest *growingSet, found []model.Candidate, memoryBytes uint64) ([]model.Candidate, error) {
	claim := c.claim
	decides := func(f model.Candidate) bool {
		return f.Anomaly == anomaly.StaleRead || claim.Allows(anomaly.StaleRead) || !mayAdmit(claim, f.Anomaly)
	}
	if len(c.elements) == 0 || slices.ContainsFunc(found, decides) {
		return nil, nil
	}
	sound := slices.Concat(
		xslices.FilterMap(c.elements, func(e *life) (int64, bool) { return e.number, c.fates[e.number] == fine }),
		xslices.FilterMap(rest.elements, func(e *element) (int64, bool) { return e.number, e.fate != lost && e.fate != unexpected }),
	)
	unordered, err := findDisorder(ctx, c.operations, sound, memoryBytes)
	return witnessed(c.key, unordered), err
}

// mayAdmit reports whether the claim may allow the anomaly under any of its names.
func mayAdmit(claim policy.Policy, name anomaly.Name) bool {
	return claim.MayAllow(name) || name == anomaly.Resurrected && claim.Allows(anomaly.LostCommit)
}
