package tracer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A process is a simulated process. Its real counterpart is a child of the harness.
type process struct {
	program   *program
	kernel    *kernel.Process
	pid, real int
	parent    *process // nil for the first one and for orphans
	inherited

	memory        *addressSpace
	borrowsMemory bool // its parent waits in vfork
	descriptors   []descriptor
	pending       []sigInfo
	alarm         timer // of setitimer
	timers        []*timer
	aio           []*aioContext
	parentDeath   unix.Signal // see PR_SET_PDEATHSIG
	subreaper     bool
	uptimeAtStart time.Duration
	threaded      bool // it has started a thread

	stopped, exited bool
	status          unix.WaitStatus
	unreported      int // WEXITED, WSTOPPED or WCONTINUED if wait has not returned the status yet
}

// inherited is what fork copies as it is.
type inherited struct {
	pgid, sid        int
	name, executable string
	argsAt, envAt    uintptr
	envEnd           uintptr
	oomScore         string
	actions          [maxSignal + 1]sigAction
	mapping          realFile
	attributes
}

// shortName returns as much of a thread's name as Linux keeps.
func shortName(name string) string { return name[:min(len(name), 15)] }

func (m *program) newFirstProcess() *process {
	pid := m.newID()
	p := &process{program: m, kernel: m.kernel.Fork(pid), pid: pid, memory: new(addressSpace)}
	p.pgid, p.sid, p.attributes = pid, pid, newAttributes(m.kernel.Files().Owner())
	p.otherGroups = m.config.Groups
	p.openStandardStreams()
	p.publish()
	m.processes = append(m.processes, p)
	return p
}

func (p *process) addThread(id, real int) *thread {
	t := &thread{program: p.program, process: p, id: id, real: real}
	p.program.threads = append(p.program.threads, t)
	return t
}

func (p *process) threads() []*thread {
	return xslices.Filter(p.program.threads, func(t *thread) bool { return t.process == p })
}

// find returns the process with an ID, which is p itself for 0, or fails the call.
func (p *process) find(pid int) *process {
	i := slices.IndexFunc(p.program.processes, func(other *process) bool { return other.pid == cmp.Or(pid, p.pid) })
	require(i >= 0, unix.ESRCH)
	return p.program.processes[i]
}

// selects reports whether a pid, as kill and wait4 of p interpret it, includes another process.
func (p *process) selects(pid int, other *process) bool {
	return pid == other.pid || pid == -1 && other != p || cmp.Or(-pid, p.pgid) == other.pgid
}

func (t *thread) sysSchedYield() result { return t.await(condition{signals: uninterruptible}) }
func (t *thread) sysFork() result       { return t.sysClone(0, 0, 0, 0, 0) }
func (t *thread) sysVfork() result      { return t.sysClone(unix.CLONE_VM|unix.CLONE_VFORK, 0, 0, 0, 0) }

func (t *thread) sysExitGroup(code uint32) result {
	t.process.exit(unix.WaitStatus(code & 0xff << 8))
	return blocked
}

func (t *thread) sysExit(code uint32) result {
	if len(t.process.threads()) == 1 {
		return t.sysExitGroup(code)
	}
	t.abandonMutexes()
	catchErrno(func() result { store(t, t.clearedTID, int32(0)); return 0 })
	t.wakeFutex(t.clearedTID, 1, anyWaiter)
	t.remove()
	return blocked
}

func (t *thread) sysWait4(pid int, statusAt uintptr, options int, usageAt uintptr) result {
	return t.waitForChild(pid, options|unix.WEXITED, usageAt, func(child *process) result {
		store(t, statusAt, child.status)
		return result(child.pid)
	})
}

func (t *thread) sysWaitid(kind uint32, id int, infoAt uintptr, options int, usageAt uintptr) result {
	require(kind <= unix.P_PGID && options&(unix.WEXITED|unix.WSTOPPED|unix.WCONTINUED) != 0, unix.EINVAL)
	store(t, infoAt, sigInfo{})
	pid := [...]int{unix.P_ALL: -1, unix.P_PID: id, unix.P_PGID: -id}[kind]
	return t.waitForChild(pid, options, usageAt, func(child *process) result {
		store(t, infoAt, child.statusInfo())
		return 0
	})
}

