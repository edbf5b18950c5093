package reports

import (
	"io"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/reports/internal/comparison"
)

// ComparisonFile is a comparison's data, in its directory.
const ComparisonFile = comparison.File

// A Comparison is several systems under the same schedules of faults: plain
// data, and the whole of comparison.json. Writing it needs the runs, which JSON
// omits, so a Comparison that was decoded gets an error or a message instead.
type Comparison struct {
	// Version is of this form.
	Version int    `json:"version"`
	Command string `json:"command,omitempty"`
	// Systems are ordered by what they refuse: first who answers least on the
	// minority side of partitions, or, where there were none, during the faults.
	Systems   []System   `json:"systems"`
	Schedules []Schedule `json:"schedules"`
}

type (
	// Tried is one system of a comparison: its runs, each under another seed.
	Tried = comparison.Tried
	// Untried is a run that could not be carried out, or was interrupted.
	Untried = comparison.Untried
	// A System is what all runs of one showed.
	System = comparison.System
	// A Case is what a system's clients could do during one kind of fault, and what they lost.
	Case = comparison.Case
	// An Interval is a confidence interval of 95 %; one run has none.
	Interval = comparison.Interval
	// A Schedule is what the nemesis had planned under one seed, and what became of it in each system.
	Schedule = comparison.Schedule
)

// NewComparison sums up what each system showed. If a run has no history, it reads that from the run's directory.
func NewComparison(command string, all []Tried) Comparison {
	return Comparison(comparison.New(command, all))
}

// WriteComparison makes report.html and comparison.json in a directory, as runreport.Write
// does. The page shows one run of each system, which it reads from the run's
// directory, and links to the reports of all.
func WriteComparison(dir string, c Comparison) error {
	return comparison.Write(dir, comparison.Comparison(c))
}

// Page writes the comparison's page. Where runs have directories, it links to their reports as
// one in the directory above them does.
func (c Comparison) Page(w io.Writer) error {
	page, err := comparison.NewPage(history.ReportFile, comparison.Comparison(c))
	if err != nil {
		return err
	}
	return page.Render(w)
}

// Text writes the comparison for a terminal: tables, the schedules, and each
// system's verdicts with the first violations of one run. An error of w is not
// reported.
func (c Comparison) Text(w io.Writer) { comparison.Comparison(c).Text(w, WriteTable) }

// ComparisonSummary writes the short form of a comparison for a terminal: a verdict and a sentence for
// each system, who could read and write in each case, what was lost, what was not tested, and one violation of each system that
// failed. [Comparison.Text] writes the long form. Write errors are ignored.
func ComparisonSummary(w io.Writer, c Comparison) { comparison.Comparison(c).Summary(w) }

// Wilson is the interval of count in so many independent trials, at least one.
func Wilson(count, of int) Interval { return comparison.Wilson(count, of) }
