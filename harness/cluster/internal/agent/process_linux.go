package agent

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/proc"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/stopsignal"
)

const (
	// maxComm is the length to which the kernel cuts a process's name.
	maxComm = 15
	// looks bounds the hunt for children that are born while their parents
	// are signalled.
	looks = 100
	// settleTimeout bounds how long processes may take to stop or end: less than answerTimeout.
	settleTimeout = 30 * time.Second
	// initialNamespace is the inode of the machine's own PID namespace.
	initialNamespace = "pid:[4026531836]"
)

// signal sends the signal to all processes of that name, or to every one, but
// never to PID 1, which holds the namespaces, to the agent, and to what else keeps a pod. It is an
// error if there are none.
func signal(request SignalRequest) error {
	if request.Process == "" {
		if err := checkNamespace(); err != nil {
			return err
		}
	}
	signalled := make(map[int]bool)
	for range looks {
		found, err := processes(request.Process)
		if err != nil {
			return err
		}
		if request.Signal == syscall.SIGTERM && len(found) > 0 { // Later processes are part of the shutdown.
			return stopsignal.Broadcast(stopsignal.Host{StopSignal: syscall.SIGTERM, IDs: func() []int { return found }})
		}
		if request.Signal == syscall.SIGQUIT {
			return proc.Quit(found)
		}
		fresh := 0
		for _, pid := range found {
			if signalled[pid] {
				continue
			}
			err := syscall.Kill(pid, request.Signal)
			if errors.Is(err, syscall.ESRCH) {
				continue
			}
			if err != nil {
				return fmt.Errorf("cannot send %v to process %d: %w (the agent may need CAP_KILL)", request.Signal, pid, err)
			}
			signalled[pid] = true
			fresh++
		}
		switch {
		case fresh > 0:
		case len(signalled) > 0:
			return settle(signalled, request.Signal)
		case request.Process == "":
			return errors.New("no process is running on the node")
		default:
			return fmt.Errorf("no process is named %q", request.Process)
		}
	}
	return fmt.Errorf("processes named %q are starting faster than the signal (%v) can be sent to them", request.Process, request.Signal)
}

func checkNamespace() error {
	if namespace, err := os.Readlink("/proc/self/ns/pid"); err != nil || namespace == initialNamespace {
		return errors.New("refusing to signal every process on the host: the agent is not in its own PID namespace")
	}
	return nil
}

// processes returns those that may be signalled and are not dead yet.
func processes(name string) ([]int, error) {
	all := proc.All()
	if len(all) == 0 {
		return nil, errors.New("cannot list processes: /proc is not mounted")
	}
	return xslices.Filter(all, func(pid int) bool {
		if pid == 1 || pid == os.Getpid() || keeps(pid) {
			return false
		}
		stat := proc.StatOf(pid)
		return !stat.IsDead() && (name == "" || stat.Name == name[:min(len(name), maxComm)])
	}), nil
}

// keeps reports whether a process is one of ours that are no part of the target, as a pod has several.
func keeps(pid int) bool {
	command := proc.Read(pid, "cmdline")
	return slices.ContainsFunc([]string{"agent", "holder", PodRole}, func(role string) bool {
		return strings.HasPrefix(command, Binary+"\x00"+role+"\x00")
	})
}

// settled are the states of a thread that runs no instruction any more after a signal. One
// that waits in the kernel (D) for a disk, or in vfork, stops before its next one.
var settled = map[syscall.Signal]string{syscall.SIGSTOP: "TtDZX", syscall.SIGKILL: "ZX"}

// settle returns when every thread of the processes has obeyed the signal, which is later
// on a busy machine. By then the sockets of dead ones are closed.
func settle(pids map[int]bool, signal syscall.Signal) error {
	states, waits := settled[signal]
	if !waits {
		return nil
	}
	timeout := time.After(settleTimeout)
	again := time.NewTicker(time.Millisecond)
	defer again.Stop()
	for pid := range pids {
		for !within(pid, states) {
			select {
			case <-again.C:
			case <-timeout:
				return fmt.Errorf("process %d is still running %v after the signal (%v)", pid, settleTimeout, signal)
			}
		}
	}
	return nil
}

// within returns whether all threads of a process are in one of the states.
func within(pid int, states string) bool {
	return strings.Trim(proc.ThreadStates(pid), states) == ""
}
