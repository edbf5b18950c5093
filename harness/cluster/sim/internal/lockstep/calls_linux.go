package lockstep

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
	"github.com/rashomon-io/rashomon/internal/node/protocol"
)

// A call is a request with a copy of the memory that its arguments point to.
type call struct {
	request protocol.Request
	reply   protocol.Reply
	memory  []byte
	parts   [6][]byte // of memory, by argument
}

// maxSpareSize bounds the memory of a call that is kept for reuse.
const maxSpareSize = 1 << 20

func padded(size uint32) int { return (int(size) + 7) &^ 7 }

func signatureOf(trap uintptr) *protocol.Signature {
	if trap >= protocol.MaxTrap {
		return &protocol.Signature{}
	}
	return &kernel.Signatures[trap]
}

// executeRequests executes the requests of the turn that has ended. If the program has exited, only
// the posted ones take effect.
func (p *Process) executeRequests(alive bool) {
	h := p.child.header
	requests := p.child.memory[protocol.Requests:][:h.RequestBytes]
	p.work += turnCost + int64(h.RequestBytes)*byteCost + int64(h.Allocated-p.allocated)*byteCost
	p.allocated = h.Allocated
	for h.RequestBytes = 0; len(requests) > 0; {
		c := p.newCall()
		requests = c.decode(requests)
		if r := &c.request; (r.Trap == unix.SYS_WRITE || r.Trap == unix.SYS_SENDTO) && r.Args[0] >= syscalls.FirstSocket {
			p.work += int64(r.Sizes[1]) * sentByteCost
		}
		switch {
		case c.request.Kind == protocol.Posted:
			p.execute(c)
			p.checkPosted(c)
			p.recycle(c)
		case c.request.Kind == protocol.Failed:
			p.execute(c)
			p.recycle(c)
		case !alive:
		case c.request.Kind == protocol.Immediate:
			p.executeImmediate(c)
			c.encodeReply(p.child.memory[protocol.Direct:])
			p.recycle(c)
			runtime.Gosched() // C code cannot wait for the goroutines that the kernel starts
		default:
			p.kernel.Go(func() {
				p.execute(c)
				p.replies = append(p.replies, c)
				p.alarm.RingBy(0)
			})
		}
	}
}

// checkPosted reports a write that did not do what the program was promised. That would be a defect of the
// simulation, for which the program must not be blamed.
func (p *Process) checkPosted(c *call) {
	r := &c.request
	isFile := r.Args[0] >= syscalls.FirstFile && r.Args[0] < syscalls.FirstSocket
	if isFile && (r.Trap == unix.SYS_WRITE || r.Trap == unix.SYS_PWRITE64) && c.reply.Errno != protocol.Escaped && c.reply.Result != r.Args[2] {
		p.config.Kernel.Escaped(fmt.Sprintf("wrote %d bytes to a file, which the simulation accepted and then could not store (%v)", r.Args[2], unix.Errno(c.reply.Errno)))
	}
}

// maxImmediateWait bounds how long C code may wait for a socket or a lock. The whole program waits with it,
// including any goroutine that could end the wait.
const maxImmediateWait = 10 * time.Second

func (p *Process) executeImmediate(c *call) {
	if r := &c.request; r.Trap == unix.SYS_FCNTL || r.Trap == unix.SYS_FLOCK || r.Args[0] >= syscalls.FirstSocket && r.Args[0] <= syscalls.LastSocket {
		defer time.AfterFunc(maxImmediateWait, func() {
			if p.child.header != nil { // it has not been killed
				p.config.Kernel.Escaped(fmt.Sprintf("%s in C code, which blocked all its goroutines for %v", syscalls.Unsupported(r.Trap), maxImmediateWait))
			}
		}).Stop()
	}
	p.execute(c)
}

func (p *Process) newCall() *call {
	if len(p.spare) == 0 {
		return &call{}
	}
	c := p.spare[len(p.spare)-1]
	p.spare = p.spare[:len(p.spare)-1]
	return c
}

func (p *Process) recycle(c *call) {
	if cap(c.memory) <= maxSpareSize {
		p.spare = append(p.spare, c)
	}
}

