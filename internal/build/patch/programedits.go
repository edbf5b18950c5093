package patch

import (
	"context"
	"embed"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/node/protocol"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

// programFiles are added to the standard library of a simulated program. They contain the code that
// programEdits call.
//
//go:embed all:_program
var programFiles embed.FS

// sharedFiles are those of processFiles that a program needs too, mostly for systemEdits.
var sharedFiles = []string{
	"syscall/simulated.go", "net/simulated.go", "crypto/x509/simulated.go", "crypto/internal/entropy/v1.0.0/simulated.go", "runtime/simloops.go",
}

// ForProgram is like [ForHarness], but its overlay turns a main package into a node of the simulation,
// as for cluster.Program.Package. The result runs only under the harness. It requires linux/amd64 or linux/arm64.
func ForProgram(ctx context.Context, dir string) (Toolchain, error) {
	if host := worldrules.Host; !host.SimulatesPackages() {
		return Toolchain{}, fmt.Errorf("programs can be simulated only on linux/amd64 and linux/arm64, not %s/%s; use the process world", host.OS, host.Arch)
	}
	selected, err := toolchainFor(ctx, dir)
	if err != nil {
		return Toolchain{}, err
	}
	files := map[string]string{"internal/runtime/protocol/protocol.go": protocol.Source}
	if err := apply(files, programEdits, selected.GOROOT); err != nil {
		return Toolchain{}, err
	}
	for _, name := range sharedFiles {
		text, err := processFiles.ReadFile("_std/" + name)
		if err != nil {
			return Toolchain{}, err
		}
		files[name] = string(text)
	}
	if err := addFiles(files, programFiles, "_program"); err != nil {
		return Toolchain{}, err
	}
	toolchain, err := selected.install(files)
	if err == nil {
		toolchain.Flags = toolchain.Flags[:1] // the others are for builds without -trimpath
	}
	return toolchain, err
}

// addFiles adds the files under root to files.
func addFiles(files map[string]string, from embed.FS, root string) error {
	return fs.WalkDir(from, root, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := from.ReadFile(name)
		files[strings.TrimPrefix(name, root+"/")] = string(text)
		return err
	})
}

// instead returns an edit that replaces the body of a function by a statement that returns.
func instead(file, declaration, statement string) edit {
	return prologue(file, declaration, "if true { "+statement+" }")
}

