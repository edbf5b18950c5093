package view

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
)

func TestNeighbours(t *testing.T) {
	e := staleRaft()
	violation := e.Result.Violations[0]
	planted := violation.Witness[0]
	planted.Process, planted.Invoke = 99, planted.Invoke-1
	other := planted
	other.Key = "k2"
	operations := []history.Operation{other, planted, violation.Witness[0]}
	for i := range 10_000 {
		far := planted
		far.Process, far.Invoke, far.Complete = 1000+i, 3300*ms+time.Duration(i), 3300*ms+time.Duration(i)
		operations = append(operations, far)
	}
	near, total := neighbours(violation.Key, violation.Witness, operations)
	if len(near) != maxNeighbours || total != 10_001 {
		t.Fatalf("%d of %d, want %d of 10,001", len(near), total, maxNeighbours)
	}
	if diff := cmp.Diff(planted, near[0]); diff != "" {
		t.Errorf("the nearest is missing: %s", diff)
	}
	if !slices.IsSortedFunc(near, func(a, b history.Operation) int { return int(a.Invoke - b.Invoke) }) {
		t.Error("not ordered by Invoke")
	}
}

// TestScaleKeepsOrder is the promise of the timeline: what came first is left
// of what came later.
func TestScaleKeepsOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		instants := rapid.Int64Range(0, int64(time.Hour))
		var witness []history.Operation
		for range rapid.IntRange(1, 4).Draw(t, "operations") {
			from := instants.Draw(t, "invoke")
			witness = append(witness, history.Operation{Invoke: time.Duration(from), Complete: time.Duration(from + instants.Draw(t, "took"))})
		}
		scale := newScale(witness)
		a := rapid.SampledFrom(witness).Draw(t, "a").Invoke
		b := rapid.SampledFrom(witness).Draw(t, "b").Complete
		if apart := scale.x(b) - scale.x(a); a < b && apart < 10 || a > b && apart > -10 {
			t.Errorf("%d and %d are %g pixels apart", a, b, apart)
		}
		between := time.Duration(rapid.Int64Range(int64(min(a, b)), int64(max(a, b))).Draw(t, "between"))
		if x := scale.x(between); x < scale.x(min(a, b)) || x > scale.x(max(a, b)) {
			t.Errorf("%d is not between %d and %d", between, a, b)
		}
		if left, right := scale.x(-1<<62), scale.x(1<<62); left < laneLabels || right > timelineRight+0.01 {
			t.Errorf("from %g to %g, outside of the lanes", left, right)
		}
	})
}

// Arrows lead from box to box, and their labels stand beside all boxes.
func TestArrows(t *testing.T) {
	var witness []history.Operation
	for process := range 3 {
		witness = append(witness, history.Operation{Process: process, Kind: history.Transact, Invoke: time.Duration(process), Complete: 10, Outcome: history.OK})
	}
	witness = append(witness, history.Operation{Process: 2, Kind: history.Transact, Invoke: 11, Complete: 12, Outcome: history.OK})
	edges := []anomaly.Edge{{From: 0, To: 2, Kind: "wr"}, {From: 2, To: 3, Kind: "process"}, {From: 3, To: 0, Kind: "rw"}}
	drawn := newTimeline(witness, nil, nil, edges, nil)
	if len(drawn.Arrows) != len(edges) {
		t.Fatalf("%v", drawn.Arrows)
	}
	for i, a := range drawn.Arrows {
		for _, b := range drawn.Bars {
			if a.Kind != edges[i].Kind || a.LabelY > b.Y+2 && a.LabelY < b.Y+b.Height && a.LabelX > b.X && a.LabelX < b.X+b.Width {
				t.Errorf("%+v stands in %+v", a, b)
			}
		}
	}
}

func TestTransactionsInWords(t *testing.T) {
	const input = `[["append","x",7],["r","x",null],["r","y",null],["w","z",-4]]`
	for output, want := range map[string]string{
		"": "append(x, 7), r(x), r(y), w(z, -4)", // of unknown outcome
		`[["append","x",7],["r","x",[1000000000,7]],["r","y",null],["w","z",-4]]`: "append(x, 7), r(x) = [1000000000,7], r(y) = nothing, w(z, -4)",
		`["nonsense"]`: `txn(["nonsense"])`,
	} {
		o := history.Operation{Kind: history.Transact, Input: history.JSON(json.RawMessage(input))}
		if output != "" {
			o.Output = history.JSON(json.RawMessage(output))
		}
		if got := Call(o, nil); got != want {
			t.Errorf("%s: %s, want %s", output, got, want)
		}
	}
	long := "[" + strings.Repeat(`["w","z",1],`, 99_999) + `["w","z",1]]`
	got := Call(history.Operation{Kind: history.Transact, Input: history.JSON(json.RawMessage(long))}, nil)
	if len(got) > 400 || !strings.HasSuffix(got, ", w(z, 1), … 99,966 more") {
		t.Errorf("of 100,000 micro-operations: %s", got)
	}
}

