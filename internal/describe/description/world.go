package description

import (
	"cmp"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

// Worlds are what a front end knows about where the nodes can run. A reason is shown to the user, and may be empty.
type Worlds struct {
	// Named, if not nil, is the world that the user has chosen.
	Named       cluster.World
	NamedReason string
	// DockerReason, if not empty, says why the nodes run in Docker, although they could run elsewhere by their kind.
	Docker       cluster.World
	DockerReason string
	// Defaults are the worlds that may become the target's own, or nil. If another suits the nodes, each trial chooses.
	Defaults []cluster.World
	// Obstacle, if not empty, says what besides the nodes keeps the simulation from being the default.
	Obstacle string
	// SimulationReason says why the simulation is the default, if it is.
	SimulationReason string
}

// chooseWorld returns the target's own world, which may be nil, and any reason for the choice.
func (s System) chooseWorld() (_ cluster.World, reason string) {
	w := s.Worlds
	containers := s.containers()
	switch {
	case containers != nil && w.Named != nil: // No other world than the simulation can be named for those.
		return worldrules.Simulation(containers, sim.World()), w.NamedReason
	case containers != nil:
		return containers, ""
	case w.Named != nil:
		return w.Named, w.NamedReason
	case w.DockerReason != "":
		return w.Docker, w.DockerReason
	}
	return s.defaultWorld()
}

// containers returns the world in which testcontainers describes the nodes of some roles, or nil.
func (s System) containers() (world cluster.World) {
	type combiner interface {
		ByRole(map[string]cluster.World) cluster.World
	}
	byRole := map[string]cluster.World{}
	for _, r := range s.Roles {
		if r.Containers != nil {
			world = r.Containers()
			byRole[r.Name] = world
		}
	}
	if combined, ok := world.(combiner); ok && s.hasRoles() {
		return combined.ByRole(byRole)
	}
	return world
}

// defaultWorld applies the platform's rules to the kinds of the nodes.
func (s System) defaultWorld() (_ cluster.World, reason string) {
	t := s.kinds()
	t.Simulate = t.Package || t.Main
	t.Obstacle = cmp.Or(s.Worlds.Obstacle, s.obstacle())
	name, reason, _ := worldrules.Host.Choose(t, "") // A default is never an error.
	if name == worldrules.Sim {
		reason = s.Worlds.SimulationReason
	}
	if name == worldrules.Docker && reason != "" && s.Worlds.Docker != nil { // A trial would not know the reason.
		return s.Worlds.Docker, reason
	}
	return xslices.Find(s.Worlds.Defaults, func(w cluster.World) bool { return w != nil && w.Name() == name }), reason
}

// kinds returns what the nodes of any role are.
func (s System) kinds() worldrules.Target {
	t := worldrules.Target{Contain: s.Compose, Ports: len(s.Target.Ports) > 0, Containable: true}
	for _, r := range s.Roles {
		t.Package = t.Package || r.Package
		t.Main = t.Main || r.Main
		t.ImageOnly = t.ImageOnly || r.Image
		t.Containable = t.Containable && (r.Package || r.Example.Container.Image != "")
		t.Addresses = cmp.Or(t.Addresses, r.Addresses)
	}
	return t
}

// obstacle returns which nodes keep the simulation from being the default, or "".
func (s System) obstacle() (reason string) {
	for _, r := range s.Roles {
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
