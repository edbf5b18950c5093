package runtime

import "unsafe"

// simKill destroys the goroutines and timers of a process, other than the caller, and releases its
// locks. The node must not be paused.
func simKill(p *simProcess) {
	self := getg()
	p.dead = true
	for _, entry := range self.bubble.timers.heap {
		// A channel timer runs no code, and may be in a pool that other processes use.
		if t := entry.timer; t.process == p && !t.isChan {
			t.stop()
		}
	}
	victim := func(gp *g) bool {
		if gp.process != p || gp.bubble == nil || gp == self || gp.locking {
			return false
		}
		status := readgstatus(gp) &^ _Gscan
		return status == _Grunnable || status == _Gwaiting && simCanAbandon(gp.waitreason)
	}
	systemstack(func() {
		forEachGRace(func(gp *g) {
			if victim(gp) {
				simStopWaiting(gp)
			} else if gp.process == p {
				gp.valgrindStackID = 0 // a pause of the node's next process must not stop it
			}
		})
		lock(&turns.mu)
		line := turns.line
		turns.line = gQueue{}
		for !line.empty() {
			if gp := line.pop(); !victim(gp) {
				turns.line.pushBack(gp)
			}
		}
		unlock(&turns.mu)
		forEachGRace(func(gp *g) {
			if victim(gp) {
				simDestroy(gp)
			}
		})
	})
	p.semaphores = nil
	simReleaseLocks(p)
}

// simKillClients destroys the goroutines that are left in a bubble with simulated processes, other than
// the caller and the bubble's own.
func simKillClients() {
	self := getg()
	bubble := self.bubble
	p := bubble.clients
	if p == nil {
		return
	}
	bubble.clients = nil
	forEachGRace(func(gp *g) {
		if gp.bubble == bubble && gp != self && gp != bubble.root && gp != bubble.main {
			gp.process = p
		}
	})
	simKill(p)
}

// simCanAbandon reports whether a goroutine that waits for this reason holds none of the runtime's
// own resources. Others exit at their next intercepted call.
func simCanAbandon(reason waitReason) bool {
	return reason.isIdleInSynctest() || reason.isChanWait() || reason.isSyncWait()
}

// simStopWaiting removes gp from every queue from which it could be woken.
func simStopWaiting(gp *g) {
	s := gp.waiting
	switch {
	case s == nil:
	case s.c.get() != nil:
		for ; s != nil; s = s.waitlink {
			c := s.c.get()
			lock(&c.lock)
			simRemoveWaiter(&c.recvq, s)
			simRemoveWaiter(&c.sendq, s)
			if c.timer != nil {
				unblockTimerChan(c)
			}
			unlock(&c.lock)
		}
	case gp.waitreason == waitReasonSyncCondWait:
		list := (*notifyList)(s.elem.get())
		lock(&list.lock)
		list.tail = nil
		for link := &list.head; *link != nil; {
			if *link == s {
				*link = s.next
			} else {
				list.tail, link = *link, &(*link).next
			}
		}
		unlock(&list.lock)
	default:
		simLeaveSemaphore(gp.process, (*uint32)(s.elem.get()))
	}
}

func simRemoveWaiter(q *waitq, s *sudog) {
	for queued := q.first; queued != nil; queued = queued.next {
		if queued == s {
			q.dequeueSudoG(s)
			return
		}
	}
}

// simLeaveSemaphore empties a semaphore's queue. Waiters of other processes wake up and queue again.
func simLeaveSemaphore(p *simProcess, addr *uint32) {
	root := semtable.rootFor(addr)
	for {
		lock(&root.lock)
		s, _, _ := root.dequeue(addr)
		if s != nil {
			root.nwait.Add(-1)
		}
		unlock(&root.lock)
		if s == nil {
			return
		}
		if s.g.process != p {
			ready(s.g, 0, false)
		}
	}
}

// simDestroy is gdestroy for a goroutine that is not running. Its deferred calls do not run. The g
// is not reused, because a coroutine or a locked thread may still refer to it.
func simDestroy(gp *g) {
	casgstatus(gp, readgstatus(gp)&^_Gscan, _Gdead)
	gcController.addScannableStack(getg().m.p.ptr(), -int64(gp.stack.hi-gp.stack.lo))
	sched.ngsys.Add(1) // so that NumGoroutine does not count it
	gp._defer, gp._panic, gp.waiting, gp.param, gp.labels, gp.timer, gp.coroarg = nil, nil, nil, nil, nil, nil, nil
	gp.sched.ctxt, gp.bubble, gp.process = nil, nil, nil
	stackfree(gp.stack)
	gp.stack, gp.stackguard0 = stack{}, 0
}