func TestImpossibleOperation(t *testing.T) {
	op := func(kind history.Kind, complete time.Duration, outcome history.Outcome) history.Operation {
		return history.Operation{Kind: kind, Complete: complete, Outcome: outcome}
	}
	for name, test := range map[string]struct {
		witness []history.Operation
		edges   []anomaly.Edge
		want    int
	}{
		"stale read":       {witness: staleRaft().Result.Violations[0].Witness, want: 2},
		"read from future": {witness: []history.Operation{op(history.Read, 1, history.OK), op(history.Write, 2, history.OK)}, want: 0},
		"unknown outcome":  {witness: []history.Operation{op(history.Read, 1, history.OK), op(history.CompareAndSet, 2, history.Info)}, want: 0},
		"cycle":            {witness: []history.Operation{op(history.Transact, 1, history.OK), op(history.Transact, 2, history.OK)}, edges: []anomaly.Edge{{To: 1}}, want: -1},
	} {
		if got := impossible(test.witness, test.edges); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}

// A label lies wholly inside its bar or wholly beside it, and is shortened only if it fits nowhere.
func TestLabelsDoNotCrossBars(t *testing.T) {
	const text = "read(k1) = 1007"
	for _, test := range []struct {
		left, from, to, right float64
		want                  label
	}{
		{0, 200, 400, 900, label{text, "inside", 205}},
		{0, 200, 250, 900, label{text, "after", 255}},
		{0, 800, 850, 900, label{text, "before", 795}},
		{800, 800, 880, 900, label{"read(k1) …", "inside", 805}},
	} {
		if got := newLabel(text, test.left, test.from, test.to, test.right); got != test.want {
			t.Errorf("got %+v, want %+v", got, test.want)
		}
	}
}

// Short faults between a write and a much later read each get a labelled row that is wide enough to see.
func TestFaultsHaveRows(t *testing.T) {
	witness := staleRaft().Result.Violations[1].Witness
	var faults []Fault
	for i := range time.Duration(20) {
		from := 9320*ms + i*100*ms
		faults = append(faults, Fault{Hue: "kill", Lane: "kill", Name: incident.Title{Kind: "kill", Rest: "n1"}, Label: "kill n1", From: from, To: from + 10*ms})
	}
	drawn := newTimeline(witness, nil, nil, nil, faults)
	if len(drawn.Faults) != maxFaultBars || drawn.MoreFaults != 20-maxFaultBars || drawn.Faults[0].Label.Text != "n1, 9.320 s to 9.330 s" {
		t.Fatalf("got %+v and %d more", drawn.Faults, drawn.MoreFaults)
	}
	for i, f := range drawn.Faults {
		if f.Width < 15 || f.Label.Text == "" || i > 0 && f.Y < drawn.Faults[i-1].Y+faultLane {
			t.Errorf("fault %d is drawn as %+v", i, f)
		}
	}
}

// Of many faults, the diagram has the one that the cause names.
func TestLikelyCauseIsDrawn(t *testing.T) {
	e := staleRaft()
	e.Run.Events, e.Result.Violations = nil, e.Result.Violations[1:]
	for i := range 20 {
		event := history.Event{Type: history.Inject, Fault: i + 1, Family: "pause", Nodes: []string{"n2"}, Time: 9400*ms + time.Duration(i)*100*ms}
		if i == 10 {
			event.Family, event.Nodes = "powerloss", []string{"n5"}
		}
		e.Run.Events = append(e.Run.Events, event, history.Event{Type: history.Heal, Fault: i + 1, Time: event.Time + 10*ms})
	}
	drawn := NewSystem(Enter(e), 1).Violations[0].Timeline.Faults
	if !slices.ContainsFunc(drawn, func(f faultBar) bool { return f.Family == "powerloss" }) {
		t.Errorf("the power loss is not among %+v", drawn)
	}
}
