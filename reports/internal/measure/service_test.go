package measure

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

func TestRareReadsOnOneSideAreNoOutage(t *testing.T) {
	const s = time.Second
	run := &history.Run{
		Manifest: history.Manifest{Nodes: []string{"n1", "n2", "n3"}},
		Events: []history.Event{
			{Time: 2 * s, Type: history.Inject, Fault: 1, Family: "partition", Nodes: []string{"n1"}, Links: []string{"n1>n2", "n2>n1", "n1>n3", "n3>n1"}},
			{Time: 8 * s, Type: history.Heal, Fault: 1},
		},
	}
	for i := range 10 {
		at := time.Duration(i) * s
		o := history.Operation{Process: i, Node: run.Manifest.Nodes[i%2], Kind: history.Read, Invoke: at, Complete: at + 1, Outcome: history.OK}
		if o.Node == "n1" && 2 <= i && i < 8 {
			o.Outcome, o.Error = history.Fail, "no leader"
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	f := Run(run, checker.Result{}).Faults[0]
	if minority, all := f.Minority.During[opclass.Reads].Up(), f.Anywhere.During[opclass.Reads].Up(); minority != 0 || all != 6*s {
		t.Errorf("the minority served for %v and the cluster for %v, want 0 and 6s", minority, all)
	}
}
