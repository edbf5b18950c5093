package failedrun

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/nemesis"
)

func TestAbridgedRunsKeepTheLastFaultAndCanBeReplayed(t *testing.T) {
	const lastFault = 3
	phase := func(second time.Duration, phase history.Phase) history.Event {
		return history.Event{Time: second * time.Second, Type: history.PhaseBegins, Phase: phase}
	}
	original := &history.Run{Events: []history.Event{phase(0, history.Quiet), phase(1, history.Faults)}}
	for number := 1; number <= 4; number++ {
		kill := history.Event{Time: time.Duration(2*number) * time.Second, Type: history.Inject, Fault: number, Family: "kill", Shape: "writer", Nodes: []string{"n1"}}
		heal := kill
		kill.Moment, heal.Type, heal.Time = &history.Moment{Pattern: "line"}, history.Heal, kill.Time+time.Second
		original.Events = append(original.Events, kill, heal)
	}
	original.Events = append(original.Events, phase(10, history.Recovery), phase(11, history.Final))

	var counts []int
	for seed := range uint64(50) {
		plan := abridge(original, 6100*time.Millisecond, 6500*time.Millisecond, seed)
		if _, err := nemesis.Replay(plan.Events); err != nil || !slices.IsSortedFunc(plan.Events, func(a, b history.Event) int { return int(a.Time - b.Time) }) {
			t.Fatalf("seed %d: %v\n%+v", seed, err, plan.Events)
		}
		injected := slices.DeleteFunc(slices.Clone(plan.Events), func(e history.Event) bool { return e.Type != history.Inject })
		last := injected[len(injected)-1]
		if lasts := plan.PhaseBegins(history.Recovery) - last.Time; last.Fault != lastFault || last.Moment != nil || lasts != 500*time.Millisecond {
			t.Errorf("seed %d: the last fault is %+v, and lasts for %v", seed, last, lasts)
		}
		counts = append(counts, len(injected))
	}
	if slices.Min(counts) != 1 || slices.Max(counts) != lastFault {
		t.Errorf("the numbers of faults are %v", counts)
	}
}
