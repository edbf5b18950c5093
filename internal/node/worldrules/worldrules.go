// Package worldrules has the rules for which worlds suit a target on a platform. Package worldsetup applies them to a
// trial. Package description applies them to name a target's own world.
package worldrules

import (
	"cmp"
	"fmt"
	"runtime"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// The names of the worlds that [Platform.Choose] uses as defaults.
const (
	Sim     = "sim"
	Process = "process"
	Netns   = "netns"
	Docker  = "docker"
)

// UsualPort is the main port of nodes that have addresses of their own, unless their target or image names another.
const UsualPort = 7000

// ExposedPortIfAny is like cluster.ExposedPort, but the node has the default port unless its image exposes exactly one.
const ExposedPortIfAny = cluster.ExposedPort - 1

// A Platform is a GOOS and a GOARCH.
type Platform struct{ OS, Arch string }

// Host is the platform of this program. Only tests change it.
var Host = Platform{runtime.GOOS, runtime.GOARCH}

// SimulatesPackages reports whether a cluster.Program.Package can be simulated on p.
func (p Platform) SimulatesPackages() bool {
	return p.OS == "linux" && (p.Arch == "amd64" || p.Arch == "arm64")
}

// A Target has the facts about a target that decide its world.
type Target struct {
	Name, Own           string // Own is the world that it names itself
	Package, Main       bool   // a node is a Program.Package, or a Program.Main
	Separate, ImageOnly bool   // the nodes are neither Go packages nor functions; they run only in containers
	Simulate, Contain   bool   // it prefers the simulation; it prefers containers
	Obstacle            string // what else keeps the simulation from being the default
	Addresses           string // why each node needs an IP address of its own
	Ports               bool   // the nodes have extra ports
	Containable         bool   // every node is a Go package or has an image
}

// Choose returns the world that was asked for, or an error if the target cannot run there. If asked is
// empty, it returns the default, and a reason if the simulation is not possible or addresses are needed.
func (p Platform) Choose(t Target, asked string) (world, reason string, err error) {
	unfit := p.obstacle(t)
	world = cmp.Or(asked, t.Own)
	switch {
	case world == Sim && unfit != "":
		return "", "", fmt.Errorf("the sim world cannot run %s, because %s; use the process world for real processes", t.Name, unfit)
	case world == Sim && t.Separate && p != Platform{"linux", "amd64"}:
		return "", "", fmt.Errorf("the sim world cannot run %s, because only linux/amd64 simulates programs other than Go packages; use --world process or docker", t.Name)
	case world == Netns && p.OS != "linux" && unfit != "":
		return "", "", fmt.Errorf("the netns world cannot run %s, because it requires Linux, and %s", t.Name, unfit)
	case world == "":
	case world == t.Own:
		return world, "", nil
	case t.ImageOnly && !worlds.Contained(world) && world != Sim:
		return "", "", fmt.Errorf("--world %s: %s runs only in containers; use --world docker or sim, or omit the flag", world, t.Name)
	case t.Package && worlds.Contained(world) && world != Docker:
		return "", "", fmt.Errorf("--world %s: %s is built from a Go package, which cannot run in a pod; use --world sim, process, netns or docker", world, t.Name)
	default:
		return world, "", nil
	}
	if t.ImageOnly || t.Contain {
		return Docker, "", nil
	}
	if t.Simulate && !t.Separate {
		reason = cmp.Or(t.Obstacle, unfit)
		if reason == "" {
			return Sim, "", nil
		}
	}
	world, need := p.inRealTime(t)
	if reason != "" && need != "" {
		return world, reason + ", and " + need, nil
	}
	return world, reason + need, nil
}

// inRealTime returns the default for nodes that need neither the simulation nor an image, and why if it is not Process.
// Only Linux has network namespaces, and can tell which local process has called an extra port.
func (p Platform) inRealTime(t Target) (world, need string) {
	inDocker := p.OS != "linux" && t.Containable
	switch {
	case t.Addresses != "" && inDocker:
		return Docker, t.Addresses
	case t.Addresses != "":
		return Netns, t.Addresses
	case t.Ports && inDocker:
		return Docker, "local processes can have extra ports only on Linux"
	}
	return Process, ""
}

// A describer is a world that has a description of the nodes.
type describer interface {
	Simulated(worlds.Deterministic) cluster.World
}

// DescribesNodes reports whether a world has a description of the nodes, without which only the simulation can run them.
func DescribesNodes(world cluster.World) bool {
	_, describes := world.(describer)
	return describes
}

// Simulation returns the world that simulates a target whose own world, which may be nil, is own. That is the simulation
// itself, unless own has a description of the nodes.
func Simulation(own cluster.World, simulation worlds.Virtual) cluster.World {
	described, describes := own.(describer)
	if deterministic, ok := simulation.(worlds.Deterministic); ok && describes {
		return described.Simulated(deterministic)
	}
	return simulation
}

// obstacle returns why p cannot simulate the target's nodes, or "".
func (p Platform) obstacle(t Target) string {
	if (!t.Package || p.SimulatesPackages()) && (!t.Main || p.OS == "linux") {
		return ""
	}
	reason := p.OS + "/" + p.Arch + " cannot simulate Go servers"
	if (Platform{"linux", p.Arch}).SimulatesPackages() {
		reason += " (a Linux container can: https://github.com/rashomon-io/rashomon/blob/main/docs/install.md#on-a-mac)"
	}
	return reason
}
