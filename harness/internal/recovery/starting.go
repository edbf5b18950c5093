package recovery

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/listening"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
)

// stillStarting returns those of the nodes that a fault has restarted and that do not listen on any
// of their ports yet.
func (w *Waiter) stillStarting(ctx context.Context, nodes []cluster.Node) []cluster.Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(node cluster.Node) bool {
		if w.Load.Situation.Restarted(node) == 0 || w.Load.Members.State(node) != cluster.Running {
			return true
		}
		return listening.OnAny(ctx, w.Load.Members, node, w.Ports)
	})
}

// WatchRestarts records when restarted nodes listen, while the cluster does not serve. An outage counts only from then.
func (w *Waiter) WatchRestarts(ctx context.Context) {
	pause := startingProbe
	if bound := w.Limits.Claim.Bound(guarantee.LongFault); bound > 0 {
		const probesPerBound = 10
		pause = min(pause, max(bound/probesPerBound, listening.Probe))
	}
	noted := map[cluster.Node]time.Duration{}
	for concurrently.Sleep(ctx, pause) {
		now := w.Load.Recorder.Now()
		if !w.Load.Recovery(now-pause).Waits && !w.Load.KeysFail() {
			continue
		}
		for _, node := range w.Load.Members.Nodes() {
			restarted := w.Load.Situation.Restarted(node)
			silent := restarted > noted[node] && now-restarted >= pause && !w.Load.AnsweredSince(node, restarted)
			if silent && w.Load.Members.State(node) == cluster.Running && listening.OnAny(ctx, w.Load.Members, node, w.Ports) && ctx.Err() == nil {
				noted[node] = now
				w.Load.Recorder.Event(history.Event{Type: history.Listens, Nodes: []cluster.Node{node}})
			}
		}
	}
}
