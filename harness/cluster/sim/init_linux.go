package sim

import (
	"fmt"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/lockstep"
)

// runInit runs an init command to its end, and syncs the disk. The caller holds the node's mu, which is
// released meanwhile.
func (m *machine) runInit(command cluster.Program) error {
	n, sys, name := m.node, m.system, m.node.place.Node
	log, err := n.openJournal(lifecycle.InitTitle(n.starts))
	if err != nil {
		return err
	}
	path := log.file.Name()
	defer log.end("init ended")
	table, err := m.disk.Start(command, log, log)
	if err != nil {
		return err
	}
	config := sys.configure(command, m.executable, fmt.Sprint(name, " init ", n.starts), kernel.Config{
		Node: name, PID: 1000 * n.number, TempDir: tempDir(name), Stack: sys.stack, Files: table, Stderr: log,
		Wall: n.clock.readDistinct, Escaped: func(what string) { sys.escape(name, what) },
	}, n.place.Data)
	config.Wall = n.clock.showAfter
	l, err := sys.launches.start(config)
	if err != nil {
		return err
	}
	limit := time.AfterFunc(cluster.InitTimeout, func() { sys.launches.end(l, lockstep.Exit{Signal: syscall.SIGKILL}) })
	n.initEnded = make(chan struct{})
	n.mu.Unlock()
	err = l.wait()
	n.mu.Lock()
	close(n.initEnded)
	switch inTime := limit.Stop(); {
	case sys.closed:
		return lifecycle.ErrClosed
	case !inTime:
		return lifecycle.InitFailed(n.simulation.spec.Lost, name, lifecycle.InitTimedOut, path)
	case err != nil:
		return lifecycle.InitFailed(n.simulation.spec.Lost, name, "ended with "+err.Error(), path)
	}
	return m.disk.Harm(cluster.Synced)
}