func (t *thread) sysSetTidAddress(address uintptr) result {
	t.clearedTID = address
	return result(t.id)
}

func (t *thread) sysGettid() result {
	t.considerShortcut()
	return result(t.id)
}

func (t *thread) sysGetpid() result {
	t.considerShortcut()
	return result(t.process.pid)
}

func (t *thread) sysGetpgrp() result        { return result(t.process.pgid) }
func (t *thread) sysGetpgid(pid int) result { return result(t.process.find(pid).pgid) }
func (t *thread) sysGetsid(pid int) result  { return result(t.process.find(pid).sid) }

func (t *thread) sysGetppid() result { return result(t.process.parentID()) }

func (p *process) parentID() int {
	switch {
	case p.parent != nil:
		return p.parent.pid
	case p != p.program.first:
		return 1
	}
	return kernel.ParentPID
}

func (t *thread) sysSetpgid(pid, pgid int) result {
	p, other := t.process, t.process.find(pid)
	require(other == p || other.parent == p, unix.ESRCH)
	require(other.sid == p.sid && (other.sid != other.pid || other == p.program.first), unix.EPERM)
	other.pgid = cmp.Or(pgid, other.pid)
	return 0
}

func (t *thread) sysSetsid() result {
	p := t.process
	require(p.pgid != p.pid, unix.EPERM)
	p.pgid, p.sid = p.pid, p.pid
	return result(p.pid)
}

func (t *thread) sysClone(flags, stack, parentTID, childTID, tls uintptr) result {
	const (
		ofThread = unix.CLONE_VM | unix.CLONE_FS | unix.CLONE_FILES | unix.CLONE_SIGHAND | unix.CLONE_THREAD
		optional = unix.CSIGNAL | unix.CLONE_VFORK | unix.CLONE_SYSVSEM | unix.CLONE_SETTLS | unix.CLONE_DETACHED |
			unix.CLONE_PARENT_SETTID | unix.CLONE_CHILD_SETTID | unix.CLONE_CHILD_CLEARTID
	)
	m, p, shares := t.program, t.process, flags&^optional&math.MaxUint32
	if flags&unix.CLONE_PIDFD != 0 {
		return t.lacks("the system call clone with CLONE_PIDFD", unix.EINVAL)
	}
	if shares != ofThread && shares&^unix.CLONE_VM != 0 {
		t.refuse(fmt.Sprintf("made the system call clone with the flags %#x", shares))
	} else if len(m.threads)+len(m.processes) >= maxThreads {
		t.refuse(fmt.Sprintf("started more than %d threads and processes", maxThreads))
	}
	id, real := m.newID(), int(t.mustInject(unix.SYS_CLONE, shares|unix.CLONE_PTRACE|unix.CLONE_PARENT))
	wait(real)
	if shares != ofThread {
		p = p.fork(id, flags)
		p.setReal(real)
	}
	child := p.addThread(id, real)
	child.name, child.mask, child.regs = t.name, t.mask, t.regs
	child.regs.Rax, child.regs.Rsp = 0, cmp.Or(uint64(stack), t.regs.Rsp)
	if shares != ofThread {
		child.altStack = t.altStack
		child.startTicks()
	} else {
		p.threaded, p.memory.concurrent = true, true
	}
	if p.memory.concurrent && m.config.Concurrent != nil {
		m.config.Concurrent()
	}
	if flags&unix.CLONE_SETTLS != 0 {
		child.regs.Fs_base = uint64(tls)
	}
	if flags&unix.CLONE_PARENT_SETTID != 0 {
		store(t, parentTID, int32(id))
	}
	if flags&unix.CLONE_CHILD_SETTID != 0 {
		store(child, childTID, int32(id))
	}
	if flags&unix.CLONE_CHILD_CLEARTID != 0 {
		child.clearedTID = childTID
	}
	return t.await(condition{deadline: never, signals: uninterruptible, try: func() result {
		if p.borrowsMemory && !p.exited {
			return blocked
		}
		return result(id)
	}})
}

