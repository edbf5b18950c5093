package hunting

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/hunting/systemtest"
	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
	"github.com/rashomon-io/rashomon/internal/results/findings"
	"github.com/rashomon-io/rashomon/internal/results/promises"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
	"github.com/rashomon-io/rashomon/internal/worker/testlog"
)

// A tally collects the outcomes of seeds into a Result.
type tally struct {
	options Options
	began   time.Time
	// savesAll makes add save every run with its report, and list it in Result.saved.
	savesAll bool
	// announce, if not nil, is called with the first run of each unexpected finding.
	announce func(Example)
	relay    *relay // nil unless a test hunts

	mu sync.Mutex // add changes the fields below while progress reads them
	Result
	groups    []*group
	sightings []sighting
	extras    []Finding       // from the trials for leaks and data races, and so from no seed
	sometimes map[string]bool // whether each sometimes assertion has held
	untested  untestedTally
	// expected are promises of the command that its seeds may not mention. With hunts, those of the sometimes assertions count too.
	expected  checker.Promises
	hunts     bool
	promises  promises.Tally
	workloads workloadTally
	code      codecoverage.Tally
	seeds     findings.Tally
}

func newTally(target string, firstSeed uint64, options Options) *tally {
	return &tally{
		options: options, began: time.Now(), workloads: workloadTally{}, sometimes: map[string]bool{},
		Result: Result{
			Target: target, FirstSeed: firstSeed, episodes: newEpisodeTally(), advice: map[checker.Conformance][]summary.Row{},
			Avoided: map[string]int{}, Allowed: map[string]int{}, Faults: map[string]int{}, Vacuous: map[string]int{}, Undecided: map[string]int{}, NotRun: map[string]int{},
		},
	}
}

var errSkipped = errors.New("the test was skipped")

// add counts a run, and saves it if it is needed. News is a line to
// print if the run is the first to show its anomaly.
func (t *tally) add(run trialloop.Run) (news string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.relay.add(run.Test)
	if run.Test.Status == testlog.Skipped && run.Result.AsClaimed != checker.NotAsClaimed {
		return "", errSkipped
	}
	if second := run.Second; second != nil && !errors.Is(second.Err, context.Canceled) && !errors.Is(second.Err, context.DeadlineExceeded) {
		t.RunTwice++
		t.Nondeterminism = cmp.Or(t.Nondeterminism, difference(run))
	}
	if t.savesAll && run.NoManifest == nil {
		dir, err := t.copy(run, t.options.Report)
		if err != nil {
			return "", err
		}
		t.saved = append(t.saved, dir)
	}
	manifest, crash := run.Manifest, run.Crash
	violated := crash != nil && crash.Known == "" || run.Result.AsClaimed == checker.NotAsClaimed // whatever failed afterwards
	seed := findings.Seed{
		Seed: run.Trial.Seed, Verdict: checker.Undecided, Workload: manifest.Workload, Command: manifest.Command,
		Nodes: len(manifest.Nodes), Operations: run.Result.Statistics.Operations, Faults: run.Result.Statistics.Faults,
	}
	defer func() { t.seeds.Add(seed) }()
	if run.Err != nil && crash == nil && !violated {
		return "", t.addFailure(run, &seed)
	}
	if run.NoManifest != nil {
		return "", run.NoManifest
	}
	t.Trials++
	t.episodes.add(run.Dir)
	t.code.AddTrial(filepath.Join(run.Dir, history.LogsDir))
	violations := run.Result.Foremost(manifest.Claim)
	unexpected := run.Result.Unexpected(manifest.Claim)
	for _, kind := range run.Avoided {
		t.Avoided[string(kind)]++
	}
	if crash != nil {
		seed.Faults = t.addUncheckedFaults(run.Dir)
	}
	if crash != nil && crash.Known != "" {
		violations = append(violations, *crash)
		const endedByKnown = "a known finding ended the trial before it was checked"
		countReason(t.Vacuous, endedByKnown)
		reason := policy.Of(manifest.Claim).Reason(crash.Known)
		t.promises.Add(run.Trial.Seed, checker.Promises{
			{Name: claims.Known(crash.Known), Status: checker.Broken, Detail: reason},
			{Name: claims.TestedEnough, Status: checker.NotChecked, Required: true, Detail: endedByKnown},
		})
	} else if crash != nil {
		violations, unexpected = append(violations, *crash), append(unexpected, crash.Title())
	} else {
		t.Last = run.Result
		s := run.Result.Statistics
		t.TestTime += cmp.Or(s.SeriesStep*time.Duration(len(s.Series)), run.Manifest.Faults) // A trial may have no operations.
		t.addCoverage(run.Result)
		t.untested.add(run.Result)
		t.addFacts(run)
		t.promises.Add(run.Trial.Seed, run.Result.PromisesFor(manifest.Claim))
		t.workloads.add(manifest.Workload, run.Trial.Seed, run.Result.Promises)
		t.addAllowed(run.Result, unexpected)
		t.addElections(run)
		verdict := run.Result.AsClaimed
		t.advice[verdict] = xslices.Distinct(append(t.advice[verdict], systemtest.Advice(run.Result)...))
	}
	t.addUnexpected(run.Trial.Seed, unexpected)
	seed.Verdict, seed.Outcome = outcomeOf(run.Result, violations, violated)
	if len(violations) == 0 {
		if violated { // it must not pass for lack of a violation to show
			countReason(t.Undecided, seed.Outcome)
		}
		if t.UndecidedDir == "" && isUndecided(run.Result) {
			t.UndecidedDir, err = t.save(run, t.options.Report)
			seed.Dir = t.UndecidedDir
		}
		return "", err
	}
	return t.addViolations(run, violations, unexpected, !violated)
}

