package sets

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// AddWinsEvidence counts the removed elements whose last state the add-wins rule determines.
type AddWinsEvidence struct {
	Elements  int
	Conflicts int // those among them that were added across a partition from their remove
}

// CheckAddWins checks that an element is present in the end if and only if no remove had seen one of its adds.
// A history shows only in part what a remove had seen, so elements that could end either way pass. So do those
// on which the final reads disagree, which is divergence.
func CheckAddWins(ctx context.Context, run *history.Run, budget court.Budget) (*model.Answer, AddWinsEvidence) {
	answer, final, partitions := model.NewAnswer(), model.FinalBegins(run), networkOf(run)
	var evidence AddWinsEvidence
	answer.EachKey(ctx, run, budget, "set", func(ctx context.Context, _ *court.Memory, key string, operations []*history.Operation) (model.Confirmed, error) {
		elements, _ := livesOf(operations, func(e *life) bool { return len(e.adds) > 0 })
		if len(partitions.cuts) > 0 && partitions.leaks(elements) {
			partitions.cuts = nil
		}
		found := model.Evident{Key: key}
		for _, e := range elements {
			if err := ctx.Err(); err != nil {
				return found.Confirmed(), err
			}
			present, settled := e.lastState(final)
			if !settled {
				continue
			}
			survivor, conflict := e.survivingAdd(partitions)
			removal := e.proofOfRemoval(run)
			if len(e.removes) > 0 && (survivor != nil || removal != nil) {
				evidence.Elements++
			}
			if conflict {
				evidence.Conflicts++
			}
			switch {
			case present && removal != nil:
				e.breaksAddWins(&found, removal, "the element is present although every add of it was seen and removed")
			case !present && conflict:
				e.breaksAddWins(&found, append([]*history.Operation{survivor}, e.removes...), "the element is gone although a partition hid this add from the remove")
			case !present && survivor != nil:
				e.breaksAddWins(&found, append([]*history.Operation{survivor}, e.removes...), "the element is gone although no remove followed this add")
			}
		}
		return found.Confirmed(), nil
	})
	return answer, evidence
}

// breaksAddWins reports that the last read contradicts the proof.
func (e *life) breaksAddWins(found *model.Evident, proof []*history.Operation, conclusion string) {
	elements := []int64{e.number}
	told := xslices.Map(xslices.DistinctPointers(append(proof, e.reads[len(e.reads)-1])...), func(o *history.Operation) *history.Operation {
		if isRead(o) {
			return found.Abridged(o, func(whole history.Value) history.Value { return only(whole, elements) })
		}
		return o
	})
	last, earlier := told[len(told)-1], told[:len(told)-1]
	slices.SortStableFunc(earlier, history.ByInvocation)
	text := func(t sentence.Teller) string {
		return sentence.List(xslices.Map(earlier, t.Dated), len(earlier)) + ", yet " + t.Dated(last) + ": " + conclusion
	}
	found.Add(anomaly.Name("broken: "+history.AddWins), elements, text, append([]*history.Operation{last}, earlier...)...)
}

// owed reports whether the update was acknowledged before the last read.
func (e *life) owed(update *history.Operation) bool {
	return isAcknowledged(update) && update.Complete < e.reads[len(e.reads)-1].Invoke
}

// survivingAdd returns an acknowledged add that no remove can have seen, or nil, and whether only a partition proves that.
func (e *life) survivingAdd(partitions network) (survivor *history.Operation, conflict bool) {
	for _, add := range slices.Backward(e.adds) {
		later := xslices.Filter(e.removes, func(remove *history.Operation) bool { return model.Returns(remove) >= add.Invoke })
		maySee := func(remove *history.Operation) bool {
			return !isAcknowledged(remove) || !partitions.separates(add, remove)
		}
		if e.owed(add) && !slices.ContainsFunc(later, maySee) {
			return add, len(later) > 0
		}
	}
	return nil, false
}

// proofOfRemoval returns the operations that show that each add was seen by an acknowledged remove, or nil.
func (e *life) proofOfRemoval(run *history.Run) (proof []*history.Operation) {
	for _, add := range e.adds {
		before := len(proof)
		for _, remove := range xslices.Filter(e.removes, e.owed) {
			if sighting := e.sighting(run, add, remove); sighting != nil {
				proof = append(proof, add, sighting, remove)
				break
			}
		}
		if len(proof) == before {
			return nil
		}
	}
	return proof
}

// sighting returns the add or a read of it, if the remove's node had served that since its last restart. Where
// nodes are unknown, the process takes the node's place.
func (e *life) sighting(run *history.Run, add, remove *history.Operation) *history.Operation {
	informs := func(o *history.Operation) bool {
		local := o.Server() == remove.Server() && (o.Server() != "" || o.Process == remove.Process)
		return local && model.Returns(o) < remove.Invoke
	}
	var latest *history.Operation
	if informs(add) {
		latest = add
	}
	for i, read := range e.reads {
		if add == e.adds[0] && e.shown.has(i) && e.provesFirstAdd(read) && informs(read) {
			latest = read
		}
	}
	if latest == nil || restarted(run, remove.Server(), latest.Invoke, remove.Complete) {
		return nil
	}
	return latest
}
