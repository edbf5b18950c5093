package agents

import (
	"context"
	"maps"
	"net/netip"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// Move implements cluster.AddressChanger. It calls change, which gives the node a new IP address, and makes the links to
// all hosts follow. If that fails, the trial ends, because the node may be cut off through no fault of its own.
func Move[R lifecycle.Run, N Node[R], H Host](
	ctx context.Context, nodes lifecycle.Nodes[R, N], hosts map[cluster.Node]H, name cluster.Node, change func(N, context.Context) error,
) (netip.Addr, error) {
	var move agent.MoveRequest
	err := nodes.Act(ctx, "change the address of", name, func(n N, ctx context.Context) error {
		life := n.Life()
		defer life.Hold()()
		if err := life.AtRest(); err != nil {
			return err
		}
		move.From = n.IP()
		err := change(n, ctx)
		move.To = n.IP()
		if err == nil {
			err = concurrently.Each(slices.Collect(maps.Values(hosts)), func(host H) error {
				_, err := host.Agent().Do(ctx, agent.Request{Moved: &move})
				return err
			})
		}
		if err != nil && life.Lost != nil {
			life.Lost(name, "could not be given a new address: "+err.Error())
		}
		return err
	})
	return move.To, err
}
