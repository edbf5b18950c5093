package files

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

const (
	dataPath = "/proc/simulated/n1/data"
	tempPath = "/simulated/n1/tmp"
	cwd      = unix.AT_FDCWD
)

// A process makes system calls, either to a Table or to the real kernel.
type process struct {
	testing.TB
	do func(*syscalls.Call) (uintptr, error)

	disk           *Disk
	table          *Table
	stdout, stderr bytes.Buffer
	syncTime       time.Duration
}

func realProcess(t *testing.T) *process {
	return &process{TB: t, do: func(c *syscalls.Call) (uintptr, error) {
		r, _, errno := unix.Syscall6(c.Trap, c.Args[0], c.Args[1], c.Args[2], c.Args[3], c.Args[4], c.Args[5])
		if errno != 0 {
			return 0, errno
		}
		return r, nil
	}}
}

// newProcess starts a process on a new disk.
func newProcess(t testing.TB, seed uint64) *process {
	p := &process{TB: t}
	p.do = func(c *syscalls.Call) (uintptr, error) { return p.table.Do(c) }
	var err error
	p.disk, err = NewDisk(Config{
		Backing: t.TempDir(), Data: dataPath, Temp: tempPath, Seed: seed,
		SyncTime: func() time.Duration { return p.syncTime }, Now: time.Now,
	})
	p.check(err)
	p.start(cluster.Program{})
	t.Cleanup(func() {
		p.table.Release()
		p.disk.Close()
	})
	return p
}

func (p *process) check(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p *process) start(program cluster.Program) {
	p.Helper()
	table, err := p.disk.Start(program, &p.stdout, &p.stderr)
	p.check(err)
	p.table = table
}

// restart kills the process, injects the faults and starts another.
func (p *process) restart(faults ...cluster.Harm) {
	p.Helper()
	p.table.Release()
	for _, fault := range faults {
		p.check(p.disk.Harm(fault))
	}
	p.start(cluster.Program{})
}

// call makes a system call. A string is passed as a C string, and a slice as an address and a length.
func (p *process) call(trap uintptr, args ...any) (int, error) {
	var pinner runtime.Pinner // also keeps the arguments off the stack
	defer pinner.Unpin()
	var words []uintptr
	for _, arg := range args {
		if text, is := arg.(string); is {
			arg = &append([]byte(text), 0)[0]
		}
		switch value := reflect.ValueOf(arg); value.Kind() {
		case reflect.Pointer:
			pinner.Pin(value.UnsafePointer())
			words = append(words, value.Pointer())
		case reflect.Slice:
			pinner.Pin(value.UnsafePointer())
			words = append(words, value.Pointer(), uintptr(value.Len()))
		default:
			words = append(words, uintptr(value.Int()))
		}
	}
	c := &syscalls.Call{Trap: trap}
	copy(c.Args[:], words)
	r, err := p.do(c)
	return int(r), err
}

// must makes a call that has to succeed.
func (p *process) must(trap uintptr, args ...any) int {
	p.Helper()
	r, err := p.call(trap, args...)
	if err != nil {
		p.Fatalf("call %d%s: %v", trap, describe(args), err)
	}
	return r
}

// fails makes a call that has to return the error.
func (p *process) fails(want error, trap uintptr, args ...any) {
	p.Helper()
	if _, err := p.call(trap, args...); err != want {
		p.Errorf("call %d%s: got error %v, want %v", trap, describe(args), err, want)
	}
}

// escapes makes a call that has to return an Escape that contains the text.
func (p *process) escapes(text string, trap uintptr, args ...any) {
	p.Helper()
	_, err := p.call(trap, args...)
	if escape, is := errors.AsType[syscalls.Escape](err); !is || !strings.Contains(string(escape), text) {
		p.Errorf("call %d%s: got error %v, want an Escape with %q", trap, describe(args), err, text)
	}
}

func describe(args []any) string {
	var parts []string
	for _, arg := range args {
		if data, is := arg.([]byte); is {
			arg = fmt.Sprintf("%d bytes", len(data))
		}
		parts = append(parts, fmt.Sprint(arg))
	}
	return "(" + strings.Join(parts, ", ") + ")"
}

func (p *process) open(name string, flags int) int {
	p.Helper()
	return p.must(unix.SYS_OPENAT, cwd, name, flags, 0o666)
}

// append adds text to a file, which it creates if necessary, and returns the open descriptor.
func (p *process) append(name, text string) int {
	p.Helper()
	fd := p.open(name, unix.O_RDWR|unix.O_CREAT|unix.O_APPEND)
	p.must(unix.SYS_WRITE, fd, []byte(text))
	return fd
}

func (p *process) readFile(dirfd int, name string) string {
	p.Helper()
	fd := p.must(unix.SYS_OPENAT, dirfd, name, unix.O_RDONLY)
	defer p.must(unix.SYS_CLOSE, fd)
	var text []byte
	for buffer := make([]byte, 1<<14); ; {
		n := p.must(unix.SYS_READ, fd, buffer)
		if n == 0 {
			return string(text)
		}
		text = append(text, buffer[:n]...)
	}
}

func (p *process) stat(dirfd int, name string) (stat unix.Stat_t) {
	p.Helper()
	p.must(unix.SYS_NEWFSTATAT, dirfd, name, &stat, unix.AT_SYMLINK_NOFOLLOW)
	return stat
}

// list returns the names in a directory in the order of getdents64.
func (p *process) list(dirfd int, name string) (names []string) {
	p.Helper()
	fd := p.must(unix.SYS_OPENAT, dirfd, name, unix.O_DIRECTORY)
	defer p.must(unix.SYS_CLOSE, fd)
	for buffer := make([]byte, 64); ; {
		n := p.must(unix.SYS_GETDENTS64, fd, buffer)
		if n == 0 {
			return names
		}
		_, _, names = unix.ParseDirent(buffer[:n], -1, names)
	}
}

// tree returns the contents of all files beneath a directory, by path.
func (p *process) tree(dirfd int) map[string]string {
	p.Helper()
	files := map[string]string{}
	for dirs := []string{""}; len(dirs) > 0; dirs = dirs[1:] {
		for _, name := range p.list(dirfd, dirs[0]+".") {
			name = dirs[0] + name
			switch p.stat(dirfd, name).Mode & unix.S_IFMT {
			case unix.S_IFDIR:
				files[name+"/"], dirs = "", append(dirs, name+"/")
			case unix.S_IFLNK:
				target := make([]byte, 100)
				files[name] = "-> " + string(target[:p.must(unix.SYS_READLINKAT, dirfd, name, target)])
			default:
				files[name] = p.readFile(dirfd, name)
			}
		}
	}
	return files
}
