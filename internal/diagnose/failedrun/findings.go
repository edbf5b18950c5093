package failedrun

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

// findings are what a search has shown about the events of a case.
type findings struct {
	events []event
	kept   []int
	// need is as of [reduction.need].
	need    func(...int) float64
	replays int
}

// findingsOf returns the result of a search. A replay with new randomness has its own witness, so it may fail through any
// fault of the right family. In place of such a fault, the result has the one that is linked to the original's witness.
func findingsOf(events []event, search *reduction, replays int) findings {
	kept, need := slices.Clone(search.kept), search.need()
	standIns := map[int]int{} // by the linked event
	for at, i := range kept {
		if events[i].faults == nil || isOfLinked(events[i], events) || need(i) < likely {
			continue
		}
		for linked, e := range events {
			if e.isLinked() && !slices.Contains(kept, linked) && e.part().Purpose == events[i].part().Purpose && search.standsIn(i, linked) {
				kept[at], standIns[linked] = linked, i
				break
			}
		}
	}
	return findings{events, kept, func(oneOf ...int) float64 {
		return need(xslices.Map(oneOf, func(i int) int {
			if standIn, found := standIns[i]; found {
				return standIn
			}
			return i
		})...)
	}, replays}
}

// isOfLinked reports whether a fault is linked, or belongs to the same episode as one that is.
func isOfLinked(e event, all []event) bool {
	return slices.ContainsFunc(all, func(other event) bool { return other.isLinked() && cause.Together(e.faults[0], other.faults[0]) })
}

// cause describes the findings for their case.
func (f findings) cause(c *Case, trace inspect.Trace) cause.Cause {
	found := c.conclude(f.events, f.kept, f.need, trace)
	found.Replays = f.replays
	return found
}

// carryOver applies the findings to the events of a shrunk run. It returns false if they name nothing, or if that run fails
// without an event that they name.
func (f findings) carryOver(events []event) (_ findings, ok bool) {
	var kept []int
	originals := map[int]int{}
	for _, original := range f.kept {
		i := slices.IndexFunc(events, func(e event) bool { return e.name() == f.events[original].name() })
		isNamed := f.need(original) >= likely
		if i < 0 && isNamed {
			return findings{}, false
		}
		if i >= 0 {
			kept, originals[i], ok = append(kept, i), original, ok || isNamed
		}
	}
	need := func(oneOf ...int) float64 {
		return f.need(xslices.Map(oneOf, func(i int) int { return originals[i] })...)
	}
	return findings{events, kept, need, f.replays}, ok || len(f.kept) == 0
}

// name identifies an event in a run and in those that it is shrunk to.
func (e event) name() string {
	switch {
	case e.faults != nil && e.part().Purpose != "":
		return fmt.Sprint("part ", e.part())
	case e.faults != nil:
		return fmt.Sprint("fault ", e.faults[0].Fault)
	case e.delay != nil:
		return "delay " + e.delay.Site
	case e.setting != nil:
		return "setting " + e.setting.Name
	case e.restart:
		return "restart"
	}
	return "loss " + e.loss
}
