package tracer

import (
	"math"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
)

const (
	// Each read of the clock advances it by readTime nanoseconds, so that no two are equal. Once it is maxLead ahead of virtual
	// time, the vDSO makes a system call, in which time can pass.
	readTime, maxLead = 50, 200_000

	// These are sets of clock IDs. The others measure processor time.
	wallClocks      = 1<<unix.CLOCK_REALTIME | 1<<unix.CLOCK_REALTIME_COARSE | 1<<unix.CLOCK_REALTIME_ALARM | 1<<unix.CLOCK_TAI
	monotonicClocks = 1<<unix.CLOCK_MONOTONIC | 1<<unix.CLOCK_MONOTONIC_RAW | 1<<unix.CLOCK_MONOTONIC_COARSE | 1<<unix.CLOCK_BOOTTIME | 1<<unix.CLOCK_BOOTTIME_ALARM

	// The coarse clocks advance in steps of coarseStep nanoseconds.
	coarseClocks = 1<<unix.CLOCK_REALTIME_COARSE | 1<<unix.CLOCK_MONOTONIC_COARSE
	coarseStep   = int64(kernel.CoarseStep)

	// relative takes the place of a clock ID for a time that counts from now.
	relative = math.MaxInt32
)

// A sharedClock is the state of the vDSO, in nanoseconds.
type sharedClock struct{ monotonic, limit, wallOffset, wallReads int64 }

// A clock is that of a program.
type clock struct {
	shared *sharedClock
	now    moment
	origin moment // when the monotonic clock would show 0
}

// update is called when virtual time has passed.
func (c *clock) update(wall func(now, reads int64) int64) {
	c.now = time.Now().UnixNano()
	s, monotonic := c.shared, c.now-c.origin
	*s = sharedClock{monotonic: max(s.monotonic, monotonic), limit: monotonic + maxLead, wallOffset: wall(c.now, s.wallReads) - monotonic}
}

func isWall(id int) bool { return uint32(wallClocks)>>uint(id)&1 != 0 }

func isProcessorTime(id int) bool { return uint32(wallClocks|monotonicClocks)>>uint(id)&1 == 0 }

func (c *clock) read(id int) int64 {
	const idleness = 100 // a program seems to be busy for this fraction of the time
	s := c.shared
	s.monotonic += readTime
	value := s.monotonic
	switch {
	case isWall(id):
		s.wallReads++
		value += s.wallOffset
	case isProcessorTime(id):
		return (value - int64(kernel.Uptime)) / idleness
	}
	if uint32(coarseClocks)>>uint(id)&1 != 0 {
		value -= value % coarseStep
	}
	return value
}

// when returns the virtual time at which a clock will show a value. A wallAnchor moves it if the clock jumps.
func (c *clock) when(value int64, id int) moment {
	if id == relative {
		value += c.shared.monotonic
	} else if isWall(id) {
		value -= c.shared.wallOffset
	}
	if value <= c.shared.monotonic {
		return min(value+c.origin, c.now)
	}
	return value + c.origin
}

// A wallAnchor ties a deadline to the wall clock. The zero value is for a deadline on any other clock.
type wallAnchor struct {
	set    bool
	offset int64 // of the wall clock, when the deadline was last computed
}

func (c *clock) anchor(id int) wallAnchor { return wallAnchor{isWall(id), c.shared.wallOffset} }

// follow moves a deadline by as much as the wall clock has jumped or drifted.
func (a *wallAnchor) follow(m *program, deadline moment) moment {
	if !a.set || deadline == never {
		return deadline
	}
	jump := m.clock.shared.wallOffset - a.offset
	a.offset += jump
	m.wakeBy(m.clock.now + int64(kernel.WallCheck))
	return deadline - jump
}

// until returns the nanoseconds that are left before a time.
func (c *clock) until(at moment) int64 { return max(at-c.origin-c.shared.monotonic, 0) }

