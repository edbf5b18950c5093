package tracer

import (
	"slices"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
)

// maxTimers limits the POSIX timers of a process.
const maxTimers = 4096

// A timer is one of setitimer, timer_create or timerfd_create. One that measures processor time never expires.
type timer struct {
	clock    int
	due      moment // 0 if it is disarmed
	wall     wallAnchor
	interval int64
	expired  int64 // how often, since that was last reported

	info     sigInfo // the signal that it sends, if any
	to       *thread // may be nil
	overruns int64   // of the last signal that was taken
}

// advance counts the expirations until now, and reports whether there were any.
func (tm *timer) advance(m *program) (expired bool) {
	if tm.due == 0 || isProcessorTime(tm.clock) {
		return false
	}
	tm.due = tm.wall.follow(m, tm.due)
	expired = tm.due <= m.clock.now
	if expired && tm.interval == 0 {
		tm.due, tm.expired = 0, tm.expired+1
		return true
	} else if expired {
		count := (m.clock.now-tm.due)/tm.interval + 1
		tm.due, tm.expired = tm.due+count*tm.interval, tm.expired+count
	}
	m.wakeBy(tm.due)
	return expired
}

func (p *process) fireTimers() {
	if p.alarm.advance(p.program) {
		p.signal(sigInfo{signal: int32(unix.SIGALRM), code: siKernel}, nil)
	}
	for _, tm := range p.timers {
		if tm != nil && tm.advance(p.program) && !slices.Contains(p.pending, tm.info) && (tm.to == nil || !slices.Contains(tm.to.pending, tm.info)) {
			p.signal(tm.info, tm.to)
		}
	}
}

// countOverruns completes a signal that is being taken, if a timer has sent it.
func (p *process) countOverruns(info sigInfo) sigInfo {
	if info.code == siTimer && uint32(info.pid) < uint32(len(p.timers)) {
		if tm := p.timers[info.pid]; tm != nil && tm.expired > 0 {
			tm.overruns, tm.expired = tm.expired-1, 0
			info.uid = uint32(tm.overruns)
		}
	}
	return info
}

func (tm *timer) setting(c *clock) (s unix.ItimerSpec) {
	if tm.due != 0 {
		s = unix.ItimerSpec{Interval: unix.NsecToTimespec(tm.interval), Value: unix.NsecToTimespec(max(c.until(tm.due), 1))}
	}
	return s
}

// set returns the previous setting.
func (tm *timer) set(c *clock, s unix.ItimerSpec, flags uintptr) unix.ItimerSpec {
	old, value, interval := tm.setting(c), nanoseconds(s.Value), nanoseconds(s.Interval)
	tm.due, tm.interval, tm.expired = 0, interval, 0
	if value != 0 {
		tm.due = max(c.when(value, clockFor(tm.clock, flags)), 1)
		tm.wall = c.anchor(clockFor(tm.clock, flags))
	}
	return old
}

func (t *thread) sysAlarm(seconds uint32) result {
	left := t.process.alarm.set(&t.program.clock, unix.ItimerSpec{Value: unix.Timespec{Sec: int64(seconds)}}, 0).Value
	if left.Nano() == 0 {
		return 0
	}
	return result(max((left.Nano()+5e8)/1e9, 1))
}

// intervalTimer returns a timer of setitimer. Those that measure processor time are not kept.
func (p *process) intervalTimer(which uint32) *timer {
	require(which <= unix.ITIMER_PROF, unix.EINVAL)
	if which == unix.ITIMER_REAL {
		return &p.alarm
	}
	return new(timer)
}

func (t *thread) sysGetitimer(which uint32, oldAt uintptr) result {
	old := t.process.intervalTimer(which).setting(&t.program.clock)
	store(t, oldAt, unix.NsecToTimeval(old.Interval.Nano()), unix.NsecToTimeval(old.Value.Nano()))
	return 0
}

