// Package build measures what it costs to compile Rashomon and to start a worker:
//
//	go test ./benchmarks/build -bench FirstResult -benchtime 1x -timeout 0
//	go test ./benchmarks/build -bench WorkerStart -benchtime 100x -timeout 0
package build

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/build/slim"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
)

const root = "../.."

// cpuSeconds runs a command, and returns the CPU time of it and its children.
func cpuSeconds(b *testing.B, env []string, wantCode int, words ...string) float64 {
	b.Helper()
	command := exec.CommandContext(b.Context(), words[0], words[1:]...)
	command.Dir = root
	command.Env = append(os.Environ(), env...)
	output, err := command.CombinedOutput()
	if command.ProcessState.ExitCode() != wantCode || strings.Contains(string(output), "not deterministic") {
		b.Fatalf("%s: %v\n%s", command, err, output)
	}
	return (command.ProcessState.UserTime() + command.ProcessState.SystemTime()).Seconds()
}

// BenchmarkFirstResult runs the README's commands up to the first simulated result, with empty build caches
// and downloaded modules. It replaces the comparison, which compiles nothing more, with "version".
func BenchmarkFirstResult(b *testing.B) {
	var run, install, simulate float64
	for b.Loop() {
		dir := b.TempDir()
		env := []string{"GOCACHE=" + filepath.Join(dir, "go"), "XDG_CACHE_HOME=" + filepath.Join(dir, "cache"), "GOBIN=" + dir, "CGO_ENABLED="}
		run += cpuSeconds(b, env, 0, "go", "run", "./cmd/rashomon", "version")
		install += cpuSeconds(b, env, 0, "go", "install", "./cmd/rashomon")
		simulate += cpuSeconds(b, env, 1, filepath.Join(dir, "rashomon"),
			"run", "raft:bug=stale-follower", "--world=sim", "--seed=1", "--dir", filepath.Join(dir, "run"))
	}
	n := float64(b.N)
	b.ReportMetric(run/n, "run-cpu-s")
	b.ReportMetric(install/n, "install-cpu-s")
	b.ReportMetric(simulate/n, "sim-cpu-s")
	b.ReportMetric((run+install+simulate)/n, "total-cpu-s")
}

// BenchmarkWorkerStart compares slim workers with the whole command. Each exits when it finds that there is no trial.
func BenchmarkWorkerStart(b *testing.B) {
	toolchain, err := overlay.Prepare(b.Context(), root)
	if err != nil {
		b.Fatal(err)
	}
	build := func(b *testing.B, pkg, tags string) string {
		path := filepath.Join(b.TempDir(), "worker")
		words := slices.Concat([]string{toolchain.Go, "build"}, toolchain.Flags, []string{"-ldflags=-s -w", "-tags=" + tags, "-o", path, pkg})
		cpuSeconds(b, append(toolchain.Env, "CGO_ENABLED=0"), 0, words...)
		return path
	}
	command := build(b, rebuild.Command, "")
	env := append([]string{"HOST_PROC=/dev/null"}, overlay.Environment...) // as in a pool
	for _, part := range []slim.Part{slim.Protocols, slim.Files, slim.Redis, slim.Etcd} {
		b.Run(strings.TrimPrefix(string(part), "rashomon_"), func(b *testing.B) {
			worker := build(b, slim.Package, slim.Tags(part))
			var small, whole float64
			for b.Loop() {
				small += cpuSeconds(b, env, 0, worker, pool.Word, "rashomon")
				whole += cpuSeconds(b, env, 0, command, pool.Word, "rashomon")
			}
			b.ReportMetric(1000*small/float64(b.N), "worker-cpu-ms")
			b.ReportMetric(1000*whole/float64(b.N), "command-cpu-ms")
			b.ReportMetric(small/whole, "ratio")
		})
	}
}
