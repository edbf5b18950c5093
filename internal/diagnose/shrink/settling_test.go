package shrink

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
)

func TestRepeatedFinalReadsAreOneRound(t *testing.T) {
	const s = time.Second
	run := &history.Run{Manifest: history.Manifest{Nodes: []string{"n1"}, Concurrency: 1}}
	for i, phase := range []history.Phase{history.Quiet, history.Faults, history.Recovery, history.Settling, history.Final, history.Done} {
		run.Events = append(run.Events, history.Event{Time: []time.Duration{0, s, 2 * s, 3 * s, 13 * s, 14 * s}[i], Type: history.PhaseBegins, Phase: phase})
	}
	operations := []history.Operation{{Node: "n1", Kind: history.Write, Key: "a", Invoke: s, Complete: s, Outcome: history.OK}}
	for _, round := range []time.Duration{3 * s, 5 * s, 13 * s} {
		for i, key := range []string{"a", "b"} {
			at := round + time.Duration(i+1)*time.Millisecond
			operations = append(operations, history.Operation{Node: "n1", Kind: history.Read, Key: key, Invoke: at, Complete: at, Outcome: history.OK})
		}
	}
	run.History.Operations = operations
	if size := SizeOf(run); size.Operations != 3 {
		t.Errorf("the size is %v, want 3 operations", size)
	}
	for _, read := range []history.Operation{operations[3], operations[5]} { // of the second and the last round
		changed, violations := settle.OneRound(run, []anomaly.Violation{{Witness: []history.Operation{operations[0], read}}})
		plan := planned(changed)
		got := witness(plan, violations[0])
		if plan.Manifest.Recovery != s || len(got) != 2 || got[1].Key != "a" || got[1].Invoke != 3*s+time.Millisecond {
			t.Errorf("the plan has a recovery of %v and the witness %+v", plan.Manifest.Recovery, got)
		}
		if slices.ContainsFunc(plan.Events, func(e history.Event) bool { return e.Phase == history.Settling }) {
			t.Error("the plan has a settling phase")
		}
	}
}
