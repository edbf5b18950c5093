package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/trial/listening"
)

// gracefulStop is how long an examination lets a dependency take to exit.
const gracefulStop = 10 * time.Second

// restartOtherRoles restarts one node of each role but that of e.Killed, one after another.
func (e *examiner) restartOtherRoles(ctx context.Context) error {
	for i, role := range e.Target.Roles {
		stage := e.layout.stages[i]
		if len(stage.nodes) == 0 || role.Driver || slices.Contains(stage.nodes, e.Killed) {
			continue
		}
		node := stage.nodes[0]
		e.tell("restarting %s of role %s …", node, role.Name)
		if err := e.restartNode(ctx, node, role); err != nil {
			return fmt.Errorf("restart %s of role %s: %w", node, role.Name, err)
		}
		e.Restarted = append(e.Restarted, node)
	}
	return nil
}

// restartNode returns when the node listens as it did before, and is healthy.
func (e *examiner) restartNode(ctx context.Context, node cluster.Node, role Role) (err error) {
	listened := listening.OnAny(ctx, e.cluster, node, e.Target.Ports)
	if stopper, ok := cluster.As[cluster.Stopper](e.cluster); ok && role.Dependency {
		_, err = stopper.Stop(ctx, node, gracefulStop)
	}
	if !role.Dependency || errors.Is(err, errors.ErrUnsupported) {
		err = e.cluster.Kill(ctx, node)
	}
	if err = cmp.Or(err, e.cluster.Start(ctx, node)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, e.recoveryTimeout)
	defer cancel()
	if listened {
		err = awaitListening(ctx, e.cluster, node, e.Target.Ports)
	}
	if err != nil || role.Health == nil {
		return err
	}
	for {
		err = role.checkHealth(ctx, e.guard, e.cluster, node)
		if err == nil || !rest(ctx, listening.Probe) {
			return err
		}
	}
}
