package tracer

import (
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// These limit the System V semaphores of a program. All but the first are the defaults of Linux.
const maxSemaphoreSets, maxSetSize, maxSemaphoreOperations, maxSemaphoreValue = 1024, 32000, 500, 32767

// A semaphoreSet is a set of System V semaphores; see semget(2). It ends with its program.
type semaphoreSet struct {
	id       int
	state    semaphoreState
	values   []uint16
	lastPIDs []int
	undos    []semaphoreUndo
	waiters  []*semaphoreCall // oldest first
}

// A semaphoreState is a struct semid_ds.
type semaphoreState struct {
	owner                                unix.SysvIpcPerm
	usedAt, _, changedAt, _, count, _, _ int64
}

// A semaphoreOperation is a struct sembuf.
type semaphoreOperation struct {
	index         uint16
	change, flags int16
}

// A semaphoreUndo has what is added to each value when a process exits.
type semaphoreUndo struct {
	process *process
	changes []int
}

// A semaphoreCall is a call of semop.
type semaphoreCall struct {
	thread     *thread
	operations []semaphoreOperation
	blocker    semaphoreOperation
	outcome    result
}

func (t *thread) sysSemget(key int32, count, flags int) result {
	const exclusive = unix.IPC_CREAT | unix.IPC_EXCL
	m := t.program
	require(count >= 0 && count <= maxSetSize, unix.EINVAL)
	if i := slices.IndexFunc(m.semaphores, func(s *semaphoreSet) bool { return s.state.owner.Key == key }); i >= 0 && key != unix.IPC_PRIVATE {
		require(flags&exclusive != exclusive, unix.EEXIST)
		require(count <= len(m.semaphores[i].values), unix.EINVAL)
		return result(m.semaphores[i].id)
	}
	require(key == unix.IPC_PRIVATE || flags&unix.IPC_CREAT != 0, unix.ENOENT)
	require(count > 0, unix.EINVAL)
	if len(m.semaphores) >= maxSemaphoreSets {
		return t.lacks(fmt.Sprintf("more than %d sets of semaphores", maxSemaphoreSets), unix.ENOSPC)
	}
	s := &semaphoreSet{id: m.newID(), values: make([]uint16, count), lastPIDs: make([]int, count)}
	s.state = semaphoreState{owner: t.process.ipcOwner(key, flags), changedAt: m.clock.read(unix.CLOCK_REALTIME) / 1e9, count: int64(count)}
	m.semaphores = append(m.semaphores, s)
	return result(s.id)
}

// semaphoreSet returns the set with an ID, or fails the call.
func (m *program) semaphoreSet(id int) *semaphoreSet {
	i := slices.IndexFunc(m.semaphores, func(s *semaphoreSet) bool { return s.id == id })
	require(i >= 0, unix.EINVAL)
	return m.semaphores[i]
}

func (t *thread) sysSemop(id int, operationsAt uintptr, count uint32) result {
	return t.sysSemtimedop(id, operationsAt, count, 0)
}

func (t *thread) sysSemtimedop(id int, operationsAt uintptr, count uint32, timeoutAt uintptr) result {
	require(count > 0, unix.EINVAL)
	require(count <= maxSemaphoreOperations, unix.E2BIG)
	s, deadline := t.program.semaphoreSet(id), t.deadline(timeoutAt, relative)
	call := &semaphoreCall{thread: t, operations: loadArray[semaphoreOperation](t, operationsAt, int(count)), outcome: blocked}
	for _, op := range call.operations {
		require(int(op.index) < len(s.values), unix.EFBIG)
	}
	s.waiters = append(s.waiters, call)
	s.serve()
	return t.await(condition{deadline: deadline, timeout: fail(unix.EAGAIN), try: func() result { return call.outcome }, end: func(r result) result {
		s.waiters = slices.DeleteFunc(s.waiters, func(other *semaphoreCall) bool { return other == call })
		return r
	}})
}

// serve finishes the calls that need not wait any longer. It is called at each change, because a value may be zero only briefly.
func (s *semaphoreSet) serve() {
	s.waiters = slices.DeleteFunc(s.waiters, func(call *semaphoreCall) bool { return call.thread.exited })
	for i := 0; i < len(s.waiters); {
		call := s.waiters[i]
		call.outcome = s.apply(call)
		if call.outcome == blocked {
			i++
			continue
		}
		s.waiters = slices.Delete(s.waiters, i, i+1)
		i = 0
	}
}

// apply executes all operations of a call, or none.
func (s *semaphoreSet) apply(call *semaphoreCall) result {
	const undo = 0x1000 // SEM_UNDO
	p, next := call.thread.process, slices.Clone(s.values)
	for _, op := range call.operations {
		value := int(next[op.index]) + int(op.change)
		switch waits := value < 0 || op.change == 0 && value != 0; {
		case waits && op.flags&unix.IPC_NOWAIT != 0:
			return fail(unix.EAGAIN)
		case waits:
			call.blocker = op
			return blocked
		case value > maxSemaphoreValue:
			return fail(unix.ERANGE)
		}
		next[op.index] = uint16(value)
	}
	for _, op := range call.operations {
		s.lastPIDs[op.index] = p.pid
		if op.flags&undo != 0 {
			s.undoOf(p)[op.index] -= int(op.change)
		}
	}
	s.values, s.state.usedAt = next, p.program.clock.read(unix.CLOCK_REALTIME)/1e9
	return 0
}

func (s *semaphoreSet) undoOf(p *process) []int {
	for _, u := range s.undos {
		if u.process == p {
			return u.changes
		}
	}
	changes := make([]int, len(s.values))
	s.undos = append(s.undos, semaphoreUndo{p, changes})
	return changes
}

// undoSemaphores is called when the process exits.
func (p *process) undoSemaphores() {
	for _, s := range p.program.semaphores {
		for i, change := range s.undoOf(p) {
			s.values[i] = uint16(min(max(int(s.values[i])+change, 0), maxSemaphoreValue))
		}
		s.undos = slices.DeleteFunc(s.undos, func(u semaphoreUndo) bool { return u.process == p })
		s.serve()
	}
}

// set replaces the values from an index on.
func (s *semaphoreSet) set(p *process, first int, values ...uint16) {
	require(slices.Max(values) <= maxSemaphoreValue, unix.ERANGE)
	for i, value := range values {
		s.values[first+i], s.lastPIDs[first+i] = value, p.pid
	}
	for _, u := range s.undos {
		clear(u.changes[first:][:len(values)])
	}
	s.serve()
}

func (t *thread) sysSemctl(id, index, command int, argument uintptr) result {
	const getPID, getValue, getAll, countDecreasing, countAwaitingZero, setValue, setAll, ipcInfo = 11, 12, 13, 14, 15, 16, 17, 3
	if command == ipcInfo || command > setAll {
		return t.lacks(fmt.Sprint("the system call semctl with the command ", command), unix.EINVAL)
	}
	m, s := t.program, t.program.semaphoreSet(id)
	if command >= getPID && command != getAll && command != setAll {
		require(index >= 0 && index < len(s.values), unix.EINVAL)
	}
	switch command {
	case unix.IPC_RMID:
		for _, call := range s.waiters {
			call.outcome = fail(unix.EIDRM)
		}
		m.semaphores = slices.DeleteFunc(m.semaphores, func(other *semaphoreSet) bool { return other == s })
	case unix.IPC_STAT:
		store(t, argument, s.state)
	case unix.IPC_SET:
		t.setIPCOwner(&s.state.owner, argument)
	case getPID:
		return result(s.lastPIDs[index])
	case getValue:
		return result(s.values[index])
	case getAll:
		store(t, argument, s.values...)
	case countDecreasing, countAwaitingZero:
		return result(xslices.Count(s.waiters, func(call *semaphoreCall) bool {
			return int(call.blocker.index) == index && (call.blocker.change == 0) == (command == countAwaitingZero)
		}))
	case setValue:
		require(uint32(argument) <= maxSemaphoreValue, unix.ERANGE)
		s.set(t.process, index, uint16(argument))
	case setAll:
		s.set(t.process, 0, loadArray[uint16](t, argument, len(s.values))...)
	default:
		return fail(unix.EINVAL)
	}
	return 0
}
