package tracer

import (
	"fmt"
	"runtime"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
	"github.com/rashomon-io/rashomon/internal/node/stopsignal"
)

// maxThreads limits the threads and unreaped processes of a program.
const maxThreads = 4096

// A program implements Program. One goroutine does all its work, because ptrace accepts requests from only one thread. Others
// call its methods while that goroutine waits for the alarm.
type program struct {
	config Config
	kernel *kernel.Process // which owns the sockets and files
	stub   *stub
	clock  clock
	memory memoryWatch
	scheduler

	group     int // the real process group of all its processes
	first     *process
	processes []*process // including zombies
	threads   []*thread
	lastID    int

	futexWaiters []*thread // oldest first
	segments     []*segment
	semaphores   []*semaphoreSet
	pipes        uint64 // how many it has created
	inFlight     []passedFiles
	nextShared   uintptr // the address of the next shared mapping

	// The kernel takes pointers as numbers, so what they point to must be on the heap.
	call          syscalls.Call
	buffer        []byte // see scratch
	address       [maxAddress]byte
	addressLength uint32

	stop   *stopsignal.Stop // nil until it is asked to shut down
	killed bool
}

// An abort ends the program and the trial, as the value of a panic. It completes the sentence "the node ...".
type abort string

// Start starts a program, or releases its files. The caller's goroutine determines the node that pauses act on.
func Start(config Config) (Program, error) {
	config.Kernel.Args = nil
	config.Kernel.Files.SetRemote()
	m := &program{config: config, kernel: kernel.NewProcess(config.Kernel), lastID: config.Kernel.PID * 100, nextShared: sharedStart}
	m.kernel.Sockets().SetTraced()
	m.publishMachine()
	m.first = m.newFirstProcess()
	image, err := m.first.findCommand(config.Args, config.Env)
	if err == nil {
		m.stub, err = newStub()
	}
	if err != nil {
		m.first.reap()
		m.kernel.Kill()
		return nil, fmt.Errorf("start %s: %w", config.Args[0], err)
	}
	m.alarm.Latency, m.clock = wakeLatency, clock{shared: &m.stub.page.clock, origin: time.Now().Add(-kernel.Uptime).UnixNano()}
	m.kernel.GoDetached(func() { m.run(image) })
	return m, nil
}

// run runs the program until it ends. Unlike the kernel's goroutines it survives a kill, because it must unlock its thread.
func (m *program) run(image *image) {
	exit := kernel.Exit{Signal: unix.SIGKILL, Escaped: true}
	runtime.LockOSThread()
	defer func() {
		runtime.UnlockOSThread()
		switch problem := recover().(type) {
		case nil:
		case abort:
			m.config.Kernel.Escaped(string(problem))
		default:
			panic(problem)
		}
		if !m.killed {
			m.config.Exited(exit)
		}
	}()
	m.sleep(time.Now().Add(m.config.Delay).UnixNano())
	if m.killed {
		return
	}
	if !m.first.exited { // by a signal
		t := m.first.addThread(m.first.pid, m.spawn())
		t.confine()
		t.load(image)
		m.schedule()
	}
	exit = kernel.Exit{Code: m.first.status.ExitStatus()}
	if m.first.status.Signaled() {
		exit = kernel.Exit{Signal: m.first.status.Signal()}
	}
}

// ended reports whether the program is over, which it is with its first process.
func (m *program) ended() bool {
	if m.first.exited && !m.killed && m.stop != nil { // It must see what that has left behind.
		m.stop.Check()
	}
	return m.killed || m.first.exited
}

func (m *program) Kill() {
	if m.killed {
		return
	}
	m.killed = true
	for _, t := range m.threads { // a mutex in a mapped file outlives the program
		t.abandonMutexes()
	}
	if m.group != 0 && slices.ContainsFunc(m.processes, func(p *process) bool { return !p.exited }) {
		_ = unix.Kill(-m.group, unix.SIGKILL) // its members are our children
		for pid := 0; pid >= 0; {
			pid, _ = wait(-m.group)
		}
	}
	for _, p := range m.processes {
		p.endAIO()
		p.kernel.Files().Unmap()
		p.unlockFiles()
		p.kernel.Files().UnpublishProcess()
	}
	for _, s := range m.segments {
		unix.Close(s.real)
	}
	m.clock.update(m.config.Wall)
	m.stub.close()
	m.kernel.Kill()
	m.alarm.Latency = 0
	m.alarm.RingBy(0)
}

func (m *program) SignalNamed(name string, signal syscall.Signal) error {
	if !m.signalFromOutside(signal, func(p *process) bool { return name == "" || p.name == shortName(name) }) {
		return fmt.Errorf("it has no process named %q", name)
	}
	return nil
}

func (m *program) signalFromOutside(signal unix.Signal, match func(*process) bool) (found bool) {
	for _, p := range slices.Clone(m.processes) {
		if !p.exited && match(p) {
			p.signal(sigInfo{signal: int32(signal)}, nil)
			found = true
		}
	}
	m.alarm.RingBy(0)
	return found
}

func (m *program) Work() int64 {
	const callCost = 20 * time.Microsecond
	return m.calls * int64(callCost)
}

func (m *program) newID() int {
	m.lastID++
	return m.lastID
}

// scratch returns a buffer on the heap, which is valid until the next call.
func (m *program) scratch(size uintptr) []byte {
	if uintptr(len(m.buffer)) <= size {
		m.buffer = make([]byte, size+size/2+pageSize)
	}
	return m.buffer[:size]
}
