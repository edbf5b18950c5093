package checker

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// InOrder is a [ModelOf] for a system that reports its commit order. Position returns an answered operation's place in
// that order, such as its revision or log index. A read has the position of the last update that it saw.
//
// The check compares that order with real time, and replays the operations in it. That takes nearly linear time for any
// model, because it searches only among operations with the same position, and for the places of those with an
// unknown outcome. Positions are compared within each partition. If position returns false for an operation, its
// partition is searched as without InOrder.
func (m Model) InOrder(position func(Call, Answer) (int64, bool)) Model {
	return modelOf(m.name, m.users, m.readOnly, position)
}

// A placed is an answered operation at its reported position.
type placed struct {
	*history.Operation
	position int64
}

// order replaces the times of the partition's operations with ones that admit only the reported order. It returns
// the first read and the first update at which that order contradicts real time.
func (p *partition) order(position func(Call, Answer) (int64, bool)) (violations []anomaly.Violation) {
	var all []placed
	positions, complete := make([]int64, len(p.Operations)), true
	for i, o := range p.Operations {
		if answer := o.Output.(Answer); answer.Outcome != history.Info {
			at, known := position(o.Input.(Call), answer)
			positions[i], complete = at, complete && known
			if known {
				all = append(all, placed{p.recorded(i), at})
			}
		}
	}
	furthest := slices.SortedStableFunc(slices.Values(all), func(a, b placed) int { return cmp.Compare(a.Complete, b.Complete) })
	completions := xslices.Map(furthest, func(o placed) int64 { return int64(o.Complete) })
	for i := 1; i < len(furthest); i++ {
		if furthest[i].position <= furthest[i-1].position {
			furthest[i] = furthest[i-1]
		}
	}
	before := func(call int64) placed {
		if i := sort.Search(len(completions), func(i int) bool { return completions[i] >= call }); i > 0 {
			return furthest[i-1]
		}
		return placed{position: math.MinInt64}
	}
	for _, o := range all {
		if earlier := before(int64(o.Invoke)); earlier.position > o.position {
			if name := p.nameOfLate(o); !slices.ContainsFunc(violations, func(v anomaly.Violation) bool { return v.Anomaly == name }) {
				violations = append(violations, p.late(name, earlier, o))
			}
		}
	}
	if complete {
		for i, o := range p.Operations {
			if o.Return == math.MaxInt64 {
				positions[i] = before(o.Call).position
			}
		}
		p.Operations = retimed(p.Operations, positions)
	}
	return violations
}

// retimed orders calls and returns by their operation's position, and then by time.
func retimed(operations []porcupine.Operation, positions []int64) []porcupine.Operation {
	type moment struct {
		position, time int64
		field          *int64
	}
	operations = slices.Clone(operations)
	var moments []moment
	for i := range operations {
		o := &operations[i]
		moments = append(moments, moment{positions[i], o.Call, &o.Call})
		if o.Return != math.MaxInt64 {
			moments = append(moments, moment{positions[i], o.Return, &o.Return})
		}
	}
	compare := func(a, b moment) int { return cmp.Or(cmp.Compare(a.position, b.position), cmp.Compare(a.time, b.time)) }
	slices.SortFunc(moments, compare)
	rank := int64(0)
	for i, m := range moments {
		if i > 0 && compare(moments[i-1], m) != 0 {
			rank++
		}
		*m.field = rank
	}
	return operations
}

func (p *partition) nameOfLate(o placed) anomaly.Name {
	if p.run.Manifest.Kinds.OfOperation(o.Operation).Saw(o.Operation) {
		return anomaly.StaleRead
	}
	return anomaly.RevisionWentBack
}

func (p *partition) late(name anomaly.Name, earlier, o placed) anomaly.Violation {
	witness := []history.Operation{*earlier.Operation, *o.Operation}
	faults := sentence.Faults(p.run, sentence.SpanOf(model.Pointers(witness)...), o.Node, earlier.Node)
	return anomaly.Violation{Anomaly: name, Key: o.Key, Witness: witness, Circumstances: faults, Sentence: fmt.Sprintf(
		"p%d's %s%s at %s has position %d, although p%d's %s%s had returned position %d before it began%s.",
		o.Process, o.Kind, sentence.Through(o.Operation), timespan.InSeconds(o.Complete), o.position,
		earlier.Process, earlier.Kind, sentence.Through(earlier.Operation), earlier.position, faults)}
}
