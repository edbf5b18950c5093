// Package overhead measures what three trials in Docker cost a Go test, besides their own phases:
//
//	go test ./benchmarks/overhead -bench Docker -benchtime 1x -timeout 0
//
// With -baseline DIR, it compares that with another checkout.
package overhead

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/worker/gotest"
	"github.com/rashomon-io/rashomon/targets/images"
)

var baseline = flag.String("baseline", "", "`directory` of a checkout to compare with")

// trials is the number of tests in testdata/service.
const trials = 3

// A version is the test of testdata/service, compiled as a user's module that requires one checkout.
type version struct {
	name, dir     string
	total, phases time.Duration
}

func (v *version) overhead() time.Duration { return v.total - v.phases }

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func (v *version) run(b *testing.B, words ...string) {
	b.Helper()
	command := exec.CommandContext(b.Context(), words[0], words[1:]...)
	command.Dir = v.dir
	if output, err := command.CombinedOutput(); err != nil {
		b.Fatalf("%s: %v\n%s", command, err, output)
	}
}

// compile also runs one trial, which compiles the service and builds the image of the agent.
func compile(b *testing.B, name, checkout string) *version {
	v := &version{name: name, dir: b.TempDir()}
	checkout, err := filepath.Abs(checkout)
	must(b, err)
	must(b, os.CopyFS(v.dir, os.DirFS("testdata/service")))
	for _, file := range []string{"go.mod", "go.sum"} {
		content, err := os.ReadFile(filepath.Join(checkout, file))
		must(b, err)
		must(b, os.WriteFile(filepath.Join(v.dir, file), content, 0o644))
	}
	// The image of one version would replace that of another with the same module path.
	v.run(b, "go", "mod", "edit", "-module=example.com/"+name, "-require="+rebuild.Module+"@v0.0.0", "-replace="+rebuild.Module+"="+checkout)
	v.run(b, "go", "test", "-c", "-o", "service.test")
	v.run(b, "./service.test", "-test.run=TestPartitions", "-rashomon.seed=1")
	return v
}

// measure runs the test binary once. The phases last from the start of the load until the logs have been collected.
func (v *version) measure(b *testing.B) {
	runs := filepath.Join(v.dir, gotest.RunsDir)
	must(b, os.RemoveAll(runs))
	began := time.Now()
	v.run(b, "./service.test", "-rashomon.seed=1")
	v.total += time.Since(began)
	files, err := filepath.Glob(filepath.Join(runs, "service-*", "nemesis.jsonl"))
	if len(files) != trials {
		b.Fatalf("%s saved the runs %q, want %d: %v", v.name, files, trials, err)
	}
	for _, file := range files {
		content, err := os.ReadFile(file)
		must(b, err)
		events, err := history.ReadEvents(bytes.NewReader(content))
		must(b, err)
		v.phases += events[len(events)-1].Time
	}
}

// BenchmarkDocker tests three nodes of a Go service over Redis. The versions take turns, so that both meet the same load.
func BenchmarkDocker(b *testing.B) {
	engine, err := docker.Client(b.Context())
	must(b, err)
	defer engine.Close()
	redis, err := images.Ensure(b.Context(), engine, "redis:7", os.Stderr)
	must(b, err)
	b.Setenv("REDIS_IMAGE", redis) // Each version would look for its own local equivalent.
	versions := []*version{compile(b, "current", "../..")}
	if *baseline != "" {
		versions = append(versions, compile(b, "baseline", *baseline))
	}
	for b.Loop() {
		for _, v := range versions {
			v.measure(b)
		}
	}
	mean := func(sum time.Duration) float64 { return sum.Seconds() / float64(b.N) }
	current := versions[0]
	cost := fmt.Sprintf("%.0f s, of which %.0f s are outside the trials' phases", mean(current.total), mean(current.overhead()))
	if *baseline != "" {
		cost += fmt.Sprintf(", or %.2f times the baseline", mean(current.overhead())/mean(versions[1].overhead()))
	}
	fmt.Printf("\n| What | Cost |\n|---|---|\n| A compiled test with three trials in Docker, once | %s |\n", cost)
}
