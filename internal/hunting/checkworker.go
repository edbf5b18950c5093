package hunting

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/node/env"
	"github.com/rashomon-io/rashomon/internal/node/nodekind"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/internal/worker/worldsetup"
)

// nodeArgument and a cluster.Place in JSON end the arguments of a test binary that runs as a node.
const nodeArgument = "hunt-node"

// asWorker does the call's part in a worker or node process. It returns false in the test's own process. The assigned
// call does not return: it ends the test, so that the test's cleanup functions run and the rest of its code does not.
func (c *checkCall) asWorker() (result Result, isWorker bool) {
	switch {
	case c.assigned == nil:
		return result, false
	case !c.assigned.Is(c.id):
		c.assigned.Result(c.id, &result)
		return result, true
	case flag.Arg(flag.NArg()-2) == nodeArgument:
		c.runNode(flag.Arg(flag.NArg() - 1))
	}
	c.progressFile = c.assigned.Progress
	worker.ServeTest(c.t, worker.Runner{
		Resolve:     c.resolve,
		Args:        caller.Args{Call: c.id, Cutoff: c.assigned.Cutoff},
		SetsDeletes: c.trial.Deletes != 0,
	})
	return result, true
}

// resolve lays a seed's choices over the user's trial.
func (c *checkCall) resolve(ctx context.Context, described spec.Trial) (harness.Trial, error) {
	base, command := c.trial, c.command(described)
	if c.looksForRaces(described) {
		base.World, command = worldrules.Linked(worldrules.Netns), c.command(spec.Trial{})
	}
	trial, err := c.options.Catalog.Apply(ctx, described.Or(spec.Trial{Engine: c.trial.Options.Engine}), base) // not a replayed run's engine
	if err == nil && c.inDefaultWorld {
		linked := func(name string) (cluster.World, error) { return worldrules.Linked(name), nil }
		trial = worldsetup.Request{Lookup: linked}.FollowFaults(ctx, trial)
	}
	trial.Command = command
	trial.Progress = c.workerProgress()
	caller.Of(&trial).Repeat = nil
	if program := trial.Target.Program; program != nil && (trial.World.Name() == process.World().Name() || trial.World.Name() == "netns") {
		trial.Target.Program = func(place cluster.Place) cluster.Program { return c.asTest(program(place), place) }
	}
	return trial, err
}

// looksForRaces reports whether a trial is the one in real time with which a simulated hunt ends. It has no seed to save.
func (c *checkCall) looksForRaces(t spec.Trial) bool {
	inNetns := t.World == worldrules.Netns && worldrules.Linked(t.World) != nil
	return inNetns && t.Replay == "" && worker.IsVirtual(c.trial.World)
}

// asTest makes a node that is only a Go function start as this test, which needs no TestMain.
func (c *checkCall) asTest(program cluster.Program, place cluster.Place) cluster.Program {
	if nodekind.Of(program).IsFunction() && program.Path == "" && program.Args == nil {
		encoded, _ := json.Marshal(place)                                                                            // it has only strings
		program.Args = slices.Concat([]string{"-test.v"}, c.id.Arguments(), []string{nodeArgument, string(encoded)}) // t.Log then writes to the node's log
	}
	return program
}

// runNode runs a node of the process or netns world and exits.
func (c *checkCall) runNode(encodedPlace string) {
	var place cluster.Place
	err := json.Unmarshal([]byte(encodedPlace), &place)
	if !c.t.Failed() && !ignoresRaces(c.trial.Target) {
		go exitWhenFailed(c.t)
	}
	if err == nil {
		err = env.RunProgram(place, c.trial.Target.Program(place))
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "node %s: %v\n", place.Node, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// exitWhenFailed turns a call of t.Error in a node's process into a crash, because the test there never ends.
func exitWhenFailed(t testing.TB) {
	for range time.Tick(10 * time.Millisecond) {
		if t.Failed() {
			os.Exit(1)
		}
	}
}
