package comparison

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports/internal/measure"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// maxMarks bounds the outages, and the lost writes, that one lane shows.
const maxMarks = 200

// example returns the fault that the timeline shows: the first decided one, or else the first.
func (c Case) example() measure.Fault { return append(c.decided(), c.faults[0])[0] }

// timelines draws one fault of each case and system. Time 0 is the start of the fault.
func (c Comparison) timelines() (all []view.Aligned) {
	for _, b := range c.blocks() {
		rows := xslices.Filter(b.rows[:min(len(b.rows), maxDrawn)], func(r blockRow) bool { return len(r.faults) > 0 })
		var axis measure.Span
		for _, r := range rows {
			f := r.example()
			axis.From = min(axis.From, f.Context.From-f.From)
			axis.To = max(axis.To, f.Context.To-f.From)
		}
		if b.role == wholePhase || axis.To <= 0 {
			continue
		}
		drawn := view.Aligned{Title: b.title(), Ticks: ticks(axis)}
		for _, r := range rows {
			drawn.Systems = append(drawn.Systems, r.timeline(axis))
		}
		all = append(all, drawn)
	}
	return all
}

func (r blockRow) timeline(axis measure.Span) view.AlignedSystem {
	f := r.example()
	drawn := view.AlignedSystem{Name: r.label(), Undecided: f.Undecided}
	mark := func(class string, s measure.Span) view.Stretch {
		from := max(s.From, f.Context.From) - f.From
		to := min(s.To, f.Context.To) - f.From
		return view.Stretch{
			Class: class, Left: position(axis, from), Width: position(axis, to) - position(axis, from),
			Text: fmt.Sprintf("%.2f s to %.2f s", from.Seconds(), to.Seconds()),
		}
	}
	addLane := func(label string, marks []view.Stretch) {
		drawn.Lanes = append(drawn.Lanes, view.AlignedLane{Label: label, Stretches: append(marks, mark("during", f.Span))})
	}
	addSide := func(name string, side measure.Side) {
		for class, s := range side.Around {
			if !s.Measured() {
				continue
			}
			marks := []view.Stretch{mark("up", s.Span)}
			for _, outage := range longest(s.Outages) {
				marks = append(marks, mark("down", outage))
			}
			for _, gap := range longest(s.Unmeasured) {
				marks = append(marks, mark("unmeasured", gap))
			}
			addLane(name+[]string{" reads", " writes"}[class], marks)
		}
	}
	if r.key().single() {
		addSide("majority", f.Majority)
		drawn.SecondSide = len(drawn.Lanes)
		addSide("minority", f.Minority)
	} else {
		addSide("all", f.Anywhere)
	}
	lost := slices.Clone(f.Loss.Spans)
	for i := 0; i < len(f.Loss.At); i += 1 + len(f.Loss.At)/maxMarks {
		lost = append(lost, measure.Span{From: f.Loss.At[i], To: f.Loss.At[i]})
	}
	marks := xslices.FilterMap(lost, func(s measure.Span) (view.Stretch, bool) {
		return mark("lost", s), s.To >= f.Context.From && s.From <= f.Context.To
	})
	if len(marks) > 0 {
		addLane("lost commits", marks)
	}
	return drawn
}

// longest returns up to maxMarks of the spans.
func longest(spans []measure.Span) []measure.Span {
	spans = slices.Clone(spans)
	slices.SortStableFunc(spans, func(a, b measure.Span) int { return cmp.Compare(b.Length(), a.Length()) })
	return spans[:min(len(spans), maxMarks)]
}

// position returns where a time is on the axis, in percent.
func position(axis measure.Span, t time.Duration) float64 {
	return 100 * (t - axis.From).Seconds() / axis.Length().Seconds()
}

// ticks labels a few round times from 0 on.
func ticks(axis measure.Span) (all []view.Stretch) {
	const most = 5
	end := axis.To.Seconds() * 0.95 // leaves room for the last label
	step := math.Pow(10, math.Ceil(math.Log10(end/most)))
	step /= xslices.Find([]float64{5, 2, 1}, func(divisor float64) bool { return divisor == 1 || end/(step/divisor) <= most })
	for at := 0.0; at <= end; at += step {
		all = append(all, view.Stretch{Left: position(axis, time.Duration(at*float64(time.Second))), Text: fmt.Sprintf("%.4g s", at)})
	}
	return all
}
