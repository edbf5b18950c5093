package view

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/findings"
)

// openSeeds is the number of seeds that a hunt's page shows before the reader unfolds the rest.
const openSeeds = 12

type huntPage struct {
	Name, Subtitle                                   string
	Banner                                           Banner
	Counts                                           [][]string
	Seeds, FoldedSeeds                               []seedRow
	LeftOut                                          string
	Tried                                            []Chart
	NotTested, Coverage, Functions, ErrorPaths, Rare []string
	Episodes                                         []findings.Grid
}

type seedRow struct {
	ShowsCommand bool // because the seed failed, and its run was not saved
	Banner
	Seed                                               uint64
	Link, Workload, Nodes, Operations, Faults, Command string
}

// WriteHunt writes the page of a hunt.
func WriteHunt(path string, h findings.Hunt) error {
	clean := func(lines []string) []string {
		return xslices.Map(lines, func(line string) string { return Clean(line, 1000) })
	}
	shown := huntPage{
		Name: Clean(h.Target, 200), Subtitle: Clean(h.Subtitle, 200), Banner: NewBanner(h.Verdict, Clean(h.Reason, 1000)), Counts: CleanAll(h.Counts),
		Tried:     []Chart{triedChart("Faults", h.Faults, h.All), triedChart("Workloads", h.Workloads, h.All)},
		NotTested: clean(h.NotTested), Coverage: clean(h.Coverage), Functions: clean(h.Functions), ErrorPaths: clean(h.ErrorPaths), Rare: clean(h.Rare),
	}
	for _, grid := range h.Episodes { // The names of custom faults are the user's text.
		shown.Episodes = append(shown.Episodes, findings.Grid{Title: Clean(grid.Title, 200), Header: clean(grid.Header), Rows: CleanAll(grid.Rows)})
	}
	rows := xslices.Map(h.Seeds, func(s findings.Seed) seedRow {
		row := seedRow{
			Banner: NewBanner(s.Verdict, Clean(s.Outcome, 400)), Seed: s.Seed, Workload: Clean(s.Workload, textLimit),
			Nodes: Count(cmp.Or(s.Nodes, -1)), Operations: Count(cmp.Or(s.Operations, -1)), Faults: Clean(frequency.List(s.Faults), 300), Command: oneline.Line(s.Command),
		}
		if hasResult(s.Dir) {
			row.Link = Link(path, s.Dir)
		}
		row.ShowsCommand = row.Link == "" && s.Verdict == checker.NotAsClaimed
		return row
	})
	shown.Seeds, shown.FoldedSeeds = rows[:min(len(rows), openSeeds)], rows[min(len(rows), openSeeds):]
	if more := h.All.Seeds - len(rows); more > 0 {
		shown.LeftOut = fmt.Sprintf("The table has room for %d seeds, and leaves out %s. Passing seeds are left out first.", findings.MaxSeeds, Count(more))
	}
	p := Page{Title: "Hunt of " + shown.Name + ": " + shown.Banner.Status, Policy: Policy, Style: Style, Hunt: &shown}
	for _, group := range h.Groups {
		finding, err := NewFinding(path, group)
		if err != nil {
			return err
		}
		p.Systems = append(p.Systems, finding)
	}
	return p.Write(path)
}

// triedChart shows how many seeds tried each fault family or workload, the most frequent first.
func triedChart(title string, tried map[string]findings.Count, all findings.Count) Chart {
	chart := Chart{Title: title}
	names := slices.SortedFunc(maps.Keys(tried), func(a, b string) int { return cmp.Or(tried[b].Seeds-tried[a].Seeds, cmp.Compare(a, b)) })
	for _, name := range names[:min(len(names), maxServices)] {
		n, scale := tried[name], 100/float64(all.Seeds)
		bar := ChartBar{Label: Clean(name, textLimit), Value: Counted(n.Seeds, "seed"), Length: scale * float64(n.Seeds), Failed: scale * float64(n.Failed)}
		if n.Failed > 0 {
			bar.Value += ", " + Count(n.Failed) + " failed"
		}
		chart.Bars = append(chart.Bars, bar)
	}
	return chart
}

// NewFinding shows the group on the page at path.
func NewFinding(path string, g findings.Group) (System, error) {
	s := System{Name: Clean(g.Title, 300), Subtitle: Clean(g.Subtitle, 300), Line: Clean(g.Verdict, 500), Mood: g.Mood, Dir: Clean(g.Dir, 1000)}
	s.Notes = xslices.Map(g.Notes, func(note string) string { return Clean(note, 500) })
	for _, command := range g.Commands {
		s.Command += oneline.Line(command) + "\n"
	}
	drawn, sentence, name := g.Dir, g.Sentence, "full report"
	if hasResult(g.Smaller) {
		drawn, sentence, name = g.Smaller, "", "original run" // the smaller run has a sentence of its own
		s.Reports = append(s.Reports, ReportLink{Name: "shrunk run", Link: Link(path, g.Smaller)})
	}
	if hasResult(g.Dir) {
		s.Reports = append(s.Reports, ReportLink{Name: name, Link: Link(path, g.Dir)})
	}
	if hasResult(drawn) {
		of, err := foremostOf(drawn, sentence)
		if err != nil {
			return System{}, err
		}
		s.Violations, s.Subtitle = of.Violations, cmp.Or(s.Subtitle, of.Subtitle)
	} else if g.Sentence != "" {
		s.Violations = []Violation{{Sentence: Clean(g.Sentence, 1000)}}
	}
	for _, dir := range g.Others[:min(len(g.Others), MaxLinks)] {
		s.Reports = append(s.Reports, ReportLink{Name: Clean(filepath.Base(dir), 100), Link: Link(path, dir)})
	}
	return s, nil
}

// hasResult: a process that a node has ended leaves none, and somebody may have removed the run.
func hasResult(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, history.ResultFile))
	return dir != "" && err == nil
}

// foremostOf reads a run directory, and shows the violation of that sentence, or else the foremost.
func foremostOf(dir, sentence string) (System, error) {
	run, err := history.ReadRun(dir)
	if err != nil {
		return System{}, err
	}
	result, err := ReadResultFile(filepath.Join(dir, history.ResultFile))
	if err != nil {
		return System{}, fmt.Errorf("%s: %w", dir, err)
	}
	if i := slices.IndexFunc(result.Violations, func(v anomaly.Violation) bool { return v.Sentence == sentence }); i >= 0 {
		result.Violations = result.Violations[i : i+1]
	}
	return NewSystem(Enter(Entry{Run: run, Result: result}), 1), nil
}
