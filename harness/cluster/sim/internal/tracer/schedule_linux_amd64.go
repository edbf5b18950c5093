package tracer

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

type moment = sockets.Moment

const never = sockets.Never

const (
	// wakeLatency is how long a sleeping program takes to notice an event, as on a busy machine.
	wakeLatency = 400 * time.Microsecond
	// burstCalls is the number of system calls after which time passes, although some thread can run.
	burstCalls = 512
)

// A scheduler has the state with which a program chooses its threads.
type scheduler struct {
	alarm     sockets.Alarm
	next      moment    // when a waiting thread may be able to go on
	runnable  []*thread // the buffer of choose
	draws     uint64    // at the present instant
	calls     int64
	busyCalls int64 // since all threads last waited

	nextDelay, nextLockDelay moment
	lockGap                  time.Duration // see Config.LockGap
	omitsDelays              bool          // a replay has left out a delay, and need no longer equal the original
}

// random returns a number that depends only on the seed, the time and the number of draws at that time. A change to one
// instant therefore has no effect on the choices at later ones.
func (m *program) random() uint64 {
	const golden = 0x9e3779b97f4a7c15
	m.draws++
	return rand.NewPCG(m.config.Seed^m.config.Inspection.Salt()+m.draws*golden, uint64(m.clock.now)*golden).Uint64()
}

// sleep lets virtual time pass. The program may be killed meanwhile.
func (m *program) sleep(until moment) {
	m.alarm.Wait(until)
	if !m.killed {
		m.clock.update(m.config.Wall)
		m.draws = 0
	}
}

// wakeBy makes the scheduler look at the waiting threads again at a time.
func (m *program) wakeBy(at moment) { m.next = min(m.next, at) }

// schedule runs threads until the program ends.
func (m *program) schedule() {
	switchOdds := [...]uint64{2, 8, 64, 512}[m.config.Seed>>8%4] // of choosing a thread again after a call that does not block
	m.lockGap = min(m.config.LockGap, 40*time.Millisecond)
	for t := (*thread)(nil); !m.ended(); {
		if t == nil || !t.canRun() || m.random()%switchOdds == 0 && !t.keepsTurn() {
			t = m.choose()
		}
		switch {
		case t != nil:
			t.step()
			m.calls, m.busyCalls = m.calls+1, m.busyCalls+1
			if m.busyCalls%burstCalls == 0 {
				// A program that never rests gets slower, or a virtual second would take a real minute.
				const slowdown, longest = 20 * time.Nanosecond, 50 * time.Millisecond
				m.sleep(m.clock.now + min(m.busyCalls*int64(slowdown), int64(longest)))
				t = nil
			}
		case m.next > m.clock.now && !m.ended():
			m.busyCalls = 0
			m.sleep(m.next)
		}
	}
}

// choose ends the waits that are over, and returns a random thread that can run, or nil.
func (m *program) choose() *thread {
	m.checkMemoryIfDue()
	m.next, m.runnable = never, m.runnable[:0]
	m.followStop()
	for i := 0; i < len(m.processes); i++ {
		m.processes[i].fireTimers()
	}
	for _, t := range m.threads {
		if t.waiting && !t.process.stopped {
			t.checkWait()
		}
		if t.canRun() {
			m.runnable = append(m.runnable, t)
		}
	}
	if len(m.runnable) == 0 {
		return nil
	}
	return m.runnable[m.random()%uint64(len(m.runnable))]
}

// A result is that of a system call: a value, a negated error number, or blocked.
type result int64

// blocked means that the call has no result yet, or never returns.
const blocked result = math.MinInt64

func fail(errno unix.Errno) result { return -result(errno) }

// An interruption is what a signal handler does to a wait.
type interruption int

const (
	failsWithEINTR interruption = iota
	mayRestart                  // if the handler has SA_RESTART
	alwaysRestarts
	uninterruptible
)

// A condition is what a thread waits for in a system call.
type condition struct {
	// try, if not nil, returns the call's result or blocked. It is called whenever anything may have changed.
	try      func() result
	deadline moment     // 0 if the call must not block
	wall     wallAnchor // of the deadline
	timeout  result     // the result at the deadline
	signals  interruption
	// end, if not nil, is called when the wait ends for any reason, and returns the final result.
	end func(result) result
}