func (t *thread) sysSetitimer(which uint32, newAt, oldAt uintptr) result {
	s := load[unix.Itimerval](t, newAt)
	t.sysGetitimer(which, oldAt)
	t.process.intervalTimer(which).set(&t.program.clock, unix.ItimerSpec{Interval: timespecOf(s.Interval), Value: timespecOf(s.Value)}, 0)
	return 0
}

func (t *thread) sysTimerDelete(id int) result {
	t.timer(id)
	t.process.timers[id] = nil
	return 0
}

func (t *thread) sysTimerGetoverrun(id int) result { return result(t.timer(id).overruns) }

func (t *thread) sysTimerSettime(id int, flags, newAt, oldAt uintptr) result {
	store(t, oldAt, t.timer(id).set(&t.program.clock, load[unix.ItimerSpec](t, newAt), flags))
	return 0
}

func (t *thread) sysTimerGettime(id int, oldAt uintptr) result {
	store(t, oldAt, t.timer(id).setting(&t.program.clock))
	return 0
}

// timer returns the POSIX timer with an ID, or fails the call.
func (t *thread) timer(id int) *timer {
	p := t.process
	require(id >= 0 && id < len(p.timers) && p.timers[id] != nil, unix.EINVAL)
	return p.timers[id]
}

func (t *thread) sysTimerCreate(clock int, eventAt, idAt uintptr) result {
	const notifyNone, notifyThread = 1, 4
	type sigEvent struct {
		value                  uint64
		signal, notify, thread int32
	}
	p, id := t.process, slices.Index(t.process.timers, nil)
	if id < 0 {
		require(len(p.timers) < maxTimers, unix.EAGAIN)
		id, p.timers = len(p.timers), append(p.timers, nil)
	}
	tm, event := &timer{clock: clock}, sigEvent{value: uint64(id), signal: int32(unix.SIGALRM)}
	if eventAt != 0 {
		event = load[sigEvent](t, eventAt)
	}
	if event.notify != notifyNone {
		require(event.signal > 0 && event.signal <= maxSignal, unix.EINVAL)
		tm.info = sigInfo{signal: event.signal, code: siTimer, pid: int32(id), value: event.value}
	}
	if event.notify == notifyThread {
		tm.to = t.program.thread(int(event.thread))
	}
	store(t, idAt, int32(id))
	p.timers[id] = tm
	return 0
}

// A timerFile is a timerfd.
type timerFile struct {
	inert
	timer
	edges int64
}

func (f *timerFile) readiness(t *thread) sockets.Readiness {
	if wasEmpty := f.expired == 0; f.advance(t.program) && wasEmpty {
		f.edges++
	}
	return sockets.Readiness{Events: bitsIf(f.expired > 0, unix.EPOLLIN), Reads: f.edges}
}

func (f *timerFile) read(t *thread, p []byte) result {
	f.readiness(t)
	r := readCount(p, uint64(f.expired))
	if r > 0 {
		f.expired = 0
	}
	return r
}

func (t *thread) sysTimerfdCreate(clock, flags int) result {
	require(!isProcessorTime(clock), unix.EINVAL)
	return t.process.addSpecial(&timerFile{timer: timer{clock: clock}}, flags|unix.O_RDWR)
}

func (t *thread) sysTimerfdSettime(fd int, flags, newAt, oldAt uintptr) result {
	f := specialAt[*timerFile](t.process, fd)
	f.readiness(t)
	if flags&unix.TFD_TIMER_CANCEL_ON_SET != 0 {
		t.process.kernel.Imitate("TFD_TIMER_CANCEL_ON_SET")
	}
	store(t, oldAt, f.set(&t.program.clock, load[unix.ItimerSpec](t, newAt), flags))
	return 0
}

func (t *thread) sysTimerfdGettime(fd int, oldAt uintptr) result {
	f := specialAt[*timerFile](t.process, fd)
	f.readiness(t)
	store(t, oldAt, f.setting(&t.program.clock))
	return 0
}
