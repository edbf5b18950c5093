package failedrun

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/results/summary"
)

// A Case is a recorded run with a violation.
type Case struct {
	Run       *history.Run
	Violation anomaly.Violation
	AsClaimed checker.Conformance
	// only, if not empty, is the one anomaly that makes a replay count as failing. Otherwise any unexpected violation
	// does, because one bug often causes several.
	only anomaly.Name
	// foremost is the violation that reports show first.
	foremost anomaly.Violation
}

// Load reads a run directory. It selects the earliest violation with the given anomaly. An empty name selects the
// earliest unexpected violation, or else the earliest expected one.
func Load(dir string, name anomaly.Name) (*Case, error) {
	run, err := history.ReadOptions{Pack: true, LeaveSteps: true}.ReadRun(dir)
	if err != nil {
		return nil, err
	}
	run.Manifest.Source.Resolve(dir, &run.Manifest.File, &run.Manifest.WorkloadFile)
	var result checker.Result
	if err := fileversion.Read(filepath.Join(dir, history.ResultFile), fileversion.Result, &result); err != nil {
		return nil, fmt.Errorf("the run has no result: %w", err)
	}
	c, claim := &Case{Run: run, AsClaimed: result.AsClaimed, only: name}, run.Manifest.Claim
	violations := result.Foremost(claim)
	if name == "" && result.AsClaimed != checker.NotAsClaimed && len(violations) > 0 {
		c.only = violations[0].Anomaly
	}
	unexpected := result.Unexpected(claim)
	selected := slices.DeleteFunc(slices.Clone(violations), func(v anomaly.Violation) bool {
		return c.only != "" && v.Anomaly != c.only || c.only == "" && v.Anomaly != violations[0].Anomaly && !slices.Contains(unexpected, v.Title())
	})
	if slices.ContainsFunc(selected, func(v anomaly.Violation) bool { return v.Known == "" }) {
		selected = slices.DeleteFunc(selected, func(v anomaly.Violation) bool { return v.Known != "" })
	}
	switch {
	case len(violations) == 0:
		return nil, fmt.Errorf("%s has no violation (verdict: %s)", dir, summary.Judgement(result))
	case len(selected) == 0:
		return nil, fmt.Errorf("%s has no anomaly %q; its first is %q", dir, name, violations[0].Anomaly)
	}
	c.Violation, c.foremost = slices.MinFunc(selected, func(a, b anomaly.Violation) int { return cmp.Compare(c.timeOf(a), c.timeOf(b)) }), selected[0]
	return c, nil
}

// Length returns the time at which the run ended.
func (c *Case) Length() time.Duration {
	var length time.Duration
	for _, event := range c.Run.Events {
		length = max(length, event.Time)
	}
	return length
}

// At returns when the violation was complete.
func (c *Case) At() time.Duration { return c.timeOf(c.Violation) }

func (c *Case) timeOf(v anomaly.Violation) time.Duration {
	if at := v.At(); at > 0 {
		return at
	}
	return c.Length()
}
