package view

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	statement "github.com/rashomon-io/rashomon/internal/trial/cause"
)

// A timeline is the drawing of a violation: a lane a process, a bar an
// operation, the witness highlighted among its neighbours on the same key.
// page.html draws it; this file decides where everything is, in pixels.
//
// A write may take a millisecond, and the read that misses it may come a minute
// later. So time is stretched between the marks, which stand where an operation
// of the witness begins or ends: order and overlaps are exact, distances are
// not.
type timeline struct {
	Width, Height float64
	Left          float64 // of the lanes
	Scale         float64 // below 1 if the drawing should shrink so that a tall witness needs less scrolling
	WitnessHeight int     // down to the last lane of the witness, after scaling
	Marks         []mark
	Lanes         []lane
	Faults        []faultBar
	MoreFaults    int  // in the drawn time, but without a row
	Impossible    bool // whether one of the bars is
	Abridged      bool // whether the label of one of the witness's bars is, so that the page must also list the operations
	Bars          []bar
	Arrows        []arrow
}

type mark struct {
	X, LabelY float64
	Label     string
}

type lane struct {
	Y     float64
	Label string
}

// A faultBar is a fault in a row of its own.
type faultBar struct {
	Hue, Family, Title string
	X, Y, Width        float64
	Label              label
}

type bar struct {
	X, Y, Width, Height float64
	Rest                float64 // of an info: to the edge, for nobody knows its end
	Witness, Impossible bool
	Outcome             history.Outcome
	Label               label // of the witness alone
	Title               string
}

// A label is the text of a bar. Its Side is "inside", "before" or "after".
type label struct {
	Text, Side string
	X          float64
}

const (
	timelineWidth = 960
	laneLabels    = 120
	timelineRight = timelineWidth - 10
	markLabel     = 14
	faultLane     = 18
	witnessLane   = 34
	impossibleTag = 10 // below the lane of the impossible operation
	otherLane     = 16
	maxFaultBars  = 6   // faults drawn around one violation
	visibleHeight = 272 // that a witness should fit into
	minScale      = 0.8 // keeps labels legible
)

// newTimeline lays out a witness, which must not be empty, and its neighbours. What
// is shown of a set's reads is as call does it. If there are too many faults, it draws the first.
func newTimeline(witness, neighbours []history.Operation, about []int64, edges []anomaly.Edge, faults []Fault) timeline {
	window := newScale(witness).at
	faults = xslices.Filter(faults, func(f Fault) bool { return f.To >= window[0] && f.From <= window[len(window)-1] })
	drawn := faults[:min(len(faults), maxFaultBars)]
	slices.SortStableFunc(drawn, func(a, b Fault) int { return cmp.Compare(a.From, b.From) })
	scale, culprit := newScale(witness, drawn...), impossible(witness, edges)
	t := timeline{Width: timelineWidth, Left: laneLabels, Scale: 1, MoreFaults: len(faults) - len(drawn), Impossible: culprit >= 0}

	// Labels of neighbouring marks take turns on two lines, where there is room.
	var free [2]float64
	for i, at := range scale.ends {
		m := mark{X: scale.x(at), LabelY: float64(markLabel * (1 + i%2))}
		if end := m.X + letter*float64(len(instant(at))+1); free[i%2] <= m.X && end <= timelineWidth {
			m.Label, free[i%2] = instant(at), end
		}
		t.Marks = append(t.Marks, m)
	}
	y := 2.0*markLabel + 6
	for _, f := range drawn {
		t.Faults, y = append(t.Faults, newFaultBar(f, scale, y)), y+faultLane
	}

	// The witness comes first, so its lanes are the uppermost.
	all := slices.Concat(witness, neighbours)
	lanes := map[int]lane{}
	for i, o := range all {
		if _, placed := lanes[o.Process]; placed {
			continue
		}
		height := float64(otherLane)
		if i < len(witness) {
			height = witnessLane
			if len(edges) > 0 {
				height += arrowRoom
			}
			t.Scale = min(max(math.Floor(100*visibleHeight/(y+height))/100, minScale), 1)
			t.WitnessHeight = int(t.Scale * (y + height + impossibleTag + 4))
		}
		lanes[o.Process] = lane{y + height/2, fitting(Client(o), laneLabels-8)}
		t.Lanes = append(t.Lanes, lanes[o.Process])
		y += height
		if t.Impossible && o.Process == witness[culprit].Process {
			y += impossibleTag
		}
	}
	t.Height = y + 4

	for i, o := range all {
		from, to := scale.x(o.Invoke), scale.x(o.Complete)
		b := bar{X: from, Width: max(to-from, 3), Height: otherLane - 8, Outcome: o.Outcome,
			Title: strings.Join([]string{Client(o), Call(o, about), summary.OutcomeWords[o.Outcome], Span(o)}, " · ")}
		if i < len(witness) {
			b.Witness, b.Impossible, b.Height = true, i == culprit, witnessLane-12
			left, right := scale.room(i, witness)
			b.Label = newLabel(Call(o, about), left, from, from+b.Width, right)
			t.Abridged = t.Abridged || b.Label.Text != Call(o, about)
		}
		if o.Outcome == history.Info {
			b.Rest = timelineRight - b.X
		}
		b.Y = lanes[o.Process].Y - b.Height/2
		t.Bars = append(t.Bars, b)
	}
	t.Arrows = newArrows(t.Bars, edges)
	slices.Reverse(t.Bars) // what is drawn last lies on top
	return t
}