// nanoseconds converts a time, or fails the call if that is invalid.
func nanoseconds(t unix.Timespec) int64 {
	const longest = 1 << 32 // seconds, so that sums do not overflow
	require(t.Sec >= 0 && t.Nsec >= 0 && t.Nsec < 1e9, unix.EINVAL)
	return min(t.Sec, longest)*1e9 + t.Nsec
}

func timespecOf(t unix.Timeval) unix.Timespec {
	return unix.Timespec{Sec: t.Sec + t.Usec/1e6, Nsec: t.Usec % 1e6 * 1e3}
}

// deadline returns the time of the struct timespec at an address, or never if that is 0.
func (t *thread) deadline(address uintptr, clock int) moment {
	if address == 0 {
		return never
	}
	return t.program.clock.when(nanoseconds(load[unix.Timespec](t, address)), clock)
}

// clockFor returns the clock by which a call with the given flags measures its time.
func clockFor(id int, flags uintptr) int {
	if flags&unix.TIMER_ABSTIME == 0 {
		return relative
	}
	return id
}

func (t *thread) sysNanosleep(requestAt, restAt uintptr) result {
	return t.sleep(relative, requestAt, restAt)
}

func (t *thread) sysClockNanosleep(clock int, flags, requestAt, restAt uintptr) result {
	return t.sleep(clockFor(clock, flags), requestAt, restAt)
}

func (t *thread) sysClockGettime(clock int, timeAt uintptr) result {
	require(clock <= unix.CLOCK_TAI, unix.EINVAL)
	store(t, timeAt, unix.NsecToTimespec(t.program.clock.read(clock)))
	return t.afterReading(0)
}

func (t *thread) sysGettimeofday(timeAt, zoneAt uintptr) result {
	store(t, timeAt, unix.NsecToTimeval(t.program.clock.read(unix.CLOCK_REALTIME)/1e3*1e3))
	store(t, zoneAt, uint64(0))
	return t.afterReading(0)
}

func (t *thread) sysTime(timeAt uintptr) result {
	seconds := result(t.program.clock.read(unix.CLOCK_REALTIME) / 1e9)
	store(t, timeAt, seconds)
	return t.afterReading(seconds)
}

// afterReading finishes a call that has read the clock. If the clock is too far ahead, virtual time catches up first.
func (t *thread) afterReading(r result) result {
	c := &t.program.clock
	if c.shared.monotonic < c.shared.limit {
		return r
	}
	return t.await(condition{deadline: c.now + maxLead, timeout: r, signals: uninterruptible})
}

func (t *thread) sleep(clock int, requestAt, restAt uintptr) result {
	require(requestAt != 0, unix.EFAULT)
	deadline := t.deadline(requestAt, clock)
	if t.process.memory.isGo && t.trap == unix.SYS_NANOSLEEP && deadline < t.program.clock.now+monitorPause {
		return t.sleepAsMonitor(deadline)
	}
	return t.await(condition{deadline: deadline, wall: t.program.clock.anchor(clock), end: func(r result) result {
		if r != 0 && clock == relative {
			store(t, restAt, unix.NsecToTimespec(t.program.clock.until(deadline)))
		}
		return r
	}})
}

// monitorPause is the longest sleep of the monitor thread of Go's runtime.
const monitorPause = int64(10 * time.Millisecond)

// sleepAsMonitor prolongs a short sleep of a Go program up to monitorPause. The runtime polls every 20 µs for threads that are
// stuck in a system call, so it need not wake before there is one.
func (t *thread) sleepAsMonitor(earliest moment) result {
	m := t.program
	isStuck := func(other *thread) bool {
		idle := other.trap == unix.SYS_FUTEX || other.trap == unix.SYS_EPOLL_PWAIT || other.trap == unix.SYS_NANOSLEEP
		return other.process == t.process && other.waiting && !idle && other.condition.deadline > m.clock.now
	}
	return t.await(condition{deadline: m.clock.now + monitorPause, try: func() result {
		if !slices.ContainsFunc(m.threads, isStuck) {
			return blocked
		}
		if m.clock.now < earliest {
			m.wakeBy(earliest)
			return blocked
		}
		return 0
	}})
}
