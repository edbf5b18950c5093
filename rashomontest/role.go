package rashomontest

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/description"
)

// A Role is one kind of node, such as the servers of a service or the database behind them. Roles start in their
// order, each when the one before is ready, and their nodes are numbered in that order.
//
// For example, these are three servers over one database, which apiArgs finds with [Node.PeersOf]:
//
//	system.Roles = []rashomontest.Role{
//		{Name: "db", Nodes: 1, Dependency: true, Command: "redis-server", Args: redisArgs},
//		{Name: "api", Nodes: 3, Serves: true, Package: "../cmd/api", Args: apiArgs},
//	}
type Role struct {
	// Name is a lower-case word such as "api".
	Name string
	// Nodes is how many nodes have the role. One role may leave it 0, and then gets the rest of System.Nodes.
	Nodes int
	// Serves means that clients connect to these nodes. If no role sets it, they connect to all but the dependencies.
	Serves bool
	// Dependency means that the nodes are not under test. Unless System.Faults names the role, they are cut off, slowed,
	// paused and restarted gracefully, but neither killed nor given clock or disk faults.
	Dependency bool

	// These fields are like those of a System. A role that sets one of the first five has its own program. Any other
	// role runs the system's, and its further fields replace the system's. Only Env is added to the system's instead, in
	// every role.
	Package    string
	Command    string
	Image      string
	Containers Containers
	Main       func(Node) error
	Args       func(Node) []string
	Env        func(Node) []string
	Files      func(Node) map[string][]byte
	Init       func(Node) Init
	Port       int

	// These replace those of the System, or of a Compose file.
	Restart, StopSignal string
	StopGracePeriod     time.Duration

	// Ready, if not nil, returns nil once the node at an address can be used by the next role. By default, a dependency
	// is ready when it listens, and any other role at once.
	Ready func(ctx context.Context, address string) error
	// Health, if not nil, returns nil while the node at an address is up. Unlike Ready, it is called again after faults, so
	// it must change nothing. By default, a node is up when it listens or, if it never had a port, when it runs.
	Health func(ctx context.Context, address string) error
	// Leader is like System.Leader for the nodes of this role.
	Leader func(ctx context.Context, address string) (leads bool, err error)
	// Maintenance replaces the operations of the System that it has, for the nodes of this role.
	Maintenance Maintenance
}

// inherit adds the system's fields to a role's.
func (s System) inherit(r *Role) description.Settings {
	return description.Inherit(
		description.Program("Package", &r.Package, s.Package),
		description.Program("Command", &r.Command, s.Command),
		description.Program("Image", &r.Image, s.Image),
		description.Program("Containers", &r.Containers, s.Containers),
		description.Program("Main", &r.Main, s.Main),
		description.OfProgram("Args", &r.Args, s.Args),
		description.Added("Env", &r.Env, s.envFor(*r)),
		description.OfProgram("Files", &r.Files, s.Files),
		description.OfProgram("Init", &r.Init, s.Init),
		description.Common("Port", &r.Port, s.Port),
	)
}

// envFor returns the system's Env, or nil for a role with a program of its own that takes none.
func (s System) envFor(r Role) func(Node) []string {
	if r.Main != nil || r.Containers != nil {
		return nil
	}
	return s.Env
}

// role returns a role with what it inherits. A system that declares none has one without a name.
func (s System) role(name string) Role {
	r := xslices.Find(s.Roles, func(r Role) bool { return r.Name == name })
	s.inherit(&r)
	return r
}

// validateRoles applies the description's rules, and then those for the fields that only a System has.
func (s System) validateRoles(described description.System) error {
	if slices.ContainsFunc(s.Roles, func(r Role) bool { return r.Name == "" }) {
		return errors.New("a Role needs a Name")
	}
	if problem := described.Validate(); problem != nil {
		return explainProblem(problem)
	}
	for _, r := range described.Roles {
		if err := s.validateProgram(s.role(r.Name)); err != nil {
			return explainProblem(&description.Problem{Role: r.Name, Err: err})
		}
	}
	return nil
}
