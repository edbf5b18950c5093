package trialloop

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/internal/worker/testlog"
)

// A Run is a trial and its outcome.
type Run struct {
	pool.Outcome
	Series *Series
	Trial  spec.Trial
	Began  time.Time
	Took   time.Duration
	Second *pool.Outcome // of the same trial, if it ran twice
	// Avoided are the kinds of events that the trial left out, to get past some findings.
	Avoided []identity.Kind

	// NoManifest is the error of a trial that did not get far enough to write its Manifest.
	Manifest   history.Manifest
	NoManifest error
	// Crash is the violation of a simulated node whose panic ended the worker. In other worlds, nodes have
	// processes of their own. It is also set if the user's test has failed in a trial without a violation.
	Crash *anomaly.Violation
	// Test is what the user's test did in the worker, if that is a test binary.
	Test testlog.Log
}

// TestFailed is the anomaly of a trial in which the user's test called t.Error or had a data race.
const TestFailed anomaly.Name = "test failed"

// NewRun reads what a worker has left.
func NewRun(trial spec.Trial, outcome pool.Outcome) Run {
	r := Run{Outcome: outcome, Trial: trial, Test: testlog.Read(outcome.Dir)}
	r.Manifest, r.NoManifest = history.ReadManifest(r.Dir)
	if death, died := errors.AsType[*pool.Death](r.Err); died && death.OfNode && r.Manifest.Virtual {
		r.Crash = &anomaly.Violation{Anomaly: anomaly.NodeCrashed, Sentence: oneline.Error(death)}
		text, _ := os.ReadFile(filepath.Join(r.Dir, pool.CrashFile)) // The status then names the crash.
		id := identity.OfCrash(death.Status, string(text))
		r.Crash.Identity, r.Crash.Known = id.String(), policy.Of(r.Manifest.Claim).Accepts(id).Text
	}
	if r.Test.Status == testlog.Failed && r.Crash == nil && r.NoManifest == nil && r.Result.AsClaimed != checker.NotAsClaimed {
		r.Crash = &anomaly.Violation{Anomaly: TestFailed, Sentence: r.Test.Failure()}
		r.Result = checker.Result{} // whose report would contradict the test
		r.Err = cmp.Or(r.Err, errors.New(r.Test.Failure()))
	}
	return r
}

// Finished reports whether the trial ran to its end.
func (r Run) Finished() bool {
	if r.Err == nil {
		return true
	}
	events, _ := runfiles.EventsIn(filepath.Join(r.Dir, history.NemesisFile)) // A trial that did not begin has none.
	return summary.Finished(&history.Run{Events: events})
}

// cutShort reports whether the end of the loop may have interrupted the trial or its check before it found a violation.
func (r Run) cutShort(ended error) bool {
	if r.Result.AsClaimed == checker.NotAsClaimed {
		return false
	}
	return errors.Is(r.Err, ended) || r.Err == nil && r.Result.Verdict == checker.Unknown
}

// Save copies the run to dir. If the run was checked and report is not nil, it calls that with dir.
func (r Run) Save(dir string, report func(dir string) error) error {
	if err := r.Keep(dir); err != nil || report == nil || r.Result.Verdict == "" {
		return err
	}
	return report(dir)
}
