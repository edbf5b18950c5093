package runtime

// Some races need a goroutine that is slow while it holds a lock. A node's goroutines therefore sleep now and then just
// after they have acquired a mutex, or before they lock a further one.
//
// Unlike the locks of a real process, these may be shared with other nodes and with the harness. No kill or pause may
// land in such a delay, so simEndHolderDelays comes first. The holder of a package variable is never delayed, because
// a goroutine outside the bubble may wait for that while virtual time stands still.

// A simHolderPoint is a kind of place at which the holder of a lock may be delayed.
type simHolderPoint int

const (
	simAfterLock simHolderPoint = iota
	simBeforeInnerLock
	simHolderPoints
)

// These are the values of a program's delays; see simDelay.
const (
	simMaxHolderChance = 0.25

	// Delays last from 2^17 to 2^24 ns, or 0.13 to 17 ms.
	simShortestHolderBits = 17
	simHolderOctaves      = 7
)

// A simHolderState belongs to a node's process.
type simHolderState struct {
	gap       int64 // the mean time between delays, or 0 for none
	startedAt int64
	visits    [simHolderPoints]int64
}

// simDelayHolder may delay a goroutine that holds a lock. Each kind of point gets the same number of delays, because
// inner locks are rare.
func simDelayHolder(p *simProcess, gp *g, point simHolderPoint) {
	state, bubble := &p.holders, gp.bubble
	if state.gap == 0 || bubble.now <= bubble.sparedUntil || simHoldsStaticLock(gp) {
		return
	}
	state.visits[point]++
	due := float64(bubble.now-state.startedAt) / float64(state.gap*int64(simHolderPoints))
	chance := min(due/float64(state.visits[point]), simMaxHolderChance)
	if float64(instantRandom(gp, false)>>32) >= chance*(1<<32) || !simMayStall(p, bubble.now) {
		return
	}
	random := instantRandom(gp, false)
	least := int64(1) << (simShortestHolderBits + random%simHolderOctaves)
	bubble.delayed = append(bubble.delayed, gp)
	timeSleep(least + int64(random>>32)%least)
	p.stalledUntil = bubble.now
	for i, other := range bubble.delayed {
		if other == gp {
			bubble.delayed = append(bubble.delayed[:i], bubble.delayed[i+1:]...)
			break
		}
	}
}

// simHoldsStaticLock reports whether gp holds a lock that is part of a package variable.
func simHoldsStaticLock(gp *g) bool {
	for i := range gp.bubble.held {
		if held := &gp.bubble.held[i]; held.locker == gp.goid && !inheap(uintptr(held.address())) {
			return true
		}
	}
	return false
}

// simEndHolderDelays wakes the delayed holders of all nodes, because the goroutines of one may wait for those of another.
// It returns how many nanoseconds the caller must sleep until they have run. None is delayed until after then.
func simEndHolderDelays() int64 {
	bubble := getg().bubble
	if bubble == nil {
		return 0
	}
	wake := bubble.now + 1
	bubble.sparedUntil = max(bubble.sparedUntil, bubble.now)
	for _, gp := range bubble.delayed {
		bubble.sparedUntil = wake + 1
		if gp.sleepWhen > wake { // or else its timer may have fired
			gp.timer.reset(wake, 0)
		}
	}
	bubble.delayed = nil
	return bubble.sparedUntil - bubble.now
}
