// Package description has the one description of a system, into which target files and rashomontest translate. It decides
// what a role inherits, whether the roles are valid, which nodes serve, when they are ready, who leads and in which world
// they run, and builds a harness.Target. Each front end has its own words, in a [Dialect].
package description

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
)

// A System is what a front end says about a system.
type System struct {
	Dialect Dialect
	// Target has the nodes' Program, and the settings that need no rule of this package.
	Target harness.Target
	// Roles has one role without a name if all nodes are alike.
	Roles []Role
	// Compose means that the nodes are the services of a Compose file.
	Compose bool
	// Port, if not nil, is the main port of the nodes whose role has none.
	Port *int
	// Policy has the defaults of the roles' policies.
	Policy Policy
	// Leader, if not nil, asks the nodes that are not dependencies and whose role has no query.
	Leader *LeaderQuery
	// Membership is nil unless nodes can join and leave.
	Membership *Membership
	Readiness  Readiness
	Load       Load
	Worlds     Worlds
	// InstallClients, if not nil, builds the programs of the clients. It becomes the target's Install.
	InstallClients func(ctx context.Context, world string, progress func(step string)) error
}

// A Load says what sends requests to the nodes.
type Load struct {
	// Steps are those of a scenario.
	Client, Drivers, Steps bool
}

// A Role is one kind of node.
type Role struct {
	Name string
	// Nodes is 0 for the role that takes the remaining nodes.
	Nodes int
	// These are like the fields of a harness.Role.
	Serves, Dependency bool
	Maintenance        harness.Maintenance
	Health             func(context.Context, cluster.Cluster, cluster.Node) error
	// Ready, if not nil, returns nil once the nodes are ready for the next role.
	Ready func(context.Context, cluster.Cluster, []cluster.Node) error
	// Leader, if not nil, asks the nodes whether they lead their role.
	Leader *LeaderQuery

	// Settings is the result of [Inherit].
	Settings Settings
	// Port, if not nil, is the nodes' main port.
	Port   *int
	Policy Policy

	// These say what the nodes are, unless they are executables of this machine. Image means that they run only from an image.
	Package, Main, Image bool
	// Containers, if not nil, returns the world in which testcontainers describes the nodes.
	Containers func() cluster.World
	// Example has the package and the build flags of one node.
	Example cluster.Program
	// Addresses, if not empty, says why each node needs an IP address of its own.
	Addresses string
}

// A Policy says how nodes are restarted and stopped. Its fields replace those of a cluster.Program, unless they are zero.
type Policy struct {
	Restart, StopSignal string
	StopGracePeriod     time.Duration
}

// or fills in the zero fields from other.
func (p Policy) or(other Policy) Policy {
	return Policy{
		Restart:         cmp.Or(p.Restart, other.Restart),
		StopSignal:      cmp.Or(p.StopSignal, other.StopSignal),
		StopGracePeriod: cmp.Or(p.StopGracePeriod, other.StopGracePeriod),
	}
}

// Each translates the roles that a user has declared, or else the zero role.
func Each[R, T any](declared []R, translate func(R) T) []T {
	if len(declared) == 0 {
		declared = make([]R, 1)
	}
	return xslices.Map(declared, translate)
}

// hasRoles reports whether the user has divided the nodes into roles.
func (s System) hasRoles() bool { return len(s.Roles) != 1 || s.Roles[0].Name != "" }

// role returns the role with a name, or else the zero role. In a system without roles, any name means all nodes.
func (s System) role(name string) Role {
	if !s.hasRoles() {
		return s.Roles[0]
	}
	return xslices.Find(s.Roles, func(r Role) bool { return r.Name == name })
}

func (s System) roleOf(c cluster.Cluster, node cluster.Node) Role {
	if len(s.Roles) == 1 {
		return s.Roles[0]
	}
	return s.role(c.Role(node))
}

// Topology returns the roles of so many nodes.
func (s System) Topology(nodes int) topology.Topology {
	return programs.Topology(harness.Target{Roles: s.targetRoles()}, nodes)
}

// Serving returns the nodes that clients connect to.
func (s System) Serving(c cluster.Cluster) []cluster.Node {
	serving := s.Topology(0).Serving
	return xslices.Filter(c.Nodes(), func(node cluster.Node) bool { return serving == nil || slices.Contains(serving, c.Role(node)) })
}
