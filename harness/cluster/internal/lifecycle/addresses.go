package lifecycle

import (
	"fmt"
	"net/netip"
	"slices"
)

// An AddressPool hands out new addresses to nodes. It goes round its range, so an old address stays unused for as long as possible.
type AddressPool struct {
	First, Last netip.Addr
	latest      netip.Addr
}

// Next returns an address that is not among those in use.
func (p *AddressPool) Next(inUse []netip.Addr) (netip.Addr, error) {
	for range len(inUse) + 1 {
		p.latest = p.latest.Next()
		if !p.latest.IsValid() || p.Last.Less(p.latest) {
			p.latest = p.First
		}
		if !slices.Contains(inUse, p.latest) {
			return p.latest, nil
		}
	}
	return netip.Addr{}, fmt.Errorf("all addresses from %s to %s are in use; use a larger subnet", p.First, p.Last)
}
