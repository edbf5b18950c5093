package harness_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// runPrimary runs a trial with default timing in virtual time.
func runPrimary(t *testing.T, system *primarySystem, change func(*harness.Trial)) (recorded *history.Run, result checker.Result) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		trial := harness.Trial{
			Target: system.target(), Workload: workloads.Register{}, Nemesis: nemesis.Combine(nemesis.Partitions("leader"), nemesis.Kills("leader")),
			Nodes: 3, Concurrency: 3, Rate: 30, Seed: 1, Dir: t.TempDir(),
		}
		if change != nil {
			change(&trial)
		}
		var err error
		if recorded, result, err = harness.Run(t.Context(), trial); err != nil {
			t.Fatal(err)
		}
	})
	return recorded, result
}

func eventsOf(run *history.Run, what history.EventType) []history.Event {
	return slices.DeleteFunc(slices.Clone(run.Events), func(e history.Event) bool { return e.Type != what })
}

func faultsPhase(run *history.Run) time.Duration {
	return run.PhaseBegins(history.Recovery) - run.PhaseBegins(history.Faults)
}

func TestFaultsLastUntilASlowFailover(t *testing.T) {
	const detection = 15 * time.Second
	for unsafe, want := range map[bool]checker.Verdict{true: checker.Invalid, false: checker.Valid} {
		recorded, result := runPrimary(t, &primarySystem{detection: detection, unsafe: unsafe}, nil)
		if result.Verdict != want || (result.LostCommits.Certain > 0) != unsafe || result.Vacuous != "" {
			t.Errorf("unsafe=%v: %s", unsafe, harness.Summary(recorded, result))
		}
		var seen, short int
		for _, change := range result.Statistics.LeaderChanges {
			switch {
			case change.Took < 0:
				short++
			case change.Took < detection-time.Second || change.Took > detection+time.Second:
				t.Errorf("unsafe=%v: a leader change took %v, want about %v", unsafe, change.Took, detection)
			default:
				seen++
			}
		}
		if seen < 2 || short == 0 {
			t.Errorf("unsafe=%v: %d faults led to a new leader and %d were short; want both kinds", unsafe, seen, short)
		}
		if got := faultsPhase(recorded); (got - recorded.Manifest.Faults).Abs() > 10*time.Millisecond {
			t.Errorf("the faults phase took %v, and trial.json says %v", got, recorded.Manifest.Faults)
		}
		if timing := recorded.Timing(); !strings.Contains(timing, "the slowest failover took 15.") {
			t.Errorf("timing: %s", timing)
		}
	}
}

func TestSystemWithoutLeaderQueryIsHeldUntilOperationsSucceed(t *testing.T) {
	recorded, result := runPrimary(t, &primarySystem{detection: 10 * time.Second}, func(trial *harness.Trial) {
		trial.Target.Leader, trial.Nemesis = nil, nemesis.Kills("n1")
		trial.Rate = 100 // so that even a short first fault makes enough operations fail
	})
	failovers := eventsOf(recorded, history.Failover)
	if len(failovers) != 1 || failovers[0].Leader != "" || failovers[0].Fault != 1 || result.AsClaimed != checker.AsClaimed {
		t.Errorf("failovers %+v\n%s", failovers, harness.Summary(recorded, result))
	}
	if len(result.Statistics.LeaderChanges) > 0 {
		t.Errorf("leader changes %+v without a leader", result.Statistics.LeaderChanges)
	}
}

func TestLeaderOfAnotherShardIsNotNew(t *testing.T) {
	system := &primarySystem{restart: time.Second}
	recorded, result := runPrimary(t, system, func(trial *harness.Trial) {
		leaders := func(context.Context, cluster.Cluster) (all []cluster.Node, err error) {
			system.update(func() { all = slices.DeleteFunc([]cluster.Node{"n1", "n2", "n3"}, system.refuses) })
			return all, nil
		}
		trial.Nodes, trial.Concurrency = 6, 6
		trial.Nemesis, trial.Timeouts.Failover = nemesis.Kills("leader"), 3*time.Second
		trial.Target.Leaderships = func(ctx context.Context, c cluster.Cluster) ([]harness.Leadership, error) {
			all, err := leaders(ctx, c)
			return xslices.Map(all, func(node cluster.Node) harness.Leadership { return harness.Leadership{Node: node} }), err
		}
		trial.Target.Leader = func(ctx context.Context, c cluster.Cluster) (cluster.Node, error) {
			all, err := leaders(ctx, c)
			if len(all) == 0 {
				return "", errRefused
			}
			return all[0], err
		}
	})
	for _, e := range slices.Concat(eventsOf(recorded, history.Heal), eventsOf(recorded, history.Failover)) {
		if e.Leader != "" {
			t.Errorf("%+v names a new leader", e)
		}
	}
	if len(result.Statistics.LeaderChanges) == 0 {
		t.Error("no fault hit the leader")
	}
}

