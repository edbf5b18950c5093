package checker_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// drivenRun returns a trial of two nodes with a partition from 2 s to 6 s. Its load has the traits, and fails where fails says so.
func drivenRun(traits driverrun.Traits, fails func(node string, at time.Duration) bool) *history.Run {
	cut := history.Event{Type: history.Inject, Time: 2 * time.Second, Fault: 1, Family: "partition", Nodes: []string{"n2"}, Links: []string{"n1>n2", "n2>n1"}}
	heal := cut
	heal.Type, heal.Time = history.Heal, 6*time.Second
	run := &history.Run{
		Manifest: history.Manifest{Version: history.Version, Nodes: []string{"n1", "n2"}, Drivers: history.DrivenAlone, Nemesis: "partition", Timeout: time.Second},
		Events: []history.Event{
			{Type: history.PhaseBegins, Phase: history.Faults, Time: time.Second}, cut, heal,
			{Type: history.PhaseBegins, Phase: history.Recovery, Time: 7 * time.Second},
			{Type: history.PhaseBegins, Phase: history.Done, Time: 20 * time.Second},
		},
	}
	for i := range 100 {
		at := time.Duration(i+1) * 100 * time.Millisecond
		o := history.Operation{
			Process: i, Node: run.Manifest.Nodes[i%2], Kind: history.DriverRun, Key: "load", Invoke: at, Complete: at + time.Millisecond, Outcome: history.OK,
			Input: history.JSON(driverrun.Input{Purpose: driverrun.Load, Traits: traits}),
		}
		if fails(o.Node, at) {
			o.Outcome, o.Error = history.Info, "no quorum"
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	return run
}

func TestEveryNodeAnswersDrivers(t *testing.T) {
	spread := driverrun.Traits{Quick: true, Everywhere: true, Spread: true, Pinned: true}
	for name, test := range map[string]struct {
		traits  driverrun.Traits
		refuses bool
		want    checker.PromiseStatus
	}{
		"both sides serve":           {spread, false, checker.Held},
		"the minority refuses":       {spread, true, checker.Broken},
		"the load needs other nodes": {driverrun.Traits{Quick: true, Everywhere: true, Spread: true}, true, checker.NotChecked},
	} {
		run := drivenRun(test.traits, func(node string, at time.Duration) bool {
			return test.refuses && node == "n2" && at > 2*time.Second && at < 6*time.Second
		})
		run.Manifest.Claim.Available = history.OnEveryNode
		promises := checker.Check(t.Context(), run, checker.Register, checker.Options{}).Promises
		if got := xslices.Find(promises, func(p checker.Promise) bool { return p.Name == claims.Answers }); got.Status != test.want {
			t.Errorf("%s: got %+v, want %s", name, got, test.want)
		}
	}
}

func TestARepetitionDoesNotOverruleAnEarlyCheck(t *testing.T) {
	run := drivenRun(driverrun.Traits{}, func(string, time.Duration) bool { return false })
	check := history.Operation{
		Process: 100, Node: "n1", Kind: history.DriverRun, Key: "check", Invoke: 11 * time.Second, Complete: 12 * time.Second, Outcome: history.Info,
		Input: history.JSON(driverrun.Input{Purpose: driverrun.EarlyCheck, Checks: true}), Output: history.JSON(driverrun.Output{EarlyFailure: "exit status 1"}),
	}
	run.History.Operations = append(run.History.Operations, check)
	if got := checker.Check(t.Context(), run, checker.Register, checker.Options{}); got.AsClaimed != checker.NotAsClaimed {
		t.Errorf("without a repetition: got %v", got.AsClaimed)
	}
	check.Process, check.Invoke, check.Complete, check.Outcome = 101, 13*time.Second, 14*time.Second, history.OK
	check.Input, check.Output = history.JSON(driverrun.Input{Purpose: driverrun.Check, Checks: true}), history.Value{}
	run.History.Operations = append(run.History.Operations, check)
	if got := checker.Check(t.Context(), run, checker.Register, checker.Options{}); got.AsClaimed != checker.Undecided {
		t.Errorf("with a repetition: got %v: %s", got.AsClaimed, got.Why())
	}
}

func TestDriverThatFailsAroundAForcedStop(t *testing.T) {
	for name, test := range map[string]struct {
		fails time.Duration
		exits int64
		want  checker.Conformance
	}{
		"after the kill":        {8 * time.Second, 0, checker.Undecided},
		"before the kill":       {time.Second, 0, checker.NotAsClaimed},
		"after a graceful stop": {8 * time.Second, 1, checker.NotAsClaimed},
	} {
		run := drivenRun(driverrun.Traits{}, func(string, time.Duration) bool { return false })
		run.Manifest.Roles, run.Manifest.DependencyRoles = map[string]string{"n1": "api", "n2": "db"}, []string{"db"}
		for i := range run.Events[1:3] {
			run.Events[1+i].Family, run.Events[1+i].Links = "stop", nil
		}
		run.Events[1].Activity = &history.Activity{Counts: map[history.Counter]int64{history.Exits: test.exits}}
		run.History.Operations = append(run.History.Operations, history.Operation{
			Process: 100, Kind: history.DriverRun, Key: "verify", Invoke: test.fails, Complete: test.fails + time.Millisecond, Outcome: history.Fail,
			Input: history.JSON(driverrun.Input{Purpose: driverrun.Load, Checks: true}), Output: history.JSON(driverrun.Output{Failure: "exit status 1"}),
		})
		if got := checker.Check(t.Context(), run, checker.Register, checker.Options{}); got.AsClaimed != test.want {
			t.Errorf("%s: got %v, want %v: %s", name, got.AsClaimed, test.want, got.Why())
		}
	}
}

func TestLoadInTheBackground(t *testing.T) {
	for ends, want := range map[time.Duration]checker.Conformance{time.Second: checker.Undecided, 9 * time.Second: checker.AsClaimed} {
		run, traits := drivenRun(driverrun.Traits{}, func(string, time.Duration) bool { return false }), driverrun.Traits{Background: true}
		run.History.Operations = []history.Operation{
			{Kind: history.DriverRun, Key: "entry point", Complete: ends, Outcome: history.OK, Input: history.JSON(driverrun.Input{Purpose: driverrun.Load, Traits: traits})},
			{
				Process: 1, Kind: history.DriverRun, Key: "assertions", Invoke: 10 * time.Second, Complete: 11 * time.Second, Outcome: history.OK,
				Input: history.JSON(driverrun.Input{Purpose: driverrun.Check, Checks: true, Traits: traits}),
			},
		}
		got := checker.Check(t.Context(), run, checker.Register, checker.Options{})
		if got.AsClaimed != want || !strings.Contains(got.NotTested.String(), "may have stalled") {
			t.Errorf("it ends at %v: got %v with the caveats %q, want %v: %s", ends, got.AsClaimed, got.NotTested, want, got.Why())
		}
	}
}
