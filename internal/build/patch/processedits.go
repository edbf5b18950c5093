package patch

import (
	"embed"
	"fmt"
	"go/version"
	"slices"
	"strings"
)

// processFiles are added to the standard library. They contain the code that processEdits call.
//
//go:embed all:_std
var processFiles embed.FS

// prologue returns an edit that adds code at the start of a function or a struct.
func prologue(file, declaration, code string) edit {
	return edit{file, "\n" + declaration + " {", "\n" + declaration + " { " + code + ";"}
}

// epilogue returns an edit that adds code after a statement or a field.
func epilogue(file, line, code string) edit { return edit{file, line, line + "; " + code} }

// divert returns an edit that makes an assembly function of package syscall jump to a replacement, and gives
// its code another name.
func divert(name, frame, replacement, original string) edit {
	text := func(name string) string { return "TEXT ·" + name + "(SB),NOSPLIT," + frame }
	return edit{"syscall/asm_linux_amd64.s", text(name), text(name) + "; JMP ·" + replacement + "(SB); " + text(original)}
}

// tracksLock is the prologue of a method that acquires the given lock.
func tracksLock(lock string) string {
	return "if simBeginLock() { defer simEndLock(" + lock + ", true) }"
}

// tracksTry returns the edit of a method that tries to acquire the given lock.
func tracksTry(file, method, lock string) edit {
	return edit{file, method + " bool {", method + " (ok bool) { if simBeginLock() { defer func() { simEndLock(" + lock + ", ok) }() };"}
}

// systemEdits pass system calls and name resolution to the simulation. They are part of both processEdits
// and programEdits, whose runtimes define the functions that they call.
var systemEdits = []edit{
	prologue("syscall/syscall_linux.go", "func Syscall(trap, a1, a2, a3 uintptr) (r1, r2 uintptr, err Errno)", "if simIntercepts(trap, a1) { return simSyscall(trap, a1, a2, a3, 0, 0, 0) }"),
	prologue("syscall/syscall_linux.go", "func Syscall6(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno)", "if simIntercepts(trap, a1) { return simSyscall(trap, a1, a2, a3, a4, a5, a6) }"),
	prologue("syscall/syscall_linux.go", "func RawSyscall6(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno)", "if simIntercepts(trap, a1) { return simSyscall(trap, a1, a2, a3, a4, a5, a6) }"),
	prologue("runtime/os_linux.go", "func fcntl(fd, cmd, arg int32) (ret int32, errno int32)",
		"if mainStarted && simIntercepts(linux.SYS_FCNTL, uintptr(fd)) { r, _, e := simSyscall(linux.SYS_FCNTL, uintptr(fd), uintptr(cmd), uintptr(arg), 0, 0, 0); return int32(r), int32(e) }"),
	prologue("net/lookup.go", "func (r *Resolver) LookupHost(ctx context.Context, host string) (addrs []string, err error)", "if err := simResolve(&host); err != nil { return nil, err }"),
	prologue("net/lookup.go", "func (r *Resolver) lookupIPAddr(ctx context.Context, network, host string) ([]IPAddr, error)", "if err := simResolve(&host); err != nil { return nil, err }"),
	// Virtual time starts in the year 2000, before the user's certificates were issued.
	{"crypto/x509/verify.go", "if now.Before(c.NotBefore) {", "if now.Before(c.NotBefore) && simIdentity() == nil {"},
	// FIPS 140 mode takes its entropy from the jitter of a clock.
	prologue("crypto/internal/entropy/v1.0.0/entropy.go", "func Seed(memory *ScratchBuffer) ([48]byte, error)", "if seed := [48]byte{}; simEntropy(seed[:]) { return seed, nil }"),
	prologue("syscall/exec_unix.go", "func forkExec(argv0 string, argv []string, attr *ProcAttr) (pid int, err error)", `if simEscape("started the child process " + argv0) { return 0, EPERM }`),
}

