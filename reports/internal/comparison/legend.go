package comparison

import (
	"fmt"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// lossLegend explains the column of lost writes by one of its cells, the first with both a range and a time if there is one.
// It returns "" if every cell is a plain count.
func lossLegend(blocks []block) (legend string) {
	for _, row := range xslices.FlatMap(blocks, func(b block) []blockRow { return b.rows }) {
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
