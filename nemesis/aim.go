package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

// aim chooses the victims of a fault, or returns why there are none.
func (p *player) aim(ctx context.Context, f *fault) error {
	if err := p.beginRoll(*f); err != nil {
		return err
	}
	if f.family.row().Empties && p.isCatchingUp() {
		return errCatchingUp
	}
	order := p.present(f.order)
	if f.shape.rolls && len(order) == 0 {
		return errors.New("the node has left the cluster")
	}
	if members := len(p.peers(*f)); !f.scope.fits(f.shape, p.stage.Cluster.Nodes()) {
		return fmt.Errorf("%s needs at least %d nodes, but the cluster has %d", f.shape.Name, f.shape.AtLeast, members)
	}
	if f.timing.Hold > 0 {
		f.found = p.found
	} else if f.part == cases.Mixed && p.stage.Leader == nil {
		f.found = p.onlyWriter()
	}
	switch {
	case f.pinned:
	case (f.shape.Leader || f.shape.Follower) && f.unaimed:
		f.shape, f.found = f.shape.atRandom(), ""
	case (f.shape.Leader || f.shape.Follower) && f.found != "":
		order = f.shape.place(f.found, order)
	case (f.shape.Leader || f.shape.Follower) && p.stage.Leader == nil:
		f.shape, f.leaderless = f.shape.atRandom(), true
	case f.shape.Leader || f.shape.Follower:
		var err error
		if f.leader, err = p.leaderFor(ctx, *f); err != nil {
			return err
		}
		if f.part == cases.Follower && slices.Contains(order, p.lastLeader) {
			// The leader that the previous case has deposed may still be catching up, unlike an ordinary follower.
			order = append(without(order, []cluster.Node{p.lastLeader}), p.lastLeader)
		}
		p.lastLeader = f.leader
		order = f.shape.place(f.leader, order)
	case f.shape.writer:
		order = slices.Insert(without(order, []cluster.Node{f.sighting.node}), 0, f.sighting.node)
	case f.family.row().ChangesVersion && len(f.order) > 0:
		due, err := p.stage.Versions.Due(p.topology.Tested(order))
		if err != nil {
			return err
		}
		order = due
	case f.shape.members != nil && f.moment == noMoment: // rooms: who leads decides what they do to a system
		f.leader = p.leaderNow(ctx)
	}
	if f.shape.atSite && f.shape.Name == sites.FailedCall && !f.sighting.stopped.site.Kind.IsFile() {
		return fmt.Errorf("only a call on a file can fail, and %s was %s", f.sighting.node, f.sighting.line)
	}
	f.hit = f.scope.choose(f.shape, order)
	if err := f.spareDependencies(p.topology); err != nil {
		return err
	}
	f.victimRole = p.topology.RoleOf(f.hit.Nodes)
	f.classify(cmp.Or(f.leader, f.found))
	if f.family.row().MovesLeader {
		if err := p.aimTransfer(ctx, f); err != nil {
			return err
		}
	}
	return p.narrow(f)
}

// peers returns the members among which the fault chooses.
func (p *player) peers(f fault) []cluster.Node {
	if f.scope.nodes == nil {
		return p.stage.Cluster.Nodes()
	}
	return p.present(f.scope.nodes)
}

// place returns the order with the leader where the shape expects it.
func (s Shape) place(leader cluster.Node, order []cluster.Node) []cluster.Node {
	order = without(order, []cluster.Node{leader})
	if s.Follower {
		return append(order, leader)
	}
	return slices.Insert(order, 0, leader)
}

// narrow keeps the victims that can be hit, or returns why there are none.
func (p *player) narrow(f *fault) error {
	nodes := p.stage.Cluster.Nodes()
	for _, node := range f.hit.Nodes {
		if !slices.Contains(nodes, node) {
			return fmt.Errorf("%s chose %q, which is not in the cluster", f.shape.Name, node)
		}
	}
	if f.family.On == history.OnMembers {
		return p.allows(*f)
	}
	if f.family.On == history.OnLinks && len(f.hit.Links) == 0 || f.family.On != history.OnLinks && len(f.hit.Nodes) == 0 {
		return fmt.Errorf("%s chose no nodes or links", f.shape.Name)
	}
	if f.family.On != history.OnNodes {
		return nil
	}
	free, err := p.free(*f)
	if err == nil {
		f.hit.Nodes = free
	}
	return err
}

// suffers says what a fault in force has done to a node that runs, so that this one must not hit it;
// empty if nothing. A disk has one trouble at a time: the next would take its place.
func (p *player) suffers(node cluster.Node, f fault) string {
	for _, other := range p.others(0) {
		switch {
		case !slices.Contains(other.hit.Nodes, node):
		case other.family.row().Graceful:
			return "is being stopped"
		case other.processes != "":
			return "already has a fault on its process " + other.processes
		case f.family.troublesDisks() && other.family.troublesDisks():
			return "already has a disk fault (" + other.family.Name + ")"
		}
	}
	return ""
}

// free returns those of the victims that the fault can hit, or an error if there is none. The
// others are down or paused by another fault, wholly or in part, or have exited.
func (p *player) free(f fault) (free []cluster.Node, err error) {
	var states []string
	for _, node := range f.hit.Nodes {
		state, suffers := p.stage.Cluster.State(node), p.suffers(node, f)
		switch {
		case state == cluster.Paused && f.ordered && f.family.row().Crashes() && f.processes == "":
			free = append(free, node)
		case state != cluster.Running:
			states = append(states, describeState(node, state))
		case suffers != "":
			states = append(states, node+" "+suffers)
		default:
			free = append(free, node)
		}
	}
	if f.ordered && len(states) > 0 {
		return nil, errors.New(strings.Join(states, ", "))
	}
	if len(free) == 0 {
		return nil, errors.New("no node is available for this fault: " + strings.Join(states, ", "))
	}
	return free, nil
}
