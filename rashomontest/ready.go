package rashomontest

import (
	"context"
	"errors"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/describe/description"
	"github.com/rashomon-io/rashomon/internal/describe/typedmodel"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// describeReadiness uses the system's Ready, or else a request of its client. The model may be nil.
func (s System) describeReadiness(model *typedmodel.Workload) description.Readiness {
	if s.Ready != nil {
		return description.Readiness{Request: func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
			if err := s.Ready(ctx, c.Address(node)); err != nil {
				return fmt.Errorf("%s: %w", node, err)
			}
			return nil
		}}
	}
	if s.Dial == nil {
		return description.Readiness{MustStayOpen: true}
	}
	return description.Readiness{
		MayNotConnect: true,
		MustStayOpen:  model != nil && !model.CanProbe(),
		Request: func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
			if err := s.request(ctx, c.Address(node), runenv.Key(c, readyKey), model); err != nil {
				return fmt.Errorf("%s: %w", node, err)
			}
			return nil
		},
	}
}

func (s System) request(ctx context.Context, address, key string, model *typedmodel.Workload) error {
	client, err := s.Dial(ctx, address)
	if err != nil {
		return err
	} else if client == nil {
		return errors.New("System.Dial returned neither a client nor an error")
	}
	if model != nil {
		return errors.Join(model.Probe(ctx, client, key), client.Close())
	}
	return errors.Join(ask(ctx, client, key), client.Close())
}