// addFacts keeps the first notes, and the first doubt about the client.
func (t *tally) addFacts(run trialloop.Run) {
	withSeed := func(text string) string { return fmt.Sprintf("with seed %d: %s", run.Trial.Seed, text) }
	if len(t.notes) == 0 {
		t.notes = xslices.Map(run.Result.Notes, withSeed)
	}
	if t.client == "" && run.Result.Client != "" {
		t.client = withSeed(run.Result.Client)
	}
}

// addUncheckedFaults counts the faults of a run that has no result, and returns them.
func (t *tally) addUncheckedFaults(dir string) map[string]int {
	faults := map[string]int{}
	events, _ := runfiles.EventsIn(filepath.Join(dir, history.NemesisFile)) // The run may have ended before it had any.
	for _, e := range events {
		if e.Type == history.Inject {
			faults[e.Family]++
			t.Faults[e.Family]++
		}
	}
	return faults
}

// outcomeOf returns the verdict of a seed that ran, with its anomalies or the reason that it is inconclusive.
func outcomeOf(result checker.Result, violations []anomaly.Violation, violated bool) (checker.Conformance, string) {
	titles := strings.Join(xslices.Distinct(xslices.Map(violations, anomaly.Violation.Title)), ", ")
	known := xslices.Find(violations, isKnown).Known
	switch {
	case violated && titles == "":
		return checker.Undecided, "the claim was broken, but no violation was recorded"
	case violated:
		return checker.NotAsClaimed, titles
	case known != "":
		return cmp.Or(result.AsClaimed, checker.Undecided), "known: " + known
	case isVacuous(result) || isUndecided(result) || promises.OnlyUnexercised(result.Promises):
		return checker.Undecided, cmp.Or(result.Why(), "the checker reached no verdict")
	case titles != "":
		return checker.AsClaimed, "allowed: " + titles
	}
	return checker.AsClaimed, "no violations"
}

// addFailure counts a seed that could not be run, and saves the first one that had started.
func (t *tally) addFailure(run trialloop.Run, seed *findings.Seed) (err error) {
	reason, started := oneline.Error(run.Err), run.NoManifest == nil
	if started { // the directory is temporary, and differs from seed to seed
		if t.NotRunDir == "" {
			t.NotRunDir, err = t.save(run, nil)
		}
		reason = strings.ReplaceAll(reason, run.Dir, t.NotRunDir)
	}
	countReason(t.NotRun, reason)
	seed.Outcome = "could not be run: " + reason
	return err
}

// maxDistinctReasons limits each map of reasons in a Result. Reasons can contain numbers, and a hunt
// can run for days.
const maxDistinctReasons = 1000

func countReason(reasons map[string]int, reason string) {
	if reasons[reason] == 0 && len(reasons) >= maxDistinctReasons {
		reason = "other reasons"
	}
	reasons[reason]++
}

// save returns the directory of a lasting copy of the run that is being added. Report may be nil.
func (t *tally) save(run trialloop.Run, report func(dir string) error) (string, error) {
	if t.savesAll {
		return t.saved[len(t.saved)-1], nil
	}
	return t.copy(run, report)
}

func (t *tally) copy(run trialloop.Run, report func(dir string) error) (string, error) {
	dir, err := runfiles.CreateDir(t.options.Dir, run.Manifest.System()+"-"+run.Manifest.Workload, time.Now())
	if err != nil {
		return "", err
	}
	return dir, run.Save(dir, report)
}

