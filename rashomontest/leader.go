package rashomontest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// leaderships asks every running node whether it leads. It stops waiting a little before the deadline, because a node that
// hangs must not hide the others.
func (s System) leaderships(ctx context.Context, c cluster.Cluster) ([]harness.Leadership, error) {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)*8/10)
		defer cancel()
	}
	type answer struct {
		node  cluster.Node
		leads bool
		err   error
	}
	query := func(node cluster.Node) func(context.Context, string) (bool, error) {
		if r := s.roleOf(c, node); r.Leader != nil || r.Dependency {
			return r.Leader
		}
		return s.Leader
	}
	nodes := xslices.Filter(c.Nodes(), func(node cluster.Node) bool { return c.State(node) == cluster.Running && query(node) != nil })
	answers := make(chan answer, len(nodes))
	for _, node := range nodes {
		go func() {
			leads, err := query(node)(ctx, c.Address(node))
			answers <- answer{node, leads, err}
		}()
	}
	var leaders []cluster.Node
	var errs []error
	for range nodes {
		select {
		case a := <-answers:
			if a.err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", a.node, a.err))
			} else if a.leads {
				leaders = append(leaders, a.node)
			}
		case <-ctx.Done():
		}
	}
	if len(leaders) == 0 {
		return nil, errors.Join(append(errs, ctx.Err())...)
	}
	slices.Sort(leaders)
	return xslices.Map(leaders, func(node cluster.Node) harness.Leadership {
		if own := s.roleOf(c, node); own.Leader != nil {
			return harness.Leadership{Node: node, Shard: own.Name}
		}
		return harness.Leadership{Node: node}
	}), nil
}

func (s System) roleOf(c cluster.Cluster, node cluster.Node) Role {
	return xslices.Find(s.Roles, func(r Role) bool { return r.Name == c.Role(node) })
}

func (s System) hasLeader() bool {
	return s.Leader != nil || slices.ContainsFunc(s.Roles, func(r Role) bool { return r.Leader != nil })
}
