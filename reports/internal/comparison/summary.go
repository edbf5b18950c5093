package comparison

import (
	"fmt"
	"io"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

func (c Comparison) writeSentences(w io.Writer) {
	for _, s := range c.sentences() {
		view.WriteWrapped(w, "", 2, s.Status+": "+s.Name+" "+s.Reason)
	}
	fmt.Fprintln(w)
}

// writeScreen writes the verdicts, the main tables, and what was and was not tested.
func (c Comparison) writeScreen(w io.Writer) {
	c.writeSentences(w)
	for _, fact := range c.setup() {
		fact.WriteText(w)
	}
	fmt.Fprintln(w)
	for _, grid := range c.grids() {
		grid.WriteText(w)
		fmt.Fprintln(w)
	}
	if sentences := legends(c.blocks()); len(sentences) > 0 {
		writeLegends(w, sentences)
		fmt.Fprintln(w)
	}
	for _, fact := range c.facts() {
		fact.WriteText(w)
	}
	c.writeUntried(w)
}

func (c Comparison) writeUntried(w io.Writer) {
	for _, line := range c.untried() {
		view.WriteWrapped(w, "", 2, line)
	}
}

// Summary writes the short form of the comparison.
func (c Comparison) Summary(w io.Writer) {
	if err := c.requireRuns(); err != nil {
		fmt.Fprintln(w, err)
		return
	}
	c.writeScreen(w)
	c.writeFailures(w)
}

// writeFailures writes one violation of each system that broke its claim.
func (c Comparison) writeFailures(w io.Writer) {
	for _, system := range c.Systems {
		if system.verdict() != checker.NotAsClaimed {
			continue
		}
		fmt.Fprintf(w, "\n%s, seed %d%s:\n", system.Name, system.worst.Run.Manifest.Seed, origin(system.worst))
		if violations := system.failures(); len(violations) > 0 {
			var brief summary.Summary
			brief.Show(system.worst.Unclean.Run, violations[0])
			fmt.Fprintln(w, brief.ForTest()) // The verdict is above the table.
		}
	}
}

// failures returns the violations of a system that broke its claim, the most important first.
func (s System) failures() []anomaly.Violation {
	if s.verdict() != checker.NotAsClaimed {
		return nil
	}
	return s.worst.Unclean.Result.Foremost(s.worst.Unclean.Run.Manifest.Claim)
}

// severity ranks a system's runs, so that a summary shows the one that matters most. It is 0 for
// a valid run that passes.
func severity(result checker.Result) int {
	switch {
	case result.AsClaimed == checker.NotAsClaimed:
		return 3
	case result.AsClaimed != checker.AsClaimed:
		return 2
	case result.Verdict != checker.Valid:
		return 1
	}
	return 0
}
