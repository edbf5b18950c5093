// Package scenariotest tests scenarios against the built-in targets. Nothing imports it.
package scenariotest

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/scenario"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/targets/async"
	"github.com/rashomon-io/rashomon/targets/lww"
	"github.com/rashomon-io/rashomon/targets/paxos"
	"github.com/rashomon-io/rashomon/targets/raft"
	"github.com/rashomon-io/rashomon/workloads"
)

type play struct {
	target string
	steps  func(*scenario.Run)
	change func(*harness.Trial, *scenario.Config) // may be nil
}

// want runs the scenario in simulation. Its summary must match the pattern.
func (p play) want(t *testing.T, verdict checker.Conformance, pattern string) *history.Run {
	t.Helper()
	target := map[string]harness.Target{
		"async": async.Target(), "lww": lww.Target(),
		"paxos": paxos.Target(paxos.Options{Leader: true}), "raft:reads=any": raft.Target(raft.Options{Reads: raft.Any}),
	}[p.target]
	trial := harness.Trial{Target: target, World: sim.World(), Workload: workloads.Register{}, Nodes: 3, Seed: 1, Dir: t.TempDir()}
	config := scenario.Config{T: t, Steps: p.steps}
	if p.change != nil {
		p.change(&trial, &config)
	}
	trial, err := scenario.Apply(trial, config)
	require.NoError(t, err)
	run, result, err := harness.Run(t.Context(), trial)
	require.NoError(t, err)
	text := regexp.MustCompile(`\s+`).ReplaceAllString(summary.Of(run, result).ForTest(), " ")
	require.Equal(t, verdict, result.AsClaimed, text)
	require.Regexp(t, pattern, text)
	require.NotEqual(t, history.Never, run.PhaseBegins(history.Done), "the trial must run to its end")
	return run
}

func events(run *history.Run, of history.EventType) []history.Event {
	return xslices.Filter(run.Events, func(e history.Event) bool { return e.Type == of })
}

func write(s *scenario.Run, node string, value int64) {
	s.Await("a write", func() error { return s.Write(node, "x", value) })
}

func staleFollower(s *scenario.Run) {
	leader := s.Leader()
	follower := s.Nodes()[(slices.Index(s.Nodes(), leader)+1)%3]
	s.HitLinks("Cut(", "partition", "silent", []string{follower})
	write(s, leader, 1)
	_, _, _ = s.Read(follower, "x")
	s.Heal()
}

func TestHistoryOfStepsIsChecked(t *testing.T) {
	play{target: "paxos", steps: staleFollower}.want(t, checker.AsClaimed, `\d+ steps.*partition 1`)
	strict := func(trial *harness.Trial, _ *scenario.Config) { trial.Target.Claim = history.Claim{} }
	play{"raft:reads=any", staleFollower, strict}.want(t, checker.NotAsClaimed, `stale read.*step scenario_test.go:\d+: Read\(n\d, "x"\) found nothing`)
}

// Nothing reads the key after the fault, except for the final reads.
func TestLostWriteNeedsNoRead(t *testing.T) {
	strict := func(trial *harness.Trial, _ *scenario.Config) { trial.Target.Claim = history.Claim{} }
	play{"async", func(s *scenario.Run) {
		primary := s.Leader()
		s.Inject("partition:" + primary + ":silent")
		write(s, primary, 1)
		s.Leader(primary)
	}, strict}.want(t, checker.NotAsClaimed, "lost commit")
}

func expectOne(s testing.TB, value int) {
	s.Helper()
	require.Equal(s, 1, value, "of %s", "x")
}

