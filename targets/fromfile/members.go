package fromfile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// members say how nodes join and leave.
type members struct {
	Role  string `json:"role,omitempty" jsonschema:"the role whose nodes join and leave; required if the file has roles"`
	Join  step   `json:"join" jsonschema:"step that adds {{.Member.Node}} to the cluster; sent to an existing member before the new node starts"`
	Leave step   `json:"leave" jsonschema:"step that removes {{.Member.Node}} from the cluster; sent to another member before the node is killed"`
	List  step   `json:"list" jsonschema:"step that lists the members: answer ok followed by their names or addresses; append =ID to each to set {{.Member.ID}} for leave"`
}

// join is harness.Target.Join. The node itself must say that it is a member: many a system lets
// nobody else join before.
func (s *system) join(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	if err := s.change(ctx, c, node, true, &s.Members.Join); err != nil {
		return err
	}
	if err := c.Start(ctx, node); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, memberTimeout(ctx))
	defer cancel()
	known, err := s.members(ctx, c, node)
	if err == nil && !slices.Contains(known, node) {
		err = fmt.Errorf("the member list on %s is still [%s]", node, strings.Join(known, " "))
	}
	return err
}

// leave is harness.Target.Leave.
func (s *system) leave(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	return s.change(ctx, c, node, false, &s.Members.Leave)
}

// memberPatience is with one member, as the next one may answer.
const memberPatience = time.Second

// memberTimeout grows with the time that the harness allows for the whole call.
func memberTimeout(ctx context.Context) time.Duration {
	const share = 5
	deadline, _ := ctx.Deadline()
	return max(memberPatience, time.Until(deadline)/share)
}

// change returns nil once another member than the node says that it is one, or is none.
func (s *system) change(ctx context.Context, c cluster.Cluster, node cluster.Node, wanted bool, how *step) error {
	var errs []error
	for _, at := range c.Nodes() {
		if at == node {
			continue
		}
		known, err := s.changeAt(ctx, c, at, node, wanted, how)
		switch {
		case err != nil:
			errs = append(errs, fmt.Errorf("%s: %w", at, err))
		case slices.Contains(known, node) == wanted:
			return nil
		default:
			return fmt.Errorf("the member list on %s is still [%s]", at, strings.Join(known, " "))
		}
	}
	return errors.Join(errs...)
}

// changeAt has one member make the change, unless that is done, and returns whom it knows then.
func (s *system) changeAt(ctx context.Context, c cluster.Cluster, at, node cluster.Node, wanted bool, how *step) ([]cluster.Node, error) {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout(ctx))
	defer cancel()
	known, ids, err := s.listed(ctx, c, at)
	if err != nil || slices.Contains(known, node) == wanted {
		return known, err
	}
	a := s.newAsker(c)
	defer a.close()
	q := s.question(c, at)
	q.Member = member{node, s.addresses()[node], ids[node]}
	if _, err := a.ask(ctx, how, q); err != nil {
		return nil, err
	}
	return s.members(ctx, c, at)
}

// members is harness.Target.Members.
func (s *system) members(ctx context.Context, c cluster.Cluster, node cluster.Node) ([]cluster.Node, error) {
	nodes, _, err := s.listed(ctx, c, node)
	return nodes, err
}

// listed returns the members, and their own IDs where the system has such, as the node believes.
func (s *system) listed(ctx context.Context, c cluster.Cluster, node cluster.Node) (nodes []cluster.Node, ids map[cluster.Node]string, err error) {
	a := s.newAsker(c)
	defer a.close()
	words, err := a.ask(ctx, &s.Members.List, s.question(c, node))
	if err != nil {
		return nil, nil, err
	}
	ids = map[cluster.Node]string{}
	for _, word := range words {
		name, id, _ := strings.Cut(word[strings.LastIndexByte(word, '/')+1:], "=") // of an URL, the address
		node := s.nodeAt(name)
		nodes, ids[node] = append(nodes, node), id
	}
	return nodes, ids, nil
}
