package hunt

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/feature/diagnosis"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
)

// A saved failure is a directory with seedFile, the spec.Trial that found it, and with the files of
// the shrunk run if there is one.
const seedFile = "seed.json"

// A savedSeed is the content of seedFile. A file without a version has version 1.
type savedSeed struct {
	Version int `json:"version,omitempty"`
	spec.Trial
}

// otherSeeds is the number of further seeds with which a simulated shrunk run is replayed, if it has no record of its neighbours.
const otherSeeds = 7

// savedDir returns the directory of this call's saved failures.
func (c *checkCall) savedDir() string {
	parts := []string{worker.StartDir, "testdata", "rashomon"}
	for name := range strings.SplitSeq(c.id.Test, "/") {
		if name = url.QueryEscape(name); strings.Trim(name, ".") == "" {
			name += "_"
		}
		parts = append(parts, name)
	}
	if c.id.Call > 1 {
		parts[len(parts)-1] += fmt.Sprintf("@%d", c.id.Call)
	}
	return filepath.Join(parts...)
}

var notInName = regexp.MustCompile(`[^a-z0-9]+`)

// saveFindings saves the unexpected findings that came from a seed.
func (c *checkCall) saveFindings(findings []Finding) {
	c.t.Helper()
	for i := range findings {
		if finding := &findings[i]; !finding.Expected && finding.Trial.Replay == "" {
			var err error
			if finding.SavedDir, err = c.save(*finding); err != nil {
				c.t.Errorf("cannot save the failure: %v", err)
			}
		}
	}
}

// save writes a finding to testdata and returns its directory.
func (c *checkCall) save(finding Finding) (string, error) {
	encoded, err := json.MarshalIndent(finding.Trial, "", "  ")
	if err != nil {
		return "", err
	}
	hash := sha256.Sum256(encoded)
	name := notInName.ReplaceAllString(strings.ToLower(string(finding.Violation.Anomaly)), "-")
	dir := filepath.Join(c.savedDir(), fmt.Sprintf("%s-%x", name, hash[:4]))
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return "", err
	}
	if err := history.WriteJSON(filepath.Join(dir, seedFile), savedSeed{fileversion.Seed, finding.Trial}); err != nil {
		return "", err
	}
	if finding.shrunk != nil {
		return dir, finding.shrunk.WritePlan(dir)
	}
	return dir, nil
}

// savedTrials returns the trials that replay the saved failure in dir, smallest first. There are
// none if dir is not a saved failure, such as the directory of a subtest.
func savedTrials(dir string, virtual bool) (trials []spec.Trial, err error) {
	switch manifest, err := history.ReadManifest(dir); {
	case err == nil:
		trials = append(trials, spec.Trial{Replay: dir})
		for i := uint64(1); virtual && i <= otherSeeds; i++ {
			trials = append(trials, spec.Trial{Replay: dir, Seed: manifest.Seed + i})
		}
	case !errors.Is(err, fs.ErrNotExist):
		return nil, err
	}
	encoded, err := os.ReadFile(filepath.Join(dir, seedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return trials, nil
	}
	var original savedSeed
	if err == nil {
		err = fileversion.Check(encoded, fileversion.Seed)
	}
	if err == nil {
		err = json.Unmarshal(bytes.TrimPrefix(encoded, []byte("\ufeff")), &original)
	}
	if err == nil && original.Seed == 0 {
		err = errors.New("it has no seed")
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", seedFile, err)
	}
	return append(trials, original.Trial), nil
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
		before, unreadable := diagnosis.ReadNeighbours(dir)
		trials, err := savedTrials(dir, worker.IsVirtual(c.trial.World) && before == nil)
		err = cmp.Or(err, unreadable)
		if errors.Is(err, fileversion.ErrNewer) {
			return last, false, fmt.Errorf("cannot replay the saved failure %s: %w", relative(dir), err)
		}
		if err != nil {
			return last, false, fmt.Errorf("the saved failure %s is damaged; restore or delete it: %w", relative(dir), err)
		}
		if len(trials) == 0 {
			continue
		}
		result, err := s.runEach(ctx, trials)
		var check *diagnosis.FixCheck
		if err == nil && before != nil && result.Conformance() != checker.NotAsClaimed && !result.Interrupted && len(result.NotRun) == 0 {
			c.removeRuns(s, &result)
			check, result, err = s.checkFix(ctx, dir, before, result)
		}
		switch {
		case err != nil:
			return last, false, err
		case check != nil && check.Failure != "" && result.Conformance() != checker.NotAsClaimed: // it has not failed twice
			c.t.Errorf("the saved failure %s did not recur, but %s", relative(dir), check)
		case check != nil && check.Failure != "":
			result.Findings[0].SavedDir = dir
			c.t.Errorf("the saved failure %s did not recur, but %s\n%s", relative(dir), check, c.failureMessage(s, result, "still has a saved failure"))
		case check != nil && check.Confirmed():
			c.t.Logf("the saved failure %s did not recur, and %s", relative(dir), check)
			continue
		case check != nil && !result.Interrupted:
			c.t.Errorf("the saved failure %s did not recur, but %s; %s", relative(dir), check, fixcheck.Advice(relative(dir)))
		case result.Conformance() == checker.NotAsClaimed:
			s.options.Shrink, result.Findings[0].SavedDir = 0, dir
			s.examine(ctx, result.Findings)
			c.t.Error(c.failureMessage(s, result, "still has a saved failure"))
		case result.Interrupted:
			return last, false, fmt.Errorf("cannot replay %s: %s", relative(dir), whyUndecided(ctx, result))
		case len(result.NotRun) > 0:
			c.t.Errorf("cannot replay %s; delete it if it no longer applies\n%s", relative(dir), result.Summary())
		default: // a shrunk run is often too small for more than this
			c.t.Logf("the saved failure %s did not recur in %s", relative(dir), plural.Count(result.Trials, "replay"))
			c.removeRuns(s, &result)
			continue
		}
		last, failed = result, true
	}
	return last, failed, nil
}

// checkFix runs the neighbours of a saved failure whose replays have had the given result. If one fails, it runs that
// again in order to save it, and returns its result instead.
func (s *search) checkFix(ctx context.Context, dir string, before *diagnosis.Neighbours, replayed Result) (*diagnosis.FixCheck, Result, error) {
	manifest, err := history.ReadManifest(dir)
	if err != nil {
		return nil, replayed, err
	}
	replayers, err := diagnosis.Start(ctx, s.workers.Binary, manifest, s.options.Progress)
	if err != nil {
		return nil, replayed, err
	}
	check := replayers.CheckFix(spec.Trial{Replay: dir}, before, before.Best().TestRuns(), history.Never, nil)
	if replayers.Close(); check.Failure == "" {
		replayed.Interrupted = ctx.Err() != nil
		return &check, replayed, nil
	}
	result, err := s.runEach(ctx, []spec.Trial{check.Failing})
	return &check, result, err
}
