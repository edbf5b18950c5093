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
	Title          string
	XTicks, YTicks []PlotPoint
	Lines          []PlotLine
}

// A PlotLine is the curve of one system. Color is a variable of page.css.
type PlotLine struct {
	Name, Color string
	Dashed      bool
	Points      []PlotPoint
}

// A PlotPoint is a labeled position.
type PlotPoint struct {
	X, Y float64
	Text string
}