// processEdits let the simulation run servers that use packages net and os (cluster.Program.Main).
// They apply after edits, and do nothing outside such a simulation. They change types and inlined
// functions, so every package is compiled again.
var processEdits = slices.Concat(systemEdits, []edit{
	prologue("crypto/x509/x509.go", "func CreateCertificate(rand io.Reader, template, parent *Certificate, pub, priv any) ([]byte, error)", "template = simWiden(template)"),

	// Goroutines and timers belong to a process.
	epilogue("runtime/runtime2.go", "	valgrindStackID uintptr", "simGoroutine"),
	epilogue("runtime/synctest.go", "	active  int", "simBubble"),
	epilogue("runtime/time.go", "	isSending atomic.Int32", "process *simProcess"),
	epilogue("runtime/proc.go", "newg.bubble = callergp.bubble", "simInherit(newg, callergp)"),
	epilogue("runtime/time.go", "	t := new(timeTimer)", "t.process = simOwner(getg())"),
	epilogue("runtime/time.go", "		t.init(goroutineReady, gp)", "t.process = gp.process"),
	prologue("runtime/time.go", "func resetTimer(t *timeTimer, when, period int64) bool", "t.process = simOwner(getg())"),
	epilogue("runtime/time.go", "getg().valgrindStackID = seq", "getg().process = t.process"),

	// The poller and the clock go to the simulation.
	prologue("runtime/netpoll.go", "func poll_runtime_pollOpen(fd uintptr) (*pollDesc, int)", "if fd>>simKindShift >= simFileBits { return simPollOpen(fd) }"),
	prologue("runtime/netpoll.go", "func poll_runtime_pollClose(pd *pollDesc)", "if simPolled(pd) { return }"),
	prologue("runtime/netpoll.go", "func poll_runtime_pollReset(pd *pollDesc, mode int) int", "if simPolled(pd) { return simPoll(simPollCheck, pd, mode, 0) }"),
	prologue("runtime/netpoll.go", "func poll_runtime_pollWait(pd *pollDesc, mode int) int", "if simPolled(pd) { return simPoll(simPollWait, pd, mode, 0) }"),
	prologue("runtime/netpoll.go", "func poll_runtime_pollSetDeadline(pd *pollDesc, d int64, mode int)", "if simPolled(pd) { simPoll(simPollSetDeadline, pd, mode, d); return }"),
	prologue("runtime/netpoll.go", "func poll_runtime_pollUnblock(pd *pollDesc)", "if simPolled(pd) { simPoll(simPollUnblock, pd, 0, 0); return }"),
	prologue("runtime/sema.go", "func poll_runtime_Semacquire(addr *uint32)", "if simCurrent() != nil { semacquire1(addr, false, 0, 0, waitReasonSyncMutexLock); return }"),
	prologue("runtime/time.go", "func time_runtimeNow() (sec int64, nsec int32, mono int64)", "if simInNode() || simInitializing() { return simNow() }"),
	{"time/time.go", "	mono -= startNano\n", "	if mono < 0 { mono = -mono } else { mono -= startNano }\n"},
	prologue("runtime/proc.go", "func Gosched()", "if simCurrent() != nil { simSpinVar() }"),

	// So do the other ways into the kernel; see TestMainCoversEveryWayIntoTheKernel in package sim.
	divert("rawSyscallNoError", "$0-48", "simNoError", "simHostNoError"),
	divert("gettimeofday", "$0-16", "simGettimeofday", "simHostGettimeofday"),
	prologue("runtime/os_linux.go", "func syscall_runtime_doAllThreadsSyscall(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2, err uintptr)", "if simInNode() { return simSyscall(trap, a1, a2, a3, a4, a5, a6) }"),
	prologue("runtime/vgetrandom_linux.go", "func vgetrandom(p []byte, flags uint32) (ret int, supported bool)", "if simInNode() { return -1, false }"),
	prologue("syscall/exec_unix.go", "func Exec(argv0 string, argv []string, envv []string) (err error)", `if simEscape("replaced itself by " + argv0) { return EPERM }`),
	{"runtime/time_nofake.go", "//go:linkname nanotime\n", "//go:linkname nanotime runtime.simHostNanotime\n"},
	{"runtime/timeasm.go", "//go:linkname time_now time.now", "//go:linkname time_now runtime.simHostNow"},
	{"runtime/time_linux_amd64.s", "TEXT time·now<ABIInternal>(SB)", "TEXT runtime·simHostNow<ABIInternal>(SB)"},

	// A node ends alone, and cannot leave the simulation.
	prologue("os/proc.go", "func Exit(code int)", "if simInNode() { simExit(code) }"),
	prologue("runtime/runtime.go", "func syscall_Exit(code int)", "if simInNode() { simExit(code) }"),
	{"runtime/panic.go", "\n	preprintpanics(&p)\n", "\n	simCrash(\"panic\", p.arg); preprintpanics(&p)\n"},
	prologue("runtime/panic.go", "func sync_fatal(s string)", `simCrash("fatal error", s)`),
	prologue("runtime/panic.go", "func internal_sync_fatal(s string)", `simCrash("fatal error", s)`),
	prologue("syscall/syscall_unix.go", "func Connect(fd int, sa Sockaddr) (err error)", "if simStrays(fd, sa) { return ECONNREFUSED }"),
	prologue("syscall/syscall_unix.go", "func sendtoInet4(fd int, p []byte, flags int, to *SockaddrInet4) (err error)", "if simStrays(fd, to) { return ENETUNREACH }"),
	prologue("runtime/cgocall.go", "func cgocall(fn, arg unsafe.Pointer) int32", `if simCurrent() != nil { simEscape("called C code (cgo; CGO_ENABLED=0 may avoid that)") }`),

	// A killed node releases its locks.
	prologue("sync/mutex.go", "func (m *Mutex) Lock()", tracksLock("m")),
	tracksTry("sync/mutex.go", "func (m *Mutex) TryLock()", "m"),
	prologue("sync/mutex.go", "func (m *Mutex) Unlock()", "simUnlockMutex(m)"), // RWMutex.Unlock calls it with its own address
	prologue("sync/rwmutex.go", "func (rw *RWMutex) Lock()", tracksLock("rw")),
	tracksTry("sync/rwmutex.go", "func (rw *RWMutex) TryLock()", "rw"),
	prologue("sync/rwmutex.go", "func (rw *RWMutex) RLock()", tracksLock("(*rlocker)(rw)")),
	tracksTry("sync/rwmutex.go", "func (rw *RWMutex) TryRLock()", "(*rlocker)(rw)"),
	prologue("sync/rwmutex.go", "func (rw *RWMutex) RUnlock()", "simUnlock(unsafe.Pointer(rw))"),

	// Each process has its own copy of global semaphores and HTTP connection pools.
	{"runtime/proc.go", "		doInit(m.inittasks)\n", "		getg().process = &simInit; doInit(m.inittasks); getg().process = nil\n"},
	epilogue("runtime/chan.go", "	elemsize uint16", "semaphore, signal bool; serial uintptr"),
	epilogue("runtime/chan.go", "	c.dataqsiz = uint(size)", "c.semaphore, c.signal, c.serial = simIsSemaphore(c), simIsSignal(c), simChannelSerial()"),
	prologue("runtime/chan.go", "func chansend(c *hchan, ep unsafe.Pointer, block bool, callerpc uintptr) bool", "c = simChannel(c)"),
	prologue("runtime/chan.go", "func chanrecv(c *hchan, ep unsafe.Pointer, block bool) (selected, received bool)", "c = simChannel(c)"),
	prologue("runtime/chan.go", "func closechan(c *hchan)", "c = simChannel(c)"),
	prologue("runtime/chan.go", "func chanlen(c *hchan) int", "c = simChannel(c)"),
	epilogue("runtime/select.go", "		cas := &scases[i]", "cas.c = simChannel(cas.c)"),
	{"net/http/transport.go", "\ntype Transport struct {", "\ntype Transport struct { simTransport"},
	prologue("net/http/transport.go", "func (t *Transport) roundTrip(req *Request) (_ *Response, err error)", "t = t.simOwn()"),
	prologue("net/http/transport.go", "func (t *Transport) CloseIdleConnections()", "t = t.simOwn()"),

	// Virtual time passes while a goroutine waits for a global signal, or for a context.
	epilogue("runtime/chan.go", "	reason := waitReasonChanReceive", "if c.signal && gp.bubble != nil { reason = waitReasonSynctestChanReceive }"),
	{"runtime/select.go", "			allSynctest = false\n", "			allSynctest = allSynctest && cas.c.signal\n"},
	{"context/context.go", "		d = make(chan struct{})\n", "		d = simDoneChannel()\n"},

	// Nothing else that belongs to the real process affects a node.
	epilogue("runtime/synctest.go", "beginTurns(gp)", "simBubbles++; defer func() { simBubbles-- }()"),
	{"runtime/time.go", "	t.unlockAndRun(now, bubble)\n	assertLockHeld(&ts.mu)", "	if simPostpones(t, now) { goto Redo }; t.unlockAndRun(now, bubble)\n	assertLockHeld(&ts.mu)"},
	prologue("runtime/turns.go", "func bubbleRead(p []byte) bool", "if simInitializing() { return simReadInit(p) }"),
	prologue("runtime/select.go", "func (c *hchan) sortkey() uintptr", "if c.serial != 0 { return c.serial }"),
	prologue("runtime/debug.go", "func GOMAXPROCS(n int) int", "if simCurrent() != nil { return 1 }"),
	prologue("runtime/debug.go", "func NumCPU() int", "if simInNode() || simInitializing() { return 4 }"),
	prologue("runtime/mgc.go", "func GC()", "if simInNode() { return }; defer simForgetSerials()"),
	prologue("runtime/mheap.go", "func addfinalizer(p unsafe.Pointer, f *funcval, nret uintptr, fint *_type, ot *ptrtype) bool", "if gp := asker(); gp.bubble != nil && gp.bubble.clients != nil { return true }"),
	prologue("runtime/mheap.go", "func addCleanup(p unsafe.Pointer, c cleanupFn) uint64", "if simIdentity() != nil { return 0 }"),
	prologue("os/exec.go", "func Getpid() int", "if pid := simPID(); pid != 0 { return pid }"),
	prologue("os/file_unix.go", "func tempDir() string", "if simInNode() { return simTempDir() }"),
	prologue("os/signal/signal.go", "func Notify(c chan<- os.Signal, sig ...os.Signal)", "if simInNode() { simNotify(c, sig); return }"),
	prologue("os/signal/signal.go", "func Ignore(sig ...os.Signal)", "if simInNode() { simReset(sig); simNotify(nil, sig); return }"),
	prologue("os/signal/signal.go", "func Reset(sig ...os.Signal)", "if simInNode() { simReset(sig); return }"),
	prologue("os/signal/signal.go", "func Stop(c chan<- os.Signal)", "if simInNode() { simStop(c); return }"),
})

