package process

import (
	"fmt"
	"net/netip"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/proc"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// bypass returns a TCP connection on this machine's own address whose ends are of
// different nodes, by the process groups; nil if there is none. What cannot be read is
// taken for no connection.
func bypass(groups map[int]cluster.Node) *worlds.Bypass {
	owners := owners(groups)
	listening := map[uint16]bool{}              // ports
	ends := map[[2]netip.AddrPort]proc.Socket{} // by both addresses
	sockets, _ := proc.Sockets()
	for _, s := range sockets {
		if s.State == proc.Listening {
			listening[s.Local.Port()] = true
		} else if _, ours := owners[s.Inode]; ours && s.State == proc.Established {
			ends[[2]netip.AddrPort{s.Local, s.Remote}] = s
		}
	}
	for _, s := range ends {
		other, ours := ends[[2]netip.AddrPort{s.Remote, s.Local}]
		from, to := owners[s.Inode], owners[other.Inode]
		if ours && from != to && listening[s.Remote.Port()] {
			return &worlds.Bypass{Link: cluster.Link{From: from, To: to}, Address: fmt.Sprintf("127.0.0.1:%d", s.Remote.Port())}
		}
	}
	return nil
}

// owners returns which node has a socket open, by its inode.
func owners(groups map[int]cluster.Node) map[string]cluster.Node {
	owners := map[string]cluster.Node{}
	for _, pid := range proc.All() {
		group, err := unix.Getpgid(pid)
		node, ours := groups[group]
		if err != nil || !ours {
			continue
		}
		for _, file := range openFiles(pid) {
			if inode, is := strings.CutPrefix(file, "socket:["); is {
				owners[strings.TrimSuffix(inode, "]")] = node
			}
		}
	}
	return owners
}