// decode copies the first of the requests, and returns the others.
func (c *call) decode(requests []byte) []byte {
	c.request = *(*protocol.Request)(unsafe.Pointer(&requests[0]))
	requests = requests[unsafe.Sizeof(c.request):]
	total := 8 // so that an empty buffer has an address, and a path that is too long ends
	for _, size := range c.request.Sizes {
		total += padded(size)
	}
	c.memory = slices.Grow(c.memory[:0], total)[:total]
	rest := c.memory
	for i, arg := range signatureOf(c.request.Trap).Args {
		size := c.request.Sizes[i]
		c.parts[i], rest = rest[:size], rest[padded(size):]
		if arg.Class != protocol.OutBuffer {
			copy(c.parts[i], requests)
			requests = requests[padded(size):]
		}
	}
	clear(rest)
	return requests
}

// execute sets the call's reply. It blocks if the call does.
func (p *Process) execute(c *call) {
	signature := signatureOf(c.request.Trap)
	system := syscalls.Call{Trap: c.request.Trap, Args: c.request.Args}
	for i, arg := range signature.Args {
		if isValue := arg.Class == protocol.Value || arg.Class == protocol.Commanded && len(c.parts[i]) == 0; !isValue && system.Args[i] != 0 {
			system.Args[i] = uintptr(unsafe.Pointer(unsafe.SliceData(c.parts[i])))
		}
	}
	c.reply = protocol.Reply{Ticket: c.request.Ticket}
	var escape syscalls.Escape
	switch {
	case c.request.Kind == protocol.Failed:
		p.announceCaller(&c.request)
		if err := p.kernel.Files().Fail(&system); err != nil {
			p.config.Kernel.Escaped(fmt.Sprintf("had a sync fail, whose pages the simulation could not drop (%v)", err))
		}
	case !signature.Known:
		escape = syscalls.Unsupported(system.Trap)
	case system.Trap == protocol.Lookup:
		c.reply.Result = uintptr(copy(system.Bytes(1), p.kernel.Lookup(system.String(0))))
	case system.Trap == protocol.Break:
		c.reply.Result = p.reach(system.Int(0), system.Int(1))
	case system.Trap == protocol.Stall:
		<-p.stalls[system.Int(0)-protocol.FirstStall]
	case system.Trap == unix.SYS_CLOSE && system.Args[protocol.UnreadArg] != 0:
		p.kernel.Sockets().LeaveUnread(system.Int(0))
		fallthrough
	default:
		p.announceCaller(&c.request)
		result, errno, refused := p.kernel.Execute(&system)
		c.reply.Result, c.reply.Errno, escape = result, uint32(errno), refused
		p.trackDescriptors(c)
	}
	if escape != "" {
		p.escape, c.reply.Errno = cmp.Or(p.escape, escape), protocol.Escaped
	}
	if escape != "" && c.request.Kind == protocol.Posted { // the program has gone on
		p.config.Kernel.Escaped(string(escape))
	}
	for i := 0; i < len(c.parts) && c.reply.Errno == 0; i++ {
		switch size := uintptr(len(c.parts[i])); signature.Args[i].Class {
		case protocol.OutBuffer:
			c.reply.Sizes[i] = uint32(min(size, c.reply.Result))
		case protocol.Output, protocol.Address, protocol.Commanded:
			c.reply.Sizes[i] = uint32(size)
		default:
		}
	}
}

// encodeReply writes the reply to the start of area, and returns its length.
func (c *call) encodeReply(area []byte) int {
	*(*protocol.Reply)(unsafe.Pointer(&area[0])) = c.reply
	length := int(unsafe.Sizeof(c.reply))
	for i, size := range c.reply.Sizes {
		copy(area[length:], c.parts[i][:size])
		length += padded(size)
	}
	return length
}

// deliverReplies passes a batch of replies to the program.
func (p *Process) deliverReplies() {
	length, count := 0, 0
	for ; count < len(p.replies) && length < protocol.Batch; count++ {
		c := p.replies[count]
		if c.request.Trap == unix.SYS_ACCEPT4 && c.reply.Errno == 0 {
			p.describeConnection(int(c.reply.Result))
		}
		length += c.encodeReply(p.child.memory[protocol.Replies+length:])
		p.recycle(c)
	}
	p.child.header.ReplyBytes, p.replies = uint64(length), slices.Delete(p.replies, 0, count)
}
