package sockets

import (
	"runtime"
	"testing"
	"weak"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// A socket refers to the process that waits for it, so it must not outlive a kill.
func TestReleaseForgetsTheProcess(t *testing.T) {
	stack := NewStack(nil, []cluster.Node{"n1"}, nil)
	table := stack.NewTable("n1")
	fd, err := table.socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	socket := weak.Make(stack.sockets[int(fd)])
	table.Release()
	runtime.GC()
	if socket.Value() != nil {
		t.Error("the socket of a dead process is still reachable")
	}
	_, err = stack.NewTable("n1").Do(&syscalls.Call{Trap: unix.SYS_CLOSE, Args: [6]uintptr{fd}})
	if _, escaped := err.(syscalls.Escape); !escaped {
		t.Errorf("closing the socket of a dead process returned %v, want an escape", err)
	}
}
