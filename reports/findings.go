package reports

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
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
	overview := view.Findings{Table: view.Table{Header: f.table.header, Rows: f.table.rows}, Reason: Clean(f.Reason, 1000), Mood: Mood(checker.Result{AsClaimed: f.AsClaimed})}
	overview.Status = map[checker.Conformance]string{checker.AsClaimed: "PASS", checker.NotAsClaimed: "FAIL", checker.Undecided: "INCONCLUSIVE"}[f.AsClaimed]
	overview.Lines = xslices.Map(f.Lines, func(line string) string { return Clean(line, 500) })
	p := view.Page{Title: Clean(f.Title, 200), Policy: Policy, Style: view.Style, Findings: &overview}
	for _, group := range f.Groups {
		shown, err := group.system(path)
		if err != nil {
			return err
		}
		p.Systems = append(p.Systems, shown)
	}
	return p.Write(path)
}

// Table is the overview, if there is one.
func (f *Findings) Table() table { return f.table }

// system shows the group on the page at path.
func (g Group) system(path string) (view.System, error) {
	s := view.System{Name: Clean(g.Title, 300), Subtitle: Clean(g.Subtitle, 300), Line: Clean(g.Verdict, 500), Mood: g.Mood, Dir: Clean(g.Dir, 1000)}
	s.Notes = xslices.Map(g.Notes, func(note string) string { return Clean(note, 500) })
	for _, command := range g.Commands {
		s.Command += oneline.Line(command) + "\n"
	}
	drawn, sentence, name := g.Dir, g.Sentence, "full report"
	if hasResult(g.Smaller) {
		drawn, sentence, name = g.Smaller, "", "original run" // the smaller run has a sentence of its own
		s.Reports = append(s.Reports, view.ReportLink{Name: "shrunk run", Link: view.Link(path, g.Smaller)})
	}
	if hasResult(g.Dir) {
		s.Reports = append(s.Reports, view.ReportLink{Name: name, Link: view.Link(path, g.Dir)})
	}
	if hasResult(drawn) {
		of, err := foremostOf(drawn, sentence)
		if err != nil {
			return view.System{}, err
		}
		s.Violations, s.Subtitle = of.Violations, cmp.Or(s.Subtitle, of.Subtitle)
	} else if g.Sentence != "" {
		s.Violations = []view.Violation{{Sentence: Clean(g.Sentence, 1000)}}
	}
	for _, dir := range g.Others[:min(len(g.Others), view.MaxLinks)] {
		s.Reports = append(s.Reports, view.ReportLink{Name: Clean(filepath.Base(dir), 100), Link: view.Link(path, dir)})
	}
	return s, nil
}

// hasResult: a process that a node has ended leaves none, and somebody may have removed the run.
func hasResult(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, history.ResultFile))
	return dir != "" && err == nil
}

// foremostOf reads a run directory, and shows the violation of that sentence, or else the foremost.
func foremostOf(dir, sentence string) (view.System, error) {
	run, err := history.ReadRun(dir)
	if err != nil {
		return view.System{}, err
	}
	result, err := view.ReadResultFile(filepath.Join(dir, history.ResultFile))
	if err != nil {
		return view.System{}, fmt.Errorf("%s: %w", dir, err)
	}
	if i := slices.IndexFunc(result.Violations, func(v anomaly.Violation) bool { return v.Sentence == sentence }); i >= 0 {
		result.Violations = result.Violations[i : i+1]
	}
	return view.NewSystem(enter(Entry{Run: run, Result: result}), 1), nil
}

// A table summarizes findings.
type table struct {
	header []string
	rows   [][]string
}

func (t table) Title() string    { return "" }
func (t table) Header() []string { return t.header }
func (t table) Rows() [][]string { return t.rows }