// hashEdits make maps hash pointers by serial number; see _std/runtime/stablehash.go. Unlike other
// edits, each may replace several occurrences.
var hashEdits = []edit{
	{"internal/runtime/maps/map.go", "typ.Hasher(", "hashKey(typ, "},
	{"internal/runtime/maps/table.go", "typ.Hasher(", "hashKey(typ, "},
	{"internal/runtime/maps/runtime.go", "typ.Hasher(", "hashKey(typ, "},
	{"internal/runtime/maps/runtime_fast64.go", "typ.Hasher(", "hashKey(typ, "},
	{"internal/runtime/maps/runtime_fast64.go", "if memHashAESImplemented && UseAeshash {",
		"if usesStableHash(typ) { k := key; hash = hashKey(typ, abi.NoEscape(unsafe.Pointer(&k)), m.seed) } else if memHashAESImplemented && UseAeshash {"},
	{"internal/sync/hashtriemap.go", "= mapType.Hasher", "= simHasher(mapType)"},
	{"runtime/proc.go", "	doInit(runtime_inittasks)", "	simUseStableHash(); doInit(runtime_inittasks)"},
}

// hashMatches has the number of occurrences of each of hashEdits, for each supported release. They must cover every
// place that hashes a key, because missing one would corrupt maps.
var hashMatches = map[string][]int{
	"go1.26": {5, 4, 3, 4, 0, 1, 1},
	"go1.27": {5, 4, 2, 0, 3, 1, 1},
}

func (env goEnv) applyHashEdits(files map[string]string) error {
	for i, want := range hashMatches[version.Lang(env.release())] {
		e := hashEdits[i]
		if err := load(files, e.file, env.GOROOT); err != nil {
			return err
		}
		if n := strings.Count(files[e.file], e.old); n != want {
			return fmt.Errorf("expected %q %d times in src/%s, found it %d times", strings.TrimSpace(e.old), want, e.file, n)
		}
		files[e.file] = strings.ReplaceAll(files[e.file], e.old, e.new)
	}
	return nil
}
