package rashomontest

import (
	"context"
	"errors"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/feature/description"
	"github.com/rashomon-io/rashomon/internal/feature/typedmodel"
)

// describeReadiness uses a request of the client, if there is one. The model may be nil.
func (s System) describeReadiness(model *typedmodel.Workload) description.Readiness {
	if s.Dial == nil {
		return description.Readiness{MustStayOpen: true}
	}
	return description.Readiness{
		MustStayOpen: model != nil && !model.CanProbe(),
		Request: func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
			if err := s.request(ctx, c.Address(node), model); err != nil {
				return fmt.Errorf("%s: %w", node, err)
			}
			return nil
		},
	}
}

func (s System) request(ctx context.Context, address string, model *typedmodel.Workload) error {
	client, err := s.Dial(ctx, address)
	if err != nil {
		return err
	} else if client == nil {
		return errors.New("System.Dial returned neither a client nor an error")
	}
	if model != nil {
		return errors.Join(model.Probe(ctx, client), client.Close())
	}
	return errors.Join(ask(ctx, client), client.Close())
}
