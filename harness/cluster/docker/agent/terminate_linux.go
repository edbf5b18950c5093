package agent

import (
	"errors"
	"fmt"
	"slices"
	"syscall"

	"github.com/rashomon-io/rashomon/internal/base/proc"
)

// terminate sends a signal once to each of the processes, except to a parent that does not handle it. That is
// typically a shell, whose death would end the node while the server is still shutting down. Processes that start
// later are part of the shutdown, and get no signal. Any signal but SIGTERM goes only to the program's own process group,
// because it may mean something else to its workers.
func terminate(pids []int, signal syscall.Signal) error {
	if len(pids) == 0 {
		return errors.New("no process is running on the node")
	}
	handles, isParent := map[int]bool{}, map[int]bool{}
	for _, pid := range pids {
		isParent[proc.StatOf(pid).Parent], handles[pid] = true, proc.Caught(pid)&(1<<(signal-1)) != 0
	}
	group := proc.StatOf(slices.Min(pids)).Group
	for _, pid := range pids {
		if isParent[pid] && !handles[pid] || signal != syscall.SIGTERM && proc.StatOf(pid).Group != group {
			continue
		}
		if err := syscall.Kill(pid, signal); err != nil && !errors.Is(err, syscall.ESRCH) {
			return fmt.Errorf("cannot send %v to process %d: %w (the agent may need CAP_KILL)", signal, pid, err)
		}
	}
	return nil
}
