package sim

import (
	"context"
	"errors"
	"net/netip"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// reboot frees the ports that a node's closed connections still hold.
func (s *simulation) reboot(name cluster.Node) {
	if s.system != nil {
		s.system.stack.Reboot(name)
	}
}

// ChangeAddress implements cluster.AddressChanger.
func (s *simulation) ChangeAddress(_ context.Context, name cluster.Node) (address netip.Addr, err error) {
	err = s.act("change the address of", name, func(n *node) (err error) {
		n.mu.Lock()
		defer n.mu.Unlock()
		switch {
		case s.system == nil:
			return errors.New("a simulated Program.Run has no IP address")
		case n.alive():
			return errors.New("it is running; kill it first")
		}
		address, err = s.system.stack.ChangeAddress(name)
		for _, host := range s.hosts {
			s.nodes[host].machine.disk.TouchPublished("/etc/hosts") // Go's resolver would not read it again otherwise.
		}
		if s.system.clientDisk != nil {
			s.system.clientDisk.TouchPublished("/etc/hosts")
		}
		return err
	})
	return address, err
}