// A simLock is a sync.Mutex or sync.RWMutex that a process holds. It may be a global, which other
// processes need after this one has died.
type simLock struct {
	lock    simUnlocker
	process *simProcess
	locker  uint64 // the goroutine's ID; its g may have been reused
}

type simUnlocker interface{ Unlock() }

func (l *simLock) address() unsafe.Pointer { return (*iface)(unsafe.Pointer(&l.lock)).data }

// simBeginLock reports whether the caller must call simEndLock after it has tried to lock.
//
//go:linkname simBeginLock
func simBeginLock() bool {
	p := simCurrent()
	if p == nil {
		return false
	}
	gp := getg()
	if p.stallOdds != 0 && instantRandom(gp, false)%p.stallOdds == 0 {
		simStall(p, gp)
	}
	if p.holders.gap != 0 && simHoldsLock(gp) {
		simDelayHolder(p, gp, simBeforeInnerLock)
	}
	if p.node && p.count(simLockCost) && !simHoldsLock(gp) {
		p.loop.pause(gp.bubble.now)
	}
	gp.unhooked, gp.locking = true, true
	return true
}

// simStall delays a goroutine by 8 µs to 16 ms, as a busy machine might. Otherwise no timer could
// fire between two steps of a computation. Goroutines that hold a lock are left to simDelayHolder.
func simStall(p *simProcess, gp *g) {
	if simHoldsLock(gp) || !simMayStall(p, gp.bubble.now) {
		return
	}
	random := instantRandom(gp, false)
	least := int64(1) << (13 + random%11)
	timeSleep(least + int64(random>>32)%least)
	p.stalledUntil = gp.bubble.now
}

// simMayStall counts a delay, and reports whether it may happen. Only a few delays follow each other
// without a wait in between, so that a long computation stays short.
func simMayStall(p *simProcess, now int64) bool {
	const maxInARow = 16
	if now != p.stalledUntil {
		p.stalls = 0
	}
	p.stalls++
	return p.stalls <= maxInARow
}

func simHoldsLock(gp *g) bool {
	for _, held := range gp.bubble.held {
		if held.locker == gp.goid {
			return true
		}
	}
	return false
}

// simEndLock records a lock. A mutex counts its waiters, so simKill leaves those alone, and they exit here.
//
//go:linkname simEndLock
func simEndLock(lock simUnlocker, acquired bool) {
	gp := getg()
	if gp.process != nil && gp.process.dead {
		if acquired {
			lock.Unlock()
		}
		goexit1()
	}
	gp.unhooked, gp.locking = false, false
	if acquired {
		p := simCurrent()
		gp.bubble.held = append(gp.bubble.held, simLock{lock, p, gp.goid})
		if p != nil {
			simDelayHolder(p, gp, simAfterLock)
		}
	}
}

// simUnlock forgets the lock at an address. Of several read locks, it prefers the caller's own.
//
//go:linkname simUnlock
func simUnlock(address unsafe.Pointer) {
	p := simCurrent()
	if p == nil {
		return
	}
	held, found := getg().bubble.held, -1
	for i := len(held) - 1; i >= 0; i-- {
		if held[i].address() == address {
			found = i
			if held[i].process == p {
				break
			}
		}
	}
	if found >= 0 {
		simForgetLock(found)
	}
}

func simForgetLock(i int) {
	bubble := getg().bubble
	last := len(bubble.held) - 1
	bubble.held[i], bubble.held[last] = bubble.held[last], simLock{}
	bubble.held = bubble.held[:last]
}

func simReleaseLocks(p *simProcess) {
	gp := getg()
	unhooked := gp.unhooked
	gp.unhooked = true
	for i := 0; i < len(gp.bubble.held); i++ {
		if held := gp.bubble.held[i]; held.process == p {
			simForgetLock(i)
			held.lock.Unlock()
			i = -1 // Unlock may yield to a goroutine that changes the list
		}
	}
	gp.unhooked = unhooked
}
