package harness

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// canChangeAddresses returns why the trial cannot give nodes new IP addresses, or nil.
func (t *Trial) canChangeAddresses(ctx context.Context) error {
	const givenAddresses = "the nodes may know each other by IP address, and could then not find one that has a new address; "
	_, attached := t.World.(worlds.Standing)
	switch services := t.Target.Services; {
	case attached:
	case services.Subnet.Required:
		return fmt.Errorf("the services refer to static addresses in %s, so these cannot change; use host names instead", services.Subnet.Prefix)
	case services.HostNames:
	case t.Target.File != "":
		return errors.New(givenAddresses + `add "host-names: true" to the target file`)
	default:
		return errors.New(givenAddresses + "set System.HostNames or Target.Services.HostNames (among the built-in targets, use etcd:peers=names)")
	}
	return t.World.Supports(ctx, cluster.AddressFault)
}

// ChangeAddress implements [cluster.AddressChanger] through the gate, like every other change to a node.
func (g gated) ChangeAddress(ctx context.Context, node cluster.Node) (address netip.Addr, err error) {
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