// await finishes the thread's call as soon as a condition allows. It returns blocked.
func (t *thread) await(c condition) result {
	t.condition, t.waiting = c, true
	t.checkWait()
	if t.waiting {
		t.polls = 0
	} else if result(t.regs.Rax) == c.timeout && c.deadline <= t.program.clock.now {
		t.backOff()
	}
	return blocked
}

func (t *thread) checkWait() {
	c, m, r := &t.condition, t.program, blocked
	c.deadline = c.wall.follow(m, c.deadline)
	if c.try != nil {
		r = catchErrno(c.try)
	}
	switch {
	case r != blocked:
		t.endWait(r)
	case c.signals != uninterruptible && c.deadline != 0 && t.claimSignal():
		t.endWait(fail(unix.EINTR))
	case c.deadline <= m.clock.now:
		t.endWait(c.timeout)
	default:
		m.wakeBy(c.deadline)
	}
}

func (t *thread) endWait(r result) {
	c := t.condition
	t.waiting, t.condition = false, condition{}
	if c.end != nil {
		r = catchErrno(func() result { return c.end(r) })
	}
	t.leaveFutex()
	t.releaseFile()
	t.regs.Rax, t.restart = uint64(r), failsWithEINTR
	if r == fail(unix.EINTR) {
		t.restart = c.signals
	}
}

// hold keeps a thread from running for some time, and leaves its registers as they are.
func (t *thread) hold(length time.Duration) {
	t.waiting, t.condition = true, condition{deadline: t.program.clock.now + int64(length), timeout: result(t.regs.Rax), signals: uninterruptible}
}

// backOff is called when a thread has polled in vain. It lets others run, and if the thread goes on polling, ever more time pass.
func (t *thread) backOff() {
	const free, step, longest = 16, 10 * time.Microsecond, 5 * time.Millisecond
	t.polls++
	t.hold(min(time.Duration(max(t.polls-free, 0))*step, longest))
}

// delay holds a thread before a call, if a random delay is due. Otherwise no timer could fire and no message arrive between two
// calls of a thread.
func (t *thread) delay() bool {
	const odds = 8 // so that it is not always the first call after a rest
	m := t.program
	if m.config.DelayGap == 0 || m.clock.now < m.nextDelay || m.random()%odds != 0 {
		return false
	}
	m.nextDelay = m.clock.now + int64(m.random()%uint64(2*m.config.DelayGap))
	call := syscalls.Name(t.trap)
	return t.delayAt(m.delayLength(11), "before the "+call, func() string { return call })
}

// longestDelay is about 16 ms.
const longestDelay time.Duration = 1 << 24

// delayLength returns a random length from that many powers of two below longestDelay.
func (m *program) delayLength(octaves uint64) time.Duration {
	least := uint64(longestDelay/2) >> (m.random() % octaves)
	return time.Duration(least + m.random()%least)
}

// delayAt holds a thread, unless a replay leaves out the delays at that operation.
func (t *thread) delayAt(length time.Duration, where string, operation func() string) bool {
	m, session := t.program, t.program.config.Inspection
	if selected := session.DelayedSites(); selected != nil || session.Traces() {
		site := t.name + ":" + operation()
		if selected != nil && !slices.Contains(selected, site) {
			m.omitsDelays = true
			return false
		}
		if session.Traces() {
			session.RecordDelay(inspect.Delay{Node: m.config.Kernel.Node, Length: length, Site: site, Thread: t.name, Caller: t.describeCaller(), Where: where})
		}
	}
	t.hold(length)
	return true
}

// catchErrno calls f, which may panic with an error number instead of returning it.
func catchErrno(f func() result) (r result) {
	defer func() {
		if problem := recover(); problem != nil {
			errno, ok := problem.(unix.Errno)
			r = fail(errno)
			if !ok {
				panic(problem)
			}
		}
	}()
	return f()
}

// require fails the present system call unless ok is true.
func require(ok bool, errno unix.Errno) {
	if !ok {
		panic(errno)
	}
}

// must fails the present system call if r is an error.
func must(r result) result {
	require(r >= 0, unix.Errno(-r))
	return r
}

// check does the same for an error of package files.
func check(err error) {
	if errno, ok := errors.AsType[unix.Errno](err); ok {
		panic(errno)
	} else if err != nil {
		panic(abort(err.Error()))
	}
}
