package hunt

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/env"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/testflags"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
)

// workerVariable is set in the workers of [Check], to the path of their assignment.
const workerVariable = "RASHOMON_HUNT_WORKER"

// nodeArgument and a cluster.Place in JSON end the arguments of a test binary that runs as a node.
const nodeArgument = "hunt-node"

// A checkID identifies a call of Check in every process of a test binary.
type checkID struct {
	Test string
	Call int // counts the test's calls from 1
}

func (id checkID) String() string { return fmt.Sprintf("%s#%d", id.Test, id.Call) }

// An assignment tells a worker which call of Check to serve, and what the calls before it returned.
type assignment struct {
	Check      checkID
	Results    map[string]Result // by checkID
	BuildFlags []string
	Progress   string // see checkCall.progressFile
}

// calls records this process's calls of Check.
var calls = struct {
	sync.Mutex
	count   map[string]int    // by the name of a running test
	results map[string]Result // by checkID, of running tests
}{count: map[string]int{}, results: map[string]Result{}}

func nextCheckID(t testing.TB) checkID {
	calls.Lock()
	defer calls.Unlock()
	calls.count[t.Name()]++
	id := checkID{t.Name(), calls.count[t.Name()]}
	t.Cleanup(func() { // with -count, the test runs again
		calls.Lock()
		defer calls.Unlock()
		delete(calls.count, id.Test)
		delete(calls.results, id.String())
	})
	return id
}

func rememberResult(id checkID, result Result) {
	calls.Lock()
	defer calls.Unlock()
	calls.results[id.String()] = result
}

// writeAssignment writes the assignment for this call's workers and returns its path.
func (c *checkCall) writeAssignment() (string, error) {
	calls.Lock()
	encoded, err := json.Marshal(assignment{Check: c.id, Results: calls.results, BuildFlags: c.buildFlags, Progress: c.progressFile})
	calls.Unlock()
	if err != nil {
		return "", err
	}
	path := filepath.Join(c.t.TempDir(), "assignment.json")
	return path, os.WriteFile(path, encoded, 0o600)
}

// asWorker does the call's part in a worker process. It returns false in the test's own process.
func (c *checkCall) asWorker() (result Result, isWorker bool) {
	if path := os.Getenv(workerVariable); path != "" {
		return c.inWorker(path), true
	}
	if call := os.Getenv(worker.CallVariable); call != "" {
		return c.inCommandWorker(call), true
	}
	return Result{}, false
}

// inWorker is Check in a worker or node process. The assigned call does not return: it ends the test,
// so that the test's cleanup functions run and the rest of its code does not.
func (c *checkCall) inWorker(path string) Result {
	var assigned assignment
	encoded, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(encoded, &assigned)
	}
	switch {
	case err != nil:
		c.t.Fatalf("%s: %v", workerVariable, err)
	case assigned.Check != c.id:
		return assigned.Results[c.id.String()]
	case flag.Arg(flag.NArg()-2) == nodeArgument:
		c.runNode(flag.Arg(flag.NArg() - 1))
	}
	c.buildFlags, c.progressFile = assigned.BuildFlags, assigned.Progress
	return c.serve()
}

// inCommandWorker is like inWorker for a worker of the explain or debug command. Earlier calls have no result there.
func (c *checkCall) inCommandWorker(call string) Result {
	if call != strconv.Itoa(c.id.Call) {
		return Result{}
	}
	return c.serve()
}

// serve runs one trial, and ends the test.
func (c *checkCall) serve() Result {
	if err := worker.Serve(c.t.Context(), c.resolve, nil); err != nil {
		c.t.Fatal(err)
	}
	c.t.SkipNow()
	return Result{}
}

// resolve lays a seed's choices over the user's trial.
func (c *checkCall) resolve(ctx context.Context, described spec.Trial) (harness.Trial, error) {
	trial, err := c.options.Catalog.Apply(ctx, described.Or(spec.Trial{Engine: c.trial.Options.Engine}), c.trial) // not a replayed run's engine
	trial.Command, trial.Repeat, trial.Progress = c.command(described), nil, c.workerProgress()
	if program := trial.Target.Program; program != nil && (trial.World.Name() == process.World().Name() || trial.World.Name() == "netns") {
		trial.Target.Program = func(place cluster.Place) cluster.Program { return c.asTest(program(place), place) }
	}
	return trial, err
}

// asTest makes a node that is only a Go function start as this test, which needs no TestMain.
func (c *checkCall) asTest(program cluster.Program, place cluster.Place) cluster.Program {
	if program.IsFunction() && program.Path == "" && program.Package == "" && program.Args == nil {
		encoded, _ := json.Marshal(place) // it has only strings
		program.Args = append(worker.TestArguments(c.id.Test, testflags.Own()), nodeArgument, string(encoded))
	}
	return program
}

// runNode runs a node of the process or netns world and exits.
func (c *checkCall) runNode(encodedPlace string) {
	var place cluster.Place
	err := json.Unmarshal([]byte(encodedPlace), &place)
	if err == nil {
		err = env.RunProgram(place, c.trial.Target.Program(place))
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "node %s: %v\n", place.Node, err)
		os.Exit(1)
	}
	os.Exit(0)
}
