package programs

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/nodekind"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

// Kinds returns what the target's nodes are. It asks the target's present Program, which a user may have replaced or wrapped.
func Kinds(target harness.Target) worldrules.Target {
	target.Program = outlines(target.Program)
	if target.Upgrade != nil {
		target.Upgrade = &harness.Upgrade{Program: outlines(target.Upgrade.Program)}
	}
	contained, _ := OfRoles(target, worldrules.Docker) // A target may refuse any world.
	simulated, refused := OfRoles(target, worldrules.Sim)
	roles := simulated
	if refused != nil {
		roles, refused = OfRoles(target, worldrules.Docker)
	}
	hasPackages := func(world string) bool { return len(Packages(harness.Trial{Target: target}, world)) > 0 }
	// The first covers a role that has no nodes in a cluster of the default size.
	packages := anyOfKind(simulated, nodekind.Package) || hasPackages(worldrules.Sim) || hasPackages(worldrules.Netns)
	return worldrules.Target{
		Package:     packages,
		Main:        anyOfKind(roles, nodekind.Main),
		Separate:    refused == nil && !roles[0].IsFunction() && !packages,
		ImageOnly:   slices.ContainsFunc(contained, func(p cluster.Program) bool { return p.Container.Only }),
		Ports:       len(target.Ports) > 0,
		Containable: !slices.ContainsFunc(contained, func(p cluster.Program) bool { return p.Package == "" && p.Container.Image == "" }),
	}
}

func anyOfKind(programs []cluster.Program, kind nodekind.Kind) bool {
	return slices.ContainsFunc(programs, func(p cluster.Program) bool { return nodekind.Of(p) == kind })
}

// outlineAddress is the Listen of a place that asks for an outline. No real node has the port 0.
const outlineAddress = "127.0.0.1:0"

// AsksForOutline reports whether the caller of a Program needs only the kind of the node. A Program that knows that may leave
// out all else, and so need not give placeholders to a user's functions and templates. To any other, this is one more placeholder.
func AsksForOutline(place cluster.Place) bool { return place.Listen == outlineAddress }

// outlines returns a Program that asks another for outlines.
func outlines(program func(cluster.Place) cluster.Program) func(cluster.Place) cluster.Program {
	return func(place cluster.Place) (p cluster.Program) {
		defer func() {
			if recover() != nil { // A user's wrapper may need what an outline lacks, such as the first argument.
				p = program(place)
			}
		}()
		asking := place
		asking.Listen = outlineAddress
		return program(asking)
	}
}
