package trial

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

func runWithProbes(probes history.Probes, events ...history.Event) *history.Run {
	return &history.Run{Manifest: history.Manifest{Nodes: []string{"n1", "n2", "n3"}}, Events: events, Probes: &probes}
}

func faultOn(node string, row *family.Row) history.Event {
	return history.Event{Time: 2, Type: history.Inject, Fault: 1, Family: row.Name, Nodes: []string{node}}
}

func TestTermOverRestart(t *testing.T) {
	samples := []history.Sample{
		{Time: 1, Node: "n1", NodeState: history.NodeState{Term: 5}},
		{Time: 3, Node: "n1", Incarnation: 1, NodeState: history.NodeState{Term: 4}},
	}
	for name, test := range map[string]struct {
		durable bool
		fault   history.Event
		want    int
	}{
		"killed":                   {true, faultOn("n1", family.Kill), 1},
		"power loss":               {true, faultOn("n1", family.PowerLoss), 1},
		"not durable":              {false, faultOn("n1", family.Kill), 0},
		"wiped":                    {true, faultOn("n1", family.Wipe), 0},
		"new address":              {true, faultOn("n1", family.NewIP), 1},
		"rolled back":              {true, faultOn("n1", family.Rollback), 0},
		"another node rolled back": {true, faultOn("n2", family.Rollback), 1},
	} {
		found := CheckProbes(runWithProbes(history.Probes{Probed: true, DurableTerm: test.durable, Samples: samples}, test.fault))
		if len(found.Violations) != test.want {
			t.Errorf("%s: got %v, want %d violations", name, found.Violations, test.want)
		}
	}
}

func TestCatchUpExemptions(t *testing.T) {
	for name, test := range map[string]struct {
		down  []string
		event history.Event
		want  int
	}{
		"killed earlier":     {nil, faultOn("n1", family.Kill), 1},
		"minority down":      {[]string{"n2"}, faultOn("n2", family.BitFlip), 1},
		"damaged":            {nil, faultOn("n1", family.BitFlip), 0},
		"majority down":      {[]string{"n2", "n3"}, history.Event{}, 0},
		"cluster not served": {nil, history.Event{Type: history.Unserved, Detail: "no update was acknowledged"}, 0},
	} {
		outcome := &history.CatchUp{Time: 9, Down: test.down, Behind: []history.Lag{{Node: "n1", Index: 1, Goal: 7, Ahead: "n3", TimedOut: true}}}
		if found := CheckProbes(runWithProbes(history.Probes{CatchUp: outcome}, test.event)); len(found.Violations) != test.want {
			t.Errorf("%s: got %v, want %d violations", name, found.Violations, test.want)
		}
	}
}

func TestAbsentFields(t *testing.T) {
	sample := func(node string, incarnation int, state history.NodeState) history.Sample {
		return history.Sample{Node: node, Incarnation: incarnation, NodeState: state}
	}
	five, marked := history.NodeState{Term: 5}, history.NodeState{Term: 5, HasTerm: true}
	none, zero := history.NodeState{}, history.NodeState{HasTerm: true}
	for name, test := range map[string]struct {
		samples []history.Sample
		want    int
	}{
		"absent":                       {[]history.Sample{sample("n1", 0, five), sample("n1", 0, none)}, 0},
		"lower after an absent one":    {[]history.Sample{sample("n1", 0, five), sample("n1", 0, none), sample("n1", 0, history.NodeState{Term: 4})}, 1},
		"marked zero":                  {[]history.Sample{sample("n1", 0, marked), sample("n1", 0, zero)}, 1},
		"marked zero after a restart":  {[]history.Sample{sample("n1", 0, marked), sample("n1", 1, zero)}, 1},
		"absent after a restart":       {[]history.Sample{sample("n1", 0, marked), sample("n1", 1, none)}, 0},
		"zero after a restart":         {[]history.Sample{sample("n1", 0, five), sample("n1", 1, none)}, 1},
		"zero, which is absent before": {[]history.Sample{sample("n1", 0, five), sample("n1", 0, none), sample("n1", 1, none)}, 0},
		"no group": {[]history.Sample{
			sample("n1", 0, history.NodeState{Group: "a", Term: 1}), sample("n1", 0, history.NodeState{Term: 1, Leader: true}),
			sample("n2", 0, history.NodeState{Group: "b", Term: 1}), sample("n2", 0, history.NodeState{Term: 1, Leader: true}),
		}, 0},
	} {
		found := CheckProbes(runWithProbes(history.Probes{Probed: true, DurableTerm: true, Samples: test.samples}))
		if len(found.Violations) != test.want {
			t.Errorf("%s: got %v, want %d violations", name, found.Violations, test.want)
		}
	}
}
