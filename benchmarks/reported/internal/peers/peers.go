// Package peers parses the list of a cluster's members.
package peers

import (
	"flag"
	"fmt"
	"strings"
)

// Flag defines a flag of the form "n1=host:port,n2=host:port", and returns the map that parsing fills.
func Flag(name, usage string) map[string]string {
	addresses := map[string]string{}
	flag.Func(name, usage, func(list string) error {
		for peer := range strings.SplitSeq(list, ",") {
			id, address, ok := strings.Cut(peer, "=")
			if !ok {
				return fmt.Errorf("%q is not NAME=ADDRESS", peer)
			}
			addresses[id] = address
		}
		return nil
	})
	return addresses
}
