package lockstep

import (
	"cmp"
	"fmt"
	"os"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/node/protocol"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

// A Config describes one start of a program.
type Config struct {
	// Kernel is as for a simulated Program.Main. Its Signal and Exited are not used.
	Kernel kernel.Config
	// Path is the executable. Args starts with the program's name, and Env is its whole environment.
	Path      string
	Args, Env []string
	Seed      uint64
	// DiskLimit bounds the files that it maps, as Kernel.Memory does the rest of its memory.
	DiskLimit int64
	// Delay is the virtual time before the program's first instruction.
	Delay time.Duration
	// DelayGap is the mean time between the random delays of its goroutines, or 0 for none.
	DelayGap time.Duration
	// Wall converts virtual time to the program's wall clock, which it has read that often since the last call.
	Wall func(now, reads int64) int64
	// Exited is called when the program ends by itself or escapes, and must call Kill.
	Exited func(kernel.Exit)
	// Covered, if not nil, is called by Kill with Path and with the coverage data, which it must not keep.
	Covered func(path string, metadata, counters []byte)
	// Sites has the breakpoints that apply to the program, and receives its visits.
	Sites *Sites
	// Inspection may be nil.
	Inspection *inspect.Session
}

// A Process is one start of a program.
type Process struct {
	config Config
	kernel *kernel.Process
	child  *child
	alarm  sockets.Alarm

	// origin is the virtual time at which the program's monotonic clock would show 0.
	origin  sockets.Moment
	signals uint64  // to deliver in the next turn
	replies []*call // likewise
	spare   []*call
	escape  syscalls.Escape // the first call that was refused

	breakpoints [protocol.MaxBreakpoints]*sites.Breakpoint // as the program knows them
	stalls      []<-chan struct{}

	descriptors map[uintptr]opening // nil unless the inspection takes a census
	opened      int

	slot int // of the last turn; see inspect.Session.Slot

	work            int64  // see Work
	allocated       uint64 // protocol.Header.Allocated, as of the last turn
	randomAddresses bool
}

// The estimates of Work, in nanoseconds. Bytes are those that the program allocates, or passes in system calls. Those
// that it sends cost more, because they are encoded, and then decoded by a peer or a client.
const turnCost, byteCost, sentByteCost = 10_000, 3, 40

// Work estimates the processor time that the program has taken, in nanoseconds. Unlike a measurement, it repeats.
func (p *Process) Work() int64 { return p.work }

// HasRandomAddresses reports whether the program may not repeat, because the machine did not let it fix its addresses.
func (p *Process) HasRandomAddresses() bool { return p.randomAddresses }

// Start starts a program. The caller's goroutine determines the node that pauses act on.
func Start(config Config) (*Process, error) {
	if err := checkAddressSpace(config.Kernel.Memory); err != nil {
		return nil, err
	}
	child, err := newChild()
	if err != nil {
		child.release()
		return nil, err
	}
	p := &Process{config: config, child: child, origin: now() - int64(kernel.Uptime)}
	config.Kernel.Signal = p.Signal
	config.Kernel.Files.SetRemote()
	p.kernel = kernel.NewProcess(config.Kernel)
	h := child.header
	h.Traces, h.DelayGap, h.HarnessPID, h.Signatures = config.Inspection.Traces(), int64(config.DelayGap), int64(os.Getpid()), kernel.Signatures
	h.MemoryLimit, h.DiskLimit = uint64(config.Kernel.Memory), uint64(config.DiskLimit)
	if config.Inspection.TakesCensus() {
		h.Traces, p.descriptors = true, map[uintptr]opening{}
	}
	p.selectDelays()
	p.kernel.Go(p.run)
	return p, nil
}

// Kill ends the program at once, and releases its sockets and files.
func (p *Process) Kill() {
	if h := p.child.header; h != nil {
		for _, s := range h.Slots[:h.UsedSlots] {
			if s.Start < s.End {
				p.kernel.Sockets().LeaveUnread(int(s.FD))
			}
		}
		p.collectVisits()
		p.RecordCoverage()
		p.takeCode()
	}
	p.child.release()
	p.kernel.Kill()
}

// RecordCoverage calls Config.Covered, unless the program has ended.
func (p *Process) RecordCoverage() {
	if metadata, counters := p.coverage(); counters != nil && p.config.Covered != nil {
		p.config.Covered(p.config.Path, metadata, counters)
	}
}

// coverage returns the program's coverage data, or nil if it has none or has ended.
func (p *Process) coverage() (metadata, counters []byte) {
	h, memory := p.child.header, p.child.memory
	if h == nil || h.CounterBytes == 0 {
		return nil, nil
	}
	return memory[protocol.Metadata:][:h.MetadataBytes], memory[protocol.Counters:][h.CounterOffset:][:h.CounterBytes]
}

// Signal sends a signal to the program. It must be between 1 and 64.
func (p *Process) Signal(signal syscall.Signal) {
	p.signals |= 1 << (signal - 1)
	p.alarm.RingBy(0)
}

func now() sockets.Moment { return time.Now().UnixNano() }

// run gives the program its turns until it exits. Kill destroys its goroutine.
func (p *Process) run() {
	time.Sleep(p.config.Delay)
	p.beginTurn()
	debugger, stops := p.config.Inspection.StopDue(p.config.Kernel.Node)
	p.child.header.StopsEarly = stops
	if err := p.child.start(p.config.Path, p.config.Args, p.config.Env); err != nil {
		p.config.Exited(p.escaped("could not be started: " + err.Error()))
		return
	}
	if stops && p.child.await() {
		p.awaitDebugger(debugger)
		p.child.wake()
	}
	for p.child.await() {
		p.randomAddresses = p.child.header.RandomAddresses
		p.recordDelays()
		p.executeRequests(true)
		if p.child.header.Idle {
			for p.awaitEvent(); !p.deliverEvents(); {
				p.awaitEvent()
			}
			if p.child.header.Signals&(1<<(unix.SIGKILL-1)) != 0 {
				p.config.Exited(kernel.Exit{Signal: unix.SIGKILL})
				return
			}
		}
		p.beginTurn()
		if debugger, due := p.config.Inspection.StopDue(p.config.Kernel.Node); due {
			p.awaitDebugger(debugger)
		}
		p.child.wake()
	}
	p.executeRequests(false)
	p.config.Exited(p.diagnose(p.child.reap()))
}

// beginTurn sets the clocks, and says how much the program may write without waiting.
func (p *Process) beginTurn() {
	h, at := p.child.header, now()
	h.Now, h.Wall, h.WallReads = at-p.origin, p.config.Wall(at, h.WallReads), 0
	h.Seed = p.config.Seed ^ p.config.Inspection.Salt()
	if slot, _ := p.config.Inspection.Slot(); slot != p.slot {
		p.takeCode()
		p.slot = slot
	}
	p.updateBreakpoints()
	for i := range h.Slots[:h.UsedSlots] {
		if s := &h.Slots[i]; s.FD >= syscalls.FirstSocket {
			s.Room = int32(p.kernel.Sockets().Room(int(s.FD)))
		} else if s.FD != protocol.Free {
			s.Room = int32(p.config.Kernel.Files.Room(int(s.FD)))
			s.Offset, s.HasOffset = p.config.Kernel.Files.Offset(int(s.FD))
		}
	}
}

// wakeLatency is how long a sleeping program takes to notice an event, as on a busy machine. Whatever else
// happens meanwhile is delivered in the same turn.
const wakeLatency = 400 * time.Microsecond

// awaitEvent returns when the program may have something to do.
func (p *Process) awaitEvent() {
	began := now()
	runtime.Gosched() // the calls that do not block finish first
	if due := p.nextEvent(); due > now() {
		p.alarm.Wait(due)
	}
	if now() > began {
		time.Sleep(wakeLatency)
	}
}

// nextEvent returns when the program will have something to do, as far as is known.
func (p *Process) nextEvent() sockets.Moment {
	if len(p.replies) > 0 || p.signals != 0 {
		return 0
	}
	h, at, due := p.child.header, now(), sockets.Never
	if h.Deadline != 0 && h.Deadline < sockets.Never-p.origin {
		due = h.Deadline + p.origin
	}
	for i := range h.Slots[:h.UsedSlots] {
		if s := &h.Slots[i]; s.Wants != 0 {
			due = min(due, p.readyAt(s, protocol.Read, at), p.readyAt(s, protocol.Write, at))
		}
	}
	return due
}

// readyAt returns when the program stops waiting for a slot in one direction.
func (p *Process) readyAt(s *protocol.Slot, direction uint8, at sockets.Moment) sockets.Moment {
	switch {
	case s.Wants&direction == 0:
		return sockets.Never
	case direction == protocol.Write:
		return p.kernel.Sockets().Watch(int(s.FD), 'w', at, &p.alarm)
	case s.Start < s.End:
		return 0
	}
	return p.kernel.Sockets().Watch(int(s.FD), 'r', at, &p.alarm)
}

// deliverEvents passes the replies, ready sockets and signals to the program. It reports whether there were
// any, or a timer is due.
func (p *Process) deliverEvents() (found bool) {
	h, at := p.child.header, now()
	found = len(p.replies) > 0 || p.signals != 0 || h.Deadline != 0 && h.Deadline <= at-p.origin
	h.Signals, p.signals = p.signals, 0
	p.deliverReplies()
	for i := range h.Slots[:h.UsedSlots] {
		s := &h.Slots[i]
		for _, direction := range [...]uint8{protocol.Read, protocol.Write} {
			if p.readyAt(s, direction, at) <= at {
				s.Wants, s.Ready, found = s.Wants&^direction, s.Ready|direction, true
			}
		}
		s.AtEOF = false
		if s.Ready&protocol.Read != 0 && s.Start == s.End {
			n, atEOF := p.kernel.Sockets().ReadAhead(int(s.FD), p.child.memory[protocol.Buffers+i*protocol.BufferSize:][:protocol.BufferSize])
			s.Start, s.End, s.AtEOF = 0, int32(n), atEOF
		}
		if s.Ready&protocol.Write != 0 {
			p.describeConnection(int(s.FD))
		}
	}
	return found
}

// describeConnection answers the usual questions about a socket in advance, if that is an established TCP connection.
func (p *Process) describeConnection(fd int) {
	c := protocol.Connection{FD: int32(fd)}
	c.Size = p.kernel.Sockets().Addresses(fd, c.Local[:], c.Peer[:])
	if c.Size > 0 {
		p.child.header.Connections[fd%protocol.MaxConnections] = c
	}
}

// diagnose returns how the program ended, and reports an escape if that was the reason.
func (p *Process) diagnose(status unix.WaitStatus) kernel.Exit {
	h := p.child.header
	traceback := string(h.Traceback.Bytes[:h.Traceback.Length])
	switch problem := cmp.Or(string(h.Problem.Bytes[:h.Problem.Length]), string(p.escape)); {
	case problem != "":
		fmt.Fprintf(p.config.Kernel.Stderr, "rashomon: the program %s\n%s", problem, traceback)
		return p.escaped(problem + culprit(traceback))
	case status.Signaled() && status.Signal() == unix.SIGSYS:
		return p.escaped("made a system call in a signal handler")
	case status.Signaled() && status.Signal() == unix.SIGKILL: // a simulated one would have come through Signal
		return p.escaped("was killed from outside, perhaps because the machine ran out of memory")
	case p.child.earlyOutput() != "":
		return p.escaped(fmt.Sprintf("ended before its runtime started, with the message %q", p.child.earlyOutput()))
	case status.Signaled():
		return kernel.Exit{Signal: status.Signal()}
	}
	return kernel.Exit{Code: status.ExitStatus(), Signal: syscall.Signal(h.FatalSignal), OutOfMemory: h.OutOfMemory}
}

func (p *Process) escaped(what string) kernel.Exit {
	p.config.Kernel.Escaped(what)
	return kernel.Exit{Signal: unix.SIGKILL, Escaped: true}
}
