package spec

import (
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/feature/programs"
	"github.com/rashomon-io/rashomon/internal/world/choice"
)

// ChooseWorld returns the world that t names, or an error if the target cannot run there on this platform. The default
// is the target's own world, or else containers if the target needs them, or else local processes.
func (c Catalog) ChooseWorld(t Trial, target harness.Target) (world cluster.World, err error) {
	if c.World != nil {
		if world, err = c.World(t, target); err != nil {
			return nil, err
		}
	}
	asked := t.World
	if _, attached := world.(cluster.Standing); attached {
		return world, nil
	} else if world != nil && (asked != "" || world.Name() != choice.Process || target.World != nil) {
		asked = world.Name()
	}
	name, _, err := programs.World(target, asked, c.PreferSimulation)
	if err != nil {
		return nil, err
	}
	if virtual, ok := world.(cluster.Virtual); ok && name == choice.Sim {
		return choice.Simulation(target.World, virtual), nil
	}
	for _, known := range []cluster.World{world, target.World} {
		if known != nil && known.Name() == name {
			return known, nil
		}
	}
	switch {
	case t.World == "":
		// The catalog may refuse the simulation, or have no containers.
		world, err = c.ChooseWorld(Trial{World: name}, target)
		if err != nil && (name == choice.Sim || c.World == nil) {
			return c.ChooseWorld(Trial{World: choice.Process}, target)
		}
		return world, err
	case name == choice.Process:
		return process.World(), nil
	case name == choice.Sim:
		return choice.Simulation(target.World, sim.World()), nil
	}
	return nil, fmt.Errorf("unknown world %q; set Catalog.World to use it", name)
}

// AdaptWorld is for a trial whose world the user did not choose. If the trial runs a target file in the
// process world, AdaptWorld moves it to the netns world when only that has one of its faults. Otherwise,
// if it has network faults, netns becomes its Fallback. A trial without a Nemesis counts as having them.
// If the catalog's World does not know netns, the trial is unchanged.
func (c Catalog) AdaptWorld(ctx context.Context, trial harness.Trial) harness.Trial {
	if trial.Target.File == "" || trial.Target.World != nil || trial.World.Name() != process.World().Name() {
		return trial
	}
	notSimulated := trial.Target.WorldReason
	if notSimulated != "" {
		trial.Target.World = trial.World // so that the trial prints the reason
	}
	needs := []cluster.Fault{cluster.CutFault}
	if trial.Nemesis != nil {
		needs = trial.Nemesis.Needs()
	}
	namespaces, err := c.ChooseWorld(Trial{World: choice.Netns}, trial.Target)
	if err != nil || namespaces.Name() != choice.Netns {
		return trial
	}
	for _, fault := range needs {
		if slices.Contains(cluster.Faults, fault) && trial.World.Supports(ctx, fault) != nil && namespaces.Supports(ctx, fault) == nil {
			trial.World, trial.Target.World, trial.Fallback = namespaces, namespaces, nil
			trial.Target.WorldReason = fmt.Sprintf("the process world cannot inject %s faults", fault)
			if notSimulated != "" {
				trial.Target.WorldReason = notSimulated + ", and " + trial.Target.WorldReason
			}
			break
		}
		if fault == cluster.CutFault || fault == cluster.DelayFault || fault == cluster.RateFault {
			trial.Fallback = namespaces
		}
	}
	return trial
}
