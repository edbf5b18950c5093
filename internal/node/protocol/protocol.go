// Package protocol describes the memory that the harness shares with a simulated program.
//
// The two take turns. The program runs until all its goroutines are blocked, and collects its system
// calls as requests meanwhile. It then ends its turn, and waits for a byte on a pipe. The harness
// executes the requests, and resumes the program when there is a reply, a ready socket, a signal or a due
// timer. Virtual time does not advance during a turn.
//
// This file is also compiled into the program's runtime, so it must not import anything.
package protocol

// The program inherits these descriptors.
const (
	MemoryFD   = 3 // the shared memory
	ResumeFD   = 4 // the program reads a byte when its turn begins
	YieldFD    = 5 // the program writes a byte when its turn ends, if the harness waits for that
	LifelineFD = 6 // a pipe without data; the kernel kills the program when the harness's end is closed
)

// FirstSocket is the lowest descriptor of a socket. Only sockets can be polled.
const FirstSocket = 3 << 29

// Limits of a program.
const (
	MaxSlots    = 1 << 14   // descriptors that are polled or written to
	BufferSize  = 64 << 10  // bytes of a socket that are delivered ahead of a read
	MaxTransfer = 256 << 20 // bytes in one read or write; a larger one is short
)

// The shared memory starts with a Header. These are the offsets of its other parts, and its size. Pages
// take memory only when they are touched.
const (
	Buffers  = 1 << 20 // BufferSize bytes for each slot
	Requests = Buffers + MaxSlots*BufferSize
	Replies  = Requests + AreaSize     // to Awaited requests
	Direct   = Replies + AreaSize      // the reply to an Immediate request
	Counters = Direct + AreaSize       // the pages that have the counters of go build -cover
	Metadata = Counters + CoverageSize // the descriptions of covered packages, each after its length
	Sites    = Metadata + CoverageSize // MaxSites times a Site
	Stacks   = Sites + 8<<20           // what DumpStacks prints
	Size     = Stacks + StacksSize

	StacksSize = 16 << 20

	// CoverageSize limits the counters and the metadata. A larger program has no coverage.
	CoverageSize = 64 << 20

	// AreaSize has room for a full batch followed by the largest record.
	AreaSize = MaxTransfer + 2*Batch
	// Batch is the amount of requests or replies after which the other side gets a turn.
	Batch = 1 << 20
)

// A Header holds the state of the exchange.
type Header struct {
	// Turn is Running, Watched or Ended. Both sides change it atomically.
	Turn uint32

	// The harness sets these before the program starts.
	DelayGap   int64 // the mean time between the delays at sites, in nanoseconds, or 0 for none
	HarnessPID int64
	// MemoryLimit and DiskLimit are in bytes.
	MemoryLimit, DiskLimit uint64
	Traces                 bool // requests have a Site, and Delays are recorded
	// SelectsDelays limits the delays to the sites whose SiteHash is a bit of DelayedSites.
	SelectsDelays bool
	// StopsEarly makes the program wait for a Command before it initializes its packages.
	StopsEarly bool

	// The harness may set these, and wake a program that waits. That is not a turn: the program obeys and waits again.
	Command  Command
	Debugger int64 // the argument of AllowDebugger
	// StackBytes is the result of DumpStacks.
	StackBytes uint32

	// The harness sets these before each turn.
	Seed       uint64
	Now        int64  // the monotonic clock, which is positive
	Wall       int64  // the wall clock, in nanoseconds since 1970
	Signals    uint64 // signal n is bit n-1
	ReplyBytes uint64
	// CountsVisits makes the program count the visits of sites.
	CountsVisits    bool
	UsedBreakpoints int32 // those from here on are not set

	// The program sets these during its turn.
	Idle         bool  // the turn ended because no goroutine can run, and not in the middle of a call
	Deadline     int64 // when its next timer is due, or 0
	RequestBytes uint64
	WallReads    int64
	Allocated    uint64 // the bytes that its Go heap has handed out so far
	UsedSlots    int32  // the slots from here on are free
	UsedSites    int32
	UsedDelays   int32 // the harness resets it

	// The program sets these while it starts. The offset is from Counters.
	CounterOffset, CounterBytes, MetadataBytes uint32
	// RandomAddresses says that the program needs fixed addresses in order to repeat, and that the machine refused them.
	RandomAddresses bool

	// The program sets these before it exits, if it does not exit by its own choice.
	FatalSignal int32
	OutOfMemory bool
	Problem     Text // completes the sentence "the node ...", or is empty if a reply said Escaped
	Traceback   Text

	Breakpoints [MaxBreakpoints]Breakpoint
	Slots       [MaxSlots]Slot
	Signatures  [MaxTrap]Signature
	Connections [MaxConnections]Connection // by the remainder of the descriptor

	Delays       [MaxDelays]Delay
	DelayedSites [1 << 16 / 8]byte
}

// The values of Header.Turn. The kernel usually runs the program as soon as the harness wakes it. The turn has then
// ended before the harness waits, and both save a system call.
const (
	Running = iota
	Watched // the harness waits on YieldFD
	Ended
)

// MaxConnections limits the connections that the harness describes at a time.
const MaxConnections = 64

// A Connection describes a TCP connection that has just been established. Package net asks for its error and its addresses,
// and each question would otherwise take a turn.
type Connection struct {
	FD          int32 // or 0
	Size        uint32
	Local, Peer [28]byte // struct sockaddr_in or sockaddr_in6
}

// MaxDelays limits the recorded delays of one turn.
const MaxDelays = 64

