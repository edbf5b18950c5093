package view

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
)

// Unmeasured stands for a figure that the run has no data for.
const Unmeasured = "–"

// A Quantity is a number as it is shown, and its unit, which may be empty.
type Quantity struct{ Number, Unit string }

func (q Quantity) String() string {
	if q.Unit == "" {
		return q.Number
	}
	return q.Number + " " + q.Unit
}

// Percent is the text of [InPercent].
func Percent(share float64) string { return InPercent(share).String() }

// InPercent never rounds a failure away: 100 % means all of them, 0 % none.
func InPercent(share float64) Quantity {
	switch {
	case share < 0:
		return Quantity{Number: Unmeasured}
	case share == 0:
		return Quantity{"0", "%"}
	case share >= 1:
		return Quantity{"100", "%"}
	case share < 0.001:
		return Quantity{"< 0.1", "%"}
	}
	const slack = 1e-9 // 0.29 is a little less than 29 %
	return Quantity{fmt.Sprintf("%.1f", math.Floor(share*1000+slack)/10), "%"}
}

// Duration is the text of [InTime].
func Duration(d time.Duration) string { return InTime(d).String() }

// InTime keeps two or three digits.
func InTime(d time.Duration) Quantity {
	switch {
	case d < 0:
		return Quantity{Number: Unmeasured}
	case d < time.Millisecond:
		return Quantity{fmt.Sprint(d.Microseconds()), "µs"}
	case d < 10*time.Millisecond:
		return Quantity{fmt.Sprintf("%.1f", d.Seconds()*1e3), "ms"}
	case d < time.Second:
		return Quantity{fmt.Sprint(d.Milliseconds()), "ms"}
	case d < 10*time.Second:
		return Quantity{fmt.Sprintf("%.2f", d.Seconds()), "s"}
	case d < 2*time.Minute:
		return Quantity{fmt.Sprintf("%.1f", d.Seconds()), "s"}
	}
	return Quantity{fmt.Sprintf("%d min %d", int(d.Minutes()), int(d.Seconds())%60), "s"}
}

// The words for operations are those of the terminal.
var (
	Client, Call, Span        = summary.Client, summary.Call, summary.Span
	Outcome                   = summary.Outcome
	instant, elements, answer = summary.Instant, summary.Elements, summary.Answer
)

// Count groups digits by thousands.
func Count(n int) string {
	if n < 0 {
		return Unmeasured
	}
	return plural.Digits(n)
}

// Counted is a number with its noun: "1 violation", "2,000 violations".
func Counted(n int, noun string) string {
	return Count(n) + " " + plural.Noun(n, noun)
}

// Lines are those of the first, at most so many, and one for the rest, in which %s stands
// for how many there are of the noun.
func Lines[T any](all []T, most int, rest, noun string, line func(T) string) (some []string) {
	some = xslices.Map(all[:min(len(all), most)], line)
	if more := len(all) - most; more > 0 {
		some = append(some, fmt.Sprintf(rest, Counted(more, noun)))
	}
	return some
}

func availability(s statistics.Service) string { return Percent(s.Availability()) }

func latency(s statistics.Service) string {
	if s.OK == 0 {
		return Unmeasured
	}
	return Duration(s.P50) + " / " + Duration(s.P99)
}

// withReason appends the reason to the text, if there is one.
func withReason(text, reason string) string {
	if reason == "" {
		return text
	}
	return text + ": " + reason
}

func Foremost(names []string, separator string) string {
	const limit = 12
	return strings.Join(plural.Abridge(names, limit), separator)
}
