package nemesis

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/family"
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
	return hit.count(ctx, history.Exits, func(ctx context.Context, node cluster.Node) (string, bool, error) {
		status, err := stopper.Stop(ctx, node, stopTimeout)
		switch {
		case err != nil:
			return "", false, err
		case status == "":
			return "did not exit and was killed", false, nil
		}
		return "ended with " + status, true, nil
	})
}