// A Delay is a random pause of a goroutine before or after the operation of a site.
type Delay struct {
	Length int64
	Site   int32 // an index from 1
	After  bool
}

// SiteHash returns a hash (FNV-1a) of a site's file and line.
func SiteHash(file []byte, line int32) uint16 {
	const basis, prime = 2166136261, 16777619
	hash := uint32(basis)
	for _, c := range file {
		hash = (hash ^ uint32(c)) * prime
	}
	hash = (hash ^ uint32(line)) * prime
	return uint16(hash ^ hash>>16)
}

// A Command changes nothing that the program can see.
type Command uint8

const (
	// DumpStacks prints the stacks of all goroutines.
	DumpStacks Command = iota + 1
	// AllowDebugger lets the descendants of a process attach (PR_SET_PTRACER in prctl(2)).
	AllowDebugger
)

// Limits of sites, which package sites of the harness defines.
const (
	MaxSites       = 8192
	MaxBreakpoints = 16
	MaxFileName    = 255
)

// A FileName is the path of a source file.
type FileName struct {
	Length uint8
	Bytes  [MaxFileName]byte
}

// A Site is a place in the program that it has visited.
type Site struct {
	StartingVisits, RunningVisits uint64
	Line                          int32
	Kind                          SiteKind
	Undelayed                     bool // see Header.SelectsDelays
	File, Function                FileName
}

// A SiteKind is a class of operations.
type SiteKind uint8

// The kinds of sites. Those before LockSite are system calls.
const (
	ReadSite SiteKind = iota + 1
	WriteSite
	SyncSite
	NetworkSite
	LockSite
	ChannelSite
)

// A Breakpoint makes the program call Break before or after the operations of a line.
type Breakpoint struct {
	Visits int32 // that are left, of which the last one stops; 0 if it is not set
	Line   int32
	After  bool
	// Kind, if not 0, makes each operation of that kind a visit, whatever its line.
	Kind SiteKind
	File FileName // the last elements of the path
}

// The results of Break. From FirstStall on, the goroutine must call Stall with the result.
const (
	Continue = iota
	Fail
	FirstStall
)

// A Text is a string of bounded length.
type Text struct {
	Length int32
	Bytes  [16 << 10]byte
}

// A Slot lets the program read from and write to a descriptor without ending its turn.
type Slot struct {
	FD   int32 // or Free
	Room int32 // the bytes that may be written with Posted requests
	// Start and End delimit the unread part of the slot's buffer.
	Start, End int32
	// The program sets a bit of Wants when it waits for the socket, or has emptied the buffer. When the
	// socket is ready, the harness moves the bit to Ready, and fills the buffer if it can.
	Wants, Ready uint8
	// AtEOF says that the stream ends after the buffer. It is valid for one turn.
	AtEOF bool
	// Offset is what lseek would return for a file, if HasOffset is set. Posted writes advance it.
	HasOffset bool
	Offset    int64
}

// Free is the FD of an unused slot.
const Free = -1

// The bits of Slot.Wants and Slot.Ready.
const (
	Read = 1 << iota
	Write
)

// A Kind says how the program waits for a request.
type Kind uint32

const (
	// Posted requests are known to succeed, and get no reply.
	Posted Kind = iota
	// Awaited requests block one goroutine.
	Awaited
	// Immediate requests block the whole program, because C code or a signal handler made them.
	// They are the last of a turn.
	Immediate
	// Failed requests have got EIO at a breakpoint. They are not executed, and get no reply.
	Failed
)

// A Request is a system call. It is followed by the memory of each pointer argument other than an
// OutBuffer, each padded to a multiple of eight bytes.
type Request struct {
	Kind   Kind
	Ticket uint32 // identifies the waiting goroutine
	Trap   uintptr
	Args   [6]uintptr
	Sizes  [6]uint32 // of the memory that each argument points to
	Site   int32     // an index from 1, or 0 if it is unknown
}

// UnreadArg is the index of an additional argument of close: the number of bytes that were delivered to the
// descriptor's slot and never read.
const UnreadArg = 1

// A Reply is the result of a request. It is followed by the new contents of the arguments' memory,
// padded in the same way.
type Reply struct {
	Ticket uint32
	Errno  uint32 // or Escaped
	Result uintptr
	Sizes  [6]uint32
}

// Escaped is the Errno of a call that is not simulated. The program must record a Traceback and exit.
const Escaped = 1<<32 - 1

const (
	// MaxTrap bounds the numbers of system calls.
	MaxTrap = 512
	// Lookup is a call that Linux does not have. It takes a host name and an OutBuffer, and returns the
	// length of the host's address, which is 0 if there is no such host.
	Lookup = MaxTrap - 1
	// Break says that the program has reached a breakpoint. It takes the indexes of that and of the site.
	Break = MaxTrap - 2
	// Stall returns when a goroutine may leave its breakpoint.
	Stall = MaxTrap - 3
)

// A Signature says which arguments of a system call are pointers.
type Signature struct {
	Known bool // false if the call is not simulated
	Args  [6]Arg
}

// An Arg describes one argument.
type Arg struct {
	Class Class
	Size  uint16 // of an Input, an Output or a Commanded
}

// A Class is a way in which a system call uses an argument.
type Class uint8

const (
	Value     Class = iota // not a pointer
	Path                   // a C string
	InBuffer               // read; its length is the next argument
	OutBuffer              // filled with as many bytes as the call returns; its length is the next argument
	Input                  // a struct that is read
	Output                 // a struct that is read and written
	Address                // like Output, but the next argument points to its size
	Commanded              // an Output or a Value, depending on the previous argument of fcntl or prctl
)
