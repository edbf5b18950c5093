package comparison

import (
	"fmt"
	"html/template"
	"math"
	"time"

	"github.com/rashomon-io/rashomon/reports/internal/view"
)

const (
	sideRow   = 44 // a system's height
	sideGap   = 8
	sideAxis  = 18 // below the rows
	sidePhase = 16
	sideLane  = 13 // of a family of faults
)

// A timeAxis maps a run's time to the width of a chart.
type timeAxis struct {
	left, right float64
	end         time.Duration
}

// x puts what lies outside on the edge.
func (a timeAxis) x(t time.Duration) float64 {
	return a.left + (a.right-a.left)*min(max(t.Seconds()/a.end.Seconds(), 0), 1)
}

// sideBySide draws the systems' runs under the first seed, one below the other on one axis of
// time: what each refused, when it was wrong, and the faults meanwhile. Empty if no run tells.
func sideBySide(c Comparison) template.HTML {
	var drawn []view.Cleaned
	axis := timeAxis{left: chartNames, right: chartWidth - 12}
	for _, s := range c.Systems {
		if len(s.Runs) == 0 || len(s.first.Result.Statistics.Series) == 0 || len(drawn) == maxBars {
			continue
		}
		if len(drawn) > 0 && s.first.Run.Manifest.Seed != drawn[0].Run.Manifest.Seed { // other faults
			continue
		}
		drawn = append(drawn, s.first)
		axis.end = max(axis.end, view.End(s.first))
	}
	if len(drawn) == 0 {
		return ""
	}
	planned := view.Faults(drawn[0].Run.Events, view.End(drawn[0]))
	families := view.Lanes(planned)
	above := float64(sidePhase + sideLane*len(families) + sideGap)
	height := above + float64((sideRow+sideGap)*len(drawn)) + sideAxis
	return svg(height, "unanswered operations and anomalies of each system over time", func(root *canvas) {
		bottom := float64(sideAxis)
		for _, second := range round(axis.end.Seconds()) {
			x := axis.x(time.Duration(second * float64(time.Second)))
			root.line("rule", 0.5, x, bottom, x, root.height-above)
			if text := fmt.Sprintf("%.4g s", second); x+widthOf(text)/2 < chartWidth {
				root.label(alignCenter, x, bottom-sideAxis/2, text)
			}
		}
		drawSchedule(root, axis, families, planned, view.Phases(drawn[0].Run.Events), bottom)
		for i, e := range drawn {
			drawServed(root, axis, e, root.height-above-float64((sideRow+sideGap)*i))
		}
	})
}

// drawSchedule names phases, and the families of faults that were in force.
func drawSchedule(root *canvas, axis timeAxis, families []string, planned []view.Fault, phases []view.Phase, bottom float64) {
	free := float64(0)
	for _, phase := range phases {
		x := axis.x(phase.From)
		root.line("faint", 0.5, x, bottom, x, root.height)
		if end := x + 3 + widthOf(phase.Name); x >= free && end < chartWidth {
			root.label(alignLeft, x+3, root.height-sidePhase/2, phase.Name)
			free = end
		}
	}
	for i, family := range families {
		y := root.height - sidePhase - float64(sideLane*i)
		root.label(alignRight, axis.left-8, y-sideLane/2, view.Clean(family, 20))
		for _, f := range planned {
			if f.Lane == family {
				root.fill(paint(f.Hue), axis.x(f.From), y-sideLane+2, max(axis.x(f.To), axis.x(f.From)+1.5), y-2)
			}
		}
	}
}

// drawServed draws one system below top: from above what it refused, and on the ground when it was wrong.
func drawServed(root *canvas, axis timeAxis, e view.Cleaned, top float64) {
	const ground = 6
	bottom := top - sideRow
	root.label(alignLeft, 0, (top+bottom)/2, view.Clean(e.Name(), 26))
	series, step := view.Thin(e.Result.Statistics.Series, e.Result.Statistics.SeriesStep, maxPoints)
	for _, s := range series {
		if all := s.OK + s.Failed + s.Unknown; s.OK < all {
			root.fill(refused, axis.x(s.Start), top-(sideRow-ground)*float64(all-s.OK)/float64(all), axis.x(s.Start+step), top)
		}
	}
	tick := func(p paint, at time.Duration) {
		root.fill(p, axis.x(at)-0.75, bottom, axis.x(at)+0.75, bottom+ground)
	}
	if e.Result.Staleness != nil {
		for _, read := range e.Result.Staleness.Oldest {
			tick(stale, read.At)
		}
	}
	for _, loss := range e.Result.Lost {
		if loss.Certain {
			tick(lost, loss.At)
		}
	}
	root.line("ink", 0.5, axis.left, bottom, axis.right, bottom)
}

// round are six to thirteen round numbers from 0 to end.
func round(end float64) (numbers []float64) {
	step := math.Pow(10, math.Floor(math.Log10(end/4)))
	for _, factor := range []float64{5, 2} {
		if end/(step*factor) >= 6 {
			step *= factor
			break
		}
	}
	for i := range 14 {
		if number := float64(i) * step; number <= end {
			numbers = append(numbers, number)
		}
	}
	return numbers
}
