package spec

import (
	"context"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/feature/worldsetup"
	"github.com/rashomon-io/rashomon/nemesis"
)

// ChooseWorld returns the world that t names, or an error if the target cannot run there on this platform. The default
// is the target's own world, or else containers if the target needs them, or else local processes.
//
// Deprecated: Use [Catalog.Resolve], which also considers the faults.
func (c Catalog) ChooseWorld(t Trial, target harness.Target) (world cluster.World, err error) {
	trial, err := worldsetup.Choose(context.Background(), harness.Trial{Target: target, Nemesis: nemesis.None()}, c.worldRequest(t, target))
	return trial.World, err
}

// AdaptWorld is for a trial whose world the user did not choose. If the trial runs a target file in the
// process world, AdaptWorld moves it to the netns world when only that has one of its faults. Otherwise,
// if it has network faults, netns becomes its Fallback. A trial without a Nemesis counts as having them.
// If the catalog's World does not know netns, the trial is unchanged.
//
// Deprecated: Use [Catalog.Resolve], which does this.
func (c Catalog) AdaptWorld(ctx context.Context, trial harness.Trial) harness.Trial {
	if trial.World != nil {
		trial, _ = worldsetup.Choose(ctx, trial, c.worldRequest(Trial{}, trial.Target)) // It fails only to find a world.
	}
	return trial
}

// worldRequest asks for the world of t among those of the catalog.
func (c Catalog) worldRequest(t Trial, target harness.Target) worldsetup.Request {
	request := worldsetup.Request{Name: t.World, Simulate: c.PreferSimulation}
	if c.World != nil {
		request.Lookup = func(name string) (cluster.World, error) {
			if name != t.World {
				return c.World(Trial{World: name}, target)
			}
			return c.World(t, target)
		}
	}
	return request
}
