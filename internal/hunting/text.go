package hunting

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

// maxReasons is the number of reasons of each kind that a summary lists.
const maxReasons = 3

// unreachedInSummary is how many of the functions and error paths that never ran a summary names.
const unreachedInSummary = 3

// Text returns the escaped lines that hunt --verbose prints. Program is the name of the command.
func (d Description) Text(program string) string {
	var b strings.Builder
	b.WriteString(d.overview())
	for _, f := range d.findings {
		oneline.Fprintf(&b, "\n%s, first found after %.1f s\n    %s\n", f.headline, f.FoundAfter.Seconds(), cause.WithoutAdvice(f.Violation))
		for _, row := range slices.Concat(f.notes, f.nextSteps(program)) {
			oneline.Fprintf(&b, "    %-13s  %s\n", row.Label, row.Text)
		}
	}
	return b.String()
}

func (f describedFinding) nextSteps(program string) (steps rows) {
	steps.add("run directory", f.Dir)
	steps.add("reproduce", f.Command)
	steps.add("shrunk run", f.ShrunkDir)
	if f.Checked && f.ShrunkDir == "" {
		steps.add("shrink", shellwords.Join([]string{program, "shrink", f.Dir}))
	}
	if manifest, err := history.ReadManifest(f.Dir); err == nil && manifest.Virtual && f.Checked && !f.Expected {
		steps.add("explain", shellwords.Join([]string{program, "explain", f.Dir}))
	}
	return steps
}

// overview returns the part of the text before the findings.
func (d Description) overview() string {
	r := d.result
	violations := xslices.Sum(r.Findings, func(f Finding) int { return f.Seeds })
	faults := cmp.Or(frequency.List(r.Faults), "none")
	var all rows
	all.add(r.Target, strings.TrimSpace(progressLine(r.Elapsed, r.TestTime, r.Trials, violations)))
	all.add("faults injected", strings.Join(append([]string{faults}, d.leaders.lines()...), "; "))
	all = append(all, d.violations...)
	for _, text := range slices.Concat(d.untested, d.neverHeld, d.gaps) {
		all.add("not tested", text)
	}
	all = append(all, d.known...)
	all.add("client", r.client)
	for _, note := range r.notes {
		all.add("note", note)
	}
	all.add("note", d.nondeterminism)
	all = append(all, d.coverage...)
	if code := r.Code; code != nil {
		first := func(names []string) string { return strings.Join(names[:min(len(names), unreachedInSummary)], ", ") }
		all.add("functions that never ran", first(code.Functions))
		all.add("largest error paths that never ran", first(code.ErrorPaths))
		all.add("largest functions that only one or two seeds reached", first(code.Rare))
	}
	var b strings.Builder
	for _, line := range append(all.lines(), d.setbackLines()...) {
		oneline.Fprintf(&b, "%s\n", line)
	}
	return b.String()
}

// setbackLines lists the most frequent reasons of each setback, and the runs that were saved.
func (d Description) setbackLines() (lines []string) {
	for _, s := range d.setbacks {
		rest, ranked := frequency.Total(s.reasons), frequency.Ranked(s.reasons)
		for _, reason := range ranked[:min(len(ranked), maxReasons)] {
			lines = append(lines, fmt.Sprintf("%s (%s): %s", s.label, plural.Count(s.reasons[reason], "trial"), reason))
			rest -= s.reasons[reason]
		}
		if rest > 0 {
			lines = append(lines, fmt.Sprintf("%s: %d more for other reasons", s.label, rest))
		}
	}
	if dir := d.result.UndecidedDir; dir != "" {
		lines = append(lines, "the first inconclusive trial is saved in "+dir)
	}
	if dir := d.result.NotRunDir; dir != "" {
		lines = append(lines, "the first trial that could not be run is saved in "+dir)
	}
	return lines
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
