package hunting

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
	"github.com/rashomon-io/rashomon/internal/worker"
)

// A Description is a Result in words, which are not escaped. [Description.Brief], [Description.Text] and the hunt's page
// select from it and lay it out.
type Description struct {
	result   Result
	reason   string // for the verdict
	lost     string // in all seeds; empty unless updates were lost
	findings []describedFinding
	// Nondeterminism is empty unless two runs of a seed have differed. Known has the known findings, and what the seeds have avoided.
	nondeterminism string
	known          rows
	// These say what was not tested: what every seed left out, sometimes assertions, sorts of trial, and fault families.
	untested, neverHeld, gaps, unused []string
	// These have the figures about leaders, about all violations, and about code and determinism.
	leaders, violations, coverage rows
	setbacks                      []setback
}

type describedFinding struct {
	Finding
	headline string
	notes    rows
}

// A setback counts the trials that did not contribute to the verdict in one way.
type setback struct {
	label, shortLabel string
	reasons           map[string]int
}

type rows []summary.Row

// add appends a row, unless its text is empty.
func (r *rows) add(label, text string) {
	if text != "" {
		*r = append(*r, summary.Row{Label: label, Text: text})
	}
}

func (r rows) lines() []string {
	return xslices.Map(r, func(row summary.Row) string { return row.Label + ": " + row.Text })
}

// Describe puts a result into words.
func Describe(r Result) Description {
	d := Description{
		result: r, reason: r.reason(), findings: xslices.Map(r.Findings, r.describeFinding),
		known: slices.Clone(r.known), gaps: r.gaps(), leaders: r.leaders(), coverage: r.coverage(),
		setbacks: []setback{
			{"could not be run", "could not run", r.NotRun}, {"inconclusive", "undecided", r.Undecided}, {"tested too little", "too little", r.Vacuous},
		},
	}
	if r.Nondeterminism != "" {
		d.nondeterminism = worker.NotDeterministic + ": " + r.Nondeterminism
	}
	if r.LostCommits > 0 {
		d.lost = summary.Lost(r.LostCommits)
	}
	if r.lossySeeds > 1 {
		d.lost += ", in " + plural.Count(r.lossySeeds, "seed") + " together"
	}
	d.violations.add("allowed by the claim", strings.Join(counted(r.Allowed, "seed"), ", "))
	d.violations.add(summary.LostLabel, d.lost)
	if len(r.Unexpected) > 1 {
		d.violations.add("unexpected", strings.Join(r.Unexpected, ", "))
	}
	if len(r.Avoided) > 0 {
		d.known.add("avoided", plural.And(counted(r.Avoided, "trial"))+"; in the other trials, a finding can hide a second bug with the same symptom")
	}
	if len(r.NotTested) > 0 && r.Trials > 0 {
		d.untested = []string{r.NotTested.String()}
	}
	if len(r.NeverHappened) > 0 {
		d.neverHeld = []string{"sometimes assertions that never held: " + strings.Join(r.NeverHappened, ", ")}
	}
	unused := xslices.FilterMap(history.Families, func(f history.Family) (string, bool) { return f.Name, r.Faults[f.Name] == 0 })
	if len(unused) > 0 && r.FirstSeed != 0 && !r.scripted { // A replay has no seed.
		d.unused = []string{"faults that no seed injected: " + strings.Join(unused, ", ")}
	}
	return d
}

// lostIn describes the lost commits of one run, or returns "".
func lostIn(result checker.Result) string {
	if result.LostCommits.Certain == 0 {
		return ""
	}
	return summary.Lost(result.LostCommits.Certain)
}

// counted returns texts such as "kill (9 seeds)", the most frequent first.
func counted(counts map[string]int, noun string) []string {
	return xslices.Map(frequency.Ranked(counts), func(name string) string { return name + " (" + plural.Count(counts[name], noun) + ")" })
}

