package compose

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// cutPorts splits each NAME:PORT in a list. A missing port is empty.
func cutPorts(list []string) (names, ports []string) {
	names, ports = make([]string, len(list)), make([]string, len(list))
	for i, entry := range list {
		names[i], ports[i], _ = strings.Cut(entry, ":")
	}
	return names, ports
}

// listedPorts returns the container's TCP ports under expose and then under ports. Of a range under
// expose, it returns the first.
func listedPorts(service types.ServiceConfig) (ports []int) {
	for _, text := range service.Expose {
		text, protocol, _ := strings.Cut(text, "/")
		text, _, _ = strings.Cut(text, "-")
		if port, err := strconv.Atoi(text); err == nil && isTCP(protocol) {
			ports = append(ports, port)
		}
	}
	for _, port := range service.Ports {
		if isTCP(port.Protocol) {
			ports = append(ports, int(port.Target))
		}
	}
	return ports
}

func isTCP(protocol string) bool { return protocol == "" || strings.EqualFold(protocol, "tcp") }

// addPorts sets each node's client port, extra ports and published ports.
func (p *Project) addPorts(c Config, clientPorts []string) {
	extraNames, extraPorts := cutPorts(c.Ports)
	for i, name := range c.Nodes {
		if p.Names[cluster.Names(i + 1)[i]] == "" { // The entry is wrong, which has been reported.
			continue
		}
		service, ports := p.from.Services[name], map[string]int{}
		undecided := c.Serves == nil
		serves := !undecided && c.Serves(i)
		client := 0
		switch listed := listedPorts(service); {
		case clientPorts[i] != "":
			client = p.port(service, clientPorts[i], "nodes: ["+name)
		case len(listed) > 0:
			client = listed[0]
		case serves, undecided:
			client = cluster.ExposedPort
		}
		p.Port = cmp.Or(p.Port, max(client, 0))
		if client != p.Port && client != 0 {
			ports[""] = client
		}
		for j, extra := range extraNames {
			which := cmp.Or(extraPorts[j], extra)
			if serves {
				ports[extra] = p.port(service, which, "ports: ["+extra)
			} else if number := portNumber(service, which); number != 0 || undecided {
				ports[extra] = number
			}
		}
		p.changeHost(name, func(host *cluster.Host) {
			host.Published = p.published(service, c.ClientsFollow)
			if len(ports) > 0 {
				host.Ports = ports
			}
		})
	}
}

// portNumber returns the port that is a number or has that name in the service; 0 if there is none.
func portNumber(service types.ServiceConfig, which string) int {
	if number, err := strconv.ParseUint(which, 10, 16); err == nil {
		return int(number)
	}
	return int(xslices.Find(service.Ports, func(port types.ServicePortConfig) bool { return port.Name == which && isTCP(port.Protocol) }).Target)
}

// port is portNumber, but reports a missing port. The entry starts an example of the fix.
func (p *Project) port(service types.ServiceConfig, which, entry string) int {
	number := portNumber(service, which)
	if number == 0 {
		p.problem("service %s has no TCP port %q; use a name from its ports, or a number, as in \"%s:8080]\"", service.Name, which, entry)
	}
	return number
}

// published returns the fixed host ports of a node. A port is required if clients would otherwise follow
// an advertised address to whatever else listens there.
func (p *Project) published(service types.ServiceConfig, clientsFollow bool) (all []cluster.PublishedPort) {
	for _, port := range service.Ports {
		host, err := strconv.ParseUint(port.Published, 10, 16)
		switch {
		case err != nil || host == 0: // Compose would choose the port, so nothing can rely on it.
		case !isTCP(port.Protocol):
			p.note("ignored in %s: ports: only TCP ports are published", service.Name)
		case !slices.ContainsFunc(all, func(other cluster.PublishedPort) bool { return other.Host == int(host) }):
			if p.mentions(service.Name, regexp.MustCompile(`host\.docker\.internal:`+port.Published+`\b`)) {
				p.note("partitions do not affect nodes that reach each other through host.docker.internal, and on Linux they cannot connect; use service names")
			}
			advertised := regexp.MustCompile(`(?i)(advertis|announc|broadcast|publi[cs]).*\b` + port.Published + `\b`)
			all = append(all, cluster.PublishedPort{Host: int(host), Node: int(port.Target), Required: clientsFollow && p.mentions(service.Name, advertised)})
		}
	}
	return all
}

// mentions reports whether the pattern occurs in a service's command, environment, mounted files,
// extra hosts or health check.
func (p *Project) mentions(service string, pattern *regexp.Regexp) bool {
	program, name := p.program(service), p.called[service]
	texts := slices.Concat([]string{program.Path + " " + strings.Join(program.Args, " ")}, program.Env, p.Hosts[name].Knows, p.Checks[name].Command)
	return slices.ContainsFunc(texts, pattern.MatchString) || slices.ContainsFunc(slices.Collect(maps.Values(program.Container.Files)), pattern.Match)
}
