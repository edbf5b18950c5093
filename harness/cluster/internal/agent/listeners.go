package agent

import (
	"fmt"
	"net/netip"

	"github.com/rashomon-io/rashomon/internal/base/proc"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// printListeners prints the TCP addresses on which the processes of this network namespace listen, one per line.
func printListeners([]string) error {
	for _, address := range listeners() {
		fmt.Println(address)
	}
	return nil
}

func listeners() (addresses []netip.AddrPort) {
	sockets, _ := proc.Sockets() // What cannot be read does not listen.
	return xslices.FilterMap(sockets, func(s proc.Socket) (netip.AddrPort, bool) { return s.Local, s.State == proc.Listening })
}
