package gobuild

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/build/patch"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/qemu"
)

// addPrograms builds the nodes of package sim's tests, and adds them to the archive as this invocation's binaries.
// The guest then needs no toolchain.
func addPrograms(t *testing.T, root *qemu.Root, sim string) {
	t.Helper()
	architecture = "arm64"
	t.Cleanup(func() { architecture = "amd64" })
	t.Setenv("CC", qemu.Compiler)
	for _, dir := range []string{"testdata/program", "testdata/cprogram", "testdata/cachedstore", "testdata/asserting", "testdata/forwarder", "../../../examples/files/gostore"} {
		t.Setenv("CGO_ENABLED", map[bool]string{false: "0", true: "1"}[dir == "testdata/cprogram"])
		program := cluster.Program{Package: filepath.Join(sim, dir)}
		binary, err := Executable(t.Context(), program, true, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, pattern := range []string{binary + "*", program.Package + "/*.go", program.Package + "/*/*.go"} { // tests read the sources
			names, _ := filepath.Glob(pattern)
			for _, name := range names {
				root.Copy(t, name, name)
			}
		}
		for key, path := range built.paths {
			if path == binary {
				root.Symlink(filepath.Join(opened.Load().invocation, key), binary)
			}
		}
	}
}

// The tests of Program.Package pass on an emulated arm64 machine.
func TestSimulationOnARM64(t *testing.T) {
	testtier.Nightly(t, "cross-compiles the simulation, and runs it under QEMU")
	root := qemu.NewRoot(t)
	toolchain, err := patch.ForHarness(t.Context(), ".")
	if err != nil {
		t.Fatal(err)
	}
	cache, err := rebuild.Cache()
	if err != nil {
		t.Fatal(err)
	}
	sim, err := filepath.Abs("../../../harness/cluster/sim")
	if err != nil {
		t.Fatal(err)
	}
	root.Build(t, "/test", slices.Concat([]string{toolchain.Go, "test", "-c", "-vet=off"}, toolchain.Flags), sim, toolchain.Env...)
	addPrograms(t, root, sim)
	command := qemu.Command{
		Dir:  sim,
		Args: []string{"/test", "-test.v", "-test.run=^TestProgram", qemu.TimeoutFlag(t)},
		Env:  slices.Concat(runenv.Deterministic, Environment(), []string{"XDG_CACHE_HOME=" + filepath.Dir(cache), testtier.NightlyVariable + "=1"}),
	}
	qemu.Machine{Kernel: "linux-6.1", CPU: "neoverse-n1"}.Test(t, root, command, "TestProgramTrials")
}
