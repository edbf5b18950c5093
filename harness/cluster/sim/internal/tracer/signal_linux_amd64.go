package tracer

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	maxSignal, firstQueuedSignal = 64, 32
	// maxPending limits the pending real-time signals of a thread or process. Further ones are lost.
	maxPending = 1024

	sigDefault, sigIgnore = 0, 1

	saNoChildStop, saNoChildWait, saOnStack, saRestart, saNoDefer, saResetHandler = 1, 2, 0x08000000, 0x10000000, 0x40000000, 0x80000000

	siUser, siKernel, siTimer, siThreadKill = 0, 0x80, -2, -6
)

type sigSet uint64

const (
	unblockable      sigSet = 1<<(unix.SIGKILL-1) | 1<<(unix.SIGSTOP-1)
	ignoredByDefault sigSet = 1<<(unix.SIGCHLD-1) | 1<<(unix.SIGURG-1) | 1<<(unix.SIGWINCH-1) | 1<<(unix.SIGCONT-1)
	stopsByDefault   sigSet = 1<<(unix.SIGSTOP-1) | 1<<(unix.SIGTSTP-1) | 1<<(unix.SIGTTIN-1) | 1<<(unix.SIGTTOU-1)
)

func (s sigSet) has(signal int32) bool { return s>>(signal-1)&1 != 0 }

// A sigAction is the kernel's struct sigaction.
type sigAction struct {
	handler, flags, restorer uint64
	mask                     sigSet
}

// A sigInfo is a siginfo_t. A timer has its ID and its overruns in pid and uid, and a child its status in value.
type sigInfo struct {
	signal, errno, code, _ int32
	pid                    int32
	uid                    uint32
	value                  uint64
	rest                   [12]uint64
}

// A signalState is a thread's.
type signalState struct {
	mask     sigSet
	restored *sigSet // the mask before a call such as ppoll, if one has replaced it
	pending  []sigInfo
	altStack signalStack
}

// sent describes a signal that p sends.
func (p *process) sent(signal unix.Signal, code int32) sigInfo {
	return sigInfo{signal: int32(signal), code: code, pid: int32(p.pid), uid: p.users[0]}
}

func (p *process) ignores(info sigInfo) bool {
	handler := p.actions[info.signal].handler
	return handler == sigIgnore || handler == sigDefault && ignoredByDefault.has(info.signal)
}

// signal sends a signal to one thread of the process or, if that is nil, to any.
func (p *process) signal(info sigInfo, to *thread) {
	queue := &p.pending
	if to != nil {
		queue = &to.pending
	}
	signal := unix.Signal(info.signal)
	if signal == unix.SIGCONT && p.stopped && !p.exited {
		p.stopped = false
		p.report(unix.WCONTINUED, 0xffff)
	}
	accepts := func(t *thread) bool { return t.process == p && (to == nil || t == to) && !t.mask.has(info.signal) }
	switch {
	case signal == 0 || p.exited:
	case unblockable.has(info.signal):
		p.takeDefaultAction(info.signal)
	case p.ignores(info) && slices.ContainsFunc(p.program.threads, accepts):
	case signal < firstQueuedSignal && slices.ContainsFunc(*queue, func(other sigInfo) bool { return other.signal == info.signal }):
	case signal < firstQueuedSignal || len(*queue) < maxPending:
		*queue = append(*queue, info)
		slices.SortStableFunc(*queue, func(a, b sigInfo) int { return cmp.Compare(a.signal, b.signal) })
	}
}

func (p *process) takeDefaultAction(signal int32) {
	if !stopsByDefault.has(signal) {
		p.exit(unix.WaitStatus(signal))
	} else if !p.stopped {
		p.stopped = true
		p.report(unix.WSTOPPED, unix.WaitStatus(signal<<8|0x7f))
	}
}

func (t *thread) pendingSet() (set sigSet) {
	for _, queue := range [...][]sigInfo{t.pending, t.process.pending} {
		for i := range queue {
			set |= 1 << (queue[i].signal - 1)
		}
	}
	return set
}

// takeSignal removes the first pending signal of a set.
func (t *thread) takeSignal(set sigSet) (info sigInfo, found bool) {
	for _, queue := range [...]*[]sigInfo{&t.pending, &t.process.pending} {
		if i := slices.IndexFunc(*queue, func(info sigInfo) bool { return set.has(info.signal) }); i >= 0 {
			info = (*queue)[i]
			*queue = slices.Delete(*queue, i, i+1)
			return t.process.countOverruns(info), true
		}
	}
	return info, false
}

// claimSignal reports whether the thread has a signal to handle, which no other thread can then take.
func (t *thread) claimSignal() bool {
	for t.pendingSet()&^t.mask != 0 {
		if info, _ := t.takeSignal(^t.mask); !t.process.ignores(info) {
			t.pending = slices.Insert(t.pending, 0, info)
			return true
		}
	}
	return false
}

// deliverSignals is called before the thread runs.
func (t *thread) deliverSignals() {
	if result(t.regs.Rax) != fail(unix.EINTR) {
		t.restoreMask()
	}
	for t.canRun() && t.claimSignal() {
		info, _ := t.takeSignal(^t.mask)
		action := t.process.actions[info.signal]
		if t.restart == alwaysRestarts || t.restart == mayRestart && (action.flags&saRestart != 0 || action.handler == sigDefault) {
			t.regs.Rax, t.regs.Rip = uint64(t.trap), t.regs.Rip-2
		}
		t.restart = failsWithEINTR
		t.handle(info)
	}
	t.restart = failsWithEINTR
	t.restoreMask()
}

