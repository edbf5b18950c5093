package runtime

import (
	"internal/runtime/protocol"
	"unsafe"
)

// A simCall is a system call in progress. The methods that a signal handler calls do not allocate or block
// the goroutine.
type simCall struct {
	trap uintptr
	args [6]uintptr
	// low and high delimit the goroutine's stack at the time of the call. Arguments may point into it,
	// and it moves when it grows.
	low, high uintptr
	// vectors and count are the buffers of readv, recvmsg and their like, which become argument 1.
	vectors, count uintptr
	// immediate is set if the goroutine cannot block.
	immediate bool
	// site is that of the request.
	site int32
	// context is that of the signal handler, if the kernel trapped the call.
	context *sigctxt
}

type simVector struct{ base, length uintptr }

// simMessage is struct msghdr.
type simMessage struct {
	name                   uintptr
	nameLength             uint32
	vectors, count         uintptr
	control, controlLength uintptr
	flags                  int32
}

// simIntercepts tells package syscall to call simSyscall.
//
//go:nosplit
//go:linkname simIntercepts
func simIntercepts(trap, a1 uintptr) bool { return true }

// simSyscall must note where the stack is before it can move.
//
//go:nosplit
//go:linkname simSyscall
func simSyscall(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2, errno uintptr) {
	gp := getg()
	c := simCall{trap: trap, args: [6]uintptr{a1, a2, a3, a4, a5, a6}, low: gp.stack.lo, high: gp.stack.hi, immediate: !simCanPark()}
	result := c.doAtSite()
	c.pace(result)
	if result < 0 {
		return ^uintptr(0), 0, uintptr(-result)
	}
	return uintptr(result), a3, 0 // Linux leaves the third argument in the second result's register
}

// pointer returns where an address that was valid at the time of the call is now.
//
//go:nosplit
func (c *simCall) pointer(address uintptr) unsafe.Pointer {
	if c.low <= address && address < c.high {
		address += getg().stack.hi - c.high
	}
	return unsafe.Pointer(address)
}

// address is the inverse of pointer.
//
//go:nosplit
func (c *simCall) address(p unsafe.Pointer) uintptr {
	if stack := getg().stack; c.high != 0 && stack.lo <= uintptr(p) && uintptr(p) < stack.hi {
		return uintptr(p) - stack.hi + c.high
	}
	return uintptr(p)
}

// do returns the result of the call, or a negated error number.
func (c *simCall) do() int {
	switch c.trap {
	case simReadv:
		return c.withVectors(simRead, c.args[1], c.args[2])
	case simWritev:
		return c.withVectors(simWrite, c.args[1], c.args[2])
	case simPreadv:
		return c.withVectors(simPread, c.args[1], c.args[2])
	case simPwritev:
		return c.withVectors(simPwrite, c.args[1], c.args[2])
	case simPreadv2, simPwritev2: // the harness needs their flags, so they keep their numbers
		c.joinVectors(c.args[1], c.args[2])
		return c.forward()
	case simSendmsg, simRecvmsg:
		return c.message()
	case simSendmmsg, simRecvmmsg:
		return c.firstMessage()
	case simMincore:
		return c.residentPages()
	case simRead, simRecvfrom, simAccept4:
		return c.read()
	case simWrite, simPwrite:
		return c.write()
	case simGetsockname, simGetpeername, simGetsockopt:
		return c.query()
	case simLseek:
		return c.seek()
	case simClose, simSetsockopt, simFcntl, simDup2, simDup3:
		return c.changeDescriptor()
	case simMmap, simMunmap, simMprotect, simMadvise, simMremap:
		return c.changeMemory()
	case simGetrandom:
		for i := range c.args[1] {
			*(*byte)(c.pointer(c.args[0] + i)) = byte(rand())
		}
		return int(c.args[1])
	}
	return c.forward()
}

// withVectors executes the call as one with a single buffer.
func (c *simCall) withVectors(trap, vectors, count uintptr) int {
	c.trap = trap
	c.joinVectors(vectors, count)
	return c.do()
}

func (c *simCall) joinVectors(vectors, count uintptr) {
	c.vectors, c.count, c.args[1], c.args[2] = vectors, count, vectors, 0
	for i := range count {
		c.args[2] += c.vector(i).length
	}
}

func (c *simCall) vector(i uintptr) *simVector {
	return (*simVector)(c.pointer(c.vectors + i*unsafe.Sizeof(simVector{})))
}

