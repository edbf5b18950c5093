// Package worldsetup gives a trial its world. Commands, hunts, replays and Go tests all call [Choose].
package worldsetup

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A Request says which world is wanted, and which ones the program has.
type Request struct {
	// Name is the world that the user has named, if any.
	Name string
	// Simulate replaces the default process world with the simulation, for a target that can run there.
	Simulate bool
	// Lookup returns the world of a name, or a default for "". If it is nil or returns nil, the choice is among
	// the target's own world, process and sim.
	Lookup func(name string) (cluster.World, error)
}

// Choose returns the trial with its World, or an error if the target cannot run there on this platform. The default is
// the trial's world, or else the target's, or else containers if the target needs them, or else local processes.
//
// A target whose world follows the faults gets netns instead of local processes if only that has one of the trial's faults.
// Otherwise, if the trial has network faults or no Nemesis yet, netns becomes its Fallback. If there is a reason for a
// default, it is in Target.WorldReason, and the trial prints it.
func Choose(ctx context.Context, trial harness.Trial, r Request) (_ harness.Trial, err error) {
	var reason string
	if trial.World == nil || r.Name != "" {
		if trial.World, reason, err = r.find(r.Name, trial.Target); err != nil {
			return trial, err
		}
	}
	local := trial.World.Name() == worldrules.Process
	unexplained := !local && reason == ""
	if r.Name != "" || trial.Target.World != nil || unexplained {
		return trial, nil
	}
	trial.Target.WorldReason = cmp.Or(trial.Target.WorldReason, reason)
	if trial.Target.WorldReason != "" {
		trial.Target.World = trial.World
	}
	return r.FollowFaults(ctx, trial), nil
}

// find returns the named world or, if the name is empty, the default and any reason for it.
func (r Request) find(name string, target harness.Target) (world cluster.World, reason string, err error) {
	if r.Lookup != nil {
		if world, err = r.Lookup(name); err != nil {
			return nil, "", err
		}
	}
	if _, attached := world.(worlds.Standing); attached {
		return world, "", nil
	}
	asked := name
	if world != nil && (name != "" || world.Name() != worldrules.Process || target.World != nil) {
		asked = world.Name()
	}
	chosen, reason, err := worldrules.Host.Choose(r.describe(target, asked), asked)
	if err != nil {
		return nil, "", err
	}
	virtual, isVirtual := world.(worlds.Virtual)
	switch {
	case isVirtual && chosen == worldrules.Sim:
		world = worldrules.Simulation(target.World, virtual)
	case world != nil && world.Name() == chosen:
	case target.World != nil && target.World.Name() == chosen:
		world = target.World
	case name == "":
		world, _, err = r.find(chosen, target)
		if err != nil && (chosen == worldrules.Sim || r.Lookup == nil) { // The program refuses the simulation, or has no containers.
			world, reason, err = r.find(worldrules.Process, target)
		}
	case chosen == worldrules.Process:
		world = process.World()
	case chosen == worldrules.Sim:
		world = worldrules.Simulation(target.World, sim.World())
	default:
		return nil, "", fmt.Errorf("unknown world %q; set Catalog.World to use it", chosen)
	}
	return world, reason, err
}

// describe returns the facts that decide whether the target can run in the world that is asked for.
func (r Request) describe(target harness.Target, asked string) worldrules.Target {
	t := programs.Kinds(target)
	t.Name, t.Simulate, t.Contain, t.Obstacle = target.String(), r.Simulate, len(target.Services.Names) > 0, target.WorldReason
	if t.Package && asked != "" && asked != worldrules.Sim { // a target may be a package only in the simulation
		t.Package = len(programs.Packages(harness.Trial{Target: target}, worldrules.Netns)) > 0
	}
	if target.World != nil {
		t.Own = target.World.Name()
	} else if asked == "" && t.Simulate && t.Obstacle == "" && (t.Package || t.Main) {
		t.Obstacle = gobuild.SimulationObstacle(simulated(target))
	}
	return t
}

// simulated returns the first Go package that the simulation would build for the target, or else the zero Program.
func simulated(target harness.Target) cluster.Program {
	if packages := programs.Packages(harness.Trial{Target: target}, worldrules.Sim); len(packages) > 0 {
		return packages[0]
	}
	return cluster.Program{}
}

// FollowFaults takes a trial in a default world. If that runs local processes of a described target, it makes netns
// the World or the Fallback where the faults call for that.
func (r Request) FollowFaults(ctx context.Context, trial harness.Trial) harness.Trial {
	needs := []cluster.Fault{cluster.CutFault}
	if trial.Nemesis != nil {
		needs = trial.Nemesis.Needs()
	}
	mayMove := trial.World.Name() == worldrules.Process && caller.TraitsOf(&trial.Target).WorldFollowsFaults
	if !mayMove || len(needs) == 0 {
		return trial
	}
	namespaces, _, err := r.find(worldrules.Netns, trial.Target)
	if err != nil || namespaces.Name() != worldrules.Netns {
		return trial
	}
	for _, fault := range needs {
		if slices.Contains(worlds.Faults, fault) && trial.World.Supports(ctx, fault) != nil && namespaces.Supports(ctx, fault) == nil {
			trial.World, trial.Fallback = namespaces, nil
			trial.Target.World = namespaces
			if trial.Target.WorldReason != "" {
				trial.Target.WorldReason += ", and "
			}
			trial.Target.WorldReason += fmt.Sprintf("the process world cannot inject %s faults", fault)
			break
		}
		if fault == cluster.CutFault || fault == cluster.DelayFault || fault == cluster.RateFault {
			trial.Fallback = namespaces
		}
	}
	return trial
}
