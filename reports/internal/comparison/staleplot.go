package comparison

import (
	"fmt"
	"math"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports/internal/measure"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// minPairs is the number of samples that a point of a plot needs.
const minPairs = 20

// stalePlots shows how likely a read is to miss a write, against the time since the write was acknowledged.
func (c Comparison) stalePlots() []view.Plot {
	return xslices.Filter([]view.Plot{
		c.stalePlot("Before the faults", func(s System) measure.StaleCurve { return s.calm }),
		c.stalePlot("During the faults phase", func(s System) measure.StaleCurve { return s.faulty }),
	}, func(p view.Plot) bool { return len(p.Lines) > 0 })
}

func (c Comparison) stalePlot(title string, curveOf func(System) measure.StaleCurve) view.Plot {
	systems := c.Systems[:min(len(c.Systems), maxDrawn)]
	last, highest := 1, 0.0
	for _, s := range systems {
		for i, point := range curveOf(s) {
			if point.Pairs >= minPairs {
				last = max(last, i)
				highest = max(highest, float64(point.Stale)/float64(point.Pairs))
			}
		}
	}
	top := xslices.Find([]float64{0.02, 0.1, 0.2, 0.5, 1}, func(top float64) bool { return top >= highest })
	// The axis is logarithmic, and element i of a curve lies between i-1 and i doublings of a millisecond.
	x := func(doublings float64) float64 {
		return math.Round(view.PlotLeft + view.PlotWidth*(doublings+1)/float64(last+1))
	}
	y := func(share float64) float64 { return math.Round(view.PlotBottom - view.PlotHeight*share/top) }

	plot := view.Plot{Title: title, Shows: "probability of a stale read", Axis: "time since the write was acknowledged"}
	for _, share := range []float64{0, top / 2, top} {
		plot.YTicks = append(plot.YTicks, view.PlotPoint{Y: y(share), Text: fmt.Sprintf("%.0f %%", 100*share)})
	}
	for i, text := range []string{"1 ms", "10 ms", "100 ms", "1 s", "10 s", "100 s"} {
		if doublings := float64(i) * math.Log2(10); doublings <= float64(last) {
			plot.XTicks = append(plot.XTicks, view.PlotPoint{X: x(doublings), Text: text})
		}
	}
	for n, s := range systems {
		line := view.PlotLine{Name: s.Name + " (never stale)", Color: view.LineColor(n), Dashed: n%2 == 1}
		for i, point := range curveOf(s) {
			if point.Stale > 0 {
				line.Name = s.Name
			}
			if point.Pairs >= minPairs {
				share := float64(point.Stale) / float64(point.Pairs)
				text := fmt.Sprintf("%s: %s at up to %s", s.Name, view.Percent(share), view.Duration(measure.StaleAge(i)))
				line.Points = append(line.Points, view.PlotPoint{X: x(float64(i) - 0.5), Y: y(share), Text: text})
			}
		}
		if len(line.Points) > 0 {
			plot.Lines = append(plot.Lines, line)
		}
	}
	return plot
}
