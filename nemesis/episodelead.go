package nemesis

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
)

// This file has the elections that episodes cause. They use only partitions, because a restart may cure a replica.

const (
	// promotionTries limits the attempts to make one node the leader. Some nodes never lead.
	promotionTries = 2
	// mostPromotions limits the nodes that one episode tries that for.
	mostPromotions = 5
	// fewestVoters is the smallest cluster that can replace its leader.
	fewestVoters = 3
)

// validateElections returns why the director cannot cause an election, or nil.
func (d *director) validateElections() error {
	switch {
	case d.stage.Leader == nil:
		return errors.New("the target does not say which node leads")
	case len(d.nodes()) < fewestVoters:
		return errors.New("the cluster is too small for an election")
	case d.stuck && d.failover == 0:
		return errors.New("no node has taken over from a leader")
	case d.refused(injection{family: &partition, optional: true}):
		return errors.New("the world cannot inject partitions")
	}
	return nil
}

// cut starts a partition that resets its connections, so that they are usable as soon as it is healed.
func (d *director) cut(ctx context.Context, shape Shape, order []cluster.Node, leader cluster.Node) (number int, err error) {
	f := d.draw(resettingCut(), shape, order)
	f.leader = leader
	return d.start(ctx, f)
}

// isolate cuts the leader off.
func (d *director) isolate(ctx context.Context, leader cluster.Node) (number int, err error) {
	shape := partition.Shapes[slices.IndexFunc(partition.Shapes, func(s Shape) bool { return s.Leader })]
	return d.cut(ctx, shape, shape.place(leader, d.nodes()), leader)
}

// cutLinks cuts some links, if there are any.
func (d *director) cutLinks(ctx context.Context, name string, links []cluster.Link) (number int, err error) {
	if len(links) == 0 {
		return 0, nil
	}
	shape := Shape{Name: name, Choose: func([]cluster.Node) Victims { return Victims{Links: links} }}
	return d.cut(ctx, shape, d.nodes(), "")
}

// causeElection cuts the leader off until another node leads, and returns that one.
func (d *director) causeElection(ctx context.Context) (cluster.Node, error) {
	if err := d.validateElections(); err != nil {
		return "", err
	}
	old, err := d.awaitAnyLeader(ctx)
	if err != nil {
		return "", err
	}
	d.part.Purpose = episode.Prelude
	isolation, err := d.isolate(ctx, old)
	if err != nil {
		return "", err
	}
	defer d.finish(ctx, isolation)
	d.give(cue.Light)
	d.give(cue.Poll, without(d.nodes(), []cluster.Node{old})...)
	defer d.give(cue.Full)
	began := time.Now()
	leader, err := d.awaitLeaderBesides(ctx, old, d.usualFailover()/20)
	if err != nil {
		d.stuck = true
	} else {
		d.failover = max(d.failover, time.Since(began))
	}
	return leader, err
}

// readReplicas makes each unread victim the leader, and has the data read through it.
func (d *director) readReplicas(ctx context.Context) {
	unread := d.present(d.unread)
	if d.lacksVictim && d.stage.Leader != nil && d.keeps(ctx, episode.Promotions) { // An election may be all that the violation needs.
		leader := d.leaderBesides(ctx, "")
		if followers := without(d.nodes(), []cluster.Node{leader}); len(without(unread, []cluster.Node{leader})) == 0 {
			unread = append(unread, followers[:min(1, len(followers))]...)
		}
	}
	d.unread, d.lacksVictim = nil, false
	var failed []cluster.Node
	for i, node := range unread {
		if i >= mostPromotions || !d.readReplica(ctx, node) {
			failed = append(failed, node)
		}
	}
	if len(failed) > 0 {
		d.give(cue.Unread, failed...)
	}
}

func (d *director) readReplica(ctx context.Context, node cluster.Node) (read bool) {
	if d.validateElections() != nil { // It may lead without one.
		return d.stage.Leader != nil && d.awaitService(ctx) && d.readIfLeading(ctx, node, "")
	}
	for range promotionTries {
		leader, err := d.awaitServingLeader(ctx)
		if err != nil {
			return false
		}
		if leader == node {
			d.give(cue.Read, node)
			return true
		}
		if d.promote(ctx, node, leader) {
			return true
		}
	}
	return false
}

// awaitServingLeader returns the leader that a promotion has to replace, or why none can begin.
func (d *director) awaitServingLeader(ctx context.Context) (cluster.Node, error) {
	if err := d.validateElections(); err != nil {
		return "", err
	}
	if !d.awaitService(ctx) {
		return "", errUnrecovered
	}
	return d.awaitAnyLeader(ctx)
}

// promote tries to replace the leader by a node, and has the data read if that succeeds.
//
// It first leaves the leader only a bare quorum that includes the node. An acknowledged update then shows that the node has
// caught up, and that those outside the quorum are behind it. Then it cuts the leader off, and leaves the other nodes only
// their links to the node, so that none of them can collect a majority of the votes.
func (d *director) promote(ctx context.Context, node, leader cluster.Node) (read bool) {
	d.part.Purpose = episode.Promotions
	if !d.keeps(ctx, episode.Promotions) {
		return false
	}
	nodes := d.nodes()
	others := shuffled(d.random, without(nodes, []cluster.Node{node, leader}))
	outside := others[majority(nodes)-2:] // The leader and the node are part of the quorum.
	narrowing, err := d.cutLinks(ctx, "bare-quorum", between([]cluster.Node{leader}, outside))
	defer d.finish(ctx, narrowing)
	if err != nil || !d.awaitUpdate(ctx, nil, false) {
		return false
	}
	if leader != d.leaderBesides(ctx, "") { // The node was too far behind to keep the leader in office.
		return d.readIfLeading(ctx, node, leader)
	}
	star, err := d.cutLinks(ctx, "star", isolated(others).Links)
	defer d.finish(ctx, star)
	if err != nil {
		return false
	}
	isolation, err := d.isolate(ctx, leader)
	defer d.finish(ctx, isolation)
	if err != nil {
		return false
	}
	d.give(cue.Poll, node) // It has stored the last update, but may not know that this is committed.
	return d.awaitUpdate(ctx, []cluster.Node{leader}, true) && d.readIfLeading(ctx, node, leader)
}

func (d *director) readIfLeading(ctx context.Context, node, old cluster.Node) bool {
	if d.leaderBesides(ctx, old) != node {
		return false
	}
	d.give(cue.Read, node)
	return true
}
