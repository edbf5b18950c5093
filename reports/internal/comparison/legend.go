package comparison

import (
	"fmt"
	"io"
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// randomNode marks a row whose faults could not aim at a leader or a follower.
const randomNode = "(random node)"

// These explain the cells whose text is not plain.
const (
	notTried    = "no client tried"
	shareServed = "served for that share of the time"
	noTakeover  = "no node took over in that time"
	untilHealed = "the outage lasted until the fault ended"
)

var meanings = []string{notTried, shareServed, noTakeover, untilHealed}

// legends explains the terms of the cases' table that are not plain, each in a sentence.
func legends(blocks []block) (sentences []string) {
	rows := xslices.FlatMap(blocks, func(b block) []blockRow { return b.rows })
	if slices.ContainsFunc(rows, func(row blockRow) bool { return row.NoLeader }) {
		sentences = append(sentences, randomNode+": no leader is known, so the fault hit any node.")
	}
	cells := xslices.FlatMap(rows, func(row blockRow) []view.Cell { return row.gridRow().Cells })
	for _, meaning := range meanings {
		if i := slices.IndexFunc(cells, func(cell view.Cell) bool { return cell.Meaning == meaning }); i >= 0 {
			sentences = append(sentences, cells[i].Text+": "+meaning+".")
		}
	}
	if legend := lossLegend(rows); legend != "" {
		sentences = append(sentences, legend)
	}
	return sentences
}

// lossLegend explains the column of lost writes by one of its cells, the first with both a range and a time if there is one.
// It returns "" if every cell is a plain count.
func lossLegend(rows []blockRow) (legend string) {
	for _, row := range rows {
		if row.Lossy.Of == 0 || row.Lost.Possible == 0 {
			continue
		}
		proven, possible := row.meanLost()
		ranged, timed := possible > proven, row.LostSeconds.Mean > 0
		start := fmt.Sprintf("%s: %s proven lost", row.loss().Text, view.Counted(proven, "write"))
		switch {
		case ranged && timed:
			return fmt.Sprintf("%s, and perhaps all %s acknowledged in those %s.", start, view.Count(possible), row.lostTime())
		case legend != "":
		case ranged:
			legend = fmt.Sprintf("%s, and perhaps %s.", start, view.Count(possible))
		case timed:
			legend = fmt.Sprintf("%s, acknowledged within %s.", start, row.lostTime())
		}
	}
	return legend
}

// writeLegends puts as many sentences on a line as fit there whole.
func writeLegends(w io.Writer, sentences []string) {
	var lines []string
	for _, sentence := range sentences {
		if last := len(lines) - 1; last >= 0 && view.FitsLine(lines[last]+" "+sentence) {
			lines[last] += " " + sentence
		} else {
			lines = append(lines, sentence)
		}
	}
	for _, line := range lines {
		view.WriteWrapped(w, "", 2, line)
	}
}
