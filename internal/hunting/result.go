package hunting

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/diagnose/shrink"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// A Result is what a hunt found and how much it tested.
type Result struct {
	Target    string // its name and options
	FirstSeed uint64
	// Findings are ordered by the number of seeds, unexpected ones first.
	Findings []Finding
	// Unexpected names what contradicted the claim in any seed, as [checker.Result.Unexpected] does.
	Unexpected []string
	// Allowed counts the seeds with each anomaly that the claim allows, by its title.
	Allowed map[string]int
	// Avoided counts the seeds that left out each kind of event, such as "restart", to get past a finding.
	Avoided map[string]int
	// LostCommits is the number of acknowledged updates that were certainly lost, in all seeds.
	LostCommits int
	lossySeeds  int // that contribute to it
	// Promises are those of all seeds. One is broken if any seed broke it, and otherwise held if it held in any.
	Promises checker.Promises
	// NotTested is what no seed tested, apart from promises.
	NotTested counts.NotTested

	// Last is the result of the latest trial that was checked.
	Last checker.Result

	// Trials counts the seeds that ran to a verdict or crashed a node.
	Trials int
	// Elapsed is real time. TestTime is the sum of the trials' own clocks.
	Elapsed, TestTime time.Duration
	// Faults counts the injected faults by family.
	Faults map[string]int
	// LeaderChanges counts the faults that were aimed at a leader and during which another node took
	// over. Terms counts the terms with a known leader in the replicated logs.
	LeaderChanges, Terms int
	// NeverHappened names the sometimes assertions that held in no seed.
	NeverHappened []string
	// Code is nil unless the nodes are Go packages in the simulation.
	Code *CodeCoverage

	// These count seeds by reason: those that tested nothing, those without a verdict, and those
	// that could not be run. Beyond 1,000 distinct reasons, the rest are counted together.
	Vacuous, Undecided, NotRun map[string]int
	// NotRunDir is the saved run of the first seed that started but could not be completed.
	NotRunDir string
	// UndecidedDir is the saved run of the first trial without a verdict.
	UndecidedDir string
	// RunTwice counts the seeds that ran a second time. Nondeterminism describes the first
	// difference between two such runs.
	RunTwice       int
	Nondeterminism string
	// Page is the path of the hunt's page, if it wrote one.
	Page string
	// Interrupted reports whether the hunt's context ended.
	Interrupted bool

	episodes *episodeTally // nil in a result that no hunt has made
	scripted bool          // whether the faults were those of a scenario

	leaderFaults int  // those that LeaderChanges is a part of
	elections    *int // nil unless the nodes log them

	known    []summary.Row // one for each known finding
	client   string        // why the client seems wrong, if it does
	notes    []string      // of the first seed that had any
	replaced []error       // why some sorts of seed could not be run
	skipped  []string      // what the trials after the seeds could not test, and why
	saved    []string      // the directories of all runs, if the search saves them all
	unsaved  []string      // those of Unexpected that no saved run shows, each with a seed

	announced string                                // the head of its summary, if that has been printed
	advice    map[checker.Conformance][]summary.Row // for the author of a rashomontest.System, by the seeds' verdict
}

// A Finding is a group of violations that probably have one cause: they show the same anomaly, or
// anomalies that some run showed together.
type Finding struct {
	// Example is the saved run of the most frequent anomaly. Others has one for each further anomaly.
	Example
	Others []Example
	// ID is the text by which [history.Claim.Known] accepts the finding. It is empty if the claim allows the whole anomaly.
	ID string
	// Expected reports whether the target's claim allows the violations, or lists them as known.
	Expected bool
	// Seeds counts the seeds with any of the anomalies. FirstSeed is the lowest of them.
	Seeds     int
	FirstSeed uint64
	// FoundAfter is the time from the start of the hunt to the first violation.
	FoundAfter time.Duration
	// LastFaults counts the seeds by the family of the last fault before the violation, or "none".
	LastFaults map[string]int
	// ShrunkDir is the directory of the shrunk run, if there is one.
	ShrunkDir string
	// SavedDir is the directory under testdata in which [Check] saved the failure.
	SavedDir string
	// Explanation is that of the run in Dir, if Options.Explain is set and that run could be replayed.
	Explanation *runfiles.Explanation

	shrunk  *shrink.Result
	similar fixcheck.Record // of the shrunk run; may be nil
	// unfinished says which steps after the hunt have run out of time.
	unfinished string
}

// An Example is the run in which an anomaly appeared soonest.
type Example struct {
	Violation anomaly.Violation
	// Trial describes the run, including its seed and everything that the seed chose.
	Trial spec.Trial
	// Dir is the run directory, and Command reproduces the run.
	Dir, Command string
	// Checked is false if a node's panic ended the run before its history was checked, so that it has no
	// report, or if the run could not be finished after its violation. Such a run cannot be shrunk.
	Checked bool
}

// Title names the anomaly.
func (e Example) Title() string { return e.Violation.Title() }

// Conformance is the hunt's verdict. If every seed ran and was decided, it is that of its Promises.
func (r Result) Conformance() checker.Conformance {
	switch {
	case slices.ContainsFunc(r.Findings, func(f Finding) bool { return !f.Expected }):
		return checker.NotAsClaimed
	case r.Interrupted || len(r.NotRun) > 0 || len(r.Undecided) > 0:
		return checker.Undecided
	}
	return r.Promises.Conformance()
}

// Summary describes in a few lines how much the hunt tested. It does not list the findings.
func (r Result) Summary() string { return Describe(r).overview() }