// impossible returns the index of the operation whose result contradicts the rest of a witness: the last to
// complete that observed something. It returns -1 if there is none, as in a cycle of transactions.
func impossible(witness []history.Operation, edges []anomaly.Edge) int {
	blind := []history.Kind{history.Write, history.Add, history.Increment, history.Enqueue}
	last := -1
	for i, o := range witness {
		if len(edges) == 0 && o.Outcome != history.Info && !slices.Contains(blind, o.Kind) && (last < 0 || o.Complete >= witness[last].Complete) {
			last = i
		}
	}
	return last
}

// mostSuspect orders faults like suspects. Crashes come first, and faults that cannot have mattered last.
func mostSuspect(faults []Fault, suspects []statement.Fault) []Fault {
	rank := map[time.Duration]int{} // negative, by the fault's start
	for i, suspect := range slices.Backward(suspects) {
		rank[suspect.Begin], rank[suspect.Time] = i-len(suspects), i-len(suspects)
	}
	for _, f := range faults {
		if f.Hue == crash {
			rank[f.From] = math.MinInt
		}
	}
	return slices.SortedStableFunc(slices.Values(faults), func(a, b Fault) int { return cmp.Compare(rank[a.From], rank[b.From]) })
}

func newFaultBar(f Fault, scale scale, y float64) faultBar {
	when := seconds(f.From)
	if seconds(f.To) != when {
		when += " to " + seconds(f.To)
	}
	from := min(scale.x(f.From), timelineRight-4)
	to := max(scale.x(f.To), from+4)
	name := f.Name.String()
	if f.Name.Kind == f.Lane && f.Name.Rest != "" { // The lane's label already says that.
		name = f.Name.Rest
	}
	return faultBar{
		Hue: f.Hue, Family: fitting(f.Lane, laneLabels-8), Title: f.Label + ", " + when, X: from, Y: y, Width: to - from,
		Label: newLabel(name+", "+when, laneLabels, from, to, timelineRight),
	}
}

// newLabel puts text inside the bar between from and to if it fits. Otherwise it shortens it to the widest
// space, which may be beside the bar, as far as left or right.
func newLabel(text string, left, from, to, right float64) label {
	const padding = 5
	inside, before, after := to-from, from-left, right-to
	switch whole := func(room float64) bool { return fitting(text, room-padding) == text }; {
	case whole(inside) || inside >= max(before, after):
		return label{fitting(text, inside-padding), "inside", from + padding}
	case whole(after) || after >= before:
		return label{fitting(text, after-padding), "after", to + padding}
	}
	return label{fitting(text, before-padding), "before", from - padding}
}

// letter is the width of most, where a browser's font is wide.
const letter = 7

