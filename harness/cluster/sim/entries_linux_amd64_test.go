package sim

import (
	"fmt"
	"go/ast"
	gobuild "go/build"
	"go/parser"
	"go/token"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
	_ "unsafe" // for linkname

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

//go:linkname linkedNanotime runtime.nanotime
func linkedNanotime() int64

//go:linkname linkedNow time.now
func linkedNow() (sec int64, nsec int32, mono int64)

// A kernelEntry is a function without a body in Go, through which a node could reach the real kernel.
type kernelEntry struct {
	// simulated calls it in a node, and reports whether the result is the simulation's.
	simulated func() bool
	escape    string // the report that the call causes instead
}

func isOwnPID(pid uintptr) bool { return int(pid) == os.Getpid() && pid == 1001 }

func viaSyscall(call func(trap, a1, a2, a3 uintptr) (r1, r2 uintptr, err syscall.Errno)) kernelEntry {
	return kernelEntry{simulated: func() bool { pid, _, _ := call(unix.SYS_GETPID, 0, 0, 0); return isOwnPID(pid) }}
}

func viaSyscall6(call func(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err syscall.Errno)) kernelEntry {
	return kernelEntry{simulated: func() bool { pid, _, _ := call(unix.SYS_GETPID, 0, 0, 0, 0, 0, 0); return isOwnPID(pid) }}
}

// firstRandom is what the node got from unix.Getrandom in the previous simulation.
var firstRandom [8]byte

// kernelEntries has a test for each such function of packages syscall and unix, and for the clocks that
// libraries link to. Functions that only concern the runtime or the process's own memory have none.
var kernelEntries = map[string]kernelEntry{
	"syscall.Syscall": viaSyscall(syscall.Syscall), "syscall.RawSyscall": viaSyscall(syscall.RawSyscall),
	"syscall.Syscall6": viaSyscall6(syscall.Syscall6), "syscall.RawSyscall6": viaSyscall6(syscall.RawSyscall6),
	"unix.Syscall": viaSyscall(unix.Syscall), "unix.RawSyscall": viaSyscall(unix.RawSyscall),
	"unix.Syscall6": viaSyscall6(unix.Syscall6), "unix.RawSyscall6": viaSyscall6(unix.RawSyscall6),

	"syscall.rawSyscallNoError": {simulated: func() bool {
		syscall.Umask(0o077)
		file := orPanic(os.Create("private"))
		return isOwnPID(uintptr(syscall.Getpid())) && orPanic(file.Stat()).Mode() == 0o600
	}},
	"unix.RawSyscallNoError": {simulated: func() bool { return isOwnPID(uintptr(unix.Getpid())) }},
	"unix.SyscallNoError": {simulated: func() bool {
		began := time.Now()
		unix.Sync()
		return time.Since(began) > 0
	}},
	"syscall.gettimeofday": {simulated: func() bool {
		var now syscall.Timeval
		return syscall.Gettimeofday(&now) == nil && now.Sec == time.Now().Unix()
	}},
	"unix.gettimeofday": {simulated: func() bool { return int64(orPanic(unix.Time(nil))) == time.Now().Unix() }},
	"unix.syscall_prlimit": {simulated: func() bool {
		var limit unix.Rlimit
		return unix.Getrlimit(unix.RLIMIT_STACK, &limit) == nil && limit.Cur == unix.RLIM_INFINITY
	}},
	"unix.vgetrandom": {simulated: func() bool {
		var random [8]byte
		orPanic(unix.Getrandom(random[:], 0))
		if firstRandom == [8]byte{} {
			firstRandom = random
		}
		return random == firstRandom
	}},
	"runtime.nanotime": {simulated: func() bool {
		began := linkedNanotime()
		time.Sleep(time.Millisecond)
		return linkedNanotime()-began == int64(time.Millisecond)
	}},
	"time.now": {simulated: func() bool { sec, _, mono := linkedNow(); return sec == time.Now().Unix() && mono == linkedNanotime() }},
	"os/signal": {simulated: func() bool {
		received := make(chan os.Signal, 1)
		signal.Notify(received, syscall.SIGHUP)
		signal.Ignore(syscall.SIGTERM)
		for _, sent := range []syscall.Signal{syscall.SIGTERM, syscall.SIGUSR1, syscall.SIGHUP} {
			orPanic(0, syscall.Kill(syscall.Getpid(), sent))
		}
		return <-received == syscall.SIGHUP
	}},

	"syscall.Exit":                        {simulated: func() bool { syscall.Exit(0); return false }, escape: "exit status 0"},
	"syscall.runtime_doAllThreadsSyscall": {simulated: func() bool { return syscall.Setgid(os.Getgid()) == nil }, escape: "system call setgid"},
	"syscall.rawVforkSyscall":             {simulated: func() bool { return orPanic(syscall.ForkExec("/bin/true", nil, nil)) == 0 }, escape: "started the child process"},
	"syscall.runtime_BeforeExec":          {simulated: func() bool { return syscall.Exec("/absent", nil, nil) == nil }, escape: "replaced itself"},

	"syscall.Getpagesize": {}, "syscall.runtimeSetenv": {}, "syscall.runtimeUnsetenv": {}, "syscall.runtimeClearenv": {}, "syscall.runtime_envs": {},
	"syscall.runtime_entersyscall": {}, "syscall.runtime_exitsyscall": {}, "syscall.runtime_AfterExec": {}, "unix.runtime_getAuxv": {},
	"syscall.runtime_BeforeFork": {}, "syscall.runtime_AfterFork": {}, "syscall.runtime_AfterForkInChild": {}, "syscall.hasWaitingReaders": {},
	"syscall.cgocaller": {}, // cgo is an escape; package overlay tests that
}

// bodiless returns the functions of a package that are written in assembly or in the runtime.
func bodiless(t *testing.T, path string) (names []string) {
	t.Helper()
	pkg, err := gobuild.Import(path, ".", 0)
	must(t, err)
	for _, name := range pkg.GoFiles {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(pkg.Dir, name), nil, parser.SkipObjectResolution)
		must(t, err)
		for _, declaration := range file.Decls {
			if f, ok := declaration.(*ast.FuncDecl); ok && f.Body == nil {
				names = append(names, pkg.Name+"."+f.Name.Name)
			}
		}
	}
	return names
}

// A new release of Go or x/sys fails this test if it adds a way into the kernel.
func TestEveryWayIntoTheKernelIsListed(t *testing.T) {
	names := slices.Concat(bodiless(t, "syscall"), bodiless(t, "golang.org/x/sys/unix"))
	if len(names) < 20 {
		t.Errorf("found only %q", names)
	}
	for _, name := range names {
		if _, listed := kernelEntries[name]; !listed {
			t.Errorf("%s is not in kernelEntries", name)
		}
	}
}

func TestMainCoversEveryWayIntoTheKernel(t *testing.T) {
	for name, entry := range kernelEntries {
		for round := 0; round < 2 && entry.simulated != nil; round++ {
			t.Run(fmt.Sprint(name, " ", round), func(t *testing.T) {
				simulated := false
				simulateMain(t, 1, func(cluster.Place) error { simulated = entry.simulated(); select {} }, func(t *testing.T, c *mainCluster) {
					reports := take(&c.escapes) + take(&c.exits)
					if entry.escape == "" && (!simulated || reports != "") || !strings.Contains(reports, entry.escape) {
						t.Errorf("simulated: %t; reports: %q", simulated, reports)
					}
				})
			})
		}
	}
}
