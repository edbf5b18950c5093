package hunting

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/shrink"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/internal/trial/summary"
)

// maxReasons is the number of reasons of each kind that a summary lists.
const maxReasons = 3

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
	// Promises are those of all seeds. One is broken if any seed broke it, and otherwise held if it held in any.
	Promises checker.Promises
	// Caveats are what the hunt was asked to test and no seed did.
	Caveats counts.Caveats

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
	// Leak, if not empty, describes goroutines or descriptors that faults left behind in such nodes. It is only a warning.
	Leak string
	// NeedsPOSIX, if not nil, is the first violation that occurred under the POSIX rule for file names, but not under
	// that of ext4. It is only a warning. With [history.Claim.POSIX], such violations are findings instead.
	NeedsPOSIX *Example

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

	// The holder has the summary once Run returns.
	holder //nolint:unused // summary.Held uses it.

	leaderFaults int  // those that LeaderChanges is a part of
	elections    *int // nil unless the nodes log them

	known     []summary.Row // one for each known finding
	client    string        // why the client seems wrong, if it does
	tolerated []string      // the promises that seeds broke without failing
	replaced  []error       // why some sorts of seed could not be run
	skipped   []string      // what the trials after the seeds could not test, and why
	saved     []string      // the directories of all runs, if the search saves them all
}

type holder = summary.Holder //nolint:unused // Result embeds it.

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
	Explanation *history.Explanation

	shrunk  *shrink.Result
	similar fixcheck.Record // of the shrunk run; may be nil
}

// An Example is the run in which an anomaly appeared soonest.
type Example struct {
	Violation anomaly.Violation
	// Trial describes the run, including its seed and everything that the seed chose.
	Trial spec.Trial
	// Dir is the run directory, and Command reproduces the run.
	Dir, Command string
	// Checked is false if a node's panic ended the run before its history was checked. Such a run
	// has no report and cannot be shrunk.
	Checked bool
}

// Title names the anomaly.
func (e Example) Title() string { return e.Violation.Title() }

// Conformance is the hunt's verdict. It is AsClaimed only if every seed ran and was decided, at least
// one was not vacuous, and none violated the claim.
func (r Result) Conformance() checker.Conformance {
	switch {
	case slices.ContainsFunc(r.Findings, func(f Finding) bool { return !f.Expected }):
		return checker.NotAsClaimed
	case r.Interrupted || len(r.NotRun) > 0 || len(r.Undecided) > 0 || r.Trials <= frequency.Total(r.Vacuous):
		return checker.Undecided
	}
	return checker.AsClaimed
}

// Summary describes in a few lines how much the hunt tested. It does not list the findings.
func (r Result) Summary() string {
	violations := xslices.Sum(r.Findings, func(f Finding) int { return f.Seeds })
	var b strings.Builder
	oneline.Fprintf(&b, "%s: %s\n", r.Target, strings.TrimSpace(progressLine(r.Elapsed, r.TestTime, r.Trials, violations)))
	oneline.Fprintf(&b, "faults injected: %s%s\n", cmp.Or(frequency.List(r.Faults), "none"), r.leadership())
	if len(r.Allowed) > 0 {
		seeds := func(title string) string { return title + " (" + plural.Count(r.Allowed[title], "seed") + ")" }
		oneline.Fprintf(&b, "allowed by the claim: %s\n", strings.Join(xslices.Map(frequency.Ranked(r.Allowed), seeds), ", "))
	}
	if r.LostCommits > 0 {
		oneline.Fprintf(&b, "data loss: at least %s\n", plural.Count(r.LostCommits, "acknowledged update"))
	}
	if len(r.Unexpected) > 1 {
		oneline.Fprintf(&b, "unexpected: %s\n", strings.Join(r.Unexpected, ", "))
	}
	if len(r.Caveats) > 0 {
		oneline.Fprintf(&b, "not tested: %s\n", r.Caveats)
	}
	for _, text := range r.skipped {
		oneline.Fprintf(&b, "not tested: %s\n", text)
	}
	if len(r.NeverHappened) > 0 {
		oneline.Fprintf(&b, "sometimes assertions that never held: %s\n", strings.Join(r.NeverHappened, ", "))
	}
	for _, text := range r.replacements() {
		oneline.Fprintf(&b, "%s\n", text)
	}
	for _, row := range r.knownRows() {
		oneline.Fprintf(&b, "%s: %s\n", row.Label, row.Text)
	}
	if r.client != "" {
		oneline.Fprintf(&b, "warning: %s\n", r.client)
	}
	for _, warning := range r.warnings() {
		oneline.Fprintf(&b, "warning: %s\n", warning)
	}
	if r.Code != nil {
		r.Code.writeSummary(&b)
	}
	switch {
	case r.Nondeterminism != "":
		oneline.Fprintf(&b, "%s: %s\n", worker.NotDeterministic, r.Nondeterminism)
	case r.RunTwice > 0:
		oneline.Fprintf(&b, "determinism check: %s run twice, with identical histories\n", plural.Count(r.RunTwice, "seed"))
	}
	writeReasons(&b, "tested too little", r.Vacuous)
	writeReasons(&b, "inconclusive", r.Undecided)
	if r.UndecidedDir != "" {
		oneline.Fprintf(&b, "the first inconclusive trial is saved in %s\n", r.UndecidedDir)
	}
	writeReasons(&b, "could not be run", r.NotRun)
	if r.NotRunDir != "" {
		oneline.Fprintf(&b, "the first trial that could not be run is saved in %s\n", r.NotRunDir)
	}
	return b.String()
}

