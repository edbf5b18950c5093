package checker

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// serviceRun returns a run with three kills, in which answers selects the operations that succeed.
// The warm-up lasts until 10 s, the kills are at 10, 60 and 110 s, and recovery begins at 160 s.
func serviceRun(answers func(at time.Duration) bool) *history.Run {
	run := &history.Run{Manifest: history.Manifest{Version: history.Version, Nemesis: "kill", Nodes: []string{"n1"}}}
	phase := func(at time.Duration, phase history.Phase) {
		run.Events = append(run.Events, history.Event{Time: at, Type: history.PhaseBegins, Phase: phase})
	}
	phase(0, history.Quiet)
	phase(10*time.Second, history.Faults)
	for i := range 3 {
		kill := history.Event{Time: time.Duration(10+50*i) * time.Second, Type: history.Inject, Fault: i + 1, Family: "kill", Nodes: []string{"n1"}}
		restart := kill
		restart.Time, restart.Type = kill.Time+time.Second, history.Heal
		run.Events = append(run.Events, kill, restart)
	}
	phase(160*time.Second, history.Recovery)
	phase(161*time.Second, history.Final)
	phase(162*time.Second, history.Done)

	var value history.Value
	for i := range 1620 {
		at := time.Duration(i) * 100 * time.Millisecond
		o := history.Operation{Node: "n1", Kind: history.Read, Key: "x", Invoke: at, Complete: at + time.Millisecond, Outcome: history.OK}
		if i%2 == 0 {
			o.Kind, o.Input = history.Write, history.Ints(int64(i))
		}
		switch {
		case at < 160*time.Second && !answers(at), duringKill(at):
			o.Outcome, o.Error = history.Fail, "connection refused"
		case o.Kind == history.Write:
			value = o.Input
		default:
			o.Output = value
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	return run
}

func TestEnoughService(t *testing.T) {
	const warmUp = 10 * time.Second
	for name, c := range map[string]struct {
		answers func(at time.Duration) bool
		vacuous string
	}{
		"briefly between faults": {func(at time.Duration) bool { return at < warmUp || at >= 58*time.Second && at < 60*time.Second }, ""},
		"hardly ever":            {func(at time.Duration) bool { return at < warmUp }, "less than 10 %"},
		"not between faults":     {func(at time.Duration) bool { return at < warmUp || at > 120*time.Second }, "between the first and the last of 3 faults"},
		"not before the faults":  {func(at time.Duration) bool { return at > warmUp-200*time.Millisecond }, "before any fault"},
	} {
		result := Check(t.Context(), serviceRun(c.answers), Register, Options{})
		if result.Verdict != Valid || (result.Vacuous == "") != (c.vacuous == "") || !strings.Contains(result.Vacuous, c.vacuous) {
			t.Errorf("%s: %s %s, vacuous %q; want %q", name, result.Verdict, result.Reason, result.Vacuous, c.vacuous)
		}
	}
}

func TestStallsAreReported(t *testing.T) {
	run := serviceRun(func(time.Duration) bool { return true })
	run.Events = append(run.Events,
		history.Event{Time: 163 * time.Second, Type: history.Stall, Took: 900 * time.Millisecond},
		history.Event{Time: 164 * time.Second, Type: history.Stall, Took: 300 * time.Millisecond})
	result := Check(t.Context(), run, Register, Options{})
	const want = "stalled for 0.900 s, until 163.000 s, and had 1 shorter stall."
	if !strings.Contains(strings.Join(result.Notes, " "), want) || result.AsClaimed != AsClaimed {
		t.Errorf("%s with the warnings %q, want %q", result.AsClaimed, result.Notes, want)
	}
}

func TestClusterThatNeverFormedIsNoPass(t *testing.T) {
	for packets, want := range map[int64]Conformance{2: Undecided, 500: AsClaimed} {
		run := serviceRun(func(time.Duration) bool { return true })
		run.Manifest.Nemesis, run.Manifest.Nodes = "partition", []string{"n1", "n2", "n3"}
		activity := &history.Activity{Counts: map[history.Counter]int64{history.Packets: packets}}
		for i := range run.Events {
			if e := &run.Events[i]; e.Fault > 0 {
				e.Family, e.Links, e.Activity = "partition", []string{"n1>n2", "n2>n1"}, activity
			}
		}
		run.Events = append(run.Events, history.Event{Time: 162 * time.Second, Type: history.Coverage, Activity: activity})
		if result := Check(t.Context(), run, Register, Options{}); result.AsClaimed != want {
			t.Errorf("%d packets: %s (%s), want %s", packets, result.AsClaimed, result.Why(), want)
		}
	}
}
