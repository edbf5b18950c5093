package shrink

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
	"github.com/rashomon-io/rashomon/internal/worker"
)

// ErrUnchecked is wrapped by the error for a run whose result.json is missing or damaged.
var ErrUnchecked = errors.New("the run has no result")

// A Finding is a recorded run and one of its violations. Get one from [Load].
type Finding struct {
	// Run is the recorded run, or its plan if it has been shrunk before. Its Dir is absolute.
	Run *history.Run
	// Violation is the one that a smaller run must still show.
	Violation anomaly.Violation

	similar []anomaly.Violation // all of the run's violations of that kind
}

// Load reads a run directory and selects its first violation with the given anomaly. An empty name
// selects the first unexpected violation, or else the first one.
func Load(dir string, name anomaly.Name) (*Finding, error) {
	run, err := readRun(dir)
	if err != nil {
		return nil, err
	}
	if driverrun.IsScenario(run.Manifest) {
		return nil, fmt.Errorf("%s is the run of a scenario, whose function decides its faults; to shrink it, remove steps", dir)
	}
	var result checker.Result
	path := filepath.Join(dir, history.ResultFile)
	text, err := os.ReadFile(path)
	if err == nil && json.Unmarshal(text, &result) != nil {
		err = fmt.Errorf("%s is damaged", path)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnchecked, err)
	}
	violations := result.Foremost(run.Manifest.Claim)
	if len(violations) == 0 {
		return nil, fmt.Errorf("%s has no violation to shrink (verdict: %s)", dir, summary.Judgement(result))
	}
	var names []string
	for _, v := range violations {
		if name == "" || v.Anomaly == name {
			similar := slices.DeleteFunc(violations, func(other anomaly.Violation) bool { return !sameKind(other, v) })
			return &Finding{Run: run, Violation: v, similar: similar}, nil
		}
		names = append(names, string(v.Anomaly))
	}
	return nil, fmt.Errorf("%s has no anomaly %q (found: %s)", dir, name, strings.Join(xslices.Distinct(names), ", "))
}

// readRun reads a finished run.
func readRun(dir string) (*history.Run, error) {
	path, err := worker.FindRun(dir)
	if err != nil {
		return nil, err
	}
	run, err := history.ReadRun(runfiles.PlanOf(path))
	if err == nil && run.Dir != path && !run.Manifest.Replayed { // the plan has faults, but no operations
		run, err = history.ReadRun(path)
	}
	if err != nil {
		return nil, err
	}
	if run.PhaseBegins(history.Done) == history.Never {
		return nil, fmt.Errorf("%s is incomplete; only a finished run can be shrunk", dir)
	}
	run.Dir = path
	run.Manifest.Source.Resolve(path, &run.Manifest.File, &run.Manifest.WorkloadFile)
	return run, nil
}

// in returns the result's first violation of the finding's kind.
func (f *Finding) in(result checker.Result) (anomaly.Violation, bool) {
	for _, v := range result.Foremost(f.Run.Manifest.Claim) {
		if sameKind(v, f.Violation) {
			return v, true
		}
	}
	return anomaly.Violation{}, false
}

// numbered matches a number, an address, or a name with a digit in it.
var numbered = regexp.MustCompile(`\w*[0-9]\w*`)

// sameKind reports whether two violations have the same title and, if they come from log lines, the
// same words. Clients, nodes and values may differ.
func sameKind(a, b anomaly.Violation) bool {
	words := func(v anomaly.Violation) string { return numbered.ReplaceAllString(v.Sentence, "") }
	return a.Title() == b.Title() && cause.MayBeOneFinding(a, b) && (a.Anomaly != anomaly.LogPattern || words(a) == words(b))
}

// A Size counts what a run consists of.
type Size struct {
	Faults     int `json:"faults"`
	Operations int `json:"operations"`
	Nodes      int `json:"nodes"`
}

// SizeOf returns the size of a run. Retries and repetitions of a final operation are not counted.
func SizeOf(run *history.Run) Size {
	run, _ = settle.OneRound(run, nil)
	operations := xslices.Sum(run.Issued(), func(issued []history.Operation) int { return len(issued) })
	return Size{Faults: len(faults(run)), Operations: operations, Nodes: len(run.Manifest.Nodes)}
}

// String returns a text such as "3 faults, 41 operations, 5 nodes".
func (s Size) String() string {
	work := plural.Count(s.Operations, "operation") + ", "
	if s.Operations == 0 { // as with drivers, whose runs are not shrunk
		work = ""
	}
	return plural.Count(s.Faults, "fault") + ", " + work + plural.Count(s.Nodes, "node")
}
