package site

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/frequency"
)

const (
	day     = 24 * time.Hour
	maxBars = 60
)

// steps are how long a bar can stand for.
var steps = []time.Duration{time.Minute, 10 * time.Minute, time.Hour, 6 * time.Hour, day, 7 * day, 28 * day, 364 * day}

// moods are those of reports.Mood, in the order in which bars are stacked: what matters stands on
// the ground, where it is compared best.
var moods = []struct{ Class, Name string }{
	{"bad", "FAIL"}, {"undecided", "INCONCLUSIVE"}, {"expected", "PASS, with expected violations"}, {"good", "PASS"},
}

// A trend is how many runs turned out how, over time.
type trend struct {
	Bars        []bar
	First, Last string // dates
	Most        int    // runs that the highest bar stands for
}

// A bar is the runs of one mood, in one stretch of time, in percent of the drawing.
type bar struct {
	X, Y, Width, Height float64
	Class, Title        string
}

// newTrend returns nil if there are fewer than two runs that tell their time.
func newTrend(trials []trial) *trend {
	trials = slices.DeleteFunc(slices.Clone(trials), func(t trial) bool { return t.Began.IsZero() })
	if len(trials) < 2 {
		return nil
	}
	last, first := trials[0].Began, trials[len(trials)-1].Began
	step := steps[len(steps)-1]
	for _, s := range slices.Backward(steps) {
		if last.Sub(first)/s < maxBars-1 {
			step = s
		}
	}
	first = first.Truncate(step)
	counts := make([]map[string]int, min(int(last.Sub(first)/step)+1, maxBars))
	t := &trend{First: stamp(first, step), Last: stamp(last.Truncate(step), step)}
	for _, of := range trials {
		i := min(int(of.Began.Sub(first)/step), len(counts)-1)
		if counts[i] == nil {
			counts[i] = map[string]int{}
		}
		counts[i][of.Mood]++
		t.Most = max(t.Most, frequency.Total(counts[i]))
	}
	width := 100 / float64(max(len(counts), 12))
	for i, count := range counts {
		t.stack(count, stamp(first.Add(time.Duration(i)*step), step), float64(i)*width, width*0.8)
	}
	return t
}

// stack adds a stretch's bars.
func (t *trend) stack(count map[string]int, when string, x, width float64) {
	var parts []string
	for _, mood := range moods {
		if n := count[mood.Class]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, mood.Name))
		}
	}
	title, y := when+": "+strings.Join(parts, ", "), 100.0
	for _, mood := range moods {
		if n := count[mood.Class]; n > 0 {
			height := 100 * float64(n) / float64(t.Most)
			y -= height
			t.Bars = append(t.Bars, bar{x, y, width, height, mood.Class, title})
		}
	}
}

// stamp tells the time as exactly as a step needs it.
func stamp(at time.Time, step time.Duration) string {
	if step < day {
		return at.Format("2 Jan 15:04")
	}
	return at.Format(time.DateOnly)
}
