package harness

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/starting"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/listening"
)

// A Role is what some nodes of a system are and others are not, such as a router.
type Role struct {
	// Name is a word such as "router".
	Name string
	// Count returns how many of so many nodes have the role. Nil means those that no
	// other role has; this may be one role's only.
	Count func(nodes int) int
	// Serves means that clients are opened for the nodes of this role. If no role says
	// so, they are opened for every node that is not a dependency.
	Serves bool
	// Dependency means that the nodes are not under test, as a database behind the system's servers is not. Unless a fault
	// names them, they are only cut off, slowed, paused and stopped gracefully. If one exits, the trial ends with an error.
	Dependency bool
	// Driver marks a dependency whose nodes send the load. Unless a fault names them, only their links are hit. They may
	// exit with status 0, and any other exit makes the trial inconclusive.
	Driver bool
	// Port, if not 0, replaces Services.Port for these nodes. The process world has no fixed ports.
	Port int
	// Ready, if not nil, returns nil once the nodes of this role, and of the roles before
	// it, are what the next role's need at their start. It is called as Target.Ready is,
	// within the same start timeout. By default, a dependency is ready when its nodes listen.
	Ready func(context.Context, cluster.Cluster) error
	// Maintenance has the operations of this role's nodes, even if they are dependencies. The target cannot have the same ones.
	Maintenance Maintenance
	// Health, if not nil, returns nil while a node of this role is up. Unlike Ready, it is called again after faults, also
	// concurrently, so it must change nothing. By default, a node is up when it listens or, if it never had a port, when it runs.
	Health func(context.Context, cluster.Cluster, cluster.Node) error
}

// A layout is what the roles make of the nodes.
type layout struct {
	topology.Topology // It includes the nodes that may join.
	serving           []cluster.Node
	stages            []starting.Stage
}

// layOut gives so many nodes their roles: the first ones the first role, and so on.
func (t Target) layOut(count int) (all layout, err error) {
	left := cluster.Names(count)
	const whole = "the target's Ready"
	if len(t.Roles) == 0 && t.MembersRole == "" {
		return layout{serving: left, stages: []starting.Stage{{Nodes: left, What: whole, Ready: t.Ready}}}, nil
	}
	if err := t.validateRoles(); err != nil {
		return all, err
	}
	roles := xslices.Map(t.Roles, func(r Role) topology.Role {
		return topology.Role{Name: r.Name, Count: r.Count, Serves: r.Serves, Dependency: r.Dependency}
	})
	if all.Topology, err = topology.Assign(t.String(), roles, count); err != nil {
		return all, err
	}
	all.serving = xslices.Filter(left, all.Serves)
	for _, role := range t.Roles {
		nodes := all.With(role.Name, left)
		if role.Dependency && role.Driver {
			all.Drivers = append(all.Drivers, role.Name)
		}
		all.stages = append(all.stages, starting.Stage{Nodes: nodes, What: "the Ready function of role " + role.Name, Ready: role.ready(nodes, t.Ports)})
	}
	all.stages = append(all.stages, starting.Stage{What: whole, Ready: t.Ready})
	if len(all.serving) == 0 {
		return layout{}, fmt.Errorf("trial: none of the %d nodes of %s has a role that serves clients", count, t)
	}
	return all, nil
}

func (t Target) validateRoles() error {
	for _, role := range t.Roles {
		if err := topology.ValidateServing(role.Serves, role.Dependency); err != nil {
			return fmt.Errorf("trial: role %s of %s: %w", role.Name, t, err)
		}
		if err := topology.ValidatePort(role.Port, 0); role.Port != 0 && err != nil {
			return fmt.Errorf("trial: invalid port of role %s: %w", role.Name, err)
		}
		if slices.ContainsFunc(maintenanceFaults, func(f cluster.Fault) bool { return role.Maintenance.has(f) && t.Maintenance.has(f) }) {
			return fmt.Errorf("trial: role %s and %s itself have the same maintenance operation; give it only to roles", role.Name, t)
		}
	}
	if t.MembersRole != "" && !slices.ContainsFunc(t.Roles, func(r Role) bool { return r.Name == t.MembersRole && !r.Dependency }) {
		return fmt.Errorf("trial: the members of %s cannot change in %q, which is no role under test", t, t.MembersRole)
	}
	return nil
}

// withRolePorts returns the services with the main port of each node whose role has its own.
func (t *trialPlan) withRolePorts(services cluster.Services) cluster.Services {
	hosts := map[string]cluster.Host{}
	maps.Copy(hosts, services.Hosts)
	for node, name := range t.layout.Roles {
		port := t.Target.Roles[slices.IndexFunc(t.Target.Roles, func(r Role) bool { return r.Name == name })].Port
		if port == 0 {
			continue
		}
		host, ports := hosts[node], map[string]int{}
		maps.Copy(ports, host.Ports)
		ports[""], host.Ports = port, ports
		hosts[node], services.Hosts = host, hosts
	}
	return services
}

// ready returns the readiness check of the role's nodes, whose errors name the role, or nil.
func (r Role) ready(nodes []cluster.Node, ports []string) func(context.Context, cluster.Cluster) error {
	check := r.Ready
	if check == nil && r.Dependency && !r.Driver {
		check = func(ctx context.Context, c cluster.Cluster) error {
			return concurrently.Each(nodes, func(node cluster.Node) error {
				if !listening.OnAny(ctx, c, node, ports) {
					return fmt.Errorf("%s accepts no connections", node)
				}
				return nil
			})
		}
	}
	if check == nil {
		return nil
	}
	return func(ctx context.Context, c cluster.Cluster) error {
		if err := check(ctx, c); err != nil {
			return fmt.Errorf("role %s: %w", r.Name, err)
		}
		return nil
	}
}

// frontNodes returns the serving nodes of a system that has other groups behind them.
func (t *trialPlan) frontNodes() []cluster.Node {
	if len(t.layout.serving) == t.Nodes {
		return nil
	}
	return t.layout.serving
}
