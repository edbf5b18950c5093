package agent

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/proc"
)

// terminate sends SIGTERM once to each of the processes, except to a parent that does not handle it. That is
// typically a shell, whose death would end the node while the server is still shutting down. Processes that start
// later are part of the shutdown, and get no signal.
func terminate(pids []int) error {
	if len(pids) == 0 {
		return errors.New("no process is running on the node")
	}
	handles, isParent := map[int]bool{}, map[int]bool{}
	for _, pid := range pids {
		isParent[proc.StatOf(pid).Parent], handles[pid] = true, proc.Caught(pid)&(1<<(syscall.SIGTERM-1)) != 0
	}
	for _, pid := range pids {
		if isParent[pid] && !handles[pid] {
			continue
		}
		if err := syscall.Kill(pid, syscall.SIGTERM); err != nil && !errors.Is(err, syscall.ESRCH) {
			return fmt.Errorf("cannot send SIGTERM to process %d: %w (the agent may need CAP_KILL)", pid, err)
		}
	}
	return nil
}
