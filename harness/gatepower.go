package harness

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A powerCutter is a cluster that can kill a node without its peers noticing.
type powerCutter interface {
	CutPower(context.Context, cluster.Node) error
}

// CutPower takes the world's optional method through the gate, like every other change to a node. It
// does nothing in a world without that method.
func (g gated) CutPower(ctx context.Context, node cluster.Node) error {
	cutter, ok := cluster.As[powerCutter](g.ungated)
	if !ok {
		return nil
	}
	return g.pass(ctx, func(ctx context.Context) error { return cutter.CutPower(ctx, node) })
}
