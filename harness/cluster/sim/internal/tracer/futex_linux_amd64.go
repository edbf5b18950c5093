package tracer

import (
	"fmt"
	"math"
	"slices"

	"golang.org/x/sys/unix"
)

// The operations of futex(2).
const (
	futexWait, futexWake, futexRequeue, futexCompareRequeue, futexWakeOp, futexWaitBitset, futexWakeBitset = 0, 1, 3, 4, 5, 9, 10
	futexLockPI, futexUnlockPI, futexTrylockPI, futexLockPI2                                               = 6, 7, 8, 13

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

func (t *thread) sysFutex(address uintptr, operation int, value uint32, timeoutAt, other uintptr, extra uint32) result {
	count, otherCount := int(int32(value)), decode[int](timeoutAt) // of the operations that wake
	require(address%4 == 0, unix.EINVAL)
	clock := unix.CLOCK_MONOTONIC
	if operation&futexRealtime != 0 {
		clock = unix.CLOCK_REALTIME
	}
	switch op := operation &^ (futexPrivate | futexRealtime); op {
	case futexWait:
		return t.waitAtFutex(address, value, anyWaiter, t.futexTimeout(timeoutAt, relative))
	case futexWaitBitset:
		return t.waitAtFutex(address, value, extra, t.futexTimeout(timeoutAt, clock))
	case futexLockPI:
		return t.lockInheriting(address, t.futexTimeout(timeoutAt, unix.CLOCK_REALTIME))
	case futexLockPI2:
		return t.lockInheriting(address, t.futexTimeout(timeoutAt, clock))
	case futexTrylockPI:
		return t.lockInheriting(address, condition{timeout: fail(unix.EAGAIN)})
	case futexUnlockPI:
		return t.unlockInheriting(address)
	case futexWake:
		if operation&futexPrivate != 0 && *t.program.waitersNear(t.futexAt(address)) == 0 {
			t.considerShortcut()
		}
		return t.wakeFutex(address, max(count, 1), anyWaiter)
	case futexWakeBitset:
		require(extra != 0, unix.EINVAL)
		return t.wakeFutex(address, max(count, 1), extra)
	case futexRequeue, futexCompareRequeue:
		require(op == futexRequeue || load[uint32](t, address) == extra, unix.EAGAIN)
		woken, moved := t.wakeFutex(address, count, anyWaiter), 0
		for _, waiter := range t.program.futexWaiters {
			if moved < otherCount && waiter.futex == t.futexAt(address) {
				*t.program.waitersNear(waiter.futex)--
				waiter.futex = t.futexAt(other)
				*t.program.waitersNear(waiter.futex)++
				moved++
			}
		}
		return woken + result(moved)
	case futexWakeOp:
		var woken result
		if t.changeFutex(other, int32(extra)) {
			woken = t.wakeFutex(other, max(otherCount, 1), anyWaiter)
		}
		return woken + t.wakeFutex(address, max(count, 1), anyWaiter)
	}
	t.program.kernel.Refuse(fmt.Sprint("the futex operation ", operation&^(futexPrivate|futexRealtime)))
	return fail(unix.ENOSYS)
}

func (t *thread) futexTimeout(address uintptr, clock int) condition {
	return condition{deadline: t.deadline(address, clock), wall: t.program.clock.anchor(clock), timeout: fail(unix.ETIMEDOUT)}
}

func (t *thread) waitAtFutex(address uintptr, expected, bits uint32, wait condition) result {
	require(bits != 0, unix.EINVAL)
	if load[uint32](t, address) != expected {
		return fail(unix.EAGAIN)
	}
	t.futex, t.futexBits, t.program.futexWaiters = t.futexAt(address), bits, append(t.program.futexWaiters, t)
	*t.program.waitersNear(t.futex)++
	wait.signals = restartsWithout(wait.deadline)
	return t.await(wait)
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
		*m.waitersNear(t.futex)--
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
	require(op <= 4 && comparison <= 5, unix.ENOSYS)
	if encoded < 0 {
		operand = 1 << (operand & 31)
	}
	old := load[int32](t, address)
	store(t, address, [...]int32{operand, old + operand, old | operand, old &^ operand, old ^ operand}[op])
	return [...]bool{old == other, old != other, old < other, old <= other, old > other, old >= other}[comparison]
}
