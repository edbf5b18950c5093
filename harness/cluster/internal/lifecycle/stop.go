package lifecycle

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// crashCauses are the parts of an exit status that SIGTERM does not explain.
var crashCauses = []string{"segmentation fault", "aborted", "abort trap", "bus error", "illegal instruction", "floating point exception", "out of memory"}

// IsCrash reports whether an exit status indicates a bug even in a node that was asked to stop.
func IsCrash(status string) bool {
	return slices.ContainsFunc(crashCauses, func(cause string) bool { return strings.Contains(status, cause) })
}

// Stop implements cluster.Stopper.
func (all Nodes[R, N]) Stop(ctx context.Context, name cluster.Node, timeout time.Duration) (status string, err error) {
	err = all.Act(ctx, "stop", name, func(n N, ctx context.Context) (err error) {
		status, err = n.Life().Stop(ctx, timeout)
		return err
	})
	return status, err
}

// Stop sends the stop signal to the run, and kills it after the timeout. The node is not held meanwhile, so it can be
// killed or closed. The status is empty unless the run has exited by itself.
func (n *Node[R]) Stop(ctx context.Context, timeout time.Duration) (status string, err error) {
	l, await, err := n.terminate(ctx, timeout)
	defer n.noteUnforwarded(await)
	if l == nil {
		return "", err
	}
	select {
	case <-l.gone:
		return l.status, nil
	case <-time.After(timeout):
	}
	defer n.Hold()()
	if n.last != l {
		return "", nil
	}
	return "", n.kill(ctx)
}

// terminate sends the stop signal and returns the life that received it, or nil.
func (n *Node[R]) terminate(ctx context.Context, grace time.Duration) (_ *life[R], await func() string, err error) {
	defer n.Hold()()
	if n.AtRest() == nil {
		return nil, nil, nil
	}
	l := n.last
	n.mu.Lock()
	l.stopping = true
	n.mu.Unlock()
	await, err = l.run.Terminate(ctx, l.stopSignal, grace)
	n.mu.Lock()
	defer n.mu.Unlock()
	if err != nil && !l.ended {
		l.stopping = false
		return nil, nil, err
	}
	return l, await, nil
}

// noteUnforwarded takes the result of a stop, or nil if nothing was signaled.
func (n *Node[R]) noteUnforwarded(await func() string) {
	var unforwarded string
	if await != nil {
		unforwarded = await()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.unforwarded = unforwarded
}

// Unforwarded implements stopsignal.Reporter.
func (all Nodes[R, N]) Unforwarded(name cluster.Node) string {
	member, exists := all[name]
	if !exists {
		return ""
	}
	n := member.Life()
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.unforwarded
}