// programEdits make a whole process one simulated node; see _program/runtime/simturns.go.
var programEdits = slices.Concat(systemEdits, []edit{
	// There is one thread, which gives the harness a turn when no goroutine can run.
	prologue("runtime/proc.go", "func schedinit()", "simAttach()"),
	epilogue("runtime/proc.go", "	gcenable()", "simConfine()"),
	{"runtime/proc.go", "	if procresize(procs) != nil {", "	procs = 1; if procresize(procs) != nil {"},
	{"runtime/proc.go", "	if haveSysmon {\n", "	if false {\n"},
	{"runtime/proc.go", "	if mp.spinning || 2*sched.nmspinning.Load() < gomaxprocs-sched.npidle.Load() {", "	if false {"},
	{"runtime/proc.go", "	gp, otherReady := beforeIdle(now, pollUntil)", "	if true { simIdle(pp); goto top }; gp, otherReady := beforeIdle(now, pollUntil)"},
	instead("runtime/proc.go", "func wakep()", "return"),
	instead("runtime/proc.go", "func startTemplateThread()", "return"),
	instead("runtime/proc.go", "func LockOSThread()", "return"),
	instead("runtime/proc.go", "func UnlockOSThread()", "return"),
	instead("runtime/proc.go", "func lockOSThread()", "return"),
	instead("runtime/proc.go", "func unlockOSThread()", "return"),
	prologue("runtime/proc.go", "func newm(fn func(), pp *p, id int64)", `simFail("needed a second thread", nil)`),
	instead("runtime/lock_futex.go", "func notetsleepg(n *note, ns int64) bool", "return simAwaitNote(n, ns)"),
	instead("runtime/debug.go", "func GOMAXPROCS(n int) int", "return simSetProcs(n)"),
	instead("runtime/debug.go", "func SetDefaultGOMAXPROCS()", "simSetProcs(simCPUs); return"),
	instead("runtime/debug.go", "func NumCPU() int", "return simCPUs"),
	{"runtime/cgocall.go", "	cgocallbackg1(fn, frame, ctxt)\n", "	simCallbacks++; func(depth int) { defer simEndCallback(depth); cgocallbackg1(fn, frame, ctxt) }(simCallbacks)\n"},

	// Garbage is collected while the program is idle, and memory is not returned to the host.
	{"runtime/mgc.go", "return gcController.heapLive.Load() >= trigger", "return gcController.heapLive.Load() >= max(trigger, trigger+simBusyGarbage)"},
	{"runtime/mgc.go", "return lastgc != 0 && t.now-lastgc > forcegcperiod", "return lastgc >= 0"},
	instead("runtime/mgcscavenge.go", "func (s *scavengerState) wake()", "return"),
	{"runtime/malloc.go", "randomizeHeapBase = goexperiment.", "randomizeHeapBase = false && goexperiment."},
	epilogue("runtime/mheap.go", `	sysMap(unsafe.Pointer(v), nBase-v, &gcController.heapReleased, "heap")`, "sysHugePage(unsafe.Pointer(v), nBase-v); simHeapGrew()"),

	// Goroutines start with the largest pooled stack, because a server's handlers would otherwise grow theirs several times.
	{"runtime/stack.go", "var startingStackSize uint32 = fixedStack", "var startingStackSize uint32 = fixedStack << (_NumStackOrders - 1)"},
	instead("runtime/stack.go", "func gcComputeStartingStackSize()", "return"),

	// The seed decides the order of goroutines, select cases and map entries, and all random numbers.
	{"runtime/proc.go", "	if randomizeScheduler && next && randn(2) == 0 {", "	if next && simOrderRandom()&1 == 0 {"},
	{"runtime/select.go", "		j := cheaprandn(uint32(norder + 1))\n", "		j := uint32(simOrderRandom()>>32) % uint32(norder+1)\n"},
	instead("runtime/rand.go", "func maps_rand() uint64", "return simOrderRandom()"),
	{"runtime/rand.go", "	globalRand.state.Init(*seed)\n", "	*seed = [32]byte{}; byteorder.LEPutUint64(seed[:], simHeader().Seed); globalRand.state.Init(*seed)\n"},
	instead("runtime/vgetrandom_linux.go", "func vgetrandom(p []byte, flags uint32) (ret int, supported bool)", "return -1, false"),

	// Lock and channel operations are sites, like system calls.
	prologue("sync/mutex.go", "func (m *Mutex) Lock()", "defer simLeave(simEnterLock())"),
	prologue("sync/rwmutex.go", "func (rw *RWMutex) RLock()", "defer simLeave(simEnterLock())"),
	{"runtime/chan.go", "	chansend(c, elem, true, sys.GetCallerPC())\n", "	site := simEnterChannel(); chansend(c, elem, true, sys.GetCallerPC()); simLeave(site)\n"},
	{"runtime/chan.go", "\n	chanrecv(c, elem, true)\n", "\n	site := simEnterChannel(); chanrecv(c, elem, true); simLeave(site)\n"},
	{"runtime/chan.go", "	_, received = chanrecv(c, elem, true)\n", "	site := simEnterChannel(); _, received = chanrecv(c, elem, true); simLeave(site)\n"},
	prologue("runtime/select.go", "func selectgo(cas0 *scase, order0 *uint16, pc0 *uintptr, nsends, nrecvs int, block bool) (int, bool)", "site := simEnterChannel()"),
	{"runtime/select.go", "	return casi, recvOK\n", "	simLeave(site); return casi, recvOK\n"},

	// Time is virtual.
	{"runtime/time_nofake.go", "return nanotime1()", "return simState.now"},
	{"runtime/timeasm.go", "mono int64)", "mono int64) { return simNow() }"},
	{"runtime/time_linux_amd64.s", "//go:build !faketime", "//go:build ignore"},
	{"runtime/cputicks.go", "func cputicks() int64", "//go:nosplit\nfunc cputicks() int64 { return simTicks() }; func simHostTicks() int64"},
	{"runtime/asm_amd64.s", "TEXT runtime·cputicks(SB)", "TEXT runtime·simHostTicks(SB)"},
	{"runtime/vdso_linux_amd64.go", "&vdsoGetrandomSym},", `&vdsoGetrandomSym}, {"__vdso_time", 0xa33c485, 0x821e8e0d, &simVDSOTime},`},
	instead("runtime/timestub.go", "func time_now() (sec int64, nsec int32, mono int64)", "return simNow()"),
	instead("runtime/os_linux_arm64.go", "func cputicks() int64", "return simTicks()"),
	{"runtime/vdso_linux_arm64.go", "&vdsoGetrandomSym},", `&vdsoGetrandomSym}, {"__kernel_gettimeofday", 0x7b05f09, 0x2026a045, &vdsoGettimeofdaySym},`},
	prologue("runtime/time.go", "func time_runtimeNow() (sec int64, nsec int32, mono int64)", "simReadClock()"),
	prologue("runtime/time.go", "func time_runtimeNano() int64", "simPoll(simClockCost)"),
	prologue("runtime/proc.go", "func Gosched()", "if simGosched != nil { simGosched() }"),
	{"runtime/proc.go", "	mp.waitTraceSkip = traceskip\n", "	mp.waitTraceSkip = traceskip; gp.waitsince = simState.now\n"},

	// The harness says when sockets are ready, and receives what the runtime prints.
	instead("runtime/netpoll_epoll.go", "func netpollinit()", "return"),
	instead("runtime/netpoll_epoll.go", "func netpollBreak()", "return"),
	instead("runtime/netpoll_epoll.go", "func netpoll(delay int64) (gList, int32)", "return gList{}, 0"),
	instead("runtime/netpoll_epoll.go", "func netpollIsPollDescriptor(fd uintptr) bool", "return false"),
	instead("runtime/netpoll_epoll.go", "func netpollopen(fd uintptr, pd *pollDesc) uintptr", "return simPollOpen(fd, pd)"),
	instead("runtime/netpoll_epoll.go", "func netpollclose(fd uintptr) uintptr", "return simPollClose(fd)"),
	{"os/file_unix.go", "	clearNonBlock := false\n", fmt.Sprintf("	clearNonBlock := false; pollable = pollable && fd >= %d\n", protocol.FirstSocket)},
	prologue("runtime/netpoll.go", "func poll_runtime_pollWait(pd *pollDesc, mode int) int", "simPollWait(pd, mode)"),
	prologue("runtime/time_nofake.go", "func write(fd uintptr, p unsafe.Pointer, n int32) int32", "if simState.attached { simPrint(fd, p, n); return n }"),
	instead("runtime/os_linux.go", "func syscall_runtime_doAllThreadsSyscall(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2, err uintptr)", "return simSyscall(trap, a1, a2, a3, a4, a5, a6)"),
	instead("os/executable_procfs.go", "func executable() (string, error)", `return "/usr/local/bin/" + runtime_args()[0], nil`),

	// The harness reads the coverage from the shared memory.
	prologue("runtime/covermeta.go", "func addCovMeta(p unsafe.Pointer, dlen uint32, hash [16]byte, pkgpath string, pkgid int, cmode uint8, cgran uint8) uint32", "simShareMetadata(p, dlen)"),
	instead("internal/coverage/cfile/hooks.go", "func InitHook(istest bool)", "return"),

	// Signals come from the harness. Real ones report faults, system calls of C code, and processor time.
	prologue("runtime/signal_unix.go", "func sighandler(sig uint32, info *siginfo, ctxt unsafe.Pointer, gp *g)", "if c := (sigctxt{info, ctxt}); simHandleSignal != nil && simHandleSignal(sig, (*sigctxt)(noescape(unsafe.Pointer(&c)))) { return }"),
	prologue("runtime/signal_unix.go", "func dieFromSignal(sig uint32)", "simDie(sig)"),
	instead("runtime/signal_unix.go", "func sigenable(sig uint32)", "return"),
	instead("runtime/signal_unix.go", "func sigdisable(sig uint32)", "return"),
	instead("runtime/signal_unix.go", "func sigignore(sig uint32)", "return"),
	instead("runtime/os_linux.go", "func signalM(mp *m, sig int)", "return"),
	instead("runtime/os_linux.go", "func setProcessCPUProfiler(hz int32)", "return"),
	instead("runtime/os_linux.go", "func setThreadCPUProfiler(hz int32)", "return"),
})
