package gate

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A powerCutter is a cluster that can kill a node without its peers noticing.
type powerCutter interface {
	CutPower(context.Context, cluster.Node) error
}

// CutPower takes the world's optional method through the gate, like every other change to a node. It
// does nothing in a world without that method.
func (g Cluster) CutPower(ctx context.Context, node cluster.Node) error {
	cutter, ok := cluster.As[powerCutter](g.ungated)
	if !ok {
		return nil
	}
	return g.pass(ctx, func(ctx context.Context) error { return cutter.CutPower(ctx, node) })
}

// Stop implements [cluster.Stopper] through the gate, like every other change to a node.
func (g Cluster) Stop(ctx context.Context, node cluster.Node, timeout time.Duration) (status string, err error) {
	stopper, ok := cluster.As[cluster.Stopper](g.ungated)
	if !ok {
		return "", fmt.Errorf("the world cannot stop a node gracefully: %w", errors.ErrUnsupported)
	}
	err = g.pass(ctx, func(ctx context.Context) (err error) {
		status, err = stopper.Stop(ctx, node, timeout)
		return err
	})
	return status, err
}

// ChangeAddress implements [cluster.AddressChanger] through the gate, like every other change to a node.
func (g Cluster) ChangeAddress(ctx context.Context, node cluster.Node) (address netip.Addr, err error) {
	changer, ok := cluster.As[cluster.AddressChanger](g.ungated)
	if !ok {
		return address, errors.New("the world cannot change a node's address")
	}
	err = g.pass(ctx, func(ctx context.Context) (err error) {
		address, err = changer.ChangeAddress(ctx, node)
		return err
	})
	return address, err
}
