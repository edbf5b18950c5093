package tracer

import (
	"cmp"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The word of a robust or priority-inheriting mutex has the ID of its owner, and two flags.
const mutexOwner, mutexOwnerDied, mutexHasWaiters = 1<<30 - 1, 1 << 30, 1 << 31

// maxRobust limits the robust mutexes of a thread, as in Linux.
const maxRobust = 2048

// A robustHead is a struct robust_list_head. Each entry begins with the address of the next, whose lowest bit is a flag.
type robustHead struct{ first, wordOffset, pending uintptr }

func (t *thread) sysSetRobustList(headAt, size uintptr) result {
	require(size == unsafe.Sizeof(robustHead{}), unix.EINVAL)
	t.robustList = headAt
	return 0
}

func (t *thread) sysGetRobustList(tid int, headPointerAt, sizeAt uintptr) result {
	store(t, headPointerAt, t.program.thread(cmp.Or(tid, t.id)).robustList)
	store(t, sizeAt, unsafe.Sizeof(robustHead{}))
	return 0
}

// abandonMutexes marks the robust mutexes of a thread that is about to end. It makes no ptrace request.
func (t *thread) abandonMutexes() {
	if t.robustList == 0 {
		return
	}
	defer func() {
		switch problem := recover().(type) {
		case nil, unix.Errno, abort: // the list is damaged, or the real process is gone
		default:
			panic(problem)
		}
	}()
	head := load[robustHead](t, t.robustList)
	for entry, count := head.first&^1, 0; entry != t.robustList && count < maxRobust; count++ {
		t.abandonMutex(entry + head.wordOffset)
		entry = load[uintptr](t, entry) &^ 1
	}
	if head.pending != 0 {
		t.abandonMutex(head.pending&^1 + head.wordOffset)
	}
}

func (t *thread) abandonMutex(address uintptr) {
	word := load[uint32](t, address)
	if int(word&mutexOwner) == t.id {
		store(t, address, word&mutexHasWaiters|mutexOwnerDied)
	} else if word&mutexOwner != 0 {
		return
	}
	t.wakeFutex(address, 1, anyWaiter)
}

// lockInheriting locks a priority-inheriting mutex. Threads have no priorities, so it only waits until the word has no owner.
func (t *thread) lockInheriting(address uintptr, wait condition) result {
	require(int(load[uint32](t, address)&mutexOwner) != t.id, unix.EDEADLK)
	wait.signals = alwaysRestarts
	wait.try = func() result {
		word := load[uint32](t, address)
		if word&mutexOwner != 0 {
			return blocked
		}
		store(t, address, word&mutexOwnerDied|uint32(t.id))
		return 0
	}
	return t.await(wait)
}

func (t *thread) unlockInheriting(address uintptr) result {
	require(int(load[uint32](t, address)&mutexOwner) == t.id, unix.EPERM)
	store(t, address, uint32(0))
	return 0
}
