// Package topology says which nodes of a system belong together.
//
// Majorities, leaders and failovers belong to a group of nodes. The roles that serve clients form one group, because they
// are often only the founder and the other members of one cluster. Every other role is a group of its own. A system
// without roles is one group.
package topology

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Group is a set of nodes that can take over from each other.
type Group struct {
	// Role is empty if the nodes have several roles or none.
	Role  string
	Nodes []string
	// Serves means that clients connect to the nodes, and Dependency that the nodes are not under test.
	Serves, Dependency bool
	// Driver marks a dependency that sends the load.
	Driver bool
}

// A Topology describes the nodes of a system, including those that may join later. The zero value has no roles.
type Topology struct {
	// Roles has the role of each node.
	Roles map[string]string
	// Serving and Dependencies name roles. If Serving is empty, all roles but the dependencies serve.
	Serving, Dependencies []string
	// Drivers names the dependencies that send the load. A stored run does not record that.
	Drivers []string
}

// Of returns the topology of a run.
func Of(m history.Manifest) Topology {
	return Topology{Roles: m.Roles, Serving: m.ServingRoles, Dependencies: m.DependencyRoles}
}

// IsDriver reports whether the node sends the load.
func (t Topology) IsDriver(node string) bool { return slices.Contains(t.Drivers, t.Roles[node]) }

// IsDependency reports whether the node is not under test.
func (t Topology) IsDependency(node string) bool {
	return slices.Contains(t.Dependencies, t.Roles[node])
}

// Serves reports whether clients connect to the node.
func (t Topology) Serves(node string) bool {
	return slices.Contains(t.Serving, t.Roles[node]) || len(t.Serving) == 0 && !t.IsDependency(node)
}

// Tested returns those of the nodes that are not dependencies.
func (t Topology) Tested(nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), t.IsDependency)
}

// ExceptDependencies returns the words that narrow "all nodes" to the [Topology.Tested] ones, with a leading space.
func (t Topology) ExceptDependencies(nodes []string) string {
	spared := xslices.Filter(nodes, t.IsDependency)
	switch len(spared) {
	case 0:
		return ""
	case 1:
		return " except the dependency " + spared[0]
	}
	return " except the dependencies " + plural.And(spared)
}

// IsForcedStop reports whether an event is a graceful stop in which a dependency had to be killed.
func (t Topology) IsForcedStop(e history.Event) bool {
	if e.Activity == nil || !slices.ContainsFunc(e.Nodes, t.IsDependency) {
		return false
	}
	exits, counted := e.Activity.Counts[history.Exits]
	return counted && exits < int64(len(e.Nodes)) || e.Activity.Counts[marks.Unsignaled] > 0
}

// With returns those of the nodes that have the role.
func (t Topology) With(role string, nodes []string) []string {
	return xslices.Filter(nodes, func(node string) bool { return t.Roles[node] == role })
}

// RoleOf returns the role that all the nodes have, or "".
func (t Topology) RoleOf(nodes []string) string {
	if len(nodes) == 0 || len(t.With(t.Roles[nodes[0]], nodes)) < len(nodes) {
		return ""
	}
	return t.Roles[nodes[0]]
}

// Together reports whether two nodes are in one group.
func (t Topology) Together(a, b string) bool {
	sharesClients := func(node string) bool { return t.Serves(node) && !t.IsDependency(node) }
	return t.Roles[a] == t.Roles[b] || sharesClients(a) && sharesClients(b)
}

// Groups divides the nodes into groups, and keeps their order.
func (t Topology) Groups(nodes []string) (groups []Group) {
	for _, node := range nodes {
		if !slices.ContainsFunc(groups, func(g Group) bool { return slices.Contains(g.Nodes, node) }) {
			groups = append(groups, t.GroupOf(node, nodes))
		}
	}
	return groups
}

// GroupOf returns the group of a node among the given ones.
func (t Topology) GroupOf(node string, nodes []string) Group {
	peers := xslices.Filter(nodes, func(other string) bool { return t.Together(node, other) })
	return Group{t.RoleOf(peers), peers, t.Serves(node), t.IsDependency(node), t.IsDriver(node)}
}

// Needs returns how many of the group's nodes a system needs if it claims to be available with a majority. Nothing is
// known about what a dependency survives.
func (g Group) Needs() int {
	if g.Dependency {
		return len(g.Nodes)
	}
	return len(g.Nodes)/2 + 1
}

// HasQuorum reports whether every group of the members keeps the nodes that it needs without the absent ones.
func (t Topology) HasQuorum(members, absent []string) bool {
	return !slices.ContainsFunc(t.Groups(members), func(g Group) bool {
		gone := xslices.Count(absent, func(node string) bool { return t.Together(node, g.Nodes[0]) })
		return len(g.Nodes)-gone < g.Needs()
	})
}

// A Role is what decides the nodes of a harness.Role.
type Role struct {
	Name               string
	Count              func(nodes int) int // nil for the role that takes the remaining nodes
	Serves, Dependency bool
}

// Assign gives the first nodes the first role, and so on. If the roles of the named system do not fit the number of nodes, it
// returns an error, and assigns as many as it can.
func Assign(system string, roles []Role, count int) (t Topology, err error) {
	if len(roles) == 0 {
		return t, nil
	}
	t.Roles = map[string]string{}
	counts, err := shares(system, roles, count)
	anyServes, nodes := slices.ContainsFunc(roles, func(r Role) bool { return r.Serves }), cluster.Names(count)
	for i, role := range roles {
		for range min(counts[i], len(nodes)) {
			t.Roles[nodes[0]], nodes = role.Name, nodes[1:]
		}
		if role.Dependency {
			t.Dependencies = append(t.Dependencies, role.Name)
		} else if role.Serves || !anyServes {
			t.Serving = append(t.Serving, role.Name)
		}
	}
	return t, err
}

// shares returns how many nodes each role has.
func shares(system string, roles []Role, count int) ([]int, error) {
	shares, rest, left := make([]int, len(roles)), -1, count
	var parts []string
	for i, role := range roles {
		if slices.ContainsFunc(roles[:i], func(r Role) bool { return r.Name == role.Name }) {
			return shares, fmt.Errorf("trial: two roles of %s are named %q", system, role.Name)
		}
		switch {
		case role.Count != nil:
			shares[i] = role.Count(count)
		case rest >= 0:
			return shares, fmt.Errorf("trial: roles %s and %s of %s both lack a Count; only one role can take the remaining nodes", roles[rest].Name, role.Name, system)
		default:
			rest = i
		}
		if shares[i] < 0 || shares[i] > cluster.MaxNodes {
			return shares, fmt.Errorf("trial: invalid node count %d in %s for role %s (want 0 to %d)", shares[i], system, role.Name, cluster.MaxNodes)
		}
		left -= shares[i]
		parts = append(parts, fmt.Sprintf("%d %s", shares[i], role.Name))
	}
	if rest >= 0 && left >= 0 {
		shares[rest], left = left, 0
	}
	if left != 0 {
		return shares, fmt.Errorf("trial: the roles of %s (%s) do not add up to the trial's %d nodes", system, strings.Join(parts, ", "), count)
	}
	return shares, nil
}
