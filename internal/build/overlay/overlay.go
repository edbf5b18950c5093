// Package overlay has simulated trials repeat: one seed, one history, byte for byte.
//
// In a bubble of package testing/synctest, time is virtual, and yet two runs differ: in which
// goroutine comes first, which case a select takes, in what order a map is ranged over. All of
// that is the runtime's, and Go's toolchain can compile a program with another one: the flag
// -overlay replaces sources. This package makes such a runtime from the toolchain's own
// sources, by a few edits, and has it compile this very program.
//
// With it, one goroutine of a bubble runs at a time, until it waits; who comes next, and
// whatever else is random, follows from a seed. A goroutine that waits for a mutex does not
// keep virtual time from passing. The goroutines of a node that is paused stand still, while
// time passes. What lies outside of the bubble, such as sockets and the real time, is not
// repeated; nor does a goroutine that spins without yielding let others run.
//
// A second set of edits adds simulated processes to the runtime and the standard library, so that
// package sim can run servers that use packages net and os.
//
// A third set turns a user's main package into one node of the simulation: a process with one thread,
// which takes turns with the harness. The edits are in internal/build/patch.
package overlay

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"sync"
	_ "unsafe" // for linkname

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/build/patch"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// A Toolchain describes how to run go build, go run or go test with the overlay.
// Its fields work only together.
type Toolchain struct {
	Go    string   // absolute path of the go command
	Env   []string // variables to add to its environment
	Flags []string // build flags
}

// Prepare writes the overlay for the toolchain that the go command selects in dir, which
// depends on GOTOOLCHAIN and on the go.mod or go.work file there. If the simulation does not
// support that release, Prepare uses an installed one that it does. The files are kept in the
// user's cache directory.
func Prepare(ctx context.Context, dir string) (Toolchain, error) {
	toolchain, err := patch.ForHarness(ctx, dir)
	return Toolchain(toolchain), err
}

// Command returns the command "go verb args..." with the overlay applied.
func (t Toolchain) Command(ctx context.Context, verb string, args ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, t.Go, verb)
	command.Args = append(append(command.Args, t.Flags...), args...)
	command.Env = append(os.Environ(), t.Env...)
	return command
}

// Environment is what a process needs, beside such a runtime, to repeat: objects are at the same
// addresses, by which maps of pointers are ordered, if garbage is collected only when virtual
// time says so. A load without bound makes more of it than machines have room for, and then it is
// collected earlier. One process repeats one trial, the first.
var Environment = slices.Clone(runenv.Deterministic)

// applied is set by the patched runtime.
//
//go:linkname applied
var applied bool

// Applied reports whether this program was compiled with the overlay, as released binaries are.
// Such a program repeats when it is started with [Environment], and needs no toolchain.
func Applied() bool { return applied }

// Repeats returns whether this process was started to repeat.
func Repeats() bool { return runenv.IsDeterministic() }

// Seed decides what is random in bubbles that begin from now on, if this process Repeats.
func Seed(seed uint64) {
	if Repeats() {
		startThreads()
		os.Setenv("GODEBUG", fmt.Sprint(runenv.SeedSetting, 1+seed%(1<<30)))
	}
}

// startThreads has the process own more threads than a trial needs. One that is started when a
// system call takes long would change where objects lie.
func startThreads() {
	var started, ended sync.WaitGroup
	started.Add(16)
	for range 16 {
		ended.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			started.Done()
			started.Wait()
		})
	}
	ended.Wait()
}

// firstNamed is the least descriptor by which a directory is named: few processes have that many
// others, so its digits are always three.
const firstNamed = 100

// Directory returns a name of the directory that is as long in every process that Repeats, and
// holds until it is released. Strings of other lengths would have objects lie elsewhere.
func Directory(dir string) (name string, release func()) {
	asGiven := func() {}
	if !Repeats() || runtime.GOOS != "linux" {
		return dir, asGiven
	}
	file, err := os.Open(dir)
	if err != nil {
		return dir, asGiven
	}
	defer file.Close()
	named, err := unix.FcntlInt(file.Fd(), unix.F_DUPFD_CLOEXEC, firstNamed)
	if err != nil {
		return dir, asGiven
	}
	return fmt.Sprint("/proc/self/fd/", named), func() { unix.Close(named) }
}

// Binary returns the path of this program, built to repeat. The command takes the place of
// this module's own binaries. Progress is told if that takes seconds; it may be nil.
func Binary(ctx context.Context, command string, progress func(string)) (string, error) {
	program, err := rebuild.Own(ctx, command)
	if err != nil {
		return "", err
	}
	toolchain, err := Prepare(ctx, program.In)
	if err != nil {
		return "", err
	}
	return program.Build(ctx, rebuild.Kind{
		Purpose: "for deterministic simulation", GOOS: runtime.GOOS, GOARCH: runtime.GOARCH,
		// Build may ignore the workspace, which must not select a toolchain that the flags do not fit.
		Go: toolchain.Go, Env: append(toolchain.Env, "GOTOOLCHAIN=local"), Flags: toolchain.Flags,
	}, progress)
}
