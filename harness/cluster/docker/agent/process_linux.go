package agent

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/quit"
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
		if namespace, err := os.Readlink("/proc/self/ns/pid"); err != nil || namespace == initialNamespace {
			return errors.New("refusing to signal every process on the host: the agent is not in its own PID namespace")
		}
	}
	signalled := make(map[int]bool)
	for range looks {
		found, err := processes(request.Process)
		if err != nil {
			return err
		}
		if request.Signal == syscall.SIGTERM {
			return terminate(found)
		}
		if request.Signal == syscall.SIGQUIT {
			return quit.Send(found)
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

// processes returns those that may be signalled and are not dead yet.
func processes(name string) ([]int, error) {
	dirs, err := filepath.Glob("/proc/[0-9]*")
	if err != nil || len(dirs) == 0 {
		return nil, errors.New("cannot list processes: /proc is not mounted")
	}
	var found []int
	for _, dir := range dirs {
		pid, err := strconv.Atoi(filepath.Base(dir))
		if err != nil || pid == 1 || pid == os.Getpid() || keeps(dir) {
			continue
		}
		comm, state := readStat(dir + "/stat")
		if isDead(state) || name != "" && comm != name[:min(len(name), maxComm)] {
			continue
		}
		found = append(found, pid)
	}
	return found, nil
}

// keeps reports whether a process is one of ours that are no part of the target, as a pod has several.
func keeps(dir string) bool {
	command, _ := os.ReadFile(dir + "/cmdline") // that of one that is gone is empty
	return slices.ContainsFunc([]string{"agent", "holder", PodRole}, func(role string) bool {
		return strings.HasPrefix(string(command), Binary+"\x00"+role+"\x00")
	})
}

func isDead(state byte) bool { return state == 'Z' || state == 'X' }

// readStat returns the name and the state of a process or thread (proc(5)). One that is
// gone is dead.
func readStat(path string) (comm string, state byte) {
	stat, err := os.ReadFile(path)
	// PID (name) state …, where the name may contain anything.
	begin, end := strings.IndexByte(string(stat), '('), strings.LastIndex(string(stat), ") ")
	if err != nil || begin < 0 || end < begin {
		return "", 'X'
	}
	return string(stat[begin+1 : end]), stat[end+2]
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
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	return !slices.ContainsFunc(threads, func(path string) bool {
		_, state := readStat(path)
		return !strings.ContainsRune(states, rune(state))
	})
}
