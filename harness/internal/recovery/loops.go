package recovery

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/supervise"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/listening"
)

// AwaitStable waits until no supervised node keeps exiting, and records those that still do after the recovery timeout. That
// timeout begins when the other nodes are up.
func (w *Waiter) AwaitStable(ctx context.Context, healed time.Duration, supervisor *supervise.Cluster) {
	for deadline := healed + w.Timeout(); len(supervisor.Loops()) > 0 && concurrently.Sleep(ctx, listening.Probe); {
		now := w.Load.Recorder.Now()
		loops := supervisor.Loops()
		otherStarts := slices.ContainsFunc(w.Load.Members.Nodes(), func(node cluster.Node) bool {
			return w.Nodes.isStarting(node) && !slices.ContainsFunc(loops, func(l supervise.Loop) bool { return l.Node == node })
		})
		if otherStarts && w.Limits.Requested.Recovery == 0 && now < healed+w.Limits.Start {
			deadline = now + w.Timeout()
		}
		s := shortfall{down: map[cluster.Node]error{}}
		for _, loop := range loops {
			exited := now - time.Since(loop.Exited)
			if exited > deadline {
				times := plural.Count(loop.Exits, "time")
				s.down[loop.Node] = fmt.Errorf("%w %s in a row, last with %s", errLoops, times, loop.Status)
			}
		}
		if len(s.down) == 0 {
			continue
		}
		others, _ := w.Nodes.down(ctx, nil, xslices.Map(loops, func(l supervise.Loop) cluster.Node { return l.Node }))
		maps.Copy(s.down, others)
		w.record(ctx, s, healed, "")
		for _, loop := range loops {
			supervisor.Abandon(loop.Node)
		}
		return
	}
}

var errLoops = errors.New("it has exited")
