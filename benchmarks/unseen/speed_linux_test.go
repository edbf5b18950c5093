package unseen

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// fixedTrials leave a hunt nothing to choose, so every release runs the same trials.
var fixedTrials = [][]string{
	{"--nemesis=partition,kill,pause", "--interval=1s", "--nodes=3", "--rate=150", "--duration=8s"},
	{`--nemesis=partition:leader,kill:writer@log:"leading in term"`, "--interval=2s", "--nodes=3", "--rate=40", "--duration=16s"},
	{"--nemesis=partition,powerloss,latency,overlap", "--interval=4s", "--nodes=5", "--rate=20", "--duration=30s"},
}

// BenchmarkSpeed reports the seeds per processor second on the correct Raft store, including the start of each hunt. With
// -baseline, it alternates between the two binaries and reports their ratio. Run it with -benchtime 1x.
func BenchmarkSpeed(b *testing.B) {
	file, _ := bugsOf(b, "raft")
	binaries := slices.DeleteFunc([]string{command(b), *baseline}, func(path string) bool { return path == "" })
	took, seeds := make([]time.Duration, len(binaries)), 0.0
	for _, binary := range binaries { // the first run compiles the store
		execute(b, binary, "run", file, "--world=sim", "--nemesis=none", "--duration=1s")
	}
	for b.Loop() {
		for _, trial := range fixedTrials {
			seeds += 15
			for i, binary := range binaries {
				args := []string{"hunt", file, "--world=sim", "--seed=1", "--seeds=15", "--parallel=1", "--timeout=500ms", "--sync-time=1ms", "--concurrency=10"}
				output, cost := execute(b, binary, append(args, trial...)...)
				took[i] += cost
				if !strings.Contains(output, "PASS: no violations found in 15 trials") {
					b.Fatal(output)
				}
			}
		}
	}
	b.ReportMetric(seeds/took[0].Seconds(), "seeds/cpu-s")
	if len(took) > 1 {
		b.ReportMetric(took[1].Seconds()/took[0].Seconds(), "times-baseline")
	}
}
