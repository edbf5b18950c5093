package targets_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

func livenessTrial(t *testing.T, target, faults string) harness.Trial {
	t.Helper()
	trial := newTrial(t, time.Second, virtual, target, faults+",liveness", workloads.Register{})
	trial.Nodes, trial.Rate, trial.Duration, trial.Timeouts.Recovery = 3, 50, 2*time.Second, 15*time.Second
	return trial
}

func TestMajorityServes(t *testing.T) {
	for _, c := range []struct{ target, faults string }{
		{"raft", "kill:all"},
		{"raft", "partition:leader-deaf"},
		{"raft", "partition:isolated,partition:clients-all,overlap"},
		{"paxos", "partition:one"},
	} {
		t.Run(c.target+" "+c.faults, func(t *testing.T) {
			if ranPatched(t) {
				return
			}
			run, result := nodetest.Run(t, livenessTrial(t, c.target, c.faults))
			if result.Verdict == checker.Invalid {
				t.Errorf("violations: %v", result.Violations)
			}
			if !slices.ContainsFunc(run.Events, func(e history.Event) bool {
				return e.Type == history.Liveness && len(e.Nodes) == 2 && e.Reason == "" && e.Detail == ""
			}) {
				t.Errorf("no liveness check passed: %+v", run.Events)
			}
		})
	}
}

// With one proposer, Paxos recovers once everything is healed, but a majority is not enough.
func TestSingleProposerMakesNoProgress(t *testing.T) {
	testtier.Full(t, "simulates a trial")
	trial := livenessTrial(t, "paxos:proposers=1", "kill:n1")
	_, result := nodetest.Run(t, trial)
	nodetest.WantAsClaimed(t, result)
	if warnings := strings.Join(result.Notes, "\n"); !strings.Contains(warnings, "liveness check was skipped: paxos proposers=1 declares that it has no failover") {
		t.Errorf("warnings without the claim: %q", warnings)
	}

	wantViolation := func(result checker.Result) {
		t.Helper()
		if len(result.Violations) != 1 || result.Violations[0].Anomaly != anomaly.NoProgress || result.AsClaimed == checker.AsClaimed {
			t.Fatalf("got %s with %v, want only %q", result.Judgement(), result.Violations, anomaly.NoProgress)
		}
		for _, want := range []string{"n2 and n3 ran", "no read or update for 15.0", "faults left in place: kill of n1"} {
			if text := result.Violations[0].Sentence; !strings.Contains(text, want) {
				t.Errorf("%q lacks %q", text, want)
			}
		}
	}
	trial.Target.Claim.Available = history.WithMajority
	run, result := nodetest.Run(t, trial)
	wantViolation(result)

	trial.Nemesis = nemesis.Schedule{}
	replay, err := trial.Replay(run.Dir)
	if err != nil {
		t.Fatal(err)
	}
	_, result = nodetest.Run(t, replay)
	wantViolation(result)
}
