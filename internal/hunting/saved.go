package hunting

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/diagnose/failedrun"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// savedDir returns the directory of this call's saved failures.
func (c *checkCall) savedDir() string {
	return filepath.Join(worker.StartDir, failedrun.SavedDir(c.id))
}

var notInName = regexp.MustCompile(`[^a-z0-9]+`)

// saveFindings saves the unexpected findings that came from a seed.
func (c *checkCall) saveFindings(findings []Finding) {
	c.t.Helper()
	for i := range findings {
		finding := &findings[i]
		ofExtraTrial := c.looksForRaces(finding.Trial) || finding.Violation.Anomaly == anomaly.Leak
		ofSeed := finding.Trial.Replay == "" && !ofExtraTrial
		if ofSeed && !finding.Expected && finding.Violation.Anomaly != trialloop.TestFailed {
			var err error
			if finding.SavedDir, err = c.save(*finding); err != nil {
				c.t.Errorf("cannot save the failure: %v", err)
			}
		}
	}
}

// save writes a finding to testdata and returns its directory.
func (c *checkCall) save(finding Finding) (string, error) {
	if c.movedFrom != "" {
		finding.Trial.World = c.trial.World.Name()
	}
	encoded, err := json.MarshalIndent(finding.Trial, "", "  ")
	if err != nil {
		return "", err
	}
	if c.id.Call > 1 { // Compared systems run the same trials, but need different IDs.
		encoded = fmt.Append(encoded, c.id.Call)
	}
	hash := sha256.Sum256(encoded)
	name := notInName.ReplaceAllString(strings.ToLower(string(finding.Violation.Anomaly)), "-")
	dir := filepath.Join(c.savedDir(), fmt.Sprintf("%s-%x", name, hash[:4]))
	if err := failedrun.SaveSeed(dir, finding.Trial); err != nil {
		return "", err
	}
	if finding.shrunk != nil {
		return dir, finding.shrunk.WritePlan(dir)
	}
	if c.mode == ForPlay {
		return dir, finding.similar.Write(dir)
	}
	return dir, nil
}

// replaySaved replays every saved failure. If any still fails, it fails the test and returns that result.
func (c *checkCall) replaySaved(ctx context.Context, s *search) (last Result, failed bool, err error) {
	c.t.Helper()
	entries, err := os.ReadDir(c.savedDir())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return last, false, err
	}
	for _, entry := range entries {
		if !entry.IsDir() {
			continue
		}
		dir := filepath.Join(c.savedDir(), entry.Name())
		saved, err := s.open(ctx, dir)
		switch {
		case errors.Is(err, fs.ErrNotExist): // such as the directory of a subtest
			continue
		case errors.Is(err, fileversion.ErrNewer):
			return last, false, fmt.Errorf("cannot replay the saved failure %s: %w", relative(dir), err)
		case err != nil:
			return last, false, fmt.Errorf("the saved failure %s is damaged; restore or delete it: %w", relative(dir), err)
		}
		result, stillFails, err := c.replayInItsWorld(ctx, s, saved, dir)
		saved.Close()
		if err != nil {
			return last, false, err
		} else if stillFails {
			last, failed = result, true
		}
	}
	return last, failed, nil
}

// replayInItsWorld is like replayOne, but does not let a pass in one world confirm the fix of a failure in another.
func (c *checkCall) replayInItsWorld(ctx context.Context, s *search, saved *failedrun.Run, dir string) (_ Result, failed bool, err error) {
	c.t.Helper()
	replays := saved.Replays()
	first := replays[0]
	first.World = replays[len(replays)-1].World // Only the seed says that a flag has chosen the world.
	if world := c.excludedWorld(first); world != "" {
		c.t.Logf("the saved failure %s is from %s, so it is replayed only without -%s", relative(dir), world, worldFlag)
		return Result{}, false, nil
	}
	if other := c.callFor(first); other != c {
		if s, err = other.newSearch(ctx); err == nil {
			saved, err = s.open(ctx, dir)
		}
		if err != nil {
			return Result{}, false, err
		}
		defer saved.Close()
		c = other
	}
	return c.replayOne(ctx, s, saved, dir)
}

