package description

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Membership has the requests that change and list a cluster's members. Each is sent to one member.
type Membership struct {
	// Role is the role whose nodes join and leave.
	Role        string
	Add, Remove MemberChange
	List        func(ctx context.Context, c cluster.Cluster, at cluster.Node) ([]Member, error)
}

// A MemberChange asks one node to add or remove a member.
type MemberChange func(ctx context.Context, c cluster.Cluster, at cluster.Node, member Member) error

// A Member is an entry in a list of members.
type Member struct {
	Node cluster.Node
	// ID is the system's own name for the node, if it has one.
	ID string
}

func (m Membership) addTo(target *harness.Target) {
	target.Join = m.join
	target.Leave = m.leave
	target.Members = m.members
	target.MembersRole = m.Role
}

// join is harness.Target.Join. The node itself must say that it is a member, because many systems let no other
// node join before that.
func (m Membership) join(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	if err := m.change(ctx, c, node, true, m.Add); err != nil {
		return err
	}
	if err := c.Start(ctx, node); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, memberTimeout(ctx))
	defer cancel()
	known, err := m.members(ctx, c, node)
	if err == nil && !slices.Contains(known, node) {
		err = unchanged(node, known)
	}
	return err
}

// leave is harness.Target.Leave.
func (m Membership) leave(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	return m.change(ctx, c, node, false, m.Remove)
}

// members is harness.Target.Members.
func (m Membership) members(ctx context.Context, c cluster.Cluster, at cluster.Node) ([]cluster.Node, error) {
	listed, err := m.List(ctx, c, at)
	return nodesOf(listed), err
}

func nodesOf(members []Member) []cluster.Node {
	return xslices.Map(members, func(m Member) cluster.Node { return m.Node })
}

func unchanged(at cluster.Node, known []cluster.Node) error {
	return fmt.Errorf("the member list on %s is still [%s]", at, strings.Join(known, " "))
}

// memberTimeout is how long one member may take, before the next is asked. It grows with the time for the whole call.
func memberTimeout(ctx context.Context) time.Duration {
	const share = 5
	deadline, _ := ctx.Deadline()
	return max(time.Second, time.Until(deadline)/share)
}

// change returns nil once another member lists the node if it is wanted, or else does not.
func (m Membership) change(ctx context.Context, c cluster.Cluster, node cluster.Node, wanted bool, send MemberChange) error {
	var errs []error
	for _, at := range c.Nodes() {
		if at == node {
			continue
		}
		known, err := m.changeAt(ctx, c, at, node, wanted, send)
		switch {
		case err != nil:
			errs = append(errs, fmt.Errorf("%s: %w", at, err))
		case slices.Contains(known, node) == wanted:
			return nil
		default:
			return unchanged(at, known)
		}
	}
	return errors.Join(errs...)
}

// changeAt has one member make the change, unless that is done, and returns its list afterwards.
func (m Membership) changeAt(ctx context.Context, c cluster.Cluster, at, node cluster.Node, wanted bool, send MemberChange) ([]cluster.Node, error) {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout(ctx))
	defer cancel()
	listed, err := m.List(ctx, c, at)
	if known := nodesOf(listed); err != nil || slices.Contains(known, node) == wanted {
		return known, err
	}
	id := xslices.Find(listed, func(m Member) bool { return m.Node == node }).ID
	if err := send(ctx, c, at, Member{node, id}); err != nil {
		return nil, err
	}
	return m.members(ctx, c, at)
}
