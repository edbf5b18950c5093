package view

import (
	"fmt"
	"math"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	// lagSteps is the number of points that a line has at most.
	lagSteps = 200
	// maxLagLines limits the replicas in a plot.
	maxLagLines = 12
)

// newLagPlot returns the plot of a run, or nil if no replica lagged.
func newLagPlot(e Entry) *Plot {
	var greatest time.Duration
	for _, lag := range e.Result.Statistics.Lag {
		greatest = max(greatest, lag)
	}
	if greatest == 0 {
		return nil
	}
	plot := LagPlot("", service.LagsOf(e.Run))
	if len(plot.Lines) == 0 {
		return nil
	}
	return &plot
}

// LagPlot draws each replica's lag over time. A line is interrupted where its replica was not read. The title must be clean.
func LagPlot(title string, lags service.Lags) Plot {
	plot := Plot{Title: title, Shows: "lag of each replica", Axis: "time of the read"}
	_, longest := lags.Longest(service.Span{To: history.Never})
	var end time.Duration
	for _, replica := range lags {
		end = max(end, replica.Readings[len(replica.Readings)-1].At)
	}
	if end <= 0 {
		return plot
	}
	top := 2 * roundUp(max(longest.Lag, time.Millisecond)/2)
	x := func(at time.Duration) float64 { return tenths(PlotLeft + PlotWidth*at.Seconds()/end.Seconds()) }
	y := func(lag time.Duration) float64 { return tenths(PlotBottom - PlotHeight*lag.Seconds()/top.Seconds()) }
	for _, lag := range []time.Duration{0, top / 2, top} {
		plot.YTicks = append(plot.YTicks, PlotPoint{Y: y(lag), Text: fmt.Sprintf("%.3g s", lag.Seconds())})
	}
	const ticks = 6
	for at := time.Duration(0); at <= end; at += roundUp(end/ticks + 1) {
		plot.XTicks = append(plot.XTicks, PlotPoint{X: x(at), Text: fmt.Sprintf("%.4g s", at.Seconds())})
	}

	step := end/lagSteps + 1
	for n, replica := range lags[:min(len(lags), maxLagLines)] {
		own := replica.Longest(service.Span{To: history.Never}).Lag
		line := PlotLine{Name: fmt.Sprintf("%s (up to %s)", Clean(replica.Node, textLimit), Duration(own)), Color: LineColor(n), Dashed: n%2 == 1, Smooth: true}
		var last service.Reading
		for _, reading := range replica.Curve(step) {
			if len(line.Points) > 0 && reading.At-last.At > max(3*step, time.Second, last.Lag/4) {
				plot.Lines = append(plot.Lines, line)
				line.Name, line.Points = "", nil
			}
			line.Points, last = append(line.Points, PlotPoint{X: x(reading.At), Y: y(reading.Lag)}), reading
		}
		plot.Lines = append(plot.Lines, line)
	}
	return plot
}

func tenths(v float64) float64 { return math.Round(10*v) / 10 }

// roundUp returns the next of 1, 2 and 5 times a power of ten.
func roundUp(d time.Duration) time.Duration {
	power := time.Duration(math.Pow(10, math.Floor(math.Log10(float64(d)))))
	return power * xslices.Find([]time.Duration{1, 2, 5, 10}, func(factor time.Duration) bool { return factor*power >= d || factor == 10 })
}
