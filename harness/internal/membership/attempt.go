package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

const (
	maxOpenChanges   = 2 // whose outcome is unknown
	fewestSureToStay = 2 // members, however the open changes turn out
)

// Attempt implements harness.Stage.Attempt.
func (x *Changer) Attempt(ctx context.Context, leaving cluster.Node) (node cluster.Node, agreed bool, err error) {
	m := x.Members
	select {
	case x.turn <- struct{}{}:
		defer func() { <-x.turn }()
	default:
		return "", false, fmt.Errorf("another membership change is in progress: %w", errors.ErrUnsupported)
	}
	joins, leaves := 1, []cluster.Node(nil)
	if leaving != "" {
		joins, leaves = 0, []cluster.Node{leaving}
	}
	if err := m.allowsAttempt(leaving); err != nil {
		return "", false, fmt.Errorf("%w: %w", err, errors.ErrUnsupported)
	}
	changes, err := x.prepare(joins, leaves)
	if err != nil {
		return "", false, err
	}
	c := changes[0]
	c.asked, c.once = x.Recorder.Now(), true
	m.mu.Lock()
	m.open = append(m.open, c)
	m.mu.Unlock()
	if refusal := x.request(ctx, c); refusal != nil {
		return c.node, false, nil // The change stays open, which is the purpose of an attempt.
	}
	return c.node, true, x.agree(ctx, c, nil)
}

func (m *Cluster) allowsAttempt(leaving cluster.Node) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	staying := slices.DeleteFunc(m.changeable(m.members), func(node cluster.Node) bool {
		return slices.ContainsFunc(m.open, func(c change) bool { return c.node == node })
	})
	switch {
	case len(m.open) >= maxOpenChanges:
		return fmt.Errorf("the outcome of %d changes is unknown", len(m.open))
	case leaving == "":
		return nil
	case !slices.Contains(staying, leaving):
		return fmt.Errorf("%s has left or may have", leaving)
	case len(staying) <= fewestSureToStay:
		return fmt.Errorf("only %d members are sure to stay", len(staying))
	}
	return nil
}
