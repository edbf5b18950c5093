package nemesis

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
)

const (
	// minStall is the least time without updates that counts as a stall. It is below the usual election timeouts.
	minStall = 125 * time.Millisecond
	// safeStall is exceeded only for a very slow system, because a longer cut would often cause an election.
	safeStall = 350 * time.Millisecond
	// stallUpdates is how many updates in a row a healthy cluster must manage in the time that counts as a stall.
	stallUpdates = 8
	// maxTries limits how often a node is isolated to rule out chance.
	maxTries = 4
	// slowestUpdate limits the wait for one update.
	slowestUpdate = 5 * time.Second
	// retransmission is a little more than the time after which TCP first sends a lost segment again.
	retransmission = 250 * time.Millisecond
	// updatePoll is the pause between two looks at the clients' progress.
	updatePoll = 5 * time.Millisecond
)

// scheduleSearches adds a search for the leader before each case, if the system names none.
func (p *player) scheduleSearches(ctx context.Context, faults []fault) {
	if p.stage.Leader != nil {
		return
	}
	p.mayCut = slices.ContainsFunc(faults, func(f fault) bool {
		isPartition := f.family.Cuts && !f.family.row().Custom
		return isPartition && f.timing.Search >= time.Duration(len(p.founders))*retransmission
	})
	for _, f := range faults {
		if f.timing.Search > 0 && !f.timing.Measure {
			p.steps = append(p.steps, step{at: f.begin - f.timing.Search, call: func() {
				p.found = p.searchLeader(ctx)
				p.postponed = max(p.postponed, time.Since(p.began)-f.begin) // A slow search shortens the last faults, not this one.
			}})
		}
	}
	slices.SortStableFunc(p.steps, func(a, b step) int { return cmp.Compare(a.at, b.at) })
}

// searchLeader returns the one node that updates depend on, or "". That is the only node that acknowledges any, or else
// the only one whose isolation stalls the others. Nodes are isolated only if the schedule has partitions anyway,
// and leaves the time.
func (p *player) searchLeader(ctx context.Context) cluster.Node {
	if p.stage.Updated == nil || len(p.topology.Groups(p.founders)) > 1 { // Updates depend on a single database too.
		return ""
	}
	leader, contradictory := p.searchOnce(ctx)
	if contradictory { // An election may have been under way.
		leader, _ = p.searchOnce(ctx)
	}
	return leader
}

// searchOnce also reports whether its observations contradict each other.
func (p *player) searchOnce(ctx context.Context) (leader cluster.Node, contradictory bool) {
	stall := forever
	for range 2 { // The first time may include the end of an outage.
		began := time.Now()
		if !p.awaitSteadyUpdates(ctx) {
			return "", false
		}
		stall = min(stall, max(minStall, time.Since(began)))
	}
	if writers := p.stage.Updated(2 * stall); len(writers) == 1 {
		return writers[0], false
	}
	if !p.mayCut {
		return "", false
	}
	stall = min(stall, max(safeStall, stall/3))
	stalled := false
	// The others always stall without the leader, but may stall by chance without any node. One update clears a node.
	narrow := func(nodes []cluster.Node, atMost int) []cluster.Node {
		for try := 0; try < 2 || try < maxTries && len(nodes) > atMost; try++ {
			nodes = xslices.Filter(nodes, func(node cluster.Node) bool { return ctx.Err() == nil && p.stallsWithout(ctx, node, stall) })
			stalled = stalled || len(nodes) > 0
		}
		return nodes
	}
	nodes := p.stage.Cluster.Nodes()
	found := narrow(nodes, 1)
	switch {
	case len(found) > 1: // Updates need several nodes.
		return "", false
	case len(found) == 0:
		return "", stalled
	case len(narrow(without(nodes, found), 0)) > 0: // The search itself has deposed the leader.
		return "", true
	}
	return found[0], false
}

// awaitSteadyUpdates reports whether the cluster acknowledges several updates, one after another.
func (p *player) awaitSteadyUpdates(ctx context.Context) bool {
	for range stallUpdates {
		if !p.awaitUpdate(ctx, nil, slowestUpdate) {
			return false
		}
	}
	return true
}

// stallsWithout isolates a node until another one acknowledges an update, and reports whether none did within the limit.
func (p *player) stallsWithout(ctx context.Context, node cluster.Node, limit time.Duration) bool {
	victims := []cluster.Node{node}
	p.lastFault++
	f := fault{
		injection: injection{family: &partition}, number: p.lastFault, part: cases.Search,
		shape: Shape{Name: "one", Choose: alone}, order: append(victims, without(p.stage.Cluster.Nodes(), victims)...),
		mode: string(cluster.Silent), Effect: severed(cluster.Silent), begin: time.Since(p.began),
	}
	f.end = f.begin + limit
	p.inject(ctx, f)
	cut := time.Now()
	served := p.awaitUpdate(ctx, victims, limit)
	p.heal(ctx, f.number)
	concurrently.Sleep(ctx, retransmission+time.Since(cut))
	if !served { // Clients may have to reconnect.
		p.awaitSteadyUpdates(ctx)
	}
	return !served
}

// awaitUpdate reports whether a node other than the victims acknowledges a new update within the limit.
func (p *player) awaitUpdate(ctx context.Context, victims []cluster.Node, limit time.Duration) bool {
	_, ok := await(ctx, limit, func(waited time.Duration) bool { return p.othersUpdated(victims, waited) })
	return ok
}

func (p *player) othersUpdated(victims []cluster.Node, within time.Duration) bool {
	return len(without(p.stage.Updated(within), victims)) > 0
}

// await waits until done returns true, and reports whether that happened within the limit.
func await(ctx context.Context, limit time.Duration, done func(waited time.Duration) bool) (waited time.Duration, ok bool) {
	began := time.Now()
	for waited < limit && concurrently.Sleep(ctx, max(updatePoll, waited/100)) {
		waited = time.Since(began)
		if done(waited) {
			return waited, true
		}
	}
	return waited, false
}

// onlyWriter returns the one node that accepts updates. If none does at the moment, it returns the last leader that was found.
func (p *player) onlyWriter() cluster.Node {
	if p.found == "" || p.stage.Updated == nil {
		return ""
	}
	if writers := p.stage.Updated(writersWindow); len(writers) == 1 {
		p.found = writers[0]
	}
	return p.found
}
