package rashomontest

import (
	"context"
	"errors"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// ready returns nil if every node answers a request or, if only the leader serves, if all listen and one answers.
func (s System) ready(ctx context.Context, c cluster.Cluster) error {
	var refusals []error
	for _, node := range c.Nodes() {
		connection, err := c.Dial(ctx, c.Address(node))
		if err != nil {
			return fmt.Errorf("%s: %w", node, err)
		}
		_ = connection.Close() // nothing was sent
		if err := s.request(ctx, c.Address(node)); err != nil {
			refusals = append(refusals, fmt.Errorf("%s: %w", node, err))
		}
	}
	switch answering := len(c.Nodes()) - len(refusals); {
	case len(refusals) == 0, s.LeaderOnly && answering > 0:
		return nil
	case answering == 1 && ctx.Err() == nil:
		return fmt.Errorf("%w; only one node answers, so if that is the leader, set System.LeaderOnly", refusals[0])
	}
	return refusals[0]
}

func (s System) request(ctx context.Context, address string) error {
	client, err := s.Dial(ctx, address)
	if err != nil {
		return err
	} else if client == nil {
		return errors.New("System.Dial returned neither a client nor an error")
	}
	return errors.Join(ask(ctx, client), client.Close())
}
