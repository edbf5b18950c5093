package targets_test

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// A weakness is a planted bug or a flaw of a design, with the faults and workload that expose it.
type weakness struct {
	target, faults, workload string
	anomalies                []anomaly.Name // any of these; nil means any at all
}

var weaknesses = []weakness{
	{"async", "partition,kill", "queue", []anomaly.Name{anomaly.LostCommit, anomaly.DequeuedTwice}},
	{"async", "partition:leader", "lock", []anomaly.Name{anomaly.HeldTwice}},
	{"async", "partition:leader,kill:leader", "counter", []anomaly.Name{anomaly.LostCommit}},
	{"async", "partition:leader", "bank", []anomaly.Name{anomaly.StaleRead}},
	{"async", "partition:leader", "unique-ids", []anomaly.Name{anomaly.DuplicateID}},
	{"async", "partition:leader", "log", []anomaly.Name{anomaly.OffsetReused}},
	{"lww", "none", "log", []anomaly.Name{anomaly.OffsetReused}},
	{"lww", "none", "counter", []anomaly.Name{anomaly.LostCommit}},
	{"lww", "none", "bank", []anomaly.Name{anomaly.WrongCount}},
	{"lww", "none", "unique-ids", []anomaly.Name{anomaly.DuplicateID}},

	{"raft:bug=ack-before-commit", "partition:leader,kill:leader", "set", []anomaly.Name{anomaly.LostCommit}},
	{"raft:bug=stale-follower", "partition", "register", []anomaly.Name{anomaly.StaleRead}},
	{"raft:bug=blind-cas", "none", "register", nil},
	{"raft:bug=short-snapshot", "kill:all", "set", []anomaly.Name{anomaly.LostCommit}},
	{"raft:bug=double-apply", "latency", "register", nil},
	{"raft:bug=double-apply", "latency", "queue", []anomaly.Name{anomaly.LostCommit, anomaly.OutOfOrder}},
	{"raft:bug=double-apply", "latency", "counter", []anomaly.Name{anomaly.WrongCount}},
	{"raft:bug=double-apply", "latency", "log", []anomaly.Name{anomaly.AppendedTwice}},
}

func (w weakness) name() string { return w.target + " " + w.workload }

func (w weakness) trial(t testing.TB, world cluster.World) harness.Trial {
	t.Helper()
	workload, err := workloads.ByName(w.workload)
	if err != nil {
		t.Fatal(err)
	}
	trial := newTrial(t, nemesis.DefaultInterval, world, w.target, w.faults, workload)
	switch w.faults {
	case "latency": // needs operations on one key while an earlier one is delayed
		trial.Rate, trial.Duration = 1000, 5*time.Second
	case "none": // concurrency alone exposes it
		trial.Rate, trial.Quiet, trial.Duration, trial.Recovery = 2000, 200*time.Millisecond, 500*time.Millisecond, 200*time.Millisecond
	}
	return trial
}

// One trial in virtual time exposes each weakness.
func TestCaught(t *testing.T) {
	t.Parallel()
	for _, w := range weaknesses {
		t.Run(w.name(), func(t *testing.T) {
			t.Parallel()
			if ranPatched(t) {
				return
			}
			nodetest.WantAnomaly(t, w.expose(t), w.anomalies...)
		})
	}
}

// expose runs a trial that shows the weakness whatever the order of goroutines.
func (w weakness) expose(t *testing.T) (result checker.Result) {
	trial := w.trial(t, virtual)
	switch w.faults {
	case "none": // Hundreds of operations conflict.
		_, result = nodetest.Run(t, trial)
	case "partition:leader,kill:leader":
		trial.Rate = 1000 // so that the leader answers some updates before it notices the cut
		_, result = nodetest.Run(t, discardUpdates(t, trial))
	case "kill:all": // Until the final reads, a lost element shows as a stale read.
		_, result = nodetest.RunUntil(t, trial, anomaly.StaleRead)
	default:
		_, result = nodetest.RunUntil(t, trial, w.anomalies...)
	}
	return result
}

// A scripted schedule exposes a weakness in every world.
func TestCaughtByScript(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		target   string
		scenario forced
		anomaly  anomaly.Name
		worlds   []string
	}{
		{"raft:reads=any", isolatedFollower(true), anomaly.StaleRead, []string{"sim", "process", "docker"}},
		{"lww", isolatedFollower(false), anomaly.StaleRead, []string{"sim", "process", "docker"}},
		{"async", deposedPrimary, anomaly.LostCommit, []string{"sim", "process", "docker"}},
		{"raft:reads=lease", leaseHolderInThePast, anomaly.StaleRead, []string{"sim", "process", "docker"}},
	} {
		for _, name := range c.worlds {
			t.Run(c.target+" "+name, func(t *testing.T) {
				t.Parallel()
				var world cluster.World = virtual
				switch name {
				case "process":
					testtier.RealTime(t, "runs a trial among processes")
					world = processes
					for _, fault := range c.scenario.needs {
						if err := world.Supports(t.Context(), fault); err != nil {
							t.Skip(err)
						}
					}
				case "docker":
					if c.target != "raft:reads=lease" { // which needs both a partition and a clock fault
						testtier.Nightly(t, "is a second partition in containers")
					}
					world = inContainers(t, c.scenario.needs...)
				}
				nodetest.WantAnomaly(t, c.scenario.run(t, world, c.target), c.anomaly)
			})
		}
	}
}

// pausedLeader is a race inside the node: when it resumes, it answers the waiting reads until it
// notices that it no longer leads. No schedule can decide that race, so the trial keeps pausing
// leaders and stops at the first violation.
var pausedLeader = weakness{"raft:reads=local", "pause:leader", "register", []anomaly.Name{anomaly.StaleRead}}

func TestPausedLeaderIsCaught(t *testing.T) {
	testtier.RealTime(t, "pauses nodes in real time")
	t.Parallel()
	run := func(t *testing.T, world cluster.World) {
		t.Parallel()
		trial := pausedLeader.trial(t, world)
		trial.Nodes, trial.Timeout, trial.Duration, trial.FailFast = 3, 500*time.Millisecond, 2*time.Minute, true
		_, result := nodetest.Run(t, trial)
		nodetest.WantAnomaly(t, result, pausedLeader.anomalies...)
	}
	t.Run("process", func(t *testing.T) { run(t, processes) })
	t.Run("docker", func(t *testing.T) {
		testtier.Nightly(t, "repeats the trial in containers")
		run(t, inContainers(t))
	})
}

// BenchmarkDetection reports the share of seeds whose trial exposes each weakness.
//
//	go test ./targets -run '^$' -bench Detection -benchtime 20x
func BenchmarkDetection(b *testing.B) {
	measure := func(w weakness, world cluster.World) {
		b.Run(w.name()+" "+world.Name(), func(b *testing.B) {
			var seed, caught uint64
			for b.Loop() {
				seed++
				trial := w.trial(b, world)
				trial.Seed = seed
				if _, result := nodetest.Run(b, trial); nodetest.Shows(result, w.anomalies...) {
					caught++
				}
			}
			b.ReportMetric(float64(caught)/float64(seed), "caught/trial")
		})
	}
	for _, w := range weaknesses {
		measure(w, virtual)
	}
	measure(pausedLeader, processes)
}
