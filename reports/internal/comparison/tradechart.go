package comparison

import (
	"html/template"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

const (
	tradeRow    = 34 // a system's height
	tradeMiddle = 46 // between the two sides
	tradeAxis   = 26 // below the bars
	tradeTop    = 20
)

// tradeChart draws the trade: to the left what each system refused, to the
// right what it got wrong, each with its confidence interval. Empty if no run
// tells.
func tradeChart(c Comparison) template.HTML {
	var drawn []System
	highest := 0.0
	for _, s := range c.Systems {
		if len(s.Runs) > 0 && len(drawn) < maxBars {
			drawn = append(drawn, s)
			for _, wrong := range []Share{s.LostCommits, s.StaleReads} {
				highest = max(highest, wrong.value())
				if wrong.Interval != nil {
					highest = max(highest, min(wrong.High, 2*wrong.value()))
				}
			}
		}
	}
	if len(drawn) == 0 {
		return ""
	}
	scale := scaleTo(highest)
	height := float64(tradeTop + tradeRow*len(drawn) + tradeAxis)
	return svg(height, "unanswered operations and anomalies of each system", func(root *canvas) {
		side := float64(chartWidth-chartNames-tradeMiddle-50) / 2
		left := chartNames + side // where the left bars begin
		right := left + tradeMiddle
		bottom := float64(tradeAxis)
		top := root.height - tradeTop
		root.label(alignRight, left, top+tradeTop/2, "unanswered")
		root.label(alignLeft, right, top+tradeTop/2, "anomalies")
		for _, share := range []float64{0, 0.25, 0.5, 0.75, 1} {
			tradeMark(root, left-side*share, bottom, top, view.Percent(share))
			tradeMark(root, right+side*share, bottom, top, view.Percent(share*scale))
		}
		for i, s := range drawn {
			y := top - float64(tradeRow*i)
			root.label(alignLeft, 0, y-tradeRow/2, view.Clean(s.Name, 28))
			shareBar{refused, s.served(), true, 1, left, -side, y - 5, y - tradeRow + 5}.draw(root)
			if r := s.shown.Result; r.Verdict == checker.Invalid && !view.CountsLostCommits(r) && !view.CountsStaleReads(r) { // no bar would read as none
				root.label(alignLeft, right+4, y-tradeRow/2, "violations found, but not counted")
			}
			shareBar{lost, s.LostCommits, false, scale, right, side, y - 5, y - tradeRow/2}.draw(root)
			shareBar{stale, s.StaleReads, false, scale, right, side, y - tradeRow/2, y - tradeRow + 5}.draw(root)
		}
	})
}

func tradeMark(root *canvas, x, bottom, top float64, text string) {
	root.line("rule", 0.5, x, bottom, x, top)
	root.label(alignCenter, x, bottom-tradeAxis/2, text)
}

// scaleTo is the round share at the end of an axis that shows the highest.
func scaleTo(highest float64) float64 {
	for _, end := range []float64{0.0004, 0.001, 0.004, 0.01, 0.04, 0.1, 0.2, 0.4, 0.6, 0.8} {
		if highest <= end {
			return end
		}
	}
	return 1
}

// A shareBar is a share of a side, with its interval as a line over its end.
type shareBar struct {
	paint        paint
	share        Share
	refused      bool    // show the rest of the share
	scale        float64 // the share at the side's end
	from, length float64 // of the side; negative to the left
	top, bottom  float64
}

func (b shareBar) draw(root *canvas) {
	if b.share.Of == 0 {
		return
	}
	x := func(share float64) float64 {
		if b.refused {
			share = 1 - share
		}
		return b.from + b.length*min(max(share/b.scale, 0), 1)
	}
	end := x(b.share.value())
	root.fill(b.paint, b.from, b.bottom, end, b.top)
	if b.share.Interval != nil {
		middle := (b.top + b.bottom) / 2
		low, high := x(b.share.Low), x(b.share.High)
		for _, tick := range []float64{low, high} {
			root.line("ink", 1, tick, middle-3, tick, middle+3)
		}
		root.line("ink", 1, low, middle, high, middle)
	}
}
