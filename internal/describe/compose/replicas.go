package compose

import (
	"fmt"
	"maps"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// addReplicas gives each container a service of its own, and returns the nodes' services. A service with replicas runs as
// often as the nodes name it. If they do not, it runs once, or not at all if it has 0 replicas.
func (p *Project) addReplicas(nodes []string) []string {
	project := *p.from
	project.Services = maps.Clone(project.Services)
	p.from, p.replicaOf = &project, map[string]string{}
	services := slices.Clone(nodes)
	for _, name := range project.ServiceNames() {
		service := project.Services[name]
		listed, scale := xslices.Count(nodes, func(node string) bool { return node == name }), service.GetScale()
		switch {
		case listed == 0 && scale == 0:
			delete(project.Services, name)
		case listed == 0 && scale > 1:
			p.note("ignored in %s: deploy.replicas: an auxiliary service has one container", name)
		case scale > 1 && listed != scale:
			p.note("%s runs in %s instead of %d; list it among the nodes once for each replica", name, plural.Count(listed, "container"), scale)
		}
		for i, node := range nodes {
			if node == name && scale > 1 && slices.Contains(nodes[:i], name) {
				services[i] = p.addReplica(service, 1+xslices.Count(nodes[:i], func(earlier string) bool { return earlier == name }))
			}
		}
	}
	p.waitForReplicas()
	return services
}

// addReplica adds a copy of a service, and returns its name. The service's name resolves to the copy too.
func (p *Project) addReplica(service types.ServiceConfig, number int) string {
	replica := service
	replica.Name = fmt.Sprintf("%s-%d", service.Name, number)
	for p.from.Services[replica.Name].Name != "" {
		replica.Name += "-replica"
	}
	replica.ContainerName = fmt.Sprintf("%s-%s-%d", p.from.Name, service.Name, number)
	replica.Networks = map[string]*types.ServiceNetworkConfig{}
	for name, network := range service.Networks { // Only the first container can have a static address.
		replica.Networks[name] = &types.ServiceNetworkConfig{Aliases: append([]string{service.Name}, valueOf(network).Aliases...)}
	}
	replica.Ports = xslices.Map(service.Ports, func(port types.ServicePortConfig) types.ServicePortConfig {
		port.Published = "" // or a fixed port
		return port
	})
	p.from.Services[replica.Name], p.replicaOf[replica.Name] = replica, service.Name
	return replica.Name
}

// waitForReplicas makes each dependency on a service apply to all its containers.
func (p *Project) waitForReplicas() {
	for name, service := range p.from.Services {
		service.DependsOn = maps.Clone(service.DependsOn)
		for replica, original := range p.replicaOf {
			if dependency, waits := service.DependsOn[original]; waits {
				service.DependsOn[replica] = dependency
			}
		}
		p.from.Services[name] = service
	}
}

// withReplicas repeats each node of the roles for its replicas, as far as a cluster has room for them.
func withReplicas(roles []proposedRole) []proposedRole {
	total := func(most int) (sum int) {
		for _, node := range nodesOf(roles) {
			sum += min(max(node.GetScale(), 1), most)
		}
		return sum
	}
	most := cluster.MaxNodes
	for most > 1 && total(most) > cluster.MaxNodes {
		most--
	}
	return xslices.Map(roles, func(r proposedRole) proposedRole {
		r.nodes = xslices.FlatMap(r.nodes, func(c *candidate) []*candidate {
			return slices.Repeat([]*candidate{c}, min(max(c.GetScale(), 1), most))
		})
		return r
	})
}

// containers returns how many containers the services have.
func containers(services []*candidate) (sum int) {
	for _, c := range services {
		sum += min(c.GetScale(), cluster.MaxNodes)
	}
	return sum
}
