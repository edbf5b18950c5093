package harness

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/statistics"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/logwatch"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// The most lines of each sort in a Summary.
const (
	summaryErrors     = 3
	summarySkipped    = 3
	summaryTroubles   = 3
	summaryWarnings   = 5
	summaryViolations = 5

	reasonBytes = 300 // of a reason to skip faults
)

// Summary tells a result in a few lines: what it is worth and why, what it rests
// on, what went wrong with operations and faults, and sentences for the first
// violations.
func Summary(run *history.Run, result checker.Result) string {
	var b strings.Builder
	b.WriteString(strings.Map(printable, heading(run.Manifest, result)))
	s := result.Statistics
	fmt.Fprintf(&b, "\n%d operations: %d answered, %d failed, %d unknown; ", s.Operations, s.OK, s.Failed, s.Unknown)
	if tellsWrong(result) {
		fmt.Fprintf(&b, "%s stale reads, %s lost commits; ", result.StaleReads, result.LostCommits)
	}
	fmt.Fprintf(&b, "%s; seed %d", strings.Map(printable, landed(s.Faults)), run.Manifest.Seed)

	if timing := run.Timing(); timing != "" {
		b.WriteString("\ntiming: " + strings.Map(printable, timing))
	}

	errors := xslices.Map(s.Errors, func(class statistics.ErrorClass) string { return "errors: " + class.String() })
	troubles := xslices.Map(s.Troubles, func(trouble string) string { return "trouble: " + trouble })
	warnings := xslices.Map(result.Warnings, func(warning string) string { return "warning: " + warning })
	violations := xslices.Map(result.Foremost(run.Manifest.Claim), func(v anomaly.Violation) string { return v.Title() + ": " + v.Sentence })
	list(&b, errors, summaryErrors)
	list(&b, skipped(s.Skipped), summarySkipped)
	list(&b, troubles, summaryTroubles)
	list(&b, warnings, summaryWarnings)
	list(&b, violations, summaryViolations)
	return b.String()
}

// tellsWrong: what is only possible says nothing in a run that one order explains. Not
// all models count them.
func tellsWrong(r checker.Result) bool {
	certain, possible := r.StaleReads.Certain+r.LostCommits.Certain, r.StaleReads.Possible+r.LostCommits.Possible
	return certain > 0 || possible > 0 && r.Verdict != checker.Valid
}

func heading(manifest history.Manifest, result checker.Result) string {
	line := manifest.System() + ": " + result.Judgement()
	if missing := result.NotRecurred(manifest); missing != "" {
		line = manifest.System() + ": " + missing + "; the replay itself is " + result.Judgement()
	}
	if expect := manifest.Claim.Expect; len(expect) > 0 {
		line += fmt.Sprintf(" (expect: %s)", strings.Join(expect, ", "))
	}
	if claimed := result.Judged(manifest.Claim.Guarantees); len(claimed) > 0 {
		line += fmt.Sprintf(" (claims: %s)", strings.Join(claimed, ", "))
	}
	if why := result.Why(); why != "" {
		line += ": " + why
	}
	if names := result.Unexpected(manifest.Claim); len(names) > 1 { // the summary explains only the first few
		line += "; unexpected: " + strings.Join(names, ", ")
	}
	return result.Caveats.Qualify(line)
}

// landed is "faults: kill 3, partition 4", ordered by name.
func landed(faults map[string]int) string {
	if len(faults) == 0 {
		return "no faults"
	}
	return "faults: " + frequency.List(faults)
}

// skipped says why faults did not land, the most frequent reason first.
func skipped(reasons map[string]int) (lines []string) {
	return xslices.Map(frequency.Ranked(reasons), func(reason string) string {
		return fmt.Sprintf("%d %s skipped: %s", reasons[reason], plural.Noun(reasons[reason], "fault"), logwatch.Clip(strings.Join(strings.Fields(reason), " "), reasonBytes))
	})
}

// list writes at most so many lines. Of too many, the last tells how many more
// there are.
func list(b *strings.Builder, lines []string, most int) {
	if more := len(lines) - most; more > 0 {
		lines = append(lines[:most-1:most-1], fmt.Sprintf("… and %d more", more+1))
	}
	for _, line := range lines {
		b.WriteString("\n" + strings.Map(printable, line))
	}
}

// printable leaves nothing for a terminal to obey: servers word the errors.
func printable(r rune) rune {
	if unicode.IsPrint(r) {
		return r
	}
	return '?'
}
