package command

import (
	"errors"
	"fmt"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/hunt"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports"
)

// findings prints the result of a hunt.
type findings struct {
	hunt.Result
	program string // the name of this command line
}

// conclude returns the error that selects the exit code.
func (f findings) conclude() error {
	switch notRun := frequency.Total(f.NotRun); {
	case f.Conformance() == checker.NotAsClaimed:
		return ErrNotAsClaimed
	case notRun > 0 && f.Trials == 0:
		return failureError{errors.New("no trial could be run")}
	case notRun > 0:
		return failureError{fmt.Errorf("%d of %d trials could not be run", notRun, f.Trials+notRun)}
	case f.Conformance() != checker.AsClaimed:
		return ErrUndecided
	}
	return nil
}

// text returns what --verbose prints.
func (f findings) text() string {
	var b strings.Builder
	b.WriteString(f.Summary())
	for _, finding := range f.Findings {
		oneline.Fprintf(&b, "\n%s, first found after %.1f s\n    %s\n", f.headline(finding), finding.FoundAfter.Seconds(), finding.Violation.Sentence)
		row := func(label, value string) {
			if value != "" {
				oneline.Fprintf(&b, "    %-13s  %s\n", label, value)
			}
		}
		row("finding", finding.ID)
		row("last fault", lastFaults(finding))
		row("run directory", finding.Dir)
		row("reproduce", finding.Command)
		if row("shrunk run", finding.ShrunkDir); finding.ShrunkDir == "" {
			row("shrink", f.shrinkCommand(finding))
		}
		if manifest, err := history.ReadManifest(finding.Dir); err == nil && manifest.Virtual && finding.Checked && !finding.Expected {
			row("explain", shell([]string{f.program, "explain", finding.Dir}))
		}
		for _, other := range finding.Others {
			row("also seen as", other.Title()+", in "+other.Dir)
		}
	}
	return b.String()
}

func (f findings) headline(finding hunt.Finding) string {
	claimed := "unexpected"
	if finding.Violation.Known != "" {
		claimed = "known"
	} else if finding.Expected {
		claimed = "expected"
	}
	return fmt.Sprintf("%s, %s: %d of %d seeds", finding.Title(), claimed, finding.Seeds, f.Trials)
}

// lastFaults lists the faults that preceded the violations, such as "partition (9 seeds), kill (1 seed)".
func lastFaults(finding hunt.Finding) string {
	seeds := finding.LastFaults
	describe := func(family string) string {
		return fmt.Sprintf("%s (%s)", family, reports.Counted(seeds[family], "seed"))
	}
	return strings.Join(xslices.Map(frequency.Ranked(seeds), describe), ", ")
}

// shrinkCommand is empty if the finding's run cannot be shrunk.
func (f findings) shrinkCommand(finding hunt.Finding) string {
	if !finding.Checked {
		return ""
	}
	return shell([]string{f.program, "shrink", finding.Dir})
}
