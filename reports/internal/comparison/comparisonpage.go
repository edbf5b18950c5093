package comparison

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// Write makes report.html, report.txt and comparison.json in a directory.
// The page shows one run of each system, which it reads from the run's
// directory, and links to the reports of all.
func Write(dir string, c Comparison) error {
	if err := c.requireRuns(); err != nil {
		return err
	}
	if err := runfiles.WriteJSON(filepath.Join(dir, File), c); err != nil {
		return err
	}
	if err := textfile.Replace(filepath.Join(dir, cases.TextFile), []byte(c.briefText()), 0o644); err != nil {
		return err
	}
	path := filepath.Join(dir, history.ReportFile)
	page, err := NewPage(path, c)
	if err != nil {
		return fmt.Errorf("report %s: %w", path, err)
	}
	return page.Write(path)
}

// NewPage returns the page of a comparison, with links that are relative to path.
func NewPage(path string, c Comparison) (view.Page, error) {
	if err := c.requireRuns(); err != nil {
		return view.Page{}, err
	}
	overview := view.Comparison{
		Banner: c.banner(), Sentences: c.sentences(), Grids: xslices.Map(c.grids(), view.Grid.WithoutEmptyColumns),
		Facts: c.facts(), Times: c.timelines(), Stale: c.stalePlots(),
		Samples:  append(legends(c.blocks()), sampleNote(c.blocks())),
		Warnings: c.warnings(), Claims: c.claimsTable().WithoutEmptyColumns(), Lost: c.lostWrites(path), Lags: c.lagPlots(),
		Tables: pageTables(c), Hint: c.hint(), Untried: c.untried(), Command: c.Command,
	}
	listed := c.Schedules[:min(len(c.Schedules), maxSeeds)]
	overview.Schedules = xslices.Map(listed, func(s Schedule) view.Schedule { return newScheduleView(s, c.Systems) })
	if more := len(c.Schedules) - len(listed); more > 0 {
		overview.More = fmt.Sprintf("… and %s in %s.", view.Counted(more, "more seed"), File)
	}
	p := view.Page{Title: "Comparison", Policy: view.Policy, Style: view.Style, Comparison: &overview}
	for section, of := range c.ran() {
		shown := of.shown
		if from := shown.Unclean.Run; len(from.History.Operations) == 0 && from.Dir != "" {
			run, err := history.ReadRun(from.Dir)
			if err != nil {
				return view.Page{}, err
			}
			shown = view.Enter(view.Entry{Run: run, Result: shown.Unclean.Result})
		}
		s := view.NewSystem(shown, compareViolations)
		if of.verdict() != checker.NotAsClaimed { // A failure keeps its witnesses together.
			s.Violations = slices.DeleteFunc(s.Violations, func(v view.Violation) bool { return isShown(overview.Lost, section, v) })
		}
		if len(of.Runs) > 1 { // one seed's PASS would read as the result of all seeds
			s.Conclusion.Status = ""
		}
		for i, run := range of.Runs {
			if to := view.Link(path, run.Dir); to != "" && i < view.MaxLinks {
				s.Reports = append(s.Reports, view.ReportLink{Name: fmt.Sprintf("seed %d", run.Seed), Link: to})
			}
		}
		p.Systems = append(p.Systems, s)
	}
	return p, nil
}

// pageTables returns the tables that have a figure, each without its empty columns.
func pageTables(c Comparison) []view.Table {
	return xslices.Filter(xslices.Map(tables(c), view.Table.WithoutEmptyColumns), func(t view.Table) bool { return len(t.Header) > 1 })
}

// isShown reports whether one of the proofs has the witness of a violation of the system with this position.
func isShown(proofs []view.Proof, system int, v view.Violation) bool {
	return slices.ContainsFunc(proofs, func(p view.Proof) bool {
		return p.System == system && v.Places != "" && p.Violations[0].Places == v.Places
	})
}

func newScheduleView(s Schedule, systems []System) view.Schedule {
	names := xslices.Map(systems, func(system System) string { return system.Name })
	shown := view.Schedule{Line: s.line(), Header: append([]string{"", "planned at", "fault"}, names...)}
	for i, f := range s.Faults {
		if i == view.MaxEvents {
			shown.More = fmt.Sprintf("… and %s in %s.", view.Counted(len(s.Faults)-view.MaxEvents, "more fault"), File)
			break
		}
		shown.Rows = append(shown.Rows, append([]string{"#" + strconv.Itoa(f.Number), fmt.Sprintf("%.3f s", f.At.Seconds()), f.Fault}, f.Became...))
	}
	return shown
}
