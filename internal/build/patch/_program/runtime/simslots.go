package runtime

import (
	"internal/runtime/protocol"
	"unsafe"
)

// simSlots has what the program alone knows about each protocol.Slot.
var simSlots [protocol.MaxSlots]simSlot

type simSlot struct {
	poll     *pollDesc // nil unless the descriptor is a socket that the poller knows
	isSocket bool      // the poller knows it, or did
	blocking bool
	unused   bool // the poller knows it, and it has not been read from
}

// simFindSlot returns the index of a descriptor's slot, or -1.
func simFindSlot(fd int32) int {
	h := simHeader()
	for i := range h.Slots[:h.UsedSlots] {
		if h.Slots[i].FD == fd {
			return i
		}
	}
	return -1
}

// simAddSlot returns the index of a descriptor's slot, which it creates if necessary, or -1 if all are taken.
func simAddSlot(fd int32) int {
	h, i := simHeader(), simFindSlot(fd)
	if i >= 0 {
		return i
	}
	i = simFindSlot(protocol.Free)
	if i < 0 {
		if h.UsedSlots == protocol.MaxSlots {
			return -1
		}
		i = int(h.UsedSlots)
		h.UsedSlots++
	}
	h.Slots[i] = protocol.Slot{FD: fd}
	return i
}

func simFreeSlot(i int) {
	h := simHeader()
	h.Slots[i] = protocol.Slot{FD: protocol.Free}
	simSlots[i] = simSlot{}
	for h.UsedSlots > 0 && h.Slots[h.UsedSlots-1].FD == protocol.Free {
		h.UsedSlots--
	}
}

// slot returns the index of the slot of the call's descriptor, or -1.
func (c *simCall) slot() int {
	if fd := int32(c.args[0]); fd >= 0 {
		return simFindSlot(fd)
	}
	return -1
}

// read executes read, recvfrom or accept4.
func (c *simCall) read() int {
	const peek = 2 // MSG_PEEK
	i := c.slot()
	if i < 0 {
		return c.forward()
	}
	s := &simHeader().Slots[i]
	if own := &simSlots[i]; own.unused && own.poll != nil && !own.blocking {
		// A new connection seldom has data yet. If it has, the harness delivers it without delay.
		own.unused, s.Wants = false, s.Wants|protocol.Read
	}
	if s.Start == s.End && s.Wants&protocol.Read != 0 {
		return -_EAGAIN
	} else if c.trap == simAccept4 {
		return c.accept()
	} else if s.Start == s.End && s.AtEOF && c.trap == simRead {
		s.AtEOF = false // so that a loop of such reads counts as a spin
		return 0
	} else if s.Start == s.End {
		return c.forward()
	}
	n := min(c.args[2], uintptr(s.End-s.Start))
	c.transfer(1, protocol.Buffers+uintptr(i)*protocol.BufferSize+uintptr(s.Start), n, false)
	if c.trap == simRecvfrom && c.args[5] != 0 {
		*(*uint32)(c.pointer(c.args[5])) = 0 // a stream has no sender's address
	}
	if c.trap == simRead || c.args[3]&peek == 0 {
		s.Start += int32(n)
		if s.Start == s.End && !simSlots[i].blocking {
			s.Wants |= protocol.Read
		}
	}
	return int(n)
}

// accept executes accept4. Servers accept until that fails, so the harness is asked to say when it would not.
func (c *simCall) accept() int {
	result := c.forward()
	if i := c.slot(); result >= 0 && i >= 0 && simSlots[i].poll != nil && !simSlots[i].blocking {
		simHeader().Slots[i].Wants |= protocol.Read
	}
	return result
}

// simConnection returns the entry of Header.Connections that may describe a descriptor.
func simConnection(fd uintptr) *protocol.Connection {
	return &simHeader().Connections[fd%protocol.MaxConnections]
}

// query executes getsockname, getpeername or getsockopt.
func (c *simCall) query() int {
	const socketLevel, pendingError = 1, 4 // SOL_SOCKET and SO_ERROR
	known := simConnection(c.args[0])
	answer, out := known.Local[:known.Size], 1
	switch {
	case c.args[0] < protocol.FirstSocket || uintptr(known.FD) != c.args[0]:
		return c.forward()
	case c.trap == simGetpeername:
		answer = known.Peer[:known.Size]
	case c.trap == simGetsockopt && c.args[1] == socketLevel && c.args[2] == pendingError:
		answer, out = zeroVal[:4], 3
	case c.trap == simGetsockopt:
		return c.forward()
	}
	if c.args[out] == 0 || c.args[out+1] == 0 || *(*uint32)(c.pointer(c.args[out+1])) < uint32(len(answer)) {
		return c.forward()
	}
	memmove(c.pointer(c.args[out]), unsafe.Pointer(&answer[0]), uintptr(len(answer)))
	*(*uint32)(c.pointer(c.args[out+1])) = uint32(len(answer))
	return 0
}