// replayOne replays the saved failure in dir, and fails the test unless the bug is gone.
func (c *checkCall) replayOne(ctx context.Context, s *search, saved *failedrun.Run, dir string) (_ Result, failed bool, _ error) {
	c.t.Helper()
	fixed, err := saved.IsFixed()
	switch {
	case errors.Is(err, fileversion.ErrNewer):
		return Result{}, false, fmt.Errorf("cannot replay the saved failure %s: %w", relative(dir), err)
	case err != nil:
		return Result{}, false, fmt.Errorf("the record of the fix of %s is damaged; restore or delete it: %w", relative(dir), err)
	}
	replays := saved.Replays()
	if fixed && !s.workers.Virtual {
		replays = replays[:1]
	}
	result, err := s.runEach(ctx, replays)
	if err != nil {
		return result, false, err
	}
	if result.Conformance() == checker.NotAsClaimed {
		s.options.Shrink = 0
		s.examine(ctx, result.Findings)
	}
	switch {
	case failsOtherwise(saved, result):
		return c.confirmSaved(ctx, s, saved, result)
	case result.Conformance() == checker.NotAsClaimed:
		return c.reportRecurrence(ctx, s, saved, dir, result), true, nil
	case result.Interrupted:
		return result, false, fmt.Errorf("cannot replay %s: %s", relative(dir), whyInterrupted(ctx))
	case len(result.NotRun) > 0:
		brief := c.summarize(ctx, result)
		brief.Reason = fmt.Sprintf("cannot replay %s; delete it if it no longer applies", relative(dir))
		c.print(ctx, brief)
		return result, true, nil
	}
	c.removeRuns(s, &result)
	if summary.OnlyKnown(result.Promises) != "" {
		c.t.Logf("the saved failure %s shows a known finding", relative(dir))
		return result, false, nil
	}
	if fixed {
		c.t.Logf("the saved failure %s did not recur", relative(dir))
		return result, false, nil
	}
	return c.confirmSaved(ctx, s, saved, result)
}

// reportRecurrence fails the test for the saved failure in dir, which no longer counts as fixed.
func (c *checkCall) reportRecurrence(ctx context.Context, s *search, saved *failedrun.Run, dir string, result Result) Result {
	c.t.Helper()
	result.Findings[0].SavedDir = dir
	describe := func() summary.Summary {
		brief := c.summarize(ctx, result)
		brief.Reason = fmt.Sprintf("%s still has a saved failure (%s)", result.Target, strings.Join(result.Unexpected, ", "))
		return brief
	}
	if err := failedrun.MarkUnfixed(dir); err != nil {
		c.t.Errorf("delete %s, or the next fix will not be confirmed: %s", failedrun.FixedFile, oneline.Error(err))
	}
	if !saved.Similar.Sufficient() && s.workers.Virtual { // while the bug is there to be counted
		result.announced = c.announce(describe())
		saved.Warn("count the similar runs of", saved.Count(checkShrink/2, checkShrink))
	}
	result.Findings[0].similar = saved.Similar
	c.print(ctx, describe())
	return result
}

// confirmSaved confirms the fix of a saved failure, and records that for later tests.
func (c *checkCall) confirmSaved(ctx context.Context, s *search, saved *failedrun.Run, replayed Result) (_ Result, failed bool, _ error) {
	c.t.Helper()
	result, check, brief, err := c.confirm(ctx, s, saved, spec.Trial{}, "the saved failure "+relative(saved.Dir), replayed)
	if err != nil {
		return result, false, err
	}
	if check.Passed() && ctx.Err() == nil {
		if err := saved.MarkFixed(check); err != nil {
			brief.Add("not recorded", "the next test confirms the fix again: "+oneline.Error(err))
		} else {
			record := filepath.Join(relative(saved.Dir), failedrun.FixedFile)
			brief.Add("recorded in", record+" (commit it, so that later tests only replay the failure)")
		}
	}
	c.print(ctx, brief)
	return result, !check.Passed(), nil
}

