package examine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/trial/listening"
)

// gracefulStop is how long an examination lets a dependency take to exit.
const gracefulStop = 10 * time.Second

// restartOtherRoles restarts one node of each role but that of e.Killed, one after another.
func (e *examiner) restartOtherRoles(ctx context.Context) error {
	for _, role := range e.target.Roles {
		nodes := e.Topology.With(role.Name, e.Cluster.Nodes())
		if len(nodes) == 0 || role.Driver || slices.Contains(nodes, e.Killed) {
			continue
		}
		node := nodes[0]
		e.Guard.Logf("restarting %s of role %s …", node, role.Name)
		if err := e.restartNode(ctx, node, role); err != nil {
			return fmt.Errorf("restart %s of role %s: %w", node, role.Name, err)
		}
		e.Restarted = append(e.Restarted, node)
	}
	return nil
}

// restartNode returns when the node listens as it did before, and is healthy.
func (e *examiner) restartNode(ctx context.Context, node cluster.Node, role harness.Role) (err error) {
	listened := listening.OnAny(ctx, e.Cluster, node, e.target.Ports)
	if stopper, ok := cluster.As[cluster.Stopper](e.Cluster); ok && role.Dependency {
		_, err = stopper.Stop(ctx, node, gracefulStop)
	}
	if !role.Dependency || errors.Is(err, errors.ErrUnsupported) {
		err = e.Cluster.Kill(ctx, node)
	}
	if err = cmp.Or(err, e.Cluster.Start(ctx, node)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, e.RecoveryTimeout)
	defer cancel()
	if listened {
		err = listening.Await(ctx, e.Cluster, node, e.target.Ports)
	}
	if err != nil || role.Health == nil {
		return err
	}
	for {
		err = e.Health(node)(ctx)
		if err == nil || !concurrently.Rest(ctx, listening.Probe) {
			return err
		}
	}
}
