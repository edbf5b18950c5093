package view

import (
	"fmt"
	"math"

	"github.com/rashomon-io/rashomon/checker/anomaly"
)

// An arrow leads from a transaction to one that must come after it.
type arrow struct {
	Path           string // of SVG
	Kind           string
	LabelX, LabelY float64
}

// arrowRoom is between the lanes of transactions, for arrows and their labels.
const arrowRoom = 30

// newArrows draws edges between the boxes of a witness, which are the first of the bars.
func newArrows(boxes []bar, edges []anomaly.Edge) (all []arrow) {
	const gap = arrowRoom + 12.0 // between the boxes of two lanes
	for _, e := range edges {
		if min(e.From, e.To) < 0 || max(e.From, e.To) >= len(boxes) {
			continue // the file says so, and no check
		}
		from, to := boxes[e.From], boxes[e.To]
		x1, x2 := from.X+from.Width*.75, to.X+to.Width*.25 // so that there and back stand apart
		y1, y2 := from.Y, to.Y
		if y1 == y2 { // an arc over one process's lane
			all = append(all, arrow{fmt.Sprintf("M%.1f %.1f Q%.1f %.1f %.1f %.1f", x1, y1, (x1+x2)/2, y1-arrowRoom, x2, y2), e.Kind, (x1 + x2) / 2, y1 - arrowRoom/3})
			continue
		}
		if y1 < y2 {
			y1 += from.Height
		} else {
			y2 += to.Height
		}
		beside := gap / 3 / math.Abs(y2-y1) // the label stands near the start, apart from that of an arrow back
		all = append(all, arrow{fmt.Sprintf("M%.1f %.1f L%.1f %.1f", x1, y1, x2, y2), e.Kind, x1 + (x2-x1)*beside, y1 + (y2-y1)*beside + 4})
	}
	return all
}
