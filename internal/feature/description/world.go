package description

import (
	"cmp"
	"reflect"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/execution/traits"
	"github.com/rashomon-io/rashomon/internal/world/gobuild"
	"github.com/rashomon-io/rashomon/internal/world/worldrules"
)

func (s System) chooseWorld(target *harness.Target, obstacle string, worlds []cluster.World) {
	t := worldrules.Target{Contain: s.Compose}
	for _, r := range s.Roles {
		t.Package, t.Main, t.ImageOnly = t.Package || r.Package, t.Main || r.Main, t.ImageOnly || r.Image
	}
	declared := traits.Of(target)
	declared.Nodes, declared.Program = t, reflect.ValueOf(target.Program).Pointer()
	declared.Nodes.Separate = !s.Roles[0].Main && !t.Package
	if target.World != nil {
		return
	}
	t.Simulate, t.Obstacle = t.Package || t.Main, cmp.Or(obstacle, s.obstacle())
	t.Addresses = cmp.Or(xslices.Map(s.Roles, func(r Role) string { return r.Addresses })...)
	name, reason, _ := worldrules.Host.Choose(t, "") // A default is never an error.
	target.World, target.WorldReason = xslices.Find(worlds, func(w cluster.World) bool { return w != nil && w.Name() == name }), reason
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
