package sim

import (
	"fmt"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/internal/world/nodekind"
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
	l, err := m.launchInit(command, m.configure(1000*n.number, log))
	if err != nil {
		return err
	}
	limit := time.AfterFunc(cluster.InitTimeout, func() { sys.launches.end(l, kernel.Exit{Signal: syscall.SIGKILL}) })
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

func (m *machine) launchInit(command cluster.Program, process kernel.Config) (_ *launch, err error) {
	n, sys := m.node, m.system
	start := fmt.Sprint(n.place.Node, " init ", n.starts)
	if nodekind.Of(command) == nodekind.Traced {
		config, err := m.configureTraced(command, start, process)
		if err != nil {
			return nil, fmt.Errorf("its init command: %w", err)
		}
		return sys.launches.startTraced(config)
	}
	if process.Files, err = m.disk.Start(command, process.Stderr, process.Stderr); err != nil {
		return nil, err
	}
	config := sys.configure(command, m.executable, start, process, n.place.Data)
	config.Wall = n.clock.showAfter
	return sys.launches.start(config)
}
