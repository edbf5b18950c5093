package net

import _ "unsafe"

//go:linkname simLookup runtime.simLookup
func simLookup(host string) (address string, simulated bool)

// simResolve replaces a host name by its address, if the caller is simulated.
func simResolve(host *string) error {
	address, simulated := simLookup(*host)
	if simulated && address == "" {
		return newDNSError(errNoSuchHost, *host, "")
	} else if simulated {
		*host = address
	}
	return nil
}
