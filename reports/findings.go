package reports

import (
	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/findings"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// HuntFile is the page of the last hunt, beside its run directories.
const HuntFile = "hunt.html"

// Findings are what many trials have shown: the page of a hunt, a campaign or a textbook.
type Findings struct {
	Title  string
	Lines  []string
	Groups []Group
	// AsClaimed, if set, gives the page a banner that says PASS, FAIL or INCONCLUSIVE, followed by Reason.
	AsClaimed checker.Conformance
	Reason    string

	table table
}

// A Group is what trials have shown together: violations that are alike, or a sentence.
type Group struct {
	Title, Subtitle string
	Verdict, Mood   string // a line, and its class of Style
	Notes           []string
	// Dir is the run whose violation is drawn, if it has a result, and Sentence the violation's: the
	// foremost one if it is empty. Smaller is a run directory of the same that is smaller, if there is
	// one, and is drawn instead.
	Dir, Smaller, Sentence string
	Others                 []string // further run directories
	Commands               []string // that repeat it, and make it smaller
}

// Write makes the page: each group with the drawing of one violation, and the ways to the reports
// of its runs.
func (f Findings) Write(path string) error {
	overview := view.Findings{Table: view.Table{Header: f.table.header, Rows: f.table.rows}}
	if f.AsClaimed != "" {
		overview.Banner = view.NewBanner(f.AsClaimed, Clean(f.Reason, 1000))
	}
	overview.Lines = xslices.Map(f.Lines, func(line string) string { return Clean(line, 500) })
	p := view.Page{Title: Clean(f.Title, 200), Policy: Policy, Style: view.Style, Findings: &overview}
	for _, group := range f.Groups {
		shown, err := view.NewFinding(path, findings.Group(group))
		if err != nil {
			return err
		}
		p.Systems = append(p.Systems, shown)
	}
	return p.Write(path)
}

// Table is the overview, if there is one.
func (f *Findings) Table() table { return f.table }

// A table summarizes findings.
type table struct {
	header []string
	rows   [][]string
}

func (t table) Title() string    { return "" }
func (t table) Header() []string { return t.header }
func (t table) Rows() [][]string { return t.rows }
