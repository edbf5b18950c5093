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
)

// These worlds are named rather than imported, which would add their modules to those of every user.
const (
	namespacesWorld = "netns"
	containerWorld  = "docker"
)

// ChooseWorld returns the world that t names, or an error if the target cannot run there. The default is the
// target's own world, or else containers if the target needs them, or else local processes.
func (c Catalog) ChooseWorld(t Trial, target harness.Target) (world cluster.World, err error) {
	if c.World != nil {
		if world, err = c.World(t, target); err != nil {
			return nil, err
		}
	}
	program, unknown := programs.First(target, containerWorld)
	own := target.World != nil && (t.World == "" || t.World == target.World.Name())
	switch {
	case world != nil:
	case own:
		world = target.World
	case t.World == "" && c.World != nil && (program.Container.Only || len(target.Services.Names) > 0):
		return c.ChooseWorld(Trial{World: containerWorld}, target)
	case t.World == "":
		if world, err = c.ChooseWorld(Trial{World: process.World().Name()}, target); err != nil {
			return nil, err
		}
	case t.World == process.World().Name():
		world = process.World()
	case t.World == sim.World().Name():
		world = sim.World()
	default:
		return nil, fmt.Errorf("unknown world %q; set Catalog.World to use it", t.World)
	}
	_, virtual := world.(cluster.Virtual)
	_, attached := world.(cluster.Standing)
	switch name := world.Name(); {
	case own || attached:
	case program.Container.Only && !cluster.Contained(name):
		return nil, fmt.Errorf("--world %s: %s runs only in containers; use --world docker, or omit the flag", name, target)
	case cluster.Contained(name) && len(programs.Packages(harness.Trial{Target: target}, namespacesWorld)) > 0:
		return nil, fmt.Errorf("--world %s: %s is built from a Go package, which cannot run in a container; use --world sim, process or netns", name, target)
	case virtual && unknown == nil && !program.IsFunction() && !programs.UsesPackages(target):
		return nil, fmt.Errorf("--world %s: %s runs as separate programs, and the simulation can only run Go functions and packages; use --world process or docker", name, target)
	case c.PreferSimulation && t.World == "" && name == process.World().Name():
		if simulation, err := c.ChooseWorld(Trial{World: sim.World().Name()}, target); err == nil {
			return simulation, nil
		}
	}
	return world, nil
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
	namespaces, err := c.ChooseWorld(Trial{World: namespacesWorld}, trial.Target)
	if err != nil || namespaces.Name() != namespacesWorld {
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
