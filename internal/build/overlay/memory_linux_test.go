package overlay

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/rashomon-io/rashomon/internal/build/rebuild"
)

// BenchmarkPeakMemory reports the peak resident memory of a long simulated run, including its check and report.
func BenchmarkPeakMemory(b *testing.B) {
	binary, err := Binary(b.Context(), rebuild.Command, nil)
	if err != nil {
		b.Fatal(err)
	}
	for _, duration := range []string{"600s", "1h"} {
		b.Run(duration, func(b *testing.B) {
			var peakKB float64
			for b.Loop() {
				run := exec.CommandContext(b.Context(), binary, "run", "raft", "--world", "sim", "--duration", duration, "--seed", "1",
					"--dir", filepath.Join(b.TempDir(), "run"))
				run.Env = append(os.Environ(), Environment...)
				if output, err := run.CombinedOutput(); err != nil {
					b.Fatalf("%v: %s", err, output)
				}
				peakKB = max(peakKB, float64(run.ProcessState.SysUsage().(*syscall.Rusage).Maxrss))
			}
			b.ReportMetric(peakKB*1024/1e6, "peak-MB")
		})
	}
}
