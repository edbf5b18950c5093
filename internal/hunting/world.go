package hunting

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/catalog"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/internal/worker/worldsetup"
)

// This file moves a call out of its own world, for -rashomon.world or to repeat a failure where it occurred.

// setWorldFlag accepts the name of any world. Which of them the test binary has is known only once TestMain has run.
func setWorldFlag(name string) error {
	names := xslices.Map(catalog.Worlds, func(w catalog.World) string { return w.Name })
	if !slices.Contains(names, name) {
		return fmt.Errorf("want one of %s", strings.Join(names, ", "))
	}
	testFlags.world = name
	return nil
}

// howToLink says how a test binary gets a world.
var howToLink = map[string]string{
	worldrules.Docker: `add import _ "github.com/rashomon-io/rashomon/rashomontest/containers" to the test`,
	worldrules.Netns:  `add import _ "github.com/rashomon-io/rashomon/harness/cluster/netns" to the test`,
	"kubernetes":      "call kubernetes.Main at the start of TestMain",
}

// in returns the call with its trial in the named world.
func (c *checkCall) in(name string) (*checkCall, error) {
	own := c.trial.World
	if own.Name() == name || name == worldrules.Sim && worker.IsVirtual(own) {
		return c, nil
	}
	world, err := c.otherWorld(name)
	if err != nil {
		return nil, err
	}
	moved := *c
	moved.movedFrom, moved.progressFile = cmp.Or(c.movedFrom, own.Name()), ""
	moved.trial.World, moved.trial.Fallback, moved.trial.Target.WorldReason = world, nil, ""
	moved.trial.Target.World = world
	if name == worldrules.Sim {
		moved.trial.Target.World = own // which decides the nodes' addresses
	}
	return &moved, nil
}

// otherWorld returns a world that is not the trial's, or an error if the binary lacks it or the target cannot run there.
func (c *checkCall) otherWorld(name string) (cluster.World, error) {
	if name == worldrules.Sim {
		return worldrules.Simulation(c.trial.World, sim.World()), nil
	}
	if own := c.trial.Target.World; own != nil && own.Name() == name {
		return own, nil
	}
	if worldrules.DescribesNodes(c.trial.World) {
		return nil, fmt.Errorf("the nodes of %s are containers of testcontainers-go, which run only in docker and sim", c.trial.Target)
	}
	lookup := func(name string) (cluster.World, error) {
		world := worldrules.Linked(name)
		if world == nil && name != worldrules.Process {
			has := strings.Join(append([]string{worldrules.Sim, worldrules.Process}, worldrules.LinkedNames()...), ", ")
			return nil, fmt.Errorf("this test binary has only the worlds %s; %s", has, cmp.Or(howToLink[name], "set the World in the test"))
		}
		return world, nil
	}
	trial, err := worldsetup.Choose(c.t.Context(), c.trial, worldsetup.Request{Name: name, Lookup: lookup})
	return trial.World, err
}

// movedToSimulation reports whether the trial is simulated although its own world runs in real time.
func (c *checkCall) movedToSimulation() bool {
	return c.movedFrom != "" && worker.IsVirtual(c.trial.World)
}

// callFor returns the call that repeats a trial, which is in the trial's world if that is possible and no flag names another.
// A pass elsewhere would say little about the failure. The world of a recorded run in real time does not count, because the
// test may have left it for a reason.
func (c *checkCall) callFor(trial spec.Trial) *checkCall {
	recorded, _ := trial.WithReplayed() // The replay reports an error.
	world := trial.World
	if recorded.World == worldrules.Sim {
		world = worldrules.Sim
	}
	if world == "" || testFlags.world != "" {
		return c
	}
	if world == worldrules.Sim && !c.simulatesOnRequest() {
		return c
	}
	moved, err := c.in(world)
	if err != nil {
		c.t.Logf("the failure is from the %s world, but is replayed in %s: %v", world, c.trial.World.Name(), err)
		return c
	}
	return moved
}

// excludedWorld describes where a saved trial has failed, if the flag names another world. Otherwise it returns "".
func (c *checkCall) excludedWorld(trial spec.Trial) string {
	recorded, _ := trial.WithReplayed() // The replay reports an error.
	world := cmp.Or(recorded.World, c.movedFrom)
	switch {
	case testFlags.world == "", world == "", world == testFlags.world:
		return ""
	case testFlags.world == worldrules.Sim:
		return "real time"
	}
	return "the " + world + " world"
}

// simulatesOnRequest reports whether the nodes are programs that run in real time only because that is their default.
func (c *checkCall) simulatesOnRequest() bool {
	if !programs.UsesProcesses(c.trial.Target) || programs.UsesPackages(c.trial.Target) {
		return false
	}
	_, err := worldsetup.Choose(c.t.Context(), c.trial, worldsetup.Request{Name: worldrules.Sim})
	return err == nil
}
