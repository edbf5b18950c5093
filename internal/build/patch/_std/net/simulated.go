package net

import (
	"net/netip"
	_ "unsafe"
)

//go:linkname simLookup runtime.simLookup
func simLookup(host string) (address string, simulated bool)

// simResolve replaces a host name by its address, if the caller is simulated.
func simResolve(host *string) error {
	if _, err := netip.ParseAddr(*host); err == nil {
		return nil
	}
	address, simulated := simLookup(*host)
	if simulated && address == "" {
		return newDNSError(errNoSuchHost, *host, "")
	} else if simulated {
		*host = address
	}
	return nil
}
