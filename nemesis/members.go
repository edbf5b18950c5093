package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// The shapes of members that are not mere choices of who leaves.
const (
	grow    = "grow"
	shrink  = "shrink"
	replace = "replace"
	renew   = "renew"
)

// The shapes of members that request two changes at once. Their victims leave, and the other changes are joins.
const (
	growTwo   = "grow-two"
	shrinkTwo = "shrink-two"
	swap      = "swap"
)

// The shapes of members that request a change only once.
const (
	tryGrow   = "try-grow"
	tryShrink = "try-shrink"
)

// isAttempt reports whether the fault requests a change only once.
func isAttempt(f fault) bool {
	return (f.shape.Name == tryGrow || f.shape.Name == tryShrink) && len(f.hit.Nodes) <= 1
}

// concurrentJoins returns how many nodes join in a fault that requests two changes at once, and
// whether it is such a fault.
func concurrentJoins(f fault) (joins int, concurrent bool) {
	return 2 - len(f.hit.Nodes), slices.Contains([]string{growTwo, shrinkTwo, swap}, f.shape.Name) && len(f.hit.Nodes) <= 2
}

// fewestMembers is how many shrinking leaves: without one of them, there still is a majority.
const fewestMembers = 3

// mostAdded is by how many nodes a cluster may grow.
const mostAdded = 2

// members has nodes join and leave. What was changed stays so.
var members = implement(family.Members, Family{
	Doc: "add and remove cluster members, if the target supports it",
	Shapes: []Shape{
		{Name: grow, Doc: "add a node, up to two more than the initial cluster size", Weight: 2, Choose: func([]cluster.Node) Victims { return Victims{} }},
		{Name: shrink, Doc: "remove a node, as long as at least three remain", Choose: first},
		{Name: "leader", Doc: "remove the leader and add a new node", Leader: true, AtLeast: 2, Choose: first},
		{Name: replace, Doc: "kill a node permanently, remove it and add a new node", AtLeast: 3, Choose: first},
		{Name: renew, Doc: "replace every node with a new one, one at a time", Choose: func(order []cluster.Node) Victims { return Victims{Nodes: order} }},
		{Name: growTwo, Doc: "add two nodes concurrently; only if named", byName: true, Choose: func([]cluster.Node) Victims { return Victims{} }},
		{Name: shrinkTwo, Doc: "remove two nodes concurrently, as long as at least three remain; only if named", byName: true, AtLeast: 2,
			Choose: func(order []cluster.Node) Victims { return Victims{Nodes: order[:2]} }},
		{Name: swap, Doc: "add one node and remove another concurrently; only if named", byName: true, AtLeast: 2, Choose: first},
		{Name: tryGrow, Doc: "add a node, without retrying during the faults; only if named", byName: true, Choose: func([]cluster.Node) Victims { return Victims{} }},
		{Name: tryShrink, Doc: "remove a node, without retrying during the faults; only if named", byName: true, AtLeast: 3, Choose: first},
	},
})

// allows returns nil, or why the members must not change so.
func (p *player) allows(f fault) error {
	joins, concurrent := concurrentJoins(f)
	initial := len(p.founders)
	if f.scope.nodes != nil {
		initial = len(among(p.founders, f.scope.nodes))
	}
	switch count := len(p.peers(f)); {
	case p.changing:
		return errors.New("another membership change is in progress")
	case isAttempt(f) && p.stage.Attempt == nil:
		return errors.New("the stage does not support single attempts at membership changes")
	case isAttempt(f) && len(f.hit.Nodes) > 0:
		return nil // the stage knows which members are sure to stay
	case concurrent && p.stage.Change == nil:
		return errors.New("the stage does not support concurrent membership changes")
	case concurrent && joins > p.spares:
		return errors.New("too few spare nodes are left to add")
	case concurrent && (joins == 0 && count-2 < fewestMembers || joins == 2 && count+2 > initial+mostAdded):
		return fmt.Errorf("the cluster has %d members", count)
	case concurrent:
		return nil
	case f.shape.Name == shrink && count <= fewestMembers:
		return fmt.Errorf("the cluster has only %d members", count)
	case count == 1 && len(f.hit.Nodes) > 0 && f.shape.Name != renew:
		return fmt.Errorf("%s is the only member", f.hit.Nodes[0])
	case (f.shape.Name == grow || f.shape.Name == tryGrow) && count >= initial+mostAdded:
		return fmt.Errorf("the cluster already has %d members", count)
	case f.shape.Name != shrink && p.spares == 0:
		return errors.New("no spare node is left to add")
	}
	return nil
}

