package weaker

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// testedBySteps revises the finding of a guarantee that a scenario has not broken. The few requests by which Rashomon sees whether
// the nodes serve may break a guarantee, but they do not test it.
func (j *judge) testedBySteps(ctx context.Context, g guarantee.Guarantee, whole Finding) Finding {
	all := j.Run.History.Unpacked()
	isOwn := func(o history.Operation) bool { return driverrun.IsOwnKey(o.Key) }
	if g.WithoutClients || !slices.ContainsFunc(all.Operations, isOwn) { // A workload has run beside the steps.
		return whole
	}
	final := j.Run.PhaseBegins(history.Final)
	if !g.PerSession || sessionGuarantees[g.Name]&ofWrites != 0 {
		final = history.Never // The final reads are in no step's session, but they show what became of its writes.
	}
	run, trial := *j.Run, j.Trial
	run.History, trial.Run = all, &run
	run.History.Operations = xslices.Filter(all.Operations, func(o history.Operation) bool { return !isOwn(o) && o.Invoke < final })
	f := guarantee.Check(ctx, newJudge(trial), g)
	switch {
	case !f.IsUnexercised():
	case g.PerSession:
		return Finding{Unexercised: "no sequence of steps at one node could have broken it; each node has its own session"}
	default:
		return Finding{Unexercised: "no step could have broken it"}
	}
	if f.Holds() && whole.Holds() {
		whole.Evidence = f.Evidence
	}
	if g.PerSession && usesSeveralNodes(&run) {
		whole.Untested = counts.Untested{Text: "sessions across nodes, because each node has its own", Feature: g.Text}
	}
	return whole
}

// usesSeveralNodes reports whether the operations before the final reads went to more than one node.
func usesSeveralNodes(run *history.Run) bool {
	final, nodes := run.PhaseBegins(history.Final), map[string]bool{}
	for o := range run.History.Each() {
		if o.Invoke < final {
			nodes[o.Node] = true
		}
	}
	return len(nodes) > 1
}
