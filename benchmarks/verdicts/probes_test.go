package verdicts

import (
	"context"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

type state = harness.NodeState

// Each cell has the usual state of all nodes, and that of n2 in every other second, or always.
var probeCells = map[string]struct {
	usual, odd state
	always     bool
	want       checker.Conformance
	says       string
}{
	"no term at times":        {state{Term: 5}, state{}, false, pass, "no violations"},
	"no marked term at times": {state{Term: 5, HasTerm: true}, state{}, false, pass, "no violations"},
	"term 0 at times":         {state{Term: 5, HasTerm: true}, state{HasTerm: true}, false, fail, "term went back"},
	"lower term at times":     {state{Term: 5}, state{Term: 4}, false, fail, "term went back"},
	"no index at times":       {state{Applied: 5}, state{}, false, pass, "no violations"},
	"no marked index at all":  {state{Applied: 5, HasApplied: true}, state{}, true, undecided, "never reported an applied index for n2"},
	"arbiter":                 {state{Applied: 5, HasApplied: true}, state{Group: "arbiter"}, true, pass, "never reported an applied index for n2"},
	"index 0 for good":        {state{Applied: 5, HasApplied: true}, state{HasApplied: true}, true, fail, "no catch-up"},
}

func TestProbes(t *testing.T) {
	for name, c := range probeCells {
		t.Run(name, func(t *testing.T) {
			trial := serviceCell{workload: "none", fault: "partition:n1:for=1s"}.trial(t)
			trial.Target.Leaderships = nil
			trial.Target.Probe.Read = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (state, error) {
				if node == nodes[n2] && (c.always || time.Now().Second()%2 == 1) {
					return c.odd, nil
				}
				return c.usual, nil
			}
			wantVerdict(t, trial, c.want, c.says)
		})
	}
}
