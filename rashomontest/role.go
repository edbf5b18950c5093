package rashomontest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Role is one kind of node, such as the servers of a service or the database behind them. Roles start in their
// order, each when the one before is ready, and their nodes are numbered in that order.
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
	// role runs the system's, and its further fields replace the system's.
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

	// Ready, if not nil, returns nil once the node at an address can be used by the next role. By default, a dependency
	// is ready when it listens, and any other role at once.
	Ready func(ctx context.Context, address string) error
	// Health, if not nil, returns nil while the node at an address is up. Unlike Ready, it is called again after faults, so
	// it must change nothing. By default, a node is up when it listens or, if it never had a port, when it runs.
	Health func(ctx context.Context, address string) error
	// Leader is like System.Leader for the nodes of this role.
	Leader func(ctx context.Context, address string) (leads bool, err error)
}

func (r Role) hasProgram() bool {
	return r.Package+r.Command+r.Image != "" || r.Containers != nil || r.Main != nil
}

// roles returns the system's roles. A system that declares none has one without a name.
func (s System) roles() []Role {
	if len(s.Roles) == 0 {
		return []Role{{}}
	}
	return s.Roles
}

func (s System) role(name string) Role {
	return xslices.Find(s.Roles, func(r Role) bool { return r.Name == name })
}

func (s System) roleOf(c cluster.Cluster, node cluster.Node) Role {
	if len(s.Roles) == 0 {
		return Role{}
	}
	return s.role(c.Role(node))
}

// as returns the system whose fields say how the nodes of a role run.
func (s System) as(r Role) System {
	if r.hasProgram() {
		s.Package, s.Command, s.Image, s.Containers, s.Main = r.Package, r.Command, r.Image, r.Containers, r.Main
		s.Args, s.Env, s.Files, s.Init = nil, nil, nil, nil
	}
	if r.Args != nil {
		s.Args = r.Args
	}
	if r.Env != nil {
		s.Env = r.Env
	}
	if r.Files != nil {
		s.Files = r.Files
	}
	if r.Init != nil {
		s.Init = r.Init
	}
	if r.Leader != nil || r.Dependency {
		s.Leader = r.Leader
	}
	s.Port = cmp.Or(r.Port, s.Port)
	return s
}

func (s System) serves(r Role) bool {
	return r.Serves || !r.Dependency && !slices.ContainsFunc(s.Roles, func(other Role) bool { return other.Serves })
}

// validateRoles checks how the nodes of each role run.
func (s System) validateRoles() error {
	shared := slices.ContainsFunc(s.roles(), func(r Role) bool { return !r.hasProgram() })
	own := Role{Package: s.Package, Command: s.Command, Image: s.Image, Containers: s.Containers, Main: s.Main}
	if !shared && (own.hasProgram() || s.Compose != nil || s.Args != nil || s.Env != nil || s.Files != nil || s.Init != nil) {
		return errors.New("every role has its own program, so that of the System and its Args, Env, Files and Init would apply to no node")
	}
	for _, r := range s.roles() {
		err := s.as(r).validateProgram()
		switch {
		case len(s.Roles) == 0:
			return err
		case r.Name == "" || r.Nodes < 0:
			return fmt.Errorf("a Role needs a Name and no negative Nodes, got %q and %d", r.Name, r.Nodes)
		case r.Nodes > harness.MaxNodes:
			return fmt.Errorf("invalid Nodes %d of the role %s (want at most %d)", r.Nodes, r.Name, harness.MaxNodes)
		case err != nil:
			return fmt.Errorf("role %s: %w", r.Name, err)
		}
	}
	return nil
}

// impliedNodes returns the sum of the roles' nodes, or 0 unless all give theirs.
func (s System) impliedNodes() int {
	if slices.ContainsFunc(s.Roles, func(r Role) bool { return r.Nodes == 0 }) {
		return 0
	}
	return xslices.Sum(s.Roles, func(r Role) int { return r.Nodes })
}

func (r Role) converted() harness.Role {
	role := harness.Role{Name: r.Name, Serves: r.Serves, Dependency: r.Dependency, Port: r.Port}
	if r.Nodes > 0 {
		role.Count = func(int) int { return r.Nodes }
	}
	if r.Health != nil {
		role.Health = func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
			return r.Health(ctx, c.Address(node))
		}
	}
	if r.Ready != nil {
		role.Ready = func(ctx context.Context, c cluster.Cluster) error {
			for _, node := range xslices.Filter(c.Nodes(), func(node cluster.Node) bool { return c.Role(node) == r.Name }) {
				if err := r.Ready(ctx, c.Address(node)); err != nil {
					return fmt.Errorf("%s: %w", node, err)
				}
			}
			return nil
		}
	}
	return role
}