func TestFailuresAreViolationsWithTheirPlaces(t *testing.T) {
	const place = `check failed: scenario_test.go:\d+: `
	for want, fail := range map[string]func(*scenario.Run){
		place + `Not equal: expected: 1 actual : 2: of x`: func(s *scenario.Run) { expectOne(s, 2) },
		place + `first.*\| scenario_test.go:\d+: second`:  func(s *scenario.Run) { s.Error("first"); s.Errorf("%s", "second") },
		place + `panic: out of cheese`:                    func(*scenario.Run) { panic("out of cheese") },
		place + `in a cleanup`:                            func(s *scenario.Run) { s.Cleanup(func() { s.Fatal("in a cleanup") }) },
		place + `Await\("luck"\) timed out after 3s.*last error: none yet`: func(s *scenario.Run) {
			s.Await("luck", func() error { return errors.New("none yet") })
		},
		place + `elsewhere`: func(s *scenario.Run) {
			go func() { s.Fatal("elsewhere") }()
			s.Await("for ever", func() error { return errors.New("no") })
		},
		`did not end within 10s.*last step was at scenario_test.go:\d+: Inject\(kill:n1\)`: func(s *scenario.Run) { <-s.Context().Done() },
	} {
		t.Run(want, func(t *testing.T) {
			limits := func(trial *harness.Trial, _ *scenario.Config) {
				trial.Target.Defaults.Duration, trial.Target.Defaults.Timeouts.Recovery = 10*time.Second, 3*time.Second
			}
			run := play{"lww", func(s *scenario.Run) { s.Inject("kill:n1"); fail(s) }, limits}.want(t, checker.NotAsClaimed, want)
			assert.Len(t, events(run, history.Heal), 1)
		})
	}
}

func TestMistakesAreNoVerdicts(t *testing.T) {
	for want, step := range map[string]func(*scenario.Run){
		`no node or role "n9" \(want one of: n1 n2 n3\)`: func(s *scenario.Run) { _ = s.Write("n9", "x", 1) },
		`no node or role "db"`:                           func(s *scenario.Run) { s.Address("db") },
		`names n7, which is not in the cluster`:          func(s *scenario.Run) { s.Inject("kill:n7") },
		`unknown fault "flood"`:                          func(s *scenario.Run) { s.Inject("flood") },
		`every= does not apply`:                          func(s *scenario.Run) { s.Inject("kill:n1:every=1s") },
		`no version to upgrade to`:                       func(s *scenario.Run) { s.Inject("upgrade") },
		`n1 is down`:                                     func(s *scenario.Run) { s.Inject("kill:n1"); s.Inject("kill:n1,n2") },
		`at least one node`:                              func(s *scenario.Run) { s.HitNodes("Kill", "kill", nil) },
		`no other nodes`:                                 func(s *scenario.Run) { s.HitLinks("Cut(", "partition", "silent", s.Nodes()) },
		`does not say who leads`:                         func(s *scenario.Run) { s.Leader() },
		`waits for the clients of a workload`:            func(s *scenario.Run) { s.Inject("stop:rolling") },
	} {
		t.Run(want, func(t *testing.T) {
			play{target: "lww", steps: func(s *scenario.Run) {
				write(s, "n1", 1)
				step(s)
				s.Error("the function has gone on")
			}}.want(t, checker.Undecided, `scenario_test.go:\d+: .*`+want)
		})
	}
}

func TestScenarioMustCheckSomething(t *testing.T) {
	play{target: "lww", steps: func(*scenario.Run) {}}.want(t, checker.Undecided, "checked nothing")
	play{target: "lww", steps: func(s *scenario.Run) { s.Inject("kill:n1"); _ = s.Write("n1", "x", 1) }}.want(t, checker.Undecided, "checked nothing")
	play{target: "lww", steps: func(s *scenario.Run) { s.Address("n1") }}.want(t, checker.AsClaimed, "no assertion of the scenario was seen")
	play{target: "lww", steps: func(s *scenario.Run) { require.Len(s, s.Nodes(), 3) }}.want(t, checker.AsClaimed, "no violations")
}

func TestFaultsOverlapAndAreExact(t *testing.T) {
	play{target: "lww", steps: func(s *scenario.Run) {
		roundTrip := func(node string) (time.Duration, error) {
			began := time.Now()
			_, _, err := s.Read(node, "x")
			return time.Since(began).Round(100 * time.Millisecond), err
		}
		want := func(node string, length time.Duration, fails bool) {
			s.Helper()
			took, err := roundTrip(node)
			require.Equal(s, fmt.Sprint(length, fails), fmt.Sprint(took, err != nil))
		}
		for _, node := range s.Nodes() {
			want(node, 0, false)
		}
		s.HitLinks("Delay(", "latency", "delay=300ms", []string{cluster.Clients, "n1"})
		s.Inject("latency:clients-n1,n2:delay=200ms")
		want("n1", time.Second, false)
		want("n2", 400*time.Millisecond, false)
		want("n3", 0, false)
		s.Inject("partition:clients-n2:reset,partition:clients-n3:silent:for=20s")
		want("n2", 0, true)
		want("n3", 5*time.Second, true)
		s.Await("the end of the cut", func() error { _, err := roundTrip("n3"); return err })
		want("n1", time.Second, false)
		s.Heal()
		want("n1", 0, false)
		want("n2", 0, false)
		s.Inject("kill:n1")
		want("n1", 0, true)
		s.Heal()
	}}.want(t, checker.AsClaimed, "5 faults")
}

