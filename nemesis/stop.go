package nemesis

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/node/stopsignal"
)

// stopTimeout is how long a node may take to exit unless its program has a grace period. It is the default of docker stop.
const stopTimeout = 10 * time.Second

// stop shuts nodes down gracefully, and restarts them on the same data.
var stop = implement(family.Stop, Family{
	Doc:    "stop nodes with their stop signal, kill those that outlast their grace period (by default SIGTERM and 10 s), and restart them later",
	action: "stop and later restart",
	Shapes: append(Roles(), rolling),
	Inject: stopNodes,
	Heal:   restart,
})

func stopNodes(ctx context.Context, hit Hit) (note string, err error) {
	stopper, ok := cluster.As[cluster.Stopper](hit.Cluster)
	if !ok {
		return "", fmt.Errorf("the world cannot stop a node gracefully: %w", errors.ErrUnsupported)
	}
	var unsignaled atomic.Int64
	note, err = hit.count(ctx, history.Exits, func(ctx context.Context, node cluster.Node) (string, bool, error) {
		status, err := stopper.Stop(ctx, node, stopTimeout)
		if err != nil {
			return "", false, err
		}
		outcome := "ended with " + status
		if status == "" {
			outcome = "did not exit and was killed"
		}
		if clause := unforwarded(hit.Cluster, node); clause != "" {
			unsignaled.Add(1)
			outcome += ", and " + clause
		}
		return outcome, status != "", nil
	})
	if n := unsignaled.Load(); n > 0 {
		hit.counts[marks.Unsignaled] = n
	}
	return note, err
}

// unforwarded returns a clause that says which of a node's processes did not get the signal of its latest stop, or "".
func unforwarded(c cluster.Cluster, node cluster.Node) string {
	const longestClause = 160
	if reporter, ok := cluster.As[stopsignal.Reporter](c); ok {
		return oneline.Escape(reporter.Unforwarded(node), longestClause)
	}
	return ""
}
