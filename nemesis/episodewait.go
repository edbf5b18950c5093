package nemesis

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// conditionPoll is the shortest pause between two tests of what the clients have seen.
const conditionPoll = 10 * time.Millisecond

// isOver reports whether the faults phase has ended.
func (d *director) isOver(ctx context.Context) bool {
	return ctx.Err() != nil || d.panicked != "" || d.now() >= d.stage.Duration
}

// rest lets the player go on for a while. It returns false if the phase ends first.
func (d *director) rest(ctx context.Context, length time.Duration) bool {
	due := false
	d.insert(step{at: min(d.now()+length, d.stage.Duration), call: func() { due = true }})
	for !due && d.panicked == "" && d.next(ctx, nil) {
	}
	return !d.isOver(ctx)
}

// until waits for a condition, and reports whether that has held within the limit.
func (d *director) until(ctx context.Context, limit time.Duration, done func(waited time.Duration) bool) bool {
	return d.poll(ctx, limit, conditionPoll, done)
}

// poll is like until, with a pause between two tests. The pause grows in a long wait.
func (d *director) poll(ctx context.Context, limit, pause time.Duration, done func(waited time.Duration) bool) bool {
	for began := time.Now(); !done(time.Since(began)); {
		if waited := time.Since(began); waited >= limit || !d.rest(ctx, max(pause, waited/50)) {
			return false
		}
	}
	return true
}

// failoverLimit returns how long to wait for other nodes to take over.
func (d *director) failoverLimit() time.Duration {
	const slack = 4 // Some elections need several rounds.
	if d.failover == 0 && !d.stuck {
		return firstFailoverLimit
	}
	return max(slack*d.failover, usualFailover*slack)
}

// awaitService reports whether the system serves again in time.
func (d *director) awaitService(ctx context.Context) bool {
	return d.until(ctx, serviceLimit, d.servesAgain)
}

// servesAgain reports whether, since the last fault, an update is acknowledged and each node serves that did at first.
func (d *director) servesAgain(time.Duration) bool {
	calm := time.Since(d.calm)
	isSilent := func(node cluster.Node) bool { return !d.stage.Serves(node, calm) }
	return d.othersUpdated(nil, calm) && !slices.ContainsFunc(d.present(d.serving), isSilent)
}

// awaitUpdate reports whether a node that is not away acknowledges a new update. If the leader is away, the time that
// this takes is that of a failover.
func (d *director) awaitUpdate(ctx context.Context, away []cluster.Node, leaderIsAway bool) bool {
	began := time.Now()
	updated := d.until(ctx, d.failoverLimit(), func(waited time.Duration) bool { return d.othersUpdated(away, waited) })
	if !updated {
		d.stuck = true
	} else if leaderIsAway {
		d.failover = max(d.failover, time.Since(began))
	}
	return updated
}

// awaitAnyLeader returns the leader, or "" for a system that never names one.
func (d *director) awaitAnyLeader(ctx context.Context) (cluster.Node, error) {
	if d.stage.Leader == nil {
		return "", nil
	}
	return d.awaitLeaderBesides(ctx, "", leaderPoll)
}

// awaitLeaderBesides returns a running leader that is not the given node.
func (d *director) awaitLeaderBesides(ctx context.Context, old cluster.Node, pause time.Duration) (leader cluster.Node, err error) {
	found := d.poll(ctx, d.failoverLimit(), pause, func(time.Duration) bool {
		leader = d.leaderBesides(ctx, old)
		return leader != ""
	})
	if !found {
		return "", errors.New("no leader was found in time")
	}
	return leader, nil
}

// leaderBesides asks once for a running leader that is not the given node, which may not know yet that it is deposed.
func (d *director) leaderBesides(ctx context.Context, old cluster.Node) cluster.Node {
	var leaders []cluster.Node
	if old == "" && d.group == nil || d.stage.Leaders == nil {
		leaders = append(leaders, d.queryLeader(ctx))
	} else {
		ctx, cancel := context.WithTimeout(ctx, max(leaderGlance, d.stage.LeaderTimeout))
		defer cancel()
		leaders, _ = d.stage.Leaders(ctx) // Errors are normal during an election.
	}
	for _, leader := range among(leaders, d.nodes()) {
		if leader != old && d.stage.Cluster.State(leader) == cluster.Running {
			return leader
		}
	}
	return ""
}