// seek executes lseek. Write-ahead logs ask for their offset after each record.
func (c *simCall) seek() int {
	const current = 1 // SEEK_CUR
	if i := c.slot(); i >= 0 && simHeader().Slots[i].HasOffset && c.args[1] == 0 && c.args[2] == current {
		return int(simHeader().Slots[i].Offset)
	}
	return c.forward()
}

// write executes write or pwrite.
func (c *simCall) write() int {
	const maxOffset = 1 << 39 // see Room in package files of the harness
	i := -1
	if fd := int32(c.args[0]); fd >= 0 {
		i = simAddSlot(fd)
	}
	result := int(c.args[2])
	if slots := &simHeader().Slots; i >= 0 && c.args[2] <= uintptr(slots[i].Room) && result > 0 &&
		(c.trap == simWrite || c.args[3] < maxOffset && c.args[0] > 2 && c.args[0] < protocol.FirstSocket) {
		slots[i].Room -= int32(result)
		if c.trap == simWrite {
			slots[i].Offset += int64(result)
		}
		c.post()
	} else {
		result = c.forward()
	}
	return result
}

// changeDescriptor executes a call that may affect a slot.
func (c *simCall) changeDescriptor() int {
	const setFlags = 4 // F_SETFL
	i := c.slot()
	if c.trap == simDup2 || c.trap == simDup3 {
		i, simConnection(c.args[1]).FD = simFindSlot(int32(c.args[1])), 0
	}
	if c.trap == simClose { // see protocol.UnreadArg
		simConnection(c.args[0]).FD = 0
		c.args[protocol.UnreadArg] = 0
		if i >= 0 {
			c.args[protocol.UnreadArg] = uintptr(simHeader().Slots[i].End - simHeader().Slots[i].Start)
		}
	}
	switch {
	case i < 0:
	case c.trap == simDup2 || c.trap == simDup3:
		simFreeSlot(i)
	case c.trap == simClose && (simSlots[i].isSocket || simHeader().Slots[i].Room > 0): // it is open
		simFreeSlot(i)
		c.post()
		return 0
	case c.trap == simClose:
		simFreeSlot(i)
	case c.trap == simSetsockopt && simSlots[i].poll != nil:
		c.post()
		return 0
	case c.trap == simFcntl && c.args[1] == setFlags:
		simSlots[i].blocking = c.args[2]&_O_NONBLOCK == 0
		if simSlots[i].blocking {
			simHeader().Slots[i].Wants = 0
		}
	}
	return c.forward()
}

// simPollOpen implements netpollopen. Like real files, simulated ones cannot be polled.
func simPollOpen(fd uintptr, pd *pollDesc) (errno uintptr) {
	const notPermitted, tooManyFiles = 1, 24
	if fd < protocol.FirstSocket {
		return notPermitted
	}
	i := simAddSlot(int32(fd))
	if i < 0 {
		return tooManyFiles
	}
	simSlots[i].poll, simSlots[i].isSocket, simSlots[i].unused = pd, true, true
	return 0
}

// simPollClose implements netpollclose.
func simPollClose(fd uintptr) (errno uintptr) {
	if i := simFindSlot(int32(fd)); i >= 0 {
		simSlots[i].poll = nil
		simHeader().Slots[i].Wants = 0
	}
	return 0
}

// simPollWait is called before a goroutine waits for a socket.
func simPollWait(pd *pollDesc, mode int) {
	if i := simFindSlot(int32(pd.fd)); i >= 0 && mode == 'r' {
		simHeader().Slots[i].Wants |= protocol.Read
	} else if i >= 0 {
		simHeader().Slots[i].Wants |= protocol.Write
	}
}

// simReceiveReadiness readies the goroutines whose sockets are ready.
func simReceiveReadiness() {
	h := simHeader()
	for i := range h.Slots[:h.UsedSlots] {
		s := &h.Slots[i]
		if s.Ready == 0 {
			continue
		}
		mode := [...]int32{protocol.Read: 'r', protocol.Write: 'w', protocol.Read | protocol.Write: 'r' + 'w'}[s.Ready]
		s.Ready = 0
		if simSlots[i].poll == nil {
			continue
		}
		var woken gList
		netpollAdjustWaiters(netpollready(&woken, simSlots[i].poll, mode))
		for !woken.empty() {
			ready(woken.pop(), 0, true)
		}
	}
}
