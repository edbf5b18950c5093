package failedrun

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/gocommand"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// TrialVariable is the environment variable that makes a Go test run one trial instead of its own. Its value is a
// [TrialRequest] in JSON.
const TrialVariable = "RASHOMON_TRIAL"

// A TrialRequest is the value of TrialVariable.
type TrialRequest struct {
	Check  int    `json:"check,omitempty"`
	Shrink string `json:"shrink,omitempty"`
	spec.Trial
}

// TestCommand returns the go test command that makes a call run only the trial.
func TestCommand(call caller.Call, trial spec.Trial) string {
	request := TrialRequest{Trial: trial}
	if call.Call > 1 {
		request.Check = call.Call
	}
	encoded, _ := json.Marshal(request) // it has been sent to a worker
	return TrialVariable + "=" + shellwords.Join(append([]string{string(encoded)}, call.GoTest()...))
}

// replayCommand returns the command that replays a run of the same program or test, or "" if the program has no name.
func (r *Run) replayCommand(dir string) string {
	call, ofTest := r.Test()
	if !ofTest {
		if r.options.Catalog.Program == "" {
			return ""
		}
		return spec.Trial{Replay: dir}.Command(r.options.Catalog.Program)
	}
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	return TestCommand(call, spec.Trial{Replay: worker.InPackage(cmp.Or(r.options.Worker.Dir, worker.StartDir), dir)})
}

// Test returns the call of a Go test that recorded the run, if one did.
func (r *Run) Test() (call caller.Call, ok bool) {
	m := r.Manifest
	if m.Test == "" {
		return oldHuntCall(m)
	}
	call = caller.Call{Test: m.Source.Test, Name: m.Test, Flags: m.TestFlags}
	call.Package, call.Call = cmp.Or(call.Package, "."), max(call.Call, 1)
	return call, true
}

// oldHuntCall migrates a run of a test from 0.3.0 or earlier, in which only the reproduce command names the test.
func oldHuntCall(m history.Manifest) (call caller.Call, ok bool) {
	words := shellwords.Split(m.Command) // VARIABLE=JSON go test PACKAGE -run PATTERN [BUILD FLAGS] [-args FLAGS]
	value, found := strings.CutPrefix(words[0], TrialVariable+"=")
	var request TrialRequest
	if !found || len(words) < 6 || json.Unmarshal([]byte(value), &request) != nil {
		return call, false
	}
	call.Package, call.Call = words[3], max(request.Check, 1)
	call.Name = regexp.MustCompile(`\\(.)`).ReplaceAllString(strings.ReplaceAll(strings.TrimSuffix(strings.TrimPrefix(words[5], "^"), "$"), "$/^", "/"), "$1")
	for rest := words[6:]; len(rest) >= 2 && call.Flags == nil; rest = rest[2:] {
		switch rest[0] {
		case "-tags":
			call.Tags = rest[1]
		case "-ldflags":
			call.LDFlags = rest[1]
		case "-args":
			call.Flags = rest[1:]
		}
	}
	return call, true
}

// ErrUnknownTarget is wrapped by the error for a run whose target this program or this checkout lacks.
var ErrUnknownTarget = errors.New("use the program that recorded it, in a checkout of its project")

// Build builds the program that replays the run, unless the options have one. Each step calls it.
func (r *Run) Build() error {
	if r.options.Worker.Path != "" {
		return nil
	}
	if call, ofTest := r.Test(); ofTest {
		return r.buildTest(call)
	}
	m, catalog := r.Manifest, r.options.Catalog
	target, err := catalog.Target(m.Asked())
	if err != nil {
		return fmt.Errorf("%s: %w; %w", r.Dir, err, ErrUnknownTarget)
	}
	r.NameTargetFile()
	trial, err := worker.TrialToExamine(r.ctx, catalog, spec.Trial{World: m.World, Nodes: len(m.Nodes), Settings: m.Settings}, target)
	if err != nil {
		return err
	}
	return r.BuildFor(trial)
}

// BuildFor makes this program replay the run, with the target and the world of a trial.
func (r *Run) BuildFor(trial harness.Trial) (err error) {
	r.options.Worker, err = worker.Self(r.ctx, r.options.Catalog.Program, trial, r.options.Progress)
	return err
}

// NameTargetFile says which target file replays the run, if the user might expect another one.
func (r *Run) NameTargetFile() {
	recorded, _ := history.ReadManifest(r.Dir) // Open has read it
	if file := r.Manifest.File; file != recorded.File || file != "" && worker.InPackage(worker.StartDir, file) == file {
		oneline.Fprintf(r.options.Progress, "replaying with the target file %s\n", file)
	}
}

func (r *Run) buildTest(call caller.Call) error {
	dir, err := r.PackageDir()
	if err != nil {
		return err
	}
	if call.Call > 1 {
		fmt.Fprintln(r.options.Progress, "the test's earlier trials are skipped and return an empty result; if it checks that, move this one to a test of its own")
	}
	binary, remove, err := worker.Test(r.ctx, call, dir, r.Manifest.Virtual, r.options.Progress)
	r.remove = remove
	if err == nil {
		r.options.Worker = binary
	}
	return err
}

// PackageDir finds the package of the test that recorded the run, in the module of the working directory or else in
// that of the run.
func (r *Run) PackageDir() (string, error) {
	call, _ := r.Test()
	beside := filepath.Dir(filepath.Dir(r.Dir)) // where a test keeps its runs
	if call.Package == "." {
		return beside, nil
	}
	for _, in := range [...]string{".", beside} {
		list := gocommand.New(r.ctx, "go", os.Environ(), "list", "-C", in, "-e", "-f", "{{.Dir}}", "--", call.Package)
		if output, err := list.Output(); err == nil && len(strings.TrimSpace(string(output))) > 0 {
			return strings.TrimSpace(string(output)), nil
		}
	}
	return "", fmt.Errorf("the run is from a test of %s; run this command in that package's module", call.Package)
}

// replayLimit is how long one replay may take in real time.
func (r *Run) replayLimit() time.Duration {
	m := r.Manifest
	return cmp.Or(m.Quiet+m.Faults+m.Recovery, worker.Slack) + 2*checker.DefaultBudget.Time + worker.Slack
}
