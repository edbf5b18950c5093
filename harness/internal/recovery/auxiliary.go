package recovery

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// reopeningProbe is shorter than the usual time between two faults, so that a port is seen before the next kill closes it.
const reopeningProbe = 250 * time.Millisecond

// mayStayClosed reports whether a node that is down for this reason may have had its port only for being set up.
func (n *Nodes) mayStayClosed(node cluster.Node, why error) bool {
	return errors.Is(why, errClosed) && n.mayHaveSetUpPort(node)
}

// mayHaveSetUpPort reports whether a node that takes no requests of clients had a port before the faults, and no node of
// its role has opened one after a restart.
func (n *Nodes) mayHaveSetUpPort(node cluster.Node) bool {
	if n.Topology.Serves(node) || n.Health(node) != nil {
		return false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.before[node] && len(n.Topology.With(n.Topology.Roles[node], n.reopened)) == 0
}

// noteReopened notes that a node has passed its check after a restart.
func (n *Nodes) noteReopened(node cluster.Node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !slices.Contains(n.reopened, node) {
		n.reopened = append(n.reopened, node)
	}
}

// watchReopening looks for the first port that each auxiliary role under test opens after a restart, until stop is called.
func (n *Nodes) watchReopening(ctx context.Context) (stop func()) {
	unknown := func() []cluster.Node {
		return xslices.Filter(n.Topology.Tested(n.Load.Members.Nodes()), n.mayHaveSetUpPort)
	}
	if len(unknown()) == 0 {
		return func() {}
	}
	return concurrently.Start(ctx, func(ctx context.Context) {
		for len(unknown()) > 0 && concurrently.Sleep(ctx, reopeningProbe) {
			for _, node := range xslices.Filter(unknown(), n.isStarting) {
				if n.check(ctx, node) == nil {
					n.noteReopened(node)
				}
			}
		}
	})
}