// message executes sendmsg as sendto, and recvmsg as recvfrom.
func (c *simCall) message() int {
	m := (*simMessage)(c.pointer(c.args[1]))
	c.args[3], c.args[4] = c.args[2], c.address(*(*unsafe.Pointer)(unsafe.Pointer(&m.name)))
	vectors := c.address(*(*unsafe.Pointer)(unsafe.Pointer(&m.vectors)))
	if c.trap == simSendmsg {
		const socketLevel, rights = 1, 1 // SOL_SOCKET and SCM_RIGHTS, which follow the length in struct cmsghdr
		if m.controlLength >= 16 && (*[4]int32)(unsafe.Pointer(m.control))[2] == socketLevel && (*[4]int32)(unsafe.Pointer(m.control))[3] == rights {
			simFail("sent a descriptor over a socket", c.context)
		}
		c.args[5] = uintptr(m.nameLength)
		return c.withVectors(simSendto, vectors, m.count)
	}
	m.controlLength, m.flags, c.args[5] = 0, 0, c.address(unsafe.Pointer(&m.nameLength))
	return c.withVectors(simRecvfrom, vectors, m.count)
}

// firstMessage executes sendmmsg or recvmmsg, which may transfer fewer messages than they are given.
func (c *simCall) firstMessage() int {
	const waitForOne = 0x10000 // MSG_WAITFORONE
	if c.args[2] == 0 {
		return 0
	}
	length := c.args[1] + unsafe.Sizeof(simMessage{}) // the other field of struct mmsghdr
	c.args[2] = c.args[3] &^ waitForOne
	if c.trap == simSendmmsg {
		c.trap = simSendmsg
	}
	result := c.message()
	if result < 0 {
		return result
	}
	*(*uint32)(c.pointer(length)) = uint32(result)
	return 1
}

// transfer copies size bytes between shared memory and what argument i points to.
func (c *simCall) transfer(i int, shared, size uintptr, toShared bool) {
	gathers := i == 1 && c.vectors != 0
	for v := uintptr(0); size > 0; v++ {
		own, n := c.pointer(c.args[i]), size
		if gathers { // the stack's own pointers move with it
			vector := c.vector(v)
			own, n = *(*unsafe.Pointer)(unsafe.Pointer(&vector.base)), min(size, vector.length)
		}
		if toShared {
			memmove(simAt(shared), own, n)
		} else {
			memmove(own, simAt(shared), n)
		}
		shared, size = shared+n, size-n
	}
}

// size returns the number of bytes that argument i points to.
func (c *simCall) size(i int, arg protocol.Arg) uintptr {
	const maxPath, maxAddress = 4096, 4096
	if c.args[i] == 0 {
		return 0
	}
	switch arg.Class {
	case protocol.Path:
		return min(uintptr(findnull((*byte)(c.pointer(c.args[i])))), maxPath) + 1
	case protocol.InBuffer, protocol.OutBuffer:
		c.args[i+1] = min(c.args[i+1], protocol.MaxTransfer)
		if i > 1 {
			c.args[i+1] = min(c.args[i+1], protocol.Batch/4) // so that two buffers fit in one area
		}
		return c.args[i+1]
	case protocol.Address:
		if c.args[i+1] == 0 {
			return 0
		}
		size := (*uint32)(c.pointer(c.args[i+1]))
		*size = min(*size, maxAddress)
		return uintptr(*size)
	case protocol.Commanded:
		switch [2]uintptr{c.trap, c.args[i-1]} {
		case [2]uintptr{simFcntl, 5}, [2]uintptr{simFcntl, 6}, [2]uintptr{simFcntl, 7}: // F_GETLK, F_SETLK and F_SETLKW
		case [2]uintptr{simFcntl, 36}, [2]uintptr{simFcntl, 37}, [2]uintptr{simFcntl, 38}: // the same with F_OFD_
		case [2]uintptr{simPrctl, 15}, [2]uintptr{simPrctl, 16}: // PR_SET_NAME and PR_GET_NAME
		case [2]uintptr{simPrctl, 2}, [2]uintptr{simPrctl, 37}: // PR_GET_PDEATHSIG and PR_GET_CHILD_SUBREAPER
			return 4
		default:
			return 0
		}
	}
	return uintptr(arg.Size)
}

// send adds the call to the requests. No other goroutine may run until it returns.
func (c *simCall) send(kind protocol.Kind, ticket uint32) {
	h := simHeader()
	simState.calls++
	if simState.calls+simTurnCalls*simState.turns > simSpinCalls {
		simFail(simSpinProblem, c.context)
	}
	if h.RequestBytes >= protocol.Batch {
		simYield(false)
	}
	at := protocol.Requests + uintptr(h.RequestBytes)
	request := (*protocol.Request)(simAt(at))
	at += unsafe.Sizeof(*request)
	*request = protocol.Request{Kind: kind, Ticket: ticket, Trap: c.trap, Site: c.site}
	for i := 0; i < len(c.args) && c.trap < protocol.MaxTrap; i++ {
		arg := h.Signatures[c.trap].Args[i]
		if arg.Class == protocol.Value {
			continue
		}
		size := c.size(i, arg)
		request.Sizes[i] = uint32(size)
		if arg.Class != protocol.OutBuffer {
			c.transfer(i, at, size, true)
			at += alignUp(size, 8)
		}
	}
	request.Args = c.args
	h.RequestBytes = uint64(at - protocol.Requests)
}