// fitting is as much of a text as so many pixels have room for.
func fitting(text string, room float64) string {
	if room < 4*letter {
		return ""
	}
	return Clean(text, int(room/letter)-1) // and "…"
}

// A scale maps time to pixels: linear between the ends of the witness's operations and of the
// faults, each stretch wide enough to see, and longer ones wider.
type scale struct {
	ends []time.Duration // of the operations, ascending
	at   []time.Duration // ascending, at least three
	xs   []float64
}

func newScale(witness []history.Operation, faults ...Fault) scale {
	const longest = 365 * 24 * time.Hour // keeps hostile times from overflowing
	var ends []time.Duration
	for _, o := range witness {
		ends = append(ends, min(max(o.Invoke, 0), longest), min(max(o.Complete, 0), longest))
	}
	slices.Sort(ends)
	ends = slices.Compact(ends)
	margin := max((ends[len(ends)-1]-ends[0])/5, 5*time.Millisecond)
	first, last := ends[0]-margin, ends[len(ends)-1]+margin
	at := append([]time.Duration{first, last}, ends...)
	for _, f := range faults {
		if first < f.From && f.To < last { // the others reach an edge, and are wide enough
			at = append(at, f.From, f.To)
		}
	}
	slices.Sort(at)
	at = slices.Compact(at)

	var weights []float64
	for i := range len(at) - 1 {
		weight := 4 + math.Log10(float64(at[i+1]-at[i]))
		if !slices.ContainsFunc(witness, func(o history.Operation) bool { return o.Invoke <= at[i] && at[i] < o.Complete }) {
			weight /= 2 // leaves more room for the labels of operations
		}
		weights = append(weights, weight)
	}
	total := xslices.Total(weights)
	s := scale{ends, at, []float64{laneLabels}}
	for i, weight := range weights {
		s.xs = append(s.xs, s.xs[i]+weight/total*(timelineRight-laneLabels))
	}
	return s
}

// x puts what lies outside on the edge.
func (s scale) x(t time.Duration) float64 {
	t = min(max(t, s.at[0]), s.at[len(s.at)-1])
	i, exact := slices.BinarySearch(s.at, t)
	if exact {
		return s.xs[i]
	}
	share := float64(t-s.at[i-1]) / float64(s.at[i]-s.at[i-1])
	return s.xs[i-1] + share*(s.xs[i]-s.xs[i-1])
}

// room returns the part of its lane that witness[i] may use for its label. The space between two
// operations belongs to the earlier one.
func (s scale) room(i int, witness []history.Operation) (left, right float64) {
	left, right = laneLabels, timelineRight
	for j, other := range witness {
		switch {
		case other.Process != witness[i].Process:
		case j < i:
			left = s.x(witness[i].Invoke)
		case j > i:
			right = min(right, s.x(other.Invoke))
		}
	}
	return left, right
}

// nearest is how far an instant is from an end of the witness's operations.
func (s scale) nearest(t time.Duration) time.Duration {
	return distance(t, s.ends)
}

// neighbours returns the operations on the witness's key that were under way
// around it, ordered by Invoke, and how many there were: those nearest
// to an end of an operation of the witness, and at most maxNeighbours.
func neighbours(key string, witness, operations []history.Operation) (few []history.Operation, total int) {
	scale := newScale(witness)
	first, last := scale.at[0], scale.at[len(scale.at)-1]
	near := nearest[history.Operation]{most: maxNeighbours}
	for i := range operations {
		o := &operations[i]
		if o.Invoke > last {
			break
		}
		inWitness := func(w history.Operation) bool { return w.Process == o.Process && w.Invoke == o.Invoke }
		if o.Complete < first || o.Key != key {
			continue
		}
		distance := min(scale.nearest(o.Invoke), scale.nearest(o.Complete))
		if distance == 0 && slices.ContainsFunc(witness, inWitness) {
			continue
		}
		total++
		near.add(*o, distance)
	}
	few = near.few()
	slices.SortFunc(few, func(a, b history.Operation) int { return cmp.Compare(a.Invoke, b.Invoke) })
	return few, total
}
