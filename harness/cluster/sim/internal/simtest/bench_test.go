//go:build unix

package simtest

import (
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/paxos"
	"github.com/rashomon-io/rashomon/targets/raft"
	"github.com/rashomon-io/rashomon/workloads"
)

// BenchmarkTrial tells how many virtual seconds of a trial with the default faults pass in one
// of a processor, its check included. What it allocates is what it needs without garbage
// collection.
func BenchmarkTrial(b *testing.B) {
	for _, c := range []struct {
		name   string
		target harness.Target
		rate   float64
	}{
		{"raft-300", raft.Target(raft.Options{}), 300}, {"raft-40", raft.Target(raft.Options{}), 40},
		{"paxos-300", paxos.Target(paxos.Options{}), 300}, {"paxos-40", paxos.Target(paxos.Options{}), 40},
	} {
		b.Run(c.name, func(b *testing.B) {
			faults, err := nemesis.Parse("partition,kill,pause", nemesis.DefaultInterval)
			if err != nil {
				b.Fatal(err)
			}
			b.ReportAllocs()
			before, passed := processorTime(b), time.Duration(0)
			for b.Loop() {
				run, result, err := harness.Run(b.Context(), harness.Trial{
					Target: c.target, World: sim.World(), Workload: workloads.Register{}, Nemesis: faults, Rate: c.rate,
					Quiet: 2 * time.Second, Duration: 15 * time.Second, Recovery: 3 * time.Second, Seed: 1, Dir: filepath.Join(b.TempDir(), "run"),
				})
				if err != nil || result.Verdict != checker.Valid {
					b.Fatal(result.Verdict, result.Reason, err)
				}
				operations := run.History.Operations
				passed += operations[len(operations)-1].Invoke
			}
			b.ReportMetric(passed.Seconds()/(processorTime(b)-before).Seconds(), "virtual-s/s")
		})
	}
}

func processorTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
