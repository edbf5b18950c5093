package sim

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
)

// wasKilled is how the log describes the end of a life that did not exit by itself.
const wasKilled = "was killed"

// Stop implements cluster.Stopper.
func (s *simulation) Stop(_ context.Context, name cluster.Node, timeout time.Duration) (status string, err error) {
	err = s.act("stop", name, func(n *node) error {
		status = n.stop(timeout)
		return nil
	})
	return status, err
}

// stop returns the status with which the node exited, or "" if it was killed or was not running.
func (n *node) stop(timeout time.Duration) string {
	n.mu.Lock()
	l, alive := n.life, n.alive()
	n.unforwarded = ""
	if alive && l.stopped == nil {
		l.stopped = make(chan struct{})
	}
	n.mu.Unlock()
	if !alive {
		return ""
	}
	if l.terminateTree != nil {
		defer n.noteUnforwarded(l.terminateTree(timeout))
	} else {
		l.terminate()
	}
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-l.stopped:
	case <-timer.C:
		if n.leave(l, cluster.Down, wasKilled) {
			l.cancel()
		}
	}
	if l.ending == wasKilled {
		return ""
	}
	return l.ending
}

func (n *node) noteUnforwarded(unforwarded func() string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.unforwarded = unforwarded()
}

// Unforwarded implements stopsignal.Reporter.
func (s *simulation) Unforwarded(name cluster.Node) string {
	n := s.nodes[name]
	if n == nil {
		return ""
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.unforwarded
}

// exit ends a life that has exited by itself, and reports whether that is a crash.
func (n *node) exit(l *life, status string) (crashed bool) {
	n.mu.Lock()
	expected := l.stopped != nil && !lifecycle.IsCrash(status)
	n.mu.Unlock()
	if expected {
		n.leave(l, cluster.Down, status)
		return false
	}
	return n.leave(l, cluster.Exited, status)
}