// useMask replaces the thread's mask for the rest of the call, unless the address is 0.
func (t *thread) useMask(address uintptr) {
	if address != 0 {
		mask := load[sigSet](t, address) &^ unblockable
		t.restored = new(t.mask)
		t.mask = mask
	}
}

func (t *thread) restoreMask() {
	if t.restored != nil {
		t.mask, t.restored = *t.restored, nil
	}
}

// handleFault handles a signal that one of the thread's instructions has caused.
func (t *thread) handleFault(signal unix.Signal) {
	if signal == unix.SIGTRAP && (t.emulate() || t.reachLockSite()) {
		return
	}
	var info sigInfo
	t.ptrace(unix.PTRACE_GETSIGINFO, 0, unsafe.Pointer(&info))
	switch {
	case info.code <= siUser:
		panic(abort("got " + unix.SignalName(signal) + " from outside"))
	case t.mask.has(info.signal) || t.process.actions[info.signal].handler <= sigIgnore:
		fmt.Fprintf(t.program.config.Kernel.Stderr, "rashomon: %s died of %s in %s\n", t.process.name, unix.SignalName(signal), t.describeCaller())
		t.process.takeDefaultAction(info.signal)
	default:
		t.handle(info)
	}
}

func (t *thread) sysRtSigprocmask(how uint32, newAt, oldAt uintptr) result {
	old := t.mask
	if newAt != 0 {
		require(how <= unix.SIG_SETMASK, unix.EINVAL)
		set := load[sigSet](t, newAt) &^ unblockable
		t.mask = [...]sigSet{unix.SIG_BLOCK: old | set, unix.SIG_UNBLOCK: old &^ set, unix.SIG_SETMASK: set}[how]
	}
	store(t, oldAt, old)
	return 0
}

func (t *thread) sysRtSigpending(setAt uintptr) result {
	store(t, setAt, t.pendingSet()&t.mask)
	return 0
}

func (t *thread) sysRtSigreturn() result {
	t.useFrame(t.popFrame)
	return blocked
}

func (t *thread) sysRtSigsuspend(maskAt uintptr) result {
	t.useMask(maskAt)
	return t.sysPause()
}

func (t *thread) sysPause() result { return t.await(condition{deadline: never}) }

func (t *thread) sysRtSigtimedwait(setAt, infoAt, timeoutAt uintptr) result {
	set := load[sigSet](t, setAt)
	return t.await(condition{deadline: t.deadline(timeoutAt, relative), timeout: fail(unix.EAGAIN), try: func() result {
		info, found := t.takeSignal(set)
		if !found {
			return blocked
		}
		store(t, infoAt, info)
		return result(info.signal)
	}})
}

func (t *thread) sysKill(pid, signal int) result {
	info := t.outgoing(signal, siUser, 0)
	receivers := xslices.Filter(t.program.processes, func(other *process) bool { return t.process.selects(pid, other) })
	if len(receivers) == 0 {
		if _, err := t.process.kernel.Files().Stat(unix.AT_FDCWD, "/proc/"+strconv.Itoa(pid), 0); err != nil {
			return fail(unix.ESRCH)
		} else if signal != 0 {
			return t.lacks("a signal for process 1 or for another command", unix.EPERM)
		}
	}
	for _, receiver := range receivers {
		receiver.signal(info, nil)
	}
	return 0
}

func (t *thread) sysRtSigqueueinfo(pid, signal int, infoAt uintptr) result {
	t.process.find(pid).signal(t.outgoing(signal, 0, infoAt), nil)
	return 0
}

func (t *thread) sysTkill(tid, signal int) result {
	t.program.thread(tid).signal(t.outgoing(signal, siThreadKill, 0))
	return 0
}

func (t *thread) sysTgkill(_, tid, signal int) result { return t.sysTkill(tid, signal) }

func (t *thread) sysRtTgsigqueueinfo(_, tid, signal int, infoAt uintptr) result {
	t.program.thread(tid).signal(t.outgoing(signal, 0, infoAt))
	return 0
}

// thread returns the thread with an ID, or fails the call.
func (m *program) thread(id int) *thread {
	i := slices.IndexFunc(m.threads, func(t *thread) bool { return t.id == id })
	require(i >= 0, unix.ESRCH)
	return m.threads[i]
}

func (t *thread) signal(info sigInfo) { t.process.signal(info, t) }

// outgoing returns a signal that the thread sends, with the details at an address unless that is 0.
func (t *thread) outgoing(signal int, code int32, address uintptr) sigInfo {
	require(signal >= 0 && signal <= maxSignal, unix.EINVAL)
	info := t.process.sent(0, code)
	if address != 0 {
		info = load[sigInfo](t, address)
	}
	info.signal = int32(signal)
	return info
}

func (t *thread) sysRtSigaction(signal int32, newAt, oldAt uintptr) result {
	require(signal > 0 && signal <= maxSignal && (newAt == 0 || !unblockable.has(signal)), unix.EINVAL)
	p, old := t.process, t.process.actions[signal]
	if newAt != 0 {
		p.actions[signal] = load[sigAction](t, newAt)
		p.actions[signal].mask &^= unblockable
		for p.ignores(sigInfo{signal: signal}) && t.pendingSet().has(signal) {
			t.takeSignal(1 << (signal - 1))
		}
	}
	store(t, oldAt, old)
	return 0
}
