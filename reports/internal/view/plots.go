package view

// Aligned shows several systems under one kind of fault, on a shared axis of time.
type Aligned struct {
	Title   string
	Ticks   []Stretch
	Systems []AlignedSystem
}

// An AlignedSystem shows its lanes, or why the case is undecided.
type AlignedSystem struct {
	Name, Undecided string
	Lanes           []AlignedLane
	SecondSide      int // the index of that side's first lane
}

// An AlignedLane draws its stretches in order, each over the earlier ones.
type AlignedLane struct {
	Label     string
	Stretches []Stretch
}

// A Stretch is a part of an axis, in percent of its length.
type Stretch struct {
	Class, Text string
	Left, Width float64
}

// A Plot is a line chart.
type Plot struct {
	// Shows names the values, and Axis what they are drawn against.
	Title, Shows, Axis string
	XTicks, YTicks     []PlotPoint
	Lines              []PlotLine
}

// The area of a plot inside its axes, in the units of the "plot" template.
const (
	PlotLeft, PlotWidth    = 48.0, 340.0
	PlotBottom, PlotHeight = 160.0, 150.0
)

// LineColor returns the color of a plot's n'th line.
func LineColor(n int) string {
	colors := []string{"ok", "failed", "unknown", "p99", "bad-edge", "faint"}
	return colors[n%len(colors)]
}

// A PlotLine is a curve. Color is a variable of page.css. A line without a Name continues the one before it, after a gap.
type PlotLine struct {
	Name, Color string
	Dashed      bool
	Smooth      bool // it has too many points to mark them
	Points      []PlotPoint
}

// A PlotPoint is a labeled position.
type PlotPoint struct {
	X, Y float64
	Text string
}