// reason explains the result's Conformance.
func (r Result) reason() string {
	count, notRun := plural.Count(r.Trials, "trial"), frequency.Total(r.NotRun)
	switch {
	case slices.Equal(r.Unexpected, []string{string(trialloop.TestFailed)}):
		return "the test failed during a trial of " + r.Target
	case r.Conformance() == checker.NotAsClaimed:
		var found summary.Unexpected
		found.Add(r.Target, r.Unexpected...)
		found.Merge(r.Target, xslices.Map(r.Findings, func(f Finding) anomaly.Violation { return f.Violation })...)
		return found.String()
	case r.Interrupted:
		return "interrupted after " + count + " without an unexpected violation"
	case notRun > 0 && r.Trials == 0:
		return r.Target + " could not be tested"
	case notRun > 0:
		return fmt.Sprintf("%d of %d trials could not be run", notRun, r.Trials+notRun)
	case r.Trials == 0:
		return "no trial was run"
	case len(r.Undecided) > 0:
		return fmt.Sprintf("%d of %s could not be decided", frequency.Total(r.Undecided), count)
	case r.Trials <= frequency.Total(r.Vacuous):
		return "no trial tested enough to count as a pass"
	case r.whyUntested() != "":
		return "no violations found in " + count + ", but not everything was tested: " + r.whyUntested()
	case summary.OnlyKnown(r.Promises) != "":
		return summary.OnlyKnown(r.Promises) + " in " + count
	case len(r.Findings) > 0:
		return summary.OnlyExpected([]string{r.Target}, append(xslices.Map(r.Findings, Finding.Title), frequency.Ranked(r.Allowed)...))
	}
	return "no violations found in " + count
}

func (r Result) describeFinding(f Finding) describedFinding {
	status := "unexpected"
	if isKnown(f.Violation) {
		status = "known"
	} else if f.Expected {
		status = "expected"
	}
	d := describedFinding{Finding: f, headline: fmt.Sprintf("%s, %s: %s of %s", f.Title(), status, plural.Digits(f.Seeds), plural.Count(r.Trials, "seed"))}
	d.notes.add("finding", f.ID)
	d.notes.add("last fault", strings.Join(counted(f.LastFaults, "seed"), ", "))
	d.notes.add("not finished", f.unfinished)
	if f.similar.Counted() {
		d.notes.add("similar runs", f.similar.Best().String()+" fail")
	}
	for _, other := range f.Others {
		d.notes.add("also seen as", fmt.Sprintf("%s, with seed %d, in %s", other.Title(), other.Trial.Seed, other.Dir))
	}
	return d
}

func (r Result) gaps() (clauses []string) {
	for _, reason := range r.replaced {
		if !errors.Is(reason, context.Canceled) {
			clauses = append(clauses, oneline.Error(reason))
		}
	}
	return slices.Concat(clauses, r.skipped, r.episodes.gaps())
}

// leaders returns the figures that apply to the system.
func (r Result) leaders() (figures rows) {
	if r.elections != nil {
		figures.add("elections after each trial's first", fmt.Sprint(*r.elections))
	}
	if r.leaderFaults > 0 {
		figures.add("failovers during faults aimed at the leader", fmt.Sprintf("%d of %d", r.LeaderChanges, r.leaderFaults))
	}
	if r.Terms > 0 {
		figures.add("terms with a leader", fmt.Sprint(r.Terms))
	}
	return figures
}

func (r Result) coverage() (figures rows) {
	figures.add("episodes", r.episodes.headline())
	if r.RunTwice > 0 && r.Nondeterminism == "" {
		figures.add("determinism check", plural.Count(r.RunTwice, "seed")+" run twice, with identical histories")
	}
	if code := r.Code; code != nil {
		figures.add("code reached", code.headline)
		figures.add("dependencies reached", strings.Join(code.dependencies, ", "))
		figures.add("coverage profile", code.Profile)
		if code.problem != nil {
			figures.add("the coverage is incomplete", oneline.Error(code.problem))
		}
	}
	return figures
}