// post sends a call that is known to succeed.
func (c *simCall) post() {
	mp := acquirem()
	c.send(protocol.Posted, 0)
	releasem(mp)
}

// A simWaiter is a goroutine that waits for a reply. Its index in simWaiters is its ticket.
type simWaiter struct {
	g     guintptr
	reply uintptr // its offset in the shared memory, which is valid until the program is idle again
}

var (
	simWaiters     []simWaiter
	simFreeTickets []uint32
)

// forward has the harness execute the call.
func (c *simCall) forward() int {
	simLoop.polls += simCallCost
	if c.immediate {
		mp := acquirem()
		c.send(protocol.Immediate, 0)
		simYield(false)
		result := c.receive(protocol.Direct)
		releasem(mp)
		return result
	}
	if len(simFreeTickets) == 0 {
		simFreeTickets, simWaiters = append(simFreeTickets, uint32(len(simWaiters))), append(simWaiters, simWaiter{})
	}
	ticket := simFreeTickets[len(simFreeTickets)-1]
	simFreeTickets = simFreeTickets[:len(simFreeTickets)-1]
	simWaiters[ticket].g.set(getg())
	mp := acquirem()
	c.send(protocol.Awaited, ticket)
	releasem(mp)
	gopark(nil, nil, waitReasonIOWait, traceBlockGeneric, 1)
	result := c.receive(simWaiters[ticket].reply)
	simFreeTickets = append(simFreeTickets, ticket)
	return result
}

// receive copies the reply at an offset of the shared memory to the call's arguments.
func (c *simCall) receive(at uintptr) int {
	reply := (*protocol.Reply)(simAt(at))
	if reply.Errno == protocol.Escaped {
		simFail("", c.context)
	}
	at += unsafe.Sizeof(*reply)
	for i, size := range reply.Sizes {
		c.transfer(i, at, uintptr(size), false)
		at += alignUp(uintptr(size), 8)
	}
	if reply.Errno != 0 {
		return -int(reply.Errno)
	}
	return int(reply.Result)
}

// simReceiveReplies readies the goroutines whose calls have finished.
func simReceiveReplies() {
	for at, end := uintptr(protocol.Replies), protocol.Replies+uintptr(simHeader().ReplyBytes); at < end; {
		reply := (*protocol.Reply)(simAt(at))
		w := &simWaiters[reply.Ticket]
		w.reply = at
		ready(w.g.ptr(), 0, true)
		at += unsafe.Sizeof(*reply)
		for _, size := range reply.Sizes {
			at += alignUp(uintptr(size), 8)
		}
	}
}

// simLookup resolves a host name for package net. The address is empty if there is no such host.
//
//go:linkname simLookup
func simLookup(host string) (address string, simulated bool) {
	const room = 128
	buffer := make([]byte, room+len(host)+1)
	copy(buffer[room:], host)
	simEscapes(buffer)
	start := uintptr(unsafe.Pointer(&buffer[0]))
	c := simCall{trap: protocol.Lookup, args: [6]uintptr{start + room, start, room}}
	return string(buffer[:max(c.forward(), 0)]), true
}

// simEscapes makes the compiler allocate a buffer on the heap, where it does not move.
var simEscapes = func([]byte) {}

// simPrint implements the runtime's own writes, such as that of a panic to standard error.
//
//go:nosplit
func simPrint(fd uintptr, p unsafe.Pointer, n int32) {
	h := simHeader()
	if simDumping {
		room := unsafe.Slice((*byte)(simAt(protocol.Stacks)), protocol.StacksSize)[h.StackBytes:]
		h.StackBytes += uint32(copy(room, unsafe.Slice((*byte)(p), n)))
		return
	}
	if simFailing {
		t := &h.Traceback
		t.Length += int32(copy(t.Bytes[t.Length:], unsafe.Slice((*byte)(p), n)))
		return
	}
	at := protocol.Requests + uintptr(h.RequestBytes)
	if uintptr(h.RequestBytes)+uintptr(n) > protocol.MaxTransfer { // there may be no stack for ending the turn
		return
	}
	request := (*protocol.Request)(simAt(at))
	memclrNoHeapPointers(simAt(at), unsafe.Sizeof(*request))
	request.Trap, request.Args[0], request.Args[1], request.Args[2], request.Sizes[1] = simWrite, fd, uintptr(p), uintptr(n), uint32(n)
	memmove(simAt(at+unsafe.Sizeof(*request)), p, uintptr(n))
	h.RequestBytes += uint64(unsafe.Sizeof(*request) + alignUp(uintptr(n), 8))
}
