package rashomontest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/feature/description"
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
}

func (r Role) hasProgram() bool {
	return r.Package+r.Command+r.Image != "" || r.Containers != nil || r.Main != nil
}

// role returns a role with what it inherits. A system that declares none has one without a name.
func (s System) role(name string) Role {
	r := xslices.Find(s.Roles, func(r Role) bool { return r.Name == name })
	own := r.hasProgram()
	if !own {
		r.Package, r.Command, r.Image, r.Containers, r.Main = s.Package, s.Command, s.Image, s.Containers, s.Main
	}
	description.Inherit(&r.Args, s.Args, own)
	description.Inherit(&r.Env, s.Env, own)
	description.Inherit(&r.Files, s.Files, own)
	description.Inherit(&r.Init, s.Init, own)
	return r
}

func (s System) describe() description.System { return description.Each(s.Roles, s.describeRole) }

func (s System) describeRole(r Role) description.Role {
	r = s.role(r.Name)
	role := description.Role{
		Role: harness.Role{Name: r.Name, Serves: r.Serves, Dependency: r.Dependency, Port: r.Port}, Nodes: r.Nodes,
		Package: r.Package != "", Main: r.Main != nil, Image: r.Image != "", Service: s.Compose != nil, Example: cluster.Program{Package: r.Package},
		Restart: cmp.Or(r.Restart, s.Restart), StopSignal: cmp.Or(r.StopSignal, s.StopSignal), StopGracePeriod: cmp.Or(r.StopGracePeriod, s.StopGracePeriod),
	}
	if r.Health != nil {
		role.Health = func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
			return r.Health(ctx, c.Address(node))
		}
	}
	if r.Ready != nil {
		role.Answer = func(ctx context.Context, c cluster.Cluster, nodes []cluster.Node) error {
			for _, node := range nodes {
				if err := r.Ready(ctx, c.Address(node)); err != nil {
					return fmt.Errorf("%s: %w", node, err)
				}
			}
			return nil
		}
	}
	return role
}

// validateRoles checks how the nodes of each role run.
func (s System) validateRoles(roles description.System) error {
	shared := len(s.Roles) == 0 || slices.ContainsFunc(s.Roles, func(r Role) bool { return !r.hasProgram() })
	if !shared && (s.role("").hasProgram() || s.Compose != nil || s.Args != nil || s.Env != nil || s.Files != nil || s.Init != nil) {
		return errors.New("every role has its own program, so that of the System and its Args, Env, Files and Init would apply to no node")
	}
	for _, r := range roles {
		switch err := s.validateProgram(s.role(r.Name)); {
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
