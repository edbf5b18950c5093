// Package syscalls represents the system calls that the patched Go runtime intercepts.
package syscalls

import (
	"errors"
	"unsafe"

	"github.com/rashomon-io/rashomon/internal/node/protocol"
)

// Simulated descriptors are far above any real one, so that the kernel rejects a descriptor that
// leaves the simulation. Files have the numbers from FirstFile up to FirstSocket, and sockets the rest.
const (
	FirstFile   = 1 << 30
	FirstSocket = protocol.FirstSocket
	LastSocket  = 1<<31 - 1
)

// ErrNotHandled means that a call is not for the handler that it was passed to.
var ErrNotHandled = errors.New("the system call is not handled here")

// An Escape is an attempt to use something that the simulation cannot control. It completes the
// sentence "the node ...", as in "started the child process ls".
type Escape string

func (e Escape) Error() string { return string(e) }

// An Imitation is the error of a call that succeeds without its full effect. It names what is missing, as in "the socket
// option SO_MARK".
type Imitation string

func (i Imitation) Error() string { return string(i) + " is not simulated" }

// A Refusal is the error of a call that Linux would execute.
type Refusal struct {
	What string // as in "the fcntl command 1024"
	Err  error  // the error number that the process gets
}

func (r Refusal) Error() string { return r.What + " is not simulated" }

func (r Refusal) Unwrap() error { return r.Err }

// A Call is a system call in progress. Only the goroutine that made it may use it.
//
// An argument may point into that goroutine's stack, which moves when it grows. The pointers and slices
// that the methods return follow such a move only while they are on the stack themselves. They must not be
// stored in a heap object, such as a closure that escapes, or be converted to uintptr except in the
// argument list of unix.Syscall.
type Call struct {
	Trap uintptr
	Args [6]uintptr
	// Stack is the range of the goroutine's stack at the time of the call. It is zero if no argument points into it.
	Stack struct{ Low, High uintptr }
}

// stackTop returns the address that is depth bytes below the top of the caller's stack. The patched
// runtime sets it.
//
//go:linkname stackTop
var stackTop func(depth uintptr) unsafe.Pointer

// Int returns argument i as a C int, such as a descriptor or a set of flags.
func (c *Call) Int(i int) int { return int(int32(c.Args[i])) }

// Int64 returns argument i as an offset or a length.
func (c *Call) Int64(i int) int64 { return int64(c.Args[i]) }

// Pointer returns argument i as a pointer, which may be nil.
func (c *Call) Pointer(i int) unsafe.Pointer {
	address := c.Args[i]
	if c.Stack.Low <= address && address < c.Stack.High {
		return stackTop(c.Stack.High - address)
	}
	return unsafe.Add(nil, address)
}

// Bytes returns the buffer whose address is argument i and whose length is argument i+1.
func (c *Call) Bytes(i int) []byte {
	if c.Args[i] == 0 {
		return nil
	}
	return unsafe.Slice((*byte)(c.Pointer(i)), c.Args[i+1])
}

// String returns a copy of the C string that argument i points to, or "" if it is nil.
func (c *Call) String(i int) string {
	text, length := c.Pointer(i), 0
	for text != nil && *(*byte)(unsafe.Add(text, length)) != 0 {
		length++
	}
	return string(unsafe.Slice((*byte)(text), length))
}

// Older versions of golang.org/x/sys lack these. A user's server may require one, and linking the
// simulation must not upgrade it.
const (
	Fchmodat2 = 452  // SYS_FCHMODAT2
	NoAppend  = 0x20 // RWF_NOAPPEND
)
