package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

const (
	// shortestMeasured is the least length of a measuring fault, in which an outage of only some keys can show.
	shortestMeasured = 300 * time.Millisecond
	// writersWindow is how recently a node must have acknowledged an update to count as accepting them.
	writersWindow = 300 * time.Millisecond
)

// measure injects a fault until the other nodes have taken over, and then waits until the cluster serves as it did before.
// It records how long each took.
func (p *player) measure(ctx context.Context, f fault) {
	if p.stage.Updated == nil || p.stage.AwaitsFailover == nil || p.stage.Serves == nil {
		p.skip(f, errors.New("the stage does not report the clients' progress"))
		return
	}
	if f.turn && (p.stage.Leader != nil || p.found != "") || !concurrently.Sleep(ctx, time.Until(p.rested)) {
		return
	}
	if p.stage.Leader == nil && f.timing.Search > 0 && !f.turn {
		p.found = p.searchLeader(ctx)
	}
	oneWriter := len(p.stage.Updated(writersWindow)) == 1
	serving := xslices.Filter(p.stage.Cluster.Nodes(), func(node cluster.Node) bool { return p.stage.Serves(node, slowestUpdate) })
	f.begin = time.Since(p.began)
	f.end = f.begin + f.timing.Hold
	p.inject(ctx, f)
	p.awaitActions()
	f, injected := p.inForce[f.number]
	if !injected {
		return
	}
	survivable := pacing.Survivable(len(p.peers(f))-1, f.event(history.Inject)) // a strict majority remains
	held := p.awaitRecorded(ctx, f, history.ForFailover, f.timing.Hold, func(waited time.Duration) bool {
		return waited >= shortestMeasured && (!survivable || p.othersUpdated(f.hit.Nodes, waited/2) && !p.stage.AwaitsFailover(f.number))
	})
	p.heal(ctx, f.number)
	p.awaitActions()
	healed := time.Now()
	recovery := p.awaitRecorded(ctx, f, history.ForService, f.timing.Rest, func(waited time.Duration) bool {
		silent := slices.ContainsFunc(serving, func(node cluster.Node) bool { return !p.stage.Serves(node, waited) })
		deposedWrites := oneWriter && len(p.stage.Updated(writersWindow)) > 1
		return !silent && !deposedWrites && p.othersUpdated(nil, waited)
	})
	p.rested = healed.Add(max(held/2, recovery*5/4)) // Clients cannot see whether the replicas are ready for another failover.
}

// playClockCase keeps a clock wrong for a fixed time once the cluster has rested, and then lets the clients see the result.
func (p *player) playClockCase(ctx context.Context, f fault) {
	const aftermath = 400 * time.Millisecond
	if !concurrently.Sleep(ctx, time.Until(p.rested)) {
		return
	}
	f.begin = time.Since(p.began)
	f.end = f.begin + f.timing.Clock
	p.inject(ctx, f)
	p.awaitActions()
	if _, injected := p.inForce[f.number]; !injected {
		return
	}
	concurrently.Sleep(ctx, f.timing.Clock)
	p.heal(ctx, f.number)
	p.awaitActions()
	concurrently.Sleep(ctx, aftermath)
}

// awaitRecorded is like await, and records the wait as an event.
func (p *player) awaitRecorded(ctx context.Context, f fault, cause string, limit time.Duration, done func(time.Duration) bool) time.Duration {
	took, ok := await(ctx, limit, done)
	event := history.Event{Type: history.Waited, Fault: f.number, Case: f.part, Mode: string(history.Heal), Detail: cause, Took: took}
	if !ok {
		event.Reason = fmt.Sprintf("no %s within %v", cause, limit)
	}
	p.stage.Record(event)
	return took
}