// knownRows lists the known findings, and what the seeds have avoided.
func (r Result) knownRows() []summary.Row {
	if len(r.Avoided) == 0 {
		return r.known
	}
	kinds := xslices.Map(frequency.Ranked(r.Avoided), func(kind string) string { return fmt.Sprintf("%s (%s)", kind, plural.Count(r.Avoided[kind], "trial")) })
	text := plural.And(kinds) + "; in the other trials, a finding can hide a second bug with the same symptom"
	return append(slices.Clip(r.known), summary.Row{Label: "avoided", Text: text})
}

// warnings describes what the hunt found that does not change its verdict.
func (r Result) warnings() (texts []string) {
	texts = slices.Clone(r.tolerated)
	if e := r.NeedsPOSIX; e != nil {
		texts = append(texts, fmt.Sprintf("%s after a power loss, if the file system is not ext4: a directory was not synced; see %s. "+
			"To fail on this, claim posix: true", e.Title(), relative(e.Dir)))
	}
	if r.Leak != "" {
		texts = append(texts, r.Leak)
	}
	return texts
}

// replacements says why some sorts of seed could not be run.
func (r Result) replacements() []string {
	return xslices.FilterMap(r.replaced, func(reason error) (string, bool) {
		text, _, _ := strings.Cut(oneline.Error(reason), "; the partial run is in ") // which has been discarded
		return text, !errors.Is(reason, context.Canceled)
	})
}

// leadership returns the figures about leaders that apply to the system, each after a semicolon.
func (r Result) leadership() (text string) {
	if r.elections != nil {
		text += fmt.Sprintf("; elections after each trial's first: %d", *r.elections)
	}
	if r.leaderFaults > 0 {
		text += fmt.Sprintf("; failovers during faults aimed at the leader: %d of %d", r.LeaderChanges, r.leaderFaults)
	}
	if r.Terms > 0 {
		text += fmt.Sprintf("; terms with a leader: %d", r.Terms)
	}
	return text
}

// progressLine gives the speed in a unit that suits it, because a real-time seed can take minutes.
func progressLine(elapsed, testTime time.Duration, seeds, violations int) string {
	seconds := max(elapsed.Seconds(), 1e-3)
	speed := ""
	switch perSecond := float64(seeds) / seconds; {
	case perSecond >= 1:
		speed = fmt.Sprintf(" (%.1f/s)", perSecond)
	case seeds > 0:
		speed = fmt.Sprintf(" (%.1f s each)", 1/perSecond)
	}
	speedup := ""
	if ratio := testTime.Seconds() / seconds; ratio >= 1.5 {
		speedup = fmt.Sprintf(" (%.0fx)", ratio)
	}
	return fmt.Sprintf("%6.0f s  %s%s, %.0f s of test time%s, %d with violations",
		seconds, plural.Count(seeds, "seed"), speed, testTime.Seconds(), speedup, violations)
}

// writeReasons lists the most frequent reasons.
func writeReasons(b *strings.Builder, kind string, reasons map[string]int) {
	rest := frequency.Total(reasons)
	byFrequency := frequency.Ranked(reasons)
	for _, reason := range byFrequency[:min(len(byFrequency), maxReasons)] {
		oneline.Fprintf(b, "%s (%s): %s\n", kind, plural.Count(reasons[reason], "trial"), reason)
		rest -= reasons[reason]
	}
	if rest > 0 {
		oneline.Fprintf(b, "%s: %d more for other reasons\n", kind, rest)
	}
}
