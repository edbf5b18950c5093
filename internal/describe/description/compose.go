package description

import (
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

// ServesAt reports whether clients connect to the node at an index, among so many nodes.
func (s System) ServesAt(index, nodes int) bool {
	return s.Topology(nodes).Serves(cluster.Names(nodes)[index])
}

// RequirePorts completes the services of a Compose file that was read without [System.ServesAt]. A node that serves must have all
// ports. Any other node keeps those that it has, including the one that its image may expose. A dependency that is
// ready when it listens must have that one.
func (s System) RequirePorts(services cluster.Services) (cluster.Services, *Problem) {
	services.Hosts = maps.Clone(services.Hosts)
	nodes := cluster.Names(len(services.Names))
	for i, node := range nodes {
		host := services.Hosts[node]
		if s.ServesAt(i, len(nodes)) {
			if problem := s.requireExtraPorts(services.Names[node], host); problem != nil {
				return services, problem
			}
		} else if host.Ports != nil {
			host.Ports = optionalPorts(host.Ports, s.mustListen(node, len(nodes)))
			services.Hosts[node] = host
		}
	}
	return services, nil
}

func (s System) requireExtraPorts(service string, host cluster.Host) *Problem {
	for _, name := range s.Target.Ports {
		if number, asked := host.Ports[name]; asked && number == 0 {
			err := fmt.Errorf(`service %s has no TCP port for %q; use a name from its ports, or a number, as in "%[2]s:8080"`, service, name)
			return &Problem{Setting: s.Dialect.Names.ExtraPorts, Err: err}
		}
	}
	return nil
}

// mustListen reports whether a node is a dependency whose readiness is that it listens.
func (s System) mustListen(node cluster.Node, nodes int) bool {
	name := s.Topology(nodes).Roles[node]
	return slices.ContainsFunc(s.Roles, func(r Role) bool { return r.Name == name && r.Dependency && r.Ready == nil })
}

// optionalPorts returns the ports of a node that does not serve.
func optionalPorts(ports map[string]int, mustListen bool) map[string]int {
	kept := map[string]int{}
	for name, number := range ports {
		if number == cluster.ExposedPort && !mustListen {
			kept[name] = worldrules.ExposedPortIfAny
		} else if number != 0 {
			kept[name] = number
		}
	}
	return kept
}
