// Package description has the one description of a system, into which target files, Compose files and rashomontest
// translate. It decides what a role inherits, which nodes it has, whether they serve, when they are ready and in which world
// they run, and compiles to a harness.Target.
package description

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/execution/traits"
	"github.com/rashomon-io/rashomon/internal/feature/programs"
	"github.com/rashomon-io/rashomon/internal/record/topology"
	"github.com/rashomon-io/rashomon/internal/world/equivalent"
	"github.com/rashomon-io/rashomon/internal/world/gobuild"
	"github.com/rashomon-io/rashomon/internal/world/worldrules"
)

// A System is a list of roles, or of one without a name if all nodes are alike.
type System []Role

// A Role is one kind of node. Its Count and Ready are derived from the fields here.
type Role struct {
	harness.Role
	// Nodes is 0 for the role that takes the remaining nodes.
	Nodes int
	// Answer, if not nil, returns nil once the nodes are ready for the next role.
	Answer func(context.Context, cluster.Cluster, []cluster.Node) error
	// These say what the nodes are, unless they are executables of this machine. A Service is one of a Compose file.
	Package, Main, Image, Service bool
	// Example has the package and the build flags of one node.
	Example cluster.Program
	// Addresses, if not empty, says why each node needs an IP address of its own.
	Addresses string
	// These replace the fields of a cluster.Program, unless they are zero.
	Restart, StopSignal string
	StopGracePeriod     time.Duration
}

// Each translates the roles that a user has declared, or else the zero role.
func Each[R, T any](declared []R, translate func(R) T) []T {
	if len(declared) == 0 {
		declared = make([]R, 1)
	}
	return xslices.Map(declared, translate)
}

// Inherit gives a role's setting the system's value, unless the role sets it or has its own program.
func Inherit[T any](setting *T, system T, ownProgram bool) {
	if !ownProgram && reflect.ValueOf(setting).Elem().IsZero() {
		*setting = system
	}
}

// roles returns harness.Target.Roles.
func (s System) roles() []harness.Role {
	if len(s) == 1 && s[0].Name == "" {
		return nil
	}
	return xslices.Map(s, func(r Role) harness.Role {
		if r.Nodes > 0 {
			r.Count = func(int) int { return r.Nodes }
		}
		if r.Answer != nil {
			r.Ready = func(ctx context.Context, c cluster.Cluster) error {
				return r.Answer(ctx, c, xslices.Filter(c.Nodes(), func(node cluster.Node) bool { return c.Role(node) == r.Name }))
			}
		}
		return r.Role
	})
}

// Topology returns the roles of so many nodes.
func (s System) Topology(nodes int) topology.Topology {
	return programs.Topology(harness.Target{Roles: s.roles()}, nodes)
}

// Serving returns the nodes that clients connect to.
func (s System) Serving(c cluster.Cluster) []cluster.Node {
	serving := s.Topology(0).Serving
	return xslices.Filter(c.Nodes(), func(node cluster.Node) bool { return serving == nil || slices.Contains(serving, c.Role(node)) })
}

// Validate checks the settings that are written alike wherever the system is described.
func (s System) Validate() error {
	for _, r := range s {
		if err := runpolicy.Validate(r.Restart, r.StopSignal, r.StopGracePeriod); err != nil && r.Name != "" {
			return fmt.Errorf("role %s: %w", r.Name, err)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// complete adds the settings of a node's role to its program.
func (s System) complete(program func(cluster.Place) cluster.Program, services cluster.Services) func(cluster.Place) cluster.Program {
	return func(place cluster.Place) cluster.Program {
		p, r := program(place), xslices.Find(s, func(r Role) bool { return r.Name == place.Roles[place.Node] || r.Name == "" })
		p.Restart, p.StopSignal = cmp.Or(r.Restart, p.Restart), cmp.Or(r.StopSignal, p.StopSignal)
		p.StopGracePeriod = cmp.Or(r.StopGracePeriod, p.StopGracePeriod)
		return withEquivalent(p, services)
	}
}

// withEquivalent lets what "rashomon images" builds stand in for a program's image, unless the system builds that itself.
func withEquivalent(p cluster.Program, services cluster.Services) cluster.Program {
	if _, built := services.Builds[p.Container.Image]; !built {
		p.Container.Equivalent = equivalent.Of(p.Container.Image)
	}
	return p
}

// Compile completes a target, which has the settings that concern no role, and its Program. Unless it has a world, it gets
// the one that suits it if that is among the given ones. An obstacle keeps the simulation from being that.
func (s System) Compile(target *harness.Target, obstacle string, worlds ...cluster.World) {
	target.Roles, target.Program = s.roles(), s.complete(target.Program, target.Services)
	if target.Upgrade != nil {
		target.Upgrade.Program = s.complete(target.Upgrade.Program, target.Services)
	}
	for name, companion := range target.Services.Companions {
		target.Services.Companions[name] = withEquivalent(companion, target.Services)
	}
	if !slices.ContainsFunc(s, func(r Role) bool { return r.Nodes == 0 }) {
		target.Defaults.Nodes = cmp.Or(target.Defaults.Nodes, xslices.Sum(s, func(r Role) int { return r.Nodes }))
	}
	var t worldrules.Target
	for _, r := range s {
		t.Package, t.Main, t.ImageOnly, t.Contain = t.Package || r.Package, t.Main || r.Main, t.ImageOnly || r.Image, t.Contain || r.Service
	}
	declared := traits.Of(target)
	declared.Nodes, declared.Program = t, reflect.ValueOf(target.Program).Pointer()
	declared.Nodes.Separate = !s[0].Main && !t.Package
	if target.World != nil {
		return
	}
	t.Simulate, t.Obstacle = t.Package || t.Main, cmp.Or(obstacle, s.obstacle())
	t.Addresses = cmp.Or(xslices.Map(s, func(r Role) string { return r.Addresses })...)
	name, reason, _ := worldrules.Host.Choose(t, "") // A default is never an error.
	target.World, target.WorldReason = xslices.Find(worlds, func(w cluster.World) bool { return w != nil && w.Name() == name }), reason
}

// obstacle returns which nodes keep the simulation from being the default, or "".
func (s System) obstacle() (reason string) {
	for _, r := range s {
		switch {
		case r.Package || r.Main:
			reason = cmp.Or(reason, gobuild.SimulationObstacle(r.Example))
		case !r.Dependency:
			return "the executable of role " + r.Name + " is simulated only on request"
		case worldrules.Host != worldrules.Platform{OS: "linux", Arch: "amd64"}:
			reason = "only linux/amd64 simulates dependencies that are not Go packages"
		}
	}
	return reason
}
