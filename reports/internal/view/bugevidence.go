package view

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
)

// The limits of the evidence in a bug report.
const (
	bugLines       = 5
	bugLogRows     = 25
	bugLost        = 10
	bugStackGroups = 4 // of each node
)

func (b *markdown) cause(c *cause) {
	if c == nil {
		return
	}
	b.printf("\n### Cause\n\n%s\n", code(c.Sentence))
	if len(c.Curve) == 0 {
		return
	}
	b.printf("\n%s\n\n", c.Method)
	b.block("text", c.curveTable())
	if c.Window != "" {
		b.printf("\nThe decisive window is %s.\n", c.Window)
		b.mergedLog(c.Log)
	}
	if len(c.Lines) > 0 {
		b.printf("\nThese lines ran in more failing than passing runs, or are rare and ran shortly before the jump:\n\n")
		b.block("text", c.linesTable(bugLines))
	}
}

func (b *markdown) evidence(e *evidence) {
	if e == nil {
		return
	}
	if e.Life != nil {
		b.printf("\n### Messages and files\n\n")
		b.block("text", e.Life.Title+"\n\n"+e.Life.text())
	}
	if len(e.Lost) > 0 {
		b.printf("\n### Lost in power losses\n\n")
		b.block("text", summary.Aligned(xslices.Map(e.Lost[:min(len(e.Lost), bugLost)], func(r lostRow) []string { return []string{r.Time, r.Text} })))
	}
	if len(e.Stacks) > 0 {
		var rows [][]string
		for _, node := range e.Stacks {
			for _, g := range node.Groups[:min(len(node.Groups), bugStackGroups)] {
				rows = append(rows, []string{node.Node, g.Count + " ×", g.State, g.Blocked, g.Where})
			}
		}
		b.printf("\n### Blocked goroutines and threads\n\n")
		b.block("text", summary.Aligned(rows))
	}
	if slices.ContainsFunc(e.Log, func(r mergedRow) bool { return r.Kind == logRow }) {
		b.printf("\n### Logs around the violation\n")
		b.mergedLog(e.Log)
	}
}

// mergedLog writes the nearest rows.
func (b *markdown) mergedLog(all []mergedRow) {
	if len(all) == 0 {
		return
	}
	rows := slices.SortedStableFunc(slices.Values(all), func(a, b mergedRow) int { return cmp.Compare(a.distance, b.distance) })
	rows = rows[:min(len(rows), bugLogRows)]
	slices.SortStableFunc(rows, func(a, b mergedRow) int { return cmp.Compare(a.at, b.at) })
	b.printf("\n")
	b.block("text", summary.Aligned(xslices.Map(rows, func(r mergedRow) []string { return []string{r.Time, r.Node, r.Kind, r.Text} })))
}
