package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/gocommand"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/build/imagefiles"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/patch"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/worker/gotest"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
)

// NotDeterministic starts the warning that one seed may give different histories.
const NotDeterministic = "simulation runs are not deterministic"

// WarnNotDeterministic prints that warning with its reason.
func WarnNotDeterministic(out io.Writer, reason error) {
	fmt.Fprintf(out, "%s: %s\n", NotDeterministic, strings.Join(strings.Fields(reason.Error()), " "))
}

// deterministicEnv is the environment of a worker with the patched runtime. HOST_PROC keeps
// testcontainers from listing all processes of the machine when it is initialized.
var deterministicEnv = append([]string{"HOST_PROC=/dev/null"}, overlay.Environment...)

// Self returns the running program as a worker for trials like this one, whose packages it builds. It may
// lack the code for targets of another [Variant]. If the build for the simulation fails, that is an
// error for nodes that are processes, and a warning for others.
//
// The worker is started with the arguments [pool.Word] and program, the name to use in reproduce commands.
func Self(ctx context.Context, program string, trial harness.Trial, progress io.Writer) (pool.Binary, error) {
	arguments := []string{pool.Word, program}
	if err := BuildPackages(ctx, trial, progress); err != nil {
		return pool.Binary{}, err
	}
	if !IsVirtual(trial.World) || testing.Testing() {
		return running(trial.World, arguments)
	}
	binary, err := deterministic(ctx, trial.Target, progress)
	if note := patch.Substitution(); note != "" {
		fmt.Fprintln(progress, note)
	}
	switch {
	case err == nil:
		binary.Arguments = arguments
		return binary, nil
	case ctx.Err() != nil:
		return pool.Binary{}, err
	case programs.Unmodified(trial.Target):
		return pool.Binary{}, fmt.Errorf("cannot build this program for the simulation (--world process does not need that): %w", err)
	}
	WarnNotDeterministic(progress, err)
	return running(trial.World, arguments)
}

// running returns the running executable as a worker.
func running(world cluster.World, arguments []string) (pool.Binary, error) {
	path, err := os.Executable()
	if err != nil {
		return pool.Binary{}, fmt.Errorf("cannot find this program's executable to start worker processes: %w", err)
	}
	binary := pool.Binary{Path: path, Arguments: arguments}
	if IsVirtual(world) {
		binary.Env = []string{"GOMAXPROCS=1"} // trials run side by side, and one gains little from more
	}
	return binary, nil
}

// deterministic returns a worker for the target that has the patched runtime, and builds it if necessary.
func deterministic(ctx context.Context, target harness.Target, progress io.Writer) (pool.Binary, error) {
	self, err := os.Executable()
	binary := pool.Binary{Path: self, Env: slices.Clone(deterministicEnv), Repeats: true}
	if err != nil || overlay.Applied() || overlay.Repeats() {
		return binary, err
	}
	variant := Variant(target)
	if variant != "" {
		binary.Env = append(binary.Env, imagefiles.HelperVariable+"="+self)
	} else if warning := HiddenFlags(); warning != "" {
		fmt.Fprintln(progress, warning)
	}
	binary.Path, err = buildVariant(ctx, variant, progress)
	return binary, err
}

// WithSymbols returns a worker of [Self] that a debugger can read. Self's own has no symbols, because they take long to link.
func WithSymbols(ctx context.Context, binary pool.Binary, progress io.Writer) (pool.Binary, error) {
	if overlay.Applied() { // it is the running program, as the user has built it
		return binary, nil
	}
	variant, err := variantOf(binary.Path)
	if err != nil {
		return binary, err
	}
	binary.Path, err = buildVariant(ctx, variant, progress, "-ldflags=-s=false -w=false")
	return binary, err
}

// HiddenFlags returns a warning if the running program's linker flags cannot be known to its rebuild, or "".
func HiddenFlags() string {
	if overlay.Applied() || caller.BuildSetting("-trimpath") == "" || strings.Contains(os.Getenv("GOFLAGS"), "-ldflags") {
		return ""
	}
	return "-trimpath hides any -ldflags from the rebuild for the simulation; omit it, or put the -ldflags in GOFLAGS"
}

func showBuild(progress io.Writer) (stop func()) {
	return live.To(progress).Time("building a deterministic binary for the simulation", "%.0f s so far …")
}

// StartDir is the working directory in which this process started. For a test, that is the
// directory of its package.
var StartDir, _ = os.Getwd()