func (p *process) fork(pid int, flags uintptr) *process {
	child := &process{
		program: p.program, kernel: p.kernel.Fork(pid), pid: pid, parent: p, inherited: p.inherited,
		memory: p.memory, borrowsMemory: flags&unix.CLONE_VFORK != 0,
	}
	if flags&unix.CLONE_VM == 0 {
		child.memory = p.memory.clone()
	}
	for fd, d := range p.descriptors {
		child.assign(fd, d)
	}
	child.publish()
	p.program.processes = append(p.program.processes, child)
	return child
}

// remove ends a thread. The first real thread of a process stays stopped until the process ends.
func (t *thread) remove() {
	m := t.program
	t.exited, m.threads = true, slices.DeleteFunc(m.threads, func(other *thread) bool { return other == t })
	t.leaveFutex()
	t.releaseFile()
	switch {
	case t.real == t.process.real:
	case t.process.exited:
		wait(t.real)
	default:
		t.inject(unix.SYS_EXIT)
	}
}

// exit ends a process. It makes no ptrace request, so any goroutine may call it.
func (p *process) exit(status unix.WaitStatus) {
	m := p.program
	p.exited = true
	if p.real != 0 {
		for _, t := range p.threads() {
			t.abandonMutexes()
		}
		_ = unix.Kill(p.real, unix.SIGKILL) // it is our child
		for _, t := range p.threads() {
			t.remove()
		}
		wait(p.real)
	}
	p.endAIO()
	for fd := range p.descriptors {
		p.assign(fd, descriptor{})
	}
	p.kernel.Files().Unmap()
	p.undoSemaphores()
	p.memory, p.alarm, p.timers = new(addressSpace), timer{}, nil
	reaper := p.parent
	for reaper != nil && !reaper.subreaper {
		reaper = reaper.parent
	}
	for _, child := range xslices.Filter(m.processes, func(other *process) bool { return other.parent == p }) {
		child.parent = reaper
		if child.exited {
			child.report(unix.WEXITED, child.status)
		} else {
			child.signal(sigInfo{signal: int32(child.parentDeath)}, nil)
		}
	}
	p.report(unix.WEXITED, status)
}

// report announces a change of the process's state to its parent.
func (p *process) report(change int, status unix.WaitStatus) {
	p.unreported, p.status = change, status
	action := sigAction{handler: sigIgnore}
	if p.parent != nil {
		action = p.parent.actions[unix.SIGCHLD]
	}
	if action.handler != sigIgnore && (p.exited || action.flags&saNoChildStop == 0) {
		p.parent.signal(p.statusInfo(), nil)
	}
	if p.exited && (action.handler == sigIgnore || action.flags&saNoChildWait != 0) {
		p.reap()
	}
}

func (p *process) reap() {
	p.kernel.Files().UnpublishProcess()
	p.program.processes = slices.DeleteFunc(p.program.processes, func(other *process) bool { return other == p })
}

// statusInfo describes the process's status as SIGCHLD does.
func (p *process) statusInfo() sigInfo {
	const exited, killed, stopped, continued = 1, 2, 5, 6
	info := p.sent(unix.SIGCHLD, exited)
	info.value = uint64(p.status >> 8)
	switch {
	case p.status.Continued():
		info.code, info.value = continued, uint64(unix.SIGCONT)
	case p.status.Stopped():
		info.code = stopped
	case p.status.Signaled():
		info.code, info.value = killed, uint64(p.status.Signal())
	}
	return info
}

func (t *thread) waitForChild(pid, options int, usageAt uintptr, found func(*process) result) result {
	p, deadline := t.process, never
	if options&unix.WNOHANG != 0 {
		deadline = 0
	}
	return t.await(condition{deadline: deadline, signals: mayRestart, try: func() result {
		r := fail(unix.ECHILD)
		for _, child := range t.program.processes {
			if child.parent != p || !p.selects(pid, child) {
				continue
			}
			r = blocked
			if child.unreported&options == 0 {
				continue
			}
			store(t, usageAt, unix.Rusage{})
			if options&unix.WNOWAIT == 0 {
				child.unreported = 0
				if child.exited {
					child.reap()
				}
			}
			return found(child)
		}
		return r
	}})
}