// change has the fault's nodes leave, and others join, one after the other. The end of the faults
// phase ends it between two of them.
func (p *player) change(ctx context.Context, f fault) (note string, err error) {
	if joins, concurrent := concurrentJoins(f); concurrent {
		return p.changeConcurrently(ctx, joins, f.hit.Nodes)
	}
	if isAttempt(f) {
		return p.attempt(ctx, f.hit.Nodes)
	}
	var done []string
	join := func() error {
		node, err := p.stage.Join(ctx)
		if !errors.Is(err, errors.ErrUnsupported) { // it has joined, or may have
			p.spares--
		}
		if err == nil {
			done = append(done, node+" joined")
		}
		return err
	}
	leave := func(node cluster.Node) error {
		err := p.stage.Leave(ctx, node)
		if err == nil {
			done = append(done, node+" left")
		}
		return err
	}
	if f.shape.Name == grow {
		err = join()
	}
	for _, node := range f.hit.Nodes {
		if err != nil || time.Since(p.began) >= p.stage.Duration {
			break
		}
		switch f.shape.Name {
		case renew:
			if err = join(); err == nil {
				err = leave(node)
			}
		case shrink:
			err = leave(node)
		default:
			if f.shape.Name == replace {
				err = p.removeDead(ctx, node, leave)
			} else {
				err = leave(node)
			}
			if err == nil {
				err = join()
			}
		}
	}
	switch {
	case len(done) > 0 && errors.Is(err, errors.ErrUnsupported):
		err = nil // no more than that was possible
	case len(done) == 0 && err == nil:
		err = fmt.Errorf("the fault phase has ended: %w", errors.ErrUnsupported)
	}
	return strings.Join(done, ", "), err
}

// changeConcurrently requests all the changes at once.
func (p *player) changeConcurrently(ctx context.Context, joins int, leaving []cluster.Node) (note string, err error) {
	joining, err := p.stage.Change(ctx, joins, leaving)
	p.spares -= len(joining)
	if err != nil {
		return "", err
	}
	done := xslices.Map(joining, func(node cluster.Node) string { return node + " joined" })
	for _, node := range leaving {
		done = append(done, node+" left")
	}
	return strings.Join(done, ", "), nil
}

// attempt requests once that the victim leave or, if there is none, that a node join.
func (p *player) attempt(ctx context.Context, victims []cluster.Node) (note string, err error) {
	leaving, verb := "", "joined"
	if len(victims) > 0 {
		leaving, verb = victims[0], "left"
	}
	node, agreed, err := p.stage.Attempt(ctx, leaving)
	if leaving == "" && node != "" {
		p.spares--
	}
	if err != nil {
		return "", err
	}
	if !agreed {
		verb = "may have " + verb
	}
	return node + " " + verb, nil
}

// removeDead kills a node and has it leave. One that cannot be removed is a member still, and runs
// again.
func (p *player) removeDead(ctx context.Context, node cluster.Node, leave func(cluster.Node) error) error {
	if err := p.stage.Cluster.Kill(ctx, node); err != nil {
		return err
	}
	err := leave(node)
	if err != nil { // not by %w: the node was killed, so something was done
		err = join(fmt.Errorf("%s was killed but could not be removed: %v", node, err), runNode(ctx, p.stage.Cluster, node))
	}
	return err
}

// present are those of the nodes that are members now.
func (p *player) present(nodes []cluster.Node) []cluster.Node {
	members := p.stage.Cluster.Nodes()
	return slices.DeleteFunc(slices.Clone(nodes), func(node cluster.Node) bool { return !slices.Contains(members, node) })
}
