package etcd

import (
	"syscall"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// BenchmarkTrial measures whole trials, including the check. Run it with rashomon test.
func BenchmarkTrial(b *testing.B) {
	faults, err := nemesis.Parse("partition,kill,powerloss,slowdisk", 2*time.Second)
	if err != nil {
		b.Fatal(err)
	}
	var virtual time.Duration
	before, _ := usage(b)
	for seed := uint64(1); b.Loop(); seed++ {
		run, result, err := harness.Run(b.Context(), harness.Trial{
			Target: Target(""), World: sim.World(), Workload: workloads.Register{}, Nemesis: faults,
			Nodes: 3, Rate: 100, Seed: seed, Dir: b.TempDir(),
		})
		if err != nil || len(result.Violations) > 0 {
			b.Fatal(err, result.Violations)
		}
		virtual += run.Events[len(run.Events)-1].Time
	}
	after, peak := usage(b)
	b.ReportMetric(float64(virtual)/float64(after-before), "virtual-s/CPU-s")
	b.ReportMetric(peak, "peak-MB")
}

func usage(b *testing.B) (cpu time.Duration, peakMB float64) {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano()), float64(u.Maxrss) * 1024 / 1e6
}
