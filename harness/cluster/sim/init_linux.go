package sim

import (
	"fmt"
	"io"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/internal/node/nodekind"
)

// runInit gives the disk the effect of an init command. The caller holds the node's mu, which is released meanwhile.
func (m *machine) runInit(command cluster.Program) error {
	n := m.node
	log, err := n.openJournal(lifecycle.InitTitle(n.starts))
	if err != nil {
		return err
	}
	defer log.end("init ended")
	n.initEnded = make(chan struct{})
	defer close(n.initEnded)
	n.mu.Unlock()
	defer n.mu.Lock()
	if saved := m.savedInit(command); saved != nil {
		return m.restoreInit(command, saved, log)
	}
	failure, err := m.executeInit(command, log)
	if failure != "" {
		return lifecycle.InitFailed(n.simulation.spec.Lost, n.place.Node, failure, log.file.Name())
	}
	return err
}

// executeInit runs an init command to its end, and syncs the disk. Failure says how the command has ended, unless it succeeded.
func (m *machine) executeInit(command cluster.Program, output io.Writer) (failure string, err error) {
	sys := m.system
	l, err := m.launchInit(command, m.configure(1000*m.node.number, output))
	if err != nil {
		return "", err
	}
	limit := time.AfterFunc(cluster.InitTimeout, func() { sys.launches.end(l, kernel.Exit{Signal: syscall.SIGKILL}) })
	err = l.wait()
	switch inTime := limit.Stop(); {
	case sys.closed:
		return "", lifecycle.ErrClosed
	case !inTime:
		return lifecycle.InitTimedOut, nil
	case err != nil:
		return "ended with " + err.Error(), nil
	}
	return "", m.disk.Harm(cluster.Synced)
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