func TestPacingGivesUpOnASystemThatNeverFailsOver(t *testing.T) {
	recorded, result := runPrimary(t, &primarySystem{}, func(trial *harness.Trial) { trial.Timeouts.Failover = 10 * time.Second })
	if got := faultsPhase(recorded); got < 40*time.Second || got > 45*time.Second {
		t.Errorf("the faults phase took %v, want 20 s and two holds of 10 s", got)
	}
	const limit = "no failover within the failover timeout of 10s (--failover-timeout"
	if !strings.Contains(recorded.Timing(), limit) || !result.Shows(anomaly.NoFailover) {
		t.Errorf("the limit is not reported:\n%s", harness.Summary(recorded, result))
	}
}

// Slow restarts must not use up the time that the first partition needs.
func TestTimeIsReservedForAPartition(t *testing.T) {
	testtier.Full(t, "simulates slow failovers")
	for seed := range uint64(3) {
		system := &primarySystem{detection: 40 * time.Second, restart: 44 * time.Second, unsafe: true}
		recorded, result := runPrimary(t, system, func(trial *harness.Trial) {
			trial.Nemesis, trial.Seed = nemesis.Combine(nemesis.Kills("leader", "all"), nemesis.Partitions("leader-minority", "halves")), seed+1
		})
		injections := eventsOf(recorded, history.Inject)
		if !slices.ContainsFunc(eventsOf(recorded, history.Failover), func(e history.Event) bool { return injections[e.Fault-1].Family == "partition" }) {
			t.Errorf("seed %d: no partition lasted until a failover: %s", seed+1, recorded.Timing())
		}
		if result.LostCommits.Certain == 0 {
			t.Errorf("seed %d: %s", seed+1, harness.Summary(recorded, result))
		}
	}
}

func TestOneWayPartitionDoesNotStandForAFullOne(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for seed := range uint64(4) {
		recorded, _ := runPrimary(t, &primarySystem{detection: 30 * time.Second}, func(trial *harness.Trial) {
			trial.Nemesis, trial.Seed = nemesis.Partitions("leader", "leader-deaf"), seed+1
		})
		injections := eventsOf(recorded, history.Inject)
		if !slices.ContainsFunc(eventsOf(recorded, history.Failover), func(e history.Event) bool { return injections[e.Fault-1].Shape == "leader" }) {
			t.Errorf("seed %d: no full partition lasted until a failover: %s", seed+1, recorded.Timing())
		}
	}
}

func TestExplicitTimingKeepsItsMeaning(t *testing.T) {
	for name, c := range map[string]struct {
		interval, duration, want time.Duration
		failover                 bool
	}{
		"interval":       {interval: 2 * time.Second, want: 20 * time.Second},
		"short duration": {duration: 12 * time.Second, want: 12 * time.Second},
		"long duration":  {duration: time.Minute, want: time.Minute, failover: true},
	} {
		recorded, _ := runPrimary(t, &primarySystem{detection: 15 * time.Second}, func(trial *harness.Trial) {
			schedule := nemesis.Kills("leader")
			schedule.Interval = c.interval
			trial.Nemesis, trial.Duration = schedule, c.duration
		})
		if got := faultsPhase(recorded); (got-c.want).Abs() > 10*time.Millisecond || recorded.Manifest.Faults != c.want {
			t.Errorf("%s: the faults phase took %v, want %v", name, got, c.want)
		}
		if got := len(eventsOf(recorded, history.Failover)) > 0; got != c.failover {
			t.Errorf("%s: failover = %v", name, got)
		}
	}
}

// schedule lists the steps of a run to a tenth of a second.
func schedule(run *history.Run) (steps []string) {
	for _, e := range run.Events {
		if e.Type == history.Inject || e.Type == history.Heal {
			steps = append(steps, fmt.Sprint(e.Type, e.Fault, e.Family, (e.Time-run.PhaseBegins(history.Faults)).Round(100*time.Millisecond)))
		}
	}
	return steps
}

