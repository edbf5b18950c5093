package rashomontest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/feature/typedmodel"
)

// ready returns nil if every serving node answers a request or, if only the leader serves, if all listen and one answers.
// The model may be nil.
func (s System) ready(ctx context.Context, c cluster.Cluster, serving []cluster.Node, model *typedmodel.Workload) error {
	var refusals []error
	for _, node := range serving {
		connection, err := c.Dial(ctx, c.Address(node))
		if err != nil {
			return fmt.Errorf("%s: %w", node, err)
		}
		if s.Dial == nil || model != nil && !model.CanProbe() {
			err = staysOpen(connection)
		}
		_ = connection.Close() // nothing was sent
		if err != nil {
			return fmt.Errorf("%s: %w", node, err)
		}
		if err := s.request(ctx, c.Address(node), model); err != nil {
			refusals = append(refusals, fmt.Errorf("%s: %w", node, err))
		}
	}
	switch answering := len(serving) - len(refusals); {
	case len(refusals) == 0, s.LeaderOnly && answering > 0:
		return nil
	case answering == 1 && ctx.Err() == nil:
		return fmt.Errorf("%w; only one node answers, so if that is the leader, set System.LeaderOnly", refusals[0])
	}
	return refusals[0]
}

// staysOpen returns an error if the peer closes the connection at once, as a port forwarder does if nothing listens behind it.
func staysOpen(connection net.Conn) error {
	_ = connection.SetReadDeadline(time.Now().Add(50 * time.Millisecond)) // Read reports a broken connection
	if _, err := connection.Read(make([]byte, 1)); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
		return fmt.Errorf("the connection was closed at once: %w", err)
	}
	return nil
}

func (s System) request(ctx context.Context, address string, model *typedmodel.Workload) error {
	if s.Dial == nil {
		return nil
	}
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
