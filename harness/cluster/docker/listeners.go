package docker

import (
	"context"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// engineResolver is the address of Docker's DNS server, which listens in every container.
var engineResolver = netip.AddrFrom4([4]byte{127, 0, 0, 11})

// PortProblem describes the first running node that does not listen on its main port. It returns
// "" if there is none. The harness calls it while it waits for the cluster, so it also corrects a wrong guess of that port.
func (c *containers) PortProblem(ctx context.Context) string {
	if c.spec.Services.Commands && c.spec.Services.Port == 0 && c.spec.Services.Names != nil { // Nothing uses the main port.
		return ""
	}
	for _, name := range c.spec.Nodes {
		n := c.nodes[name]
		if n.life.State() != cluster.Running || n.listened.Load() {
			continue
		}
		var output strings.Builder
		if status, err := c.engine.exec(ctx, n.agentID, []string{binary, "listening-addresses"}, &output, io.Discard); status != 0 || err != nil {
			return ""
		}
		listeners := strings.Fields(output.String())
		if n.mayFallBack() && portProblem(name, usualPort, listeners) == "" && n.onUsualPort.Add(1) >= fallbackChecks {
			if err := c.fallBack(ctx, n.ports[""]); err != nil {
				return fmt.Sprintf("%s listens on port %d, but port %d cannot be redirected there (%v); set the system's port", name, usualPort, n.ports[""], err)
			}
		}
		if problem := portProblem(name, n.listeningPort(), listeners); problem != "" {
			return problem
		}
		n.listened.Store(!n.mayFallBack())
	}
	return ""
}

// portProblem compares the port on which a node should listen with the addresses on which it does.
func portProblem(node cluster.Node, port int, listeners []string) string {
	var others []string
	advice := "; if clients should use one of those, set the system's port"
	for _, text := range listeners {
		switch address, err := netip.ParseAddrPort(text); {
		case err != nil, address.Addr() == engineResolver:
		case address.Addr().IsLoopback():
			others = append(others, text)
			if int(address.Port()) == port {
				advice = "; a loopback address cannot be reached from outside its container"
			}
		case int(address.Port()) == port:
			return ""
		default:
			others = append(others, fmt.Sprint("port ", address.Port()))
		}
	}
	if len(others) == 0 {
		return fmt.Sprintf("%s is expected on port %d, but does not listen on any port yet", node, port)
	}
	slices.Sort(others)
	return fmt.Sprintf("%s is expected on port %d, but listens on %s%s", node, port, strings.Join(slices.Compact(others), ", "), advice)
}
