package tracer

import (
	"math"
	"slices"

	"golang.org/x/sys/unix"
)

// The operations of futex(2).
const (
	futexWait, futexWake, futexRequeue, futexCompareRequeue, futexWakeOp, futexWaitBitset, futexWakeBitset = 0, 1, 3, 4, 5, 9, 10

	futexPrivate, futexRealtime = 128, 256
	anyWaiter                   = math.MaxUint32
)

// A futexKey identifies a word of memory, which processes may have at different addresses.
type futexKey struct {
	source any
	offset uintptr
}

func (t *thread) futexAt(address uintptr) futexKey {
	if s, ok := t.process.memory.sharedAt(address); ok {
		return futexKey{s.source, address - s.start + s.offset}
	}
	return futexKey{t.process.memory, address}
}

func (t *thread) futexCall(a arguments) result {
	require(a[0]%4 == 0, unix.EINVAL)
	switch op := a.int(1) &^ (futexPrivate | futexRealtime); op {
	case futexWait:
		return t.waitAtFutex(a[0], uint32(a[2]), anyWaiter, t.deadline(a[3], relative))
	case futexWaitBitset:
		clock := unix.CLOCK_MONOTONIC
		if a[1]&futexRealtime != 0 {
			clock = unix.CLOCK_REALTIME
		}
		return t.waitAtFutex(a[0], uint32(a[2]), uint32(a[5]), t.deadline(a[3], clock))
	case futexWake:
		return t.wakeFutex(a[0], max(a.int(2), 1), anyWaiter)
	case futexWakeBitset:
		require(uint32(a[5]) != 0, unix.EINVAL)
		return t.wakeFutex(a[0], max(a.int(2), 1), uint32(a[5]))
	case futexRequeue, futexCompareRequeue:
		require(op == futexRequeue || load[uint32](t, a[0]) == uint32(a[5]), unix.EAGAIN)
		woken, moved := t.wakeFutex(a[0], a.int(2), anyWaiter), 0
		for _, waiter := range t.program.futexWaiters {
			if moved < a.int(3) && waiter.futex == t.futexAt(a[0]) {
				waiter.futex, moved = t.futexAt(a[4]), moved+1
			}
		}
		return woken + result(moved)
	case futexWakeOp:
		var woken result
		if t.changeFutex(a[4], int32(a[5])) {
			woken = t.wakeFutex(a[4], max(a.int(3), 1), anyWaiter)
		}
		return woken + t.wakeFutex(a[0], max(a.int(2), 1), anyWaiter)
	}
	t.program.kernel.Refuse("a futex with priority inheritance")
	return fail(unix.ENOSYS)
}

func (t *thread) waitAtFutex(address uintptr, expected, bits uint32, deadline moment) result {
	require(bits != 0, unix.EINVAL)
	if load[uint32](t, address) != expected {
		return fail(unix.EAGAIN)
	}
	t.futex, t.futexBits, t.program.futexWaiters = t.futexAt(address), bits, append(t.program.futexWaiters, t)
	return t.await(condition{deadline: deadline, timeout: fail(unix.ETIMEDOUT), signals: restartsWithout(deadline)})
}

// restartsWithout returns the interruption of a call that Linux restarts only if it has no timeout; see signal(7).
func restartsWithout(deadline moment) interruption {
	if deadline == never {
		return mayRestart
	}
	return failsWithEINTR
}

// leaveFutex is called at the end of each wait.
func (t *thread) leaveFutex() {
	if m := t.program; t.futexBits != 0 {
		t.futexBits, m.futexWaiters = 0, slices.DeleteFunc(m.futexWaiters, func(other *thread) bool { return other == t })
	}
}

func (t *thread) wakeFutex(address uintptr, most int, bits uint32) (woken result) {
	key := t.futexAt(address)
	for ; int(woken) < most; woken++ {
		i := slices.IndexFunc(t.program.futexWaiters, func(w *thread) bool { return w.futex.offset == key.offset && w.futex == key && w.futexBits&bits != 0 })
		if i < 0 {
			break
		}
		t.program.futexWaiters[i].endWait(0)
	}
	return woken
}

// changeFutex applies the operation of FUTEX_WAKE_OP to a word, and returns the result of its comparison.
func (t *thread) changeFutex(address uintptr, encoded int32) bool {
	op, comparison, operand, other := encoded>>28&7, encoded>>24&15, encoded<<8>>20, encoded<<20>>20
	if require(op <= 4 && comparison <= 5, unix.ENOSYS); encoded < 0 {
		operand = 1 << (operand & 31)
	}
	old := load[int32](t, address)
	store(t, address, [...]int32{operand, old + operand, old | operand, old &^ operand, old ^ operand}[op])
	return [...]bool{old == other, old != other, old < other, old <= other, old > other, old >= other}[comparison]
}
