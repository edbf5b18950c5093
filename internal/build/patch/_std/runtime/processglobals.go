package runtime

import "unsafe"

// simInit is the process of package initialization, and of the goroutines and timers that it creates.
var simInit simProcess

// simInitializing reports whether the caller initializes a package of a deterministic process. The time,
// the PID and crypto/rand are fixed there, because packages derive seeds and IDs from them.
func simInitializing() bool {
	gp := getg()
	return gp.process == &simInit && gp.goid == 1 && bubbleSeed.Load() != 0
}

// simEndInit ends package initialization for the caller, which will exit instead of returning to it.
func simEndInit() { getg().process = nil }

// simInitRandom is the state of simReadInit.
var simInitRandom uint64

// simReadInit is crypto/rand's source while simInitializing.
func simReadInit(p []byte) bool {
	for i := range p {
		simInitRandom += golden
		p[i] = byte(splitMix(simInitRandom))
	}
	return true
}

// simBubbles is the number of bubbles that are running.
var simBubbles int

// simPostpones delays the first timer of a heap by a second, if it belongs to package initialization
// and a deterministic bubble is running. Such background work would allocate at unpredictable times,
// and so move the bubble's objects.
func simPostpones(t *timer, now int64) bool {
	if t.process != &simInit || simBubbles == 0 || bubbleSeed.Load() == 0 {
		return false
	}
	t.when = now + 1e9
	t.state |= timerModified
	t.updateHeap()
	t.unlock()
	return true
}

// simIsSemaphore reports whether a new channel looks like a global semaphore.
func simIsSemaphore(c *hchan) bool {
	return getg().process == &simInit && c.dataqsiz > 0 && c.elemsize <= 1
}

// simIsSignal reports whether a new channel looks like a global one that is only ever closed, such as the Done channel of
// a context that never ends. Channels that carry values may be served by a goroutine outside the bubble, for which
// virtual time must wait.
func simIsSignal(c *hchan) bool {
	return getg().process == &simInit && c.dataqsiz == 0 && c.elemsize == 0
}

// A simSemaphore is a process's own copy of a global semaphore. With one shared channel, a dead
// process would never return its tokens, and waiting for a token would stop virtual time.
type simSemaphore struct{ global, own *hchan }

// simChannel returns the channel that the caller uses in place of c.
func simChannel(c *hchan) *hchan {
	if c == nil || !c.semaphore {
		return c
	}
	return simOwnSemaphore(c)
}

func simOwnSemaphore(c *hchan) *hchan {
	p := simCurrent()
	if p == nil {
		return c
	}
	for _, s := range p.semaphores {
		if s.global == c {
			return s.own
		}
	}
	own := &hchan{
		qcount: c.qcount, dataqsiz: c.dataqsiz, sendx: c.sendx, recvx: c.recvx, closed: c.closed,
		elemsize: c.elemsize, elemtype: c.elemtype, bubble: getg().bubble, serial: simChannelSerial(),
	}
	size := uintptr(c.dataqsiz) * uintptr(c.elemsize)
	own.buf = unsafe.Pointer(&make([]byte, size+1)[0])
	memmove(own.buf, c.buf, size)
	p.semaphores = append(p.semaphores, simSemaphore{c, own})
	return own
}
