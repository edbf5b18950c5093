package tracer

import (
	"slices"

	"golang.org/x/sys/unix"
)

// maxTimers limits the POSIX timers of a process.
const maxTimers = 4096

// A timer is one of setitimer, timer_create or timerfd_create. One that measures processor time never expires.
type timer struct {
	clock    int
	due      moment // 0 if it is disarmed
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
	if expired = tm.due <= m.clock.now; expired && tm.interval == 0 {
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
	if tm.due, tm.interval, tm.expired = 0, interval, 0; value != 0 {
		tm.due = max(c.when(value, clockFor(tm.clock, flags)), 1)
	}
	return old
}

func (t *thread) timerCall(a arguments) result {
	p, c := t.process, &t.program.clock
	switch t.trap {
	case unix.SYS_ALARM:
		if left := p.alarm.set(c, unix.ItimerSpec{Value: unix.Timespec{Sec: int64(uint32(a[0]))}}, 0).Value; left.Nano() > 0 {
			return result(max((left.Nano()+5e8)/1e9, 1))
		}
	case unix.SYS_SETITIMER, unix.SYS_GETITIMER:
		tm, oldAt := &p.alarm, a[1]
		if require(uint32(a[0]) <= unix.ITIMER_PROF, unix.EINVAL); a.int(0) != unix.ITIMER_REAL {
			tm = new(timer)
		}
		old := tm.setting(c)
		if t.trap == unix.SYS_SETITIMER {
			s := load[unix.Itimerval](t, a[1])
			old, oldAt = tm.set(c, unix.ItimerSpec{Interval: timespecOf(s.Interval), Value: timespecOf(s.Value)}, 0), a[2]
		}
		store(t, oldAt, unix.NsecToTimeval(old.Interval.Nano()), unix.NsecToTimeval(old.Value.Nano()))
	case unix.SYS_TIMER_CREATE:
		t.createTimer(a.int(0), a[1], a[2])
	case unix.SYS_TIMER_DELETE:
		t.timer(a.int(0))
		p.timers[a.int(0)] = nil
	case unix.SYS_TIMER_GETOVERRUN:
		return result(t.timer(a.int(0)).overruns)
	case unix.SYS_TIMER_SETTIME, unix.SYS_TIMERFD_SETTIME:
		store(t, a[3], t.timer(a.int(0)).set(c, load[unix.ItimerSpec](t, a[2]), a[1]))
	case unix.SYS_TIMER_GETTIME, unix.SYS_TIMERFD_GETTIME:
		store(t, a[1], t.timer(a.int(0)).setting(c))
	case unix.SYS_TIMERFD_CREATE:
		require(!isProcessorTime(a.int(0)), unix.EINVAL)
		return p.addSpecial(&timerFile{timer: timer{clock: a.int(0)}}, a.int(1)|unix.O_RDWR)
	default:
		return notMine
	}
	return 0
}

// timer returns the timer that the present call refers to by a descriptor or an ID.
func (t *thread) timer(id int) *timer {
	p := t.process
	if t.trap == unix.SYS_TIMERFD_SETTIME || t.trap == unix.SYS_TIMERFD_GETTIME {
		f := specialAt[*timerFile](p, id)
		f.readiness(t)
		return &f.timer
	}
	require(id >= 0 && id < len(p.timers) && p.timers[id] != nil, unix.EINVAL)
	return p.timers[id]
}

func (t *thread) createTimer(clock int, eventAt, idAt uintptr) {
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
}
