package comparison

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// randomNode marks a row whose faults could not aim at a leader or a follower.
const randomNode = "(random node)"

// legends explains the terms of the cases' table that are not plain, each in a sentence.
func legends(blocks []block) (sentences []string) {
	rows := xslices.FlatMap(blocks, func(b block) []blockRow { return b.rows })
	if slices.ContainsFunc(rows, func(row blockRow) bool { return row.NoLeader }) {
		sentences = append(sentences, randomNode+": no leader is known in that system, so the fault hit any node.")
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