func TestChosenTimingRepeatsTheSchedule(t *testing.T) {
	var chosen caller.Timing
	first, _ := runPrimary(t, &primarySystem{detection: 8 * time.Second, slowStart: time.Second}, func(trial *harness.Trial) {
		caller.Of(trial).Repeat = func(timing caller.Timing) string {
			chosen = timing
			return fmt.Sprint(timing.Waits)
		}
	})
	if !chosen.Paced || chosen.Timeout != 250*time.Millisecond || chosen.Rate != 0 || first.Manifest.Command != fmt.Sprint(chosen.Waits) {
		t.Fatalf("chose %+v, and the command is %q", chosen, first.Manifest.Command)
	}
	// A faster system would be paced differently.
	repeated, _ := runPrimary(t, &primarySystem{detection: time.Second, slowStart: time.Second}, func(trial *harness.Trial) { trial.Waits = chosen.Waits })
	replayed, _ := runPrimary(t, &primarySystem{detection: time.Second, slowStart: time.Second}, func(trial *harness.Trial) {
		var err error
		if trial.Nemesis, err = nemesis.Replay(first.Events); err != nil {
			t.Error(err)
		}
		trial.Duration = first.Manifest.Faults
	})
	for name, again := range map[string]*history.Run{"Waits": repeated, "replay": replayed} {
		if got, want := schedule(again), schedule(first); !slices.Equal(got, want) {
			t.Errorf("%s:\n got %v\nwant %v", name, got, want)
		}
	}
}

func TestWritesAreAcknowledgedBetweenFaults(t *testing.T) {
	recorded, result := runPrimary(t, &primarySystem{restart: 2 * time.Second, slowStart: 3 * time.Second}, func(trial *harness.Trial) { trial.Nemesis = nemesis.Kills("all") })
	injections, served := eventsOf(recorded, history.Inject), 0
	for i := 1; i < len(injections); i++ {
		if slices.ContainsFunc(recorded.History.Operations, func(o history.Operation) bool {
			return o.Kind == history.Write && o.Outcome == history.OK && o.Invoke > injections[i-1].Time && o.Complete < injections[i].Time
		}) {
			served++
		}
	}
	if gaps := len(injections) - 1; gaps < 11 || 2*served < gaps || served == gaps || result.AsClaimed != checker.AsClaimed {
		t.Errorf("writes succeeded in %d of %d gaps, want most but not all\n%s", served, gaps, harness.Summary(recorded, result))
	}
}

func TestRecoveryAfterARestart(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for name, c := range map[string]struct {
		system  *primarySystem
		timeout time.Duration
		want    checker.Conformance
		text    string
	}{
		"restarts in 20 s":   {&primarySystem{restart: 20 * time.Second}, 0, checker.AsClaimed, ""},
		"restarts in 150 s":  {&primarySystem{restart: 150 * time.Second}, 0, checker.AsClaimed, ""},
		"never listens":      {&primarySystem{restart: time.Hour}, 0, checker.NotAsClaimed, "A port of n1 was closed; if it needs longer to start, raise --start-timeout"},
		"explicit timeout":   {&primarySystem{restart: time.Hour}, 9 * time.Second, checker.Undecided, "within the recovery timeout of 9s (--recovery-timeout"},
		"has lost its table": {&primarySystem{restart: 20 * time.Second, forgets: true}, 0, checker.NotAsClaimed, string(anomaly.NoRecovery)},
	} {
		recorded, result := runPrimary(t, c.system, func(trial *harness.Trial) {
			trial.Nodes, trial.Nemesis, trial.Duration, trial.Timeouts.Recovery = 1, nemesis.Kills("all"), 2*time.Second, c.timeout
		})
		if summary := described(recorded, result); result.AsClaimed != c.want || !strings.Contains(summary, c.text) {
			t.Errorf("%s: want %s with %q, got\n%s", name, c.want, c.text, summary)
		}
	}
}

func TestSlowLeaderQuery(t *testing.T) {
	for timeout, skipped := range map[time.Duration]bool{0: false, time.Second: true} {
		recorded, result := runPrimary(t, &primarySystem{detection: time.Second}, func(trial *harness.Trial) {
			leader := trial.Target.Leader
			trial.Timeouts.Leader = timeout
			trial.Target.Leader = func(ctx context.Context, c cluster.Cluster) (cluster.Node, error) {
				if err := delay(ctx, 1500*time.Millisecond); err != nil {
					return "", err
				}
				return leader(ctx, c)
			}
		})
		summary := described(recorded, result)
		if strings.Contains(summary, "the leader timeout of 1s") != skipped || (len(eventsOf(recorded, history.Failover)) == 0) != skipped {
			t.Errorf("leader timeout %v:\n%s", timeout, summary)
		}
	}
}