// failuresOf returns the outcomes of the replays that have failed.
func failuresOf(replays Result) (failed []fixcheck.Outcome) {
	for _, finding := range replays.Findings {
		if finding.Expected {
			continue
		}
		_, result, _ := readRun(finding.Dir) // A panic leaves none.
		outcome := fixcheck.OutcomeIn(finding.Dir, result, "", nil)
		if len(outcome.Failures) == 0 {
			outcome.Failures = []anomaly.Violation{finding.Violation}
		}
		failed = append(failed, outcome)
	}
	return failed
}

// failsOtherwise reports whether the replays of a run have failed, but perhaps with another finding.
func failsOtherwise(run *failedrun.Run, replays Result) bool {
	testFailed := slices.Contains(replays.Unexpected, string(trialloop.TestFailed))
	return replays.Conformance() == checker.NotAsClaimed && !testFailed && run.FailsOtherwise(failuresOf(replays)...)
}

// confirmRequested follows the replay that an environment variable has asked for, if that has passed or has failed in
// another way. It reports whether it has checked a fix, which then decides the test.
func (c *checkCall) confirmRequested(ctx context.Context, s *search, requested spec.Trial, replayed Result) (_ Result, checked bool, _ error) {
	c.t.Helper()
	run, err := s.open(ctx, requested.Replay)
	if err != nil || !failedrun.CanConfirm(requested) || replayed.Interrupted || len(replayed.NotRun) > 0 {
		return replayed, false, nil // The replay has reported a damaged run.
	}
	defer run.Close()
	if !run.Similar.Counted() && !fixcheck.AlwaysChecked(run.Manifest) {
		return replayed, false, nil
	}
	switch {
	case failsOtherwise(run, replayed):
	case replayed.Conformance() == checker.NotAsClaimed, summary.OnlyKnown(replayed.Promises) != "":
		return replayed, false, nil
	default:
		c.removeRuns(s, &replayed)
	}
	result, _, brief, err := c.confirm(ctx, s, run, requested, "the failure in "+relative(run.Dir), replayed)
	if err == nil {
		c.print(ctx, brief)
	}
	return result, true, err // The replay of a shrunk run is often too small to be a pass by itself.
}

// confirm runs the similar runs of a failure that has not recurred. If one fails, it runs that again in order to save it,
// and returns its result instead of the replay's.
func (c *checkCall) confirm(
	ctx context.Context, s *search, run *failedrun.Run, requested spec.Trial, name string, result Result,
) (_ Result, check fixcheck.Check, brief summary.Summary, err error) {
	c.t.Helper()
	var failing spec.Trial
	keep := func(t spec.Trial, _ pool.Outcome) { failing = t }
	check, err = run.Confirm(spec.Trial{Replay: run.Dir}.Or(requested), run.Similar.Best().TestRuns(), history.Never, keep, failuresOf(result)...)
	if err == nil && check.Failure != "" && !check.ShowsReplay() {
		result, err = s.runEach(ctx, []spec.Trial{failing})
	}
	switch {
	case err != nil:
		return result, check, brief, err
	case check.Interrupted && check.Failure == "" && !check.Passed():
		result.Interrupted = true
		return result, check, brief, fmt.Errorf("the replay of %s passed, but a fix is not confirmed: %s (%s)", relative(run.Dir), whyInterrupted(ctx), check.Progress())
	}
	if result.Conformance() == checker.NotAsClaimed { // A similar run may not fail twice.
		if !check.ShowsReplay() { // which has been examined
			s.options.Shrink = 0
			s.examine(ctx, result.Findings)
		}
		check.Reconsider(failuresOf(result)[0])
		brief = c.summarize(ctx, result)
	}
	brief.Conclude(check, name+" did not recur", relative(run.Dir))
	return result, check, brief, nil
}
