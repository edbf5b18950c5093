package recovery

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/netns"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/describe/scenario"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/fromfile"
	"github.com/rashomon-io/rashomon/workloads"
)

const (
	servicePackage = "./testdata/service"
	runDir         = "run"
	runTimeout     = 3 * time.Second
	// Operations of clients, and runs of drivers, in a second.
	clientRate, driverRate = 30, 4
	// clientWarmUp is long enough for each node to get each kind of request.
	clientWarmUp = 8 * time.Second
)

var (
	seed   = flag.Uint64("seed", 1, "seed of every trial")
	worlds = map[string]cluster.World{"sim": sim.World(), "process": process.World(), "netns": netns.World(), "docker": docker.World()}
)

// TestMain runs one trial if it gets the arguments of runner.run, because only the first trial of a process repeats.
func TestMain(m *testing.M) {
	docker.Main()
	flag.Parse()
	if flag.Arg(0) != "trial" {
		m.Run()
		return
	}
	cells := allCells()
	c := cells[slices.IndexFunc(cells, func(c cell) bool { return c.String() == flag.Arg(1) })]
	trial, err := c.trial(flag.Arg(2), flag.Arg(3), flag.Arg(4))
	if err != nil {
		log.Fatal(err)
	}
	run, result, err := harness.Run(context.Background(), trial)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(harness.Summary(run, result))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// build builds a program once for all tests.
func build(t *testing.T, program rebuild.Program, toolchain overlay.Toolchain) string {
	t.Helper()
	program.In = rebuild.StartedIn
	kind := rebuild.Kind{GOOS: runtime.GOOS, GOARCH: runtime.GOARCH, Go: toolchain.Go, Env: toolchain.Env, Flags: toolchain.Flags}
	path, err := program.Build(t.Context(), kind, nil)
	must(t, err)
	return path
}

// A runner has the programs of the trials in one world.
type runner struct {
	world, service, binary string
	environment            []string
}

func newRunner(t *testing.T, world string) runner {
	t.Helper()
	r := runner{world: world, service: buildService(t), binary: os.Args[0], environment: os.Environ()}
	if world == "sim" {
		toolchain, err := overlay.Prepare(t.Context(), ".")
		must(t, err)
		r.binary = build(t, rebuild.Program{Path: ".", Test: true}, toolchain)
		r.environment = append(r.environment, overlay.Environment...)
	}
	return r
}

// buildService returns the executable, whose directory is also the build context of its image.
func buildService(t *testing.T) string {
	t.Helper()
	path := buildProgram(t, servicePackage)
	write(t, filepath.Dir(path), "Dockerfile", "FROM scratch\nCOPY service /service\n")
	return path
}

func buildProgram(t *testing.T, pkg string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), filepath.Base(pkg))
	compiler := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-ldflags=-w", "-o", path, pkg)
	compiler.Env = append(os.Environ(), "CGO_ENABLED=0")
	if output, err := compiler.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	return path
}

// run runs the trial of a cell in a new process, and returns its run directory and its summary.
func (r runner) run(t *testing.T, c cell) (string, string) {
	t.Helper()
	dir := t.ArtifactDir()
	switch c.load {
	case command:
		c.writeCommands(t, dir, r.service)
	case suite:
		c.writeSuite(t, dir, r.service)
	}
	child := exec.CommandContext(t.Context(), r.binary, "-seed", fmt.Sprint(*seed), "trial", c.String(), r.world, r.service, dir)
	child.Env = r.environment
	output, err := child.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	return filepath.Join(dir, runDir), string(output)
}

func (c cell) trial(world, service, dir string) (trial harness.Trial, err error) {
	trial = harness.Trial{
		World:    worlds[world],
		Nodes:    len(c.nodes()),
		Rate:     driverRate,
		Quiet:    2 * time.Second,
		Recovery: 2 * time.Second,
		Timeouts: harness.Timeouts{Recovery: c.timeout},
		Seed:     *seed,
		Dir:      filepath.Join(dir, runDir),
	}
	var script nemesis.Script
	for _, f := range c.faults() {
		parsed, err := nemesis.Parse(f.word, 0)
		if err != nil {
			return trial, err
		}
		script = append(script, nemesis.Step{Fault: parsed.(nemesis.Schedule), At: f.at, For: f.lasts})
		trial.Duration = f.at + f.lasts + runTimeout
	}
	trial.Nemesis = script
	if c.load == steps {
		trial.Workload, trial.Rate, trial.Quiet, trial.Recovery = workloads.Register{}, 0, 0, 0
	} else if c.hasClient() {
		trial.Workload, trial.Rate = workloads.Register{}, clientRate
		trial.Quiet = clientWarmUp
	} else if trial.Workload, err = workloads.ByName("drivers"); err != nil {
		return trial, err
	}
	if c.hasClient() || c.load == function {
		trial.Target, err = c.system(service, world).Target()
	} else {
		trial.Target, err = fromfile.Target(filepath.Join(dir, targetFile))
	}
	if err == nil && (c.load == beside || c.load == steps) {
		return scenario.Apply(trial, scenario.Config{T: new(testing.T), Steps: c.play, Beside: c.load == beside})
	}
	return trial, err
}