// FindRun returns the real path of a run directory that the user has named, and checks the versions of its files.
func FindRun(dir string) (string, error) {
	path, err := filepath.Abs(dir) // a test's worker runs in another directory
	if err == nil {
		path, err = filepath.EvalSymlinks(path) // runs/latest will point to another run
	}
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%s does not exist; give a run directory, such as runs/%s", dir, history.LatestLink)
	}
	return path, cmp.Or(err, fileversion.CheckDir(dir))
}

// InPackage shortens a path within a directory.
func InPackage(dir, path string) string {
	if short, err := filepath.Rel(dir, path); err == nil && filepath.IsLocal(short) {
		return short
	}
	return path
}

// ThisTest returns the running test binary as a worker that runs only the call's test. For a virtual
// world it is built again with the patched runtime. If that fails, unpatched is the reason, and
// the running binary is used.
func ThisTest(ctx context.Context, call caller.Call, world cluster.World, progress io.Writer) (binary pool.Binary, unpatched, err error) {
	arguments := call.Arguments()
	if testing.Verbose() {
		arguments = slices.Insert(arguments, 0, "-test.v")
	}
	arguments = append(gotest.ArtifactFlags(), arguments...)
	binary, err = running(world, arguments)
	binary.Dir = StartDir
	if err != nil || !IsVirtual(world) {
		return binary, nil, err
	}
	if !overlay.Applied() {
		defer showBuild(progress)()
		path, unpatched := rebuildTest(ctx, call)
		if unpatched != nil {
			return binary, unpatched, context.Cause(ctx)
		}
		binary.Path = path
	}
	binary.Env, binary.Repeats = slices.Clone(deterministicEnv), true
	return binary, nil, nil
}

// rebuildTest builds the running test binary with the patched runtime and the same tags and linker
// flags. It leaves out the race detector, which randomizes the scheduler, and coverage.
func rebuildTest(ctx context.Context, call caller.Call) (string, error) {
	toolchain, err := overlay.Prepare(ctx, StartDir)
	if err != nil {
		return "", err
	}
	flags := append(slices.Clone(toolchain.Flags), "-vet=off", "-race=false", "-cover=false")
	return rebuild.Program{Path: call.Package, In: StartDir, Test: true}.Build(ctx, rebuild.Kind{
		GOOS: runtime.GOOS, GOARCH: runtime.GOARCH, Go: toolchain.Go, Flags: flags,
		Env: append(toolchain.Env, "GOTOOLCHAIN=local", "CGO_ENABLED="+cmp.Or(caller.BuildSetting("CGO_ENABLED"), "0")),
	}, nil)
}

// Test builds the test binary of the package in a directory, as a worker that serves the call. Remove deletes the binary,
// and must be called even after an error.
func Test(ctx context.Context, call caller.Call, packageDir string, virtual bool, progress io.Writer) (binary pool.Binary, remove func(), err error) {
	dir, err := os.MkdirTemp(gocommand.Env(ctx, "GOTMPDIR"), "rashomon-test-")
	if err != nil {
		return binary, func() {}, err
	}
	remove = func() { os.RemoveAll(dir) }
	assignment, err := call.Assign(dir, "", time.Time{})
	if err != nil {
		return binary, remove, err
	}
	binary = pool.Binary{Path: filepath.Join(dir, "test"), Arguments: call.Arguments(), Dir: packageDir, Env: []string{assignment}}
	build := gocommand.New(ctx, "go", append(os.Environ(), "GOTMPDIR="+dir), append([]string{"test", "-c", "-vet=off", "-o", binary.Path}, call.BuildFlags()...)...)
	build.Dir = packageDir
	if virtual {
		if toolchain, err := overlay.Prepare(ctx, packageDir); err != nil {
			WarnNotDeterministic(progress, err)
		} else {
			build.Path, build.Args, build.Env = toolchain.Go, append(build.Args, toolchain.Flags...), append(build.Env, toolchain.Env...)
			binary.Env, binary.Repeats = append(binary.Env, deterministicEnv...), true
		}
	}
	output, err := build.CombinedOutput()
	switch {
	case ctx.Err() != nil:
		err = fmt.Errorf("interrupted while building the test %s: %w", call.Name, context.Cause(ctx))
	case err != nil:
		err = fmt.Errorf("cannot build the test %s in %s: %w: %s", call.Name, packageDir, err, output)
	}
	return binary, remove, err
}