func TestArmedFaults(t *testing.T) {
	run := play{target: "lww", steps: func(s *scenario.Run) {
		require.NoError(s, s.Write("n1", "x", 1))
		s.Inject("lostreply:clients-n1:reset")
		require.Error(s, s.Write("n1", "x", 2))
		value, _, err := s.Read("n1", "x")
		require.NoError(s, err)
		require.EqualValues(s, 2, value)
	}}.want(t, checker.AsClaimed, "lostreply 1")
	assert.Len(t, driverrun.StepsOf(run.Events), 4)

	for _, fault := range []string{`kill@log:"never"`, "lostreply:clients-n2"} {
		play{target: "lww", steps: func(s *scenario.Run) {
			s.Inject(fault)
			write(s, "n1", 1)
			s.Heal()
		}}.want(t, checker.Undecided, "fault of the scenario did not happen")
	}
}

func TestLogTriggerSeesOnlyLaterLines(t *testing.T) {
	run := play{target: "lww", steps: func(s *scenario.Run) {
		s.Inject("kill:n1")
		s.Heal()
		write(s, "n1", 1)
		s.Inject(`kill:n3@n2:log:"."`)
		require.NoError(s, s.Write("n3", "y", 1))
		s.Inject("kill:n2:for=1s")
		s.Await("the trigger", func() error {
			if _, _, err := s.Read("n3", "y"); err == nil {
				return errors.New("n3 is up")
			}
			return nil
		})
	}}.want(t, checker.AsClaimed, "kill 3")
	assert.Equal(t, []int{1, 3, 2}, xslices.Map(events(run, history.Inject), func(e history.Event) int { return e.Fault }))
}

func TestClockAndDiskFaults(t *testing.T) {
	run := play{target: "paxos", steps: func(s *scenario.Run) {
		write(s, s.Leader(), 1)
		s.Inject("powerloss:all")
		s.Heal()
		write(s, s.Leader(), 2)
	}}.want(t, checker.AsClaimed, "powerloss 1")
	assert.Len(t, events(run, history.Inject)[0].Nodes, 3)

	run = play{target: "lww", steps: func(s *scenario.Run) {
		s.Inject("clock:n1:offset=-90s")
		write(s, "n1", 1)
	}}.want(t, checker.AsClaimed, "clock 1")
	assert.Equal(t, cluster.Clock{Offset: -90 * time.Second}, *events(run, history.Inject)[0].Clock)
}

func TestStepsInSeveralGoroutines(t *testing.T) {
	run := play{target: "lww", steps: func(s *scenario.Run) {
		s.Inject("latency:clients-n1:delay=1s")
		var all sync.WaitGroup
		began := time.Now()
		for i := range int64(20) {
			all.Go(func() { assert.NoError(s, s.Write("n1", fmt.Sprint("key", i), i)) })
		}
		all.Go(func() { s.Inject("kill:n2") })
		all.Wait()
		require.Less(s, time.Since(began), 5*time.Second)
	}}.want(t, checker.AsClaimed, "22 steps")
	assert.Len(t, events(run, history.Heal), 2)
}

func TestWorkloadRunsBesideOnlyIfAsked(t *testing.T) {
	for _, beside := range []bool{false, true} {
		run := play{"lww", func(s *scenario.Run) {
			s.Inject("kill:n3")
			write(s, "n1", 1)
			time.Sleep(2 * time.Second)
		}, func(_ *harness.Trial, c *scenario.Config) { c.Beside = beside }}.want(t, checker.AsClaimed, "kill 1")
		during, finalReaders := 0, map[string]bool{}
		for o := range run.History.Each() {
			if o.Kind != history.DriverRun && run.PhaseBegins(history.Faults) < o.Invoke && o.Invoke < run.PhaseBegins(history.Recovery) {
				during++
			} else if o.Key == "x" && o.Invoke >= run.PhaseBegins(history.Final) {
				finalReaders[o.Node] = true
			}
		}
		assert.Equal(t, beside, during > 1, "%d operations", during)
		assert.Len(t, finalReaders, 3)
	}
}