// addAllowed counts every anomaly of a seed that is not unexpected. A finding shows only the foremost.
func (t *tally) addAllowed(result checker.Result, unexpected []string) {
	if lost := result.LostCommits.Certain; lost > 0 {
		t.LostCommits += lost
		t.lossySeeds++
	}
	others := slices.DeleteFunc(slices.Clone(result.Violations), isKnown)
	for _, title := range xslices.Distinct(xslices.Map(others, anomaly.Violation.Title)) {
		if !slices.Contains(unexpected, title) {
			t.Allowed[title]++
		}
	}
}

// addElections counts the elections in a seed's logs, except for the first of each shard.
func (t *tally) addElections(run trialloop.Run) {
	elected, err := regexp.Compile(run.Manifest.Elected)
	if err != nil || run.Manifest.Elected == "" {
		return
	}
	t.elections = cmp.Or(t.elections, new(int))
	logs, led := filepath.Join(run.Dir, history.LogsDir), map[string]bool{}
	nodes, _ := os.ReadDir(logs) // logs that cannot be read only lower the count
	for _, node := range nodes {
		_ = logwatch.Dir(logs).Scan(node.Name(), func(line []byte) {
			if match := elected.FindSubmatchIndex(line); match != nil {
				shard := string(elected.Expand(nil, []byte("$shard"), line, match))
				if led[shard] {
					*t.elections++
				}
				led[shard] = true
			}
		})
	}
}

func (t *tally) addCoverage(result checker.Result) {
	s := result.Statistics
	t.leaderFaults += len(s.LeaderChanges)
	t.LeaderChanges += s.IdleLeaders + xslices.Count(s.LeaderChanges, func(c statistics.LeaderChange) bool { return c.Took >= 0 })
	for family, injected := range s.Faults {
		t.Faults[family] += injected
	}
	if result.Logs != nil {
		t.Terms += result.Logs.Leaders
	}
	for _, assertion := range result.Assertions {
		if assertion.Kind == history.Sometimes {
			t.sometimes[assertion.Name] = t.sometimes[assertion.Name] || assertion.Held > 0
		}
	}
	switch {
	case isVacuous(result):
		countReason(t.Vacuous, result.Vacuous)
	case isUndecided(result):
		countReason(t.Undecided, cmp.Or(result.Why(), "the checker reached no verdict"))
	}
}

func isVacuous(result checker.Result) bool {
	return result.Vacuous != "" && result.Verdict != checker.Unknown
}

func isUndecided(result checker.Result) bool {
	return !isVacuous(result) && !promises.OnlyUnexercised(result.Promises) && result.AsClaimed != checker.AsClaimed && result.AsClaimed != checker.NotAsClaimed
}

// difference describes how the two runs of a seed differ. It is empty if they do not.
func difference(run trialloop.Run) string {
	seed := run.Trial.Seed
	if run.Second.Err != nil {
		return fmt.Sprintf("the second run of seed %d failed: %s", seed, oneline.Error(run.Second.Err))
	}
	for _, name := range []string{history.HistoryFile, history.NemesisFile} {
		first, firstErr := os.ReadFile(filepath.Join(run.Dir, name))
		second, secondErr := os.ReadFile(filepath.Join(run.Second.Dir, name))
		if err := errors.Join(firstErr, secondErr); err != nil {
			return oneline.Error(err)
		}
		if !bytes.Equal(first, second) {
			same := 0
			for same < min(len(first), len(second)) && first[same] == second[same] {
				same++
			}
			return fmt.Sprintf("two runs of seed %d differ in %s, starting at line %d", seed, name, 1+bytes.Count(first[:same], []byte("\n")))
		}
	}
	return ""
}

// violated reports whether some seed has violated the claim.
func (t *tally) violated() bool {
	return slices.ContainsFunc(t.groups, func(g *group) bool { return !g.Expected })
}

func (t *tally) progress() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	violations := xslices.Sum(t.groups, func(g *group) int { return g.Seeds })
	return progressLine(time.Since(t.began), t.TestTime, t.Trials, violations)
}

func (t *tally) result() Result {
	result := t.Result
	result.Undecided = maps.Clone(t.Undecided)
	result.unsaved = t.describeUnsaved()
	totals := slices.Clone(t.promises)
	totals.Expect(slices.Concat(t.expected, t.workloads.neverTested()))
	if t.hunts {
		totals.Expect(t.sometimesPromises())
	}
	result.addPromises(totals)
	result.Elapsed, result.Findings = time.Since(t.began), slices.Concat(t.extras, mergeGroups(t.groups))
	if !t.violated() { // otherwise the hunt may have stopped after any number of seeds
		result.NotTested = t.workloads.refine(t.untested.standing())
	}
	result.NeverHappened = xslices.Filter(slices.Sorted(maps.Keys(t.sometimes)), func(name string) bool { return !t.sometimes[name] })
	return result
}
