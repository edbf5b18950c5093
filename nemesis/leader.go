package nemesis

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

const (
	// leaderBound limits the wait for a leader, as does half the fault's length. An election is often
	// under way when a fault begins, because the last one has just been healed.
	leaderBound = time.Second
	// leaderGlance limits a single query.
	leaderGlance = 200 * time.Millisecond
	// leaderPoll is the pause between two queries.
	leaderPoll = 50 * time.Millisecond
)

// leaderNow returns the leader, or "" if one query finds none. The end of ctx does not stop the query.
func (p *player) leaderNow(ctx context.Context) cluster.Node {
	return p.queryLeader(context.WithoutCancel(ctx))
}

// queryLeader is like leaderNow, but ends with ctx.
func (p *player) queryLeader(ctx context.Context) cluster.Node {
	if p.stage.Leader == nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, max(leaderGlance, p.stage.LeaderTimeout))
	defer cancel()
	leader, err := p.stage.Leader(ctx)
	if err != nil {
		return ""
	}
	return leader
}

// awaitLeader returns the leader, or an error if there is none in time.
func (p *player) awaitLeader(ctx context.Context, f fault) (leader cluster.Node, err error) {
	bound := max(min(leaderBound, (f.end-f.begin)/2), p.stage.LeaderTimeout)
	asking, cancel := context.WithTimeout(ctx, bound)
	defer cancel()
	first, cancelFirst := context.WithTimeout(ctx, max(bound, leaderGlance)) // a fault may be shorter than one query
	defer cancelFirst()
	for query := first; ; query = asking {
		leader, failed := p.leaderAmong(query, f)
		if failed == nil {
			if !slices.Contains(p.stage.Cluster.Nodes(), leader) {
				return "", fmt.Errorf("no leader: the reported leader %q is not in the cluster", leader)
			}
			return leader, nil
		}
		if err == nil || asking.Err() == nil { // prefer an error that is not our own timeout
			err = fmt.Errorf("no leader was found in time: %w", failed)
		}
		if !concurrently.Sleep(asking, leaderPoll) {
			return "", err
		}
	}
}

// leaderAmong asks for a leader in the fault's scope.
func (p *player) leaderAmong(ctx context.Context, f fault) (cluster.Node, error) {
	if f.scope.nodes == nil || p.stage.Leaders == nil {
		return p.stage.Leader(ctx)
	}
	leaders, err := p.stage.Leaders(ctx)
	if own := among(among(f.order, f.scope.nodes), leaders); len(own) > 0 {
		return own[0], nil
	}
	return "", cmp.Or(err, fmt.Errorf("none of %s leads", strings.Join(p.peers(f), " ")))
}
