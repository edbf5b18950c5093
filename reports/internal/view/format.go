package view

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/statistics"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/execution/summary"
)

// Unmeasured stands for a figure that the run has no data for.
const Unmeasured = "–"

// Percent never rounds a failure away: 100 % means all of them, 0 % none.
func Percent(share float64) string {
	switch {
	case share < 0:
		return Unmeasured
	case share == 0:
		return "0 %"
	case share >= 1:
		return "100 %"
	case share < 0.001:
		return "< 0.1 %"
	}
	const slack = 1e-9 // 0.29 is a little less than 29 %
	return fmt.Sprintf("%.1f %%", math.Floor(share*1000+slack)/10)
}

// Duration keeps two or three digits.
func Duration(d time.Duration) string {
	switch {
	case d < 0:
		return Unmeasured
	case d < time.Millisecond:
		return fmt.Sprintf("%d µs", d.Microseconds())
	case d < 10*time.Millisecond:
		return fmt.Sprintf("%.1f ms", d.Seconds()*1e3)
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < 10*time.Second:
		return fmt.Sprintf("%.2f s", d.Seconds())
	case d < 2*time.Minute:
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	return fmt.Sprintf("%d min %d s", int(d.Minutes()), int(d.Seconds())%60)
}

// The words for operations are those of the terminal.
var (
	Client, Call, Span, Outcome = summary.Client, summary.Call, summary.Span, summary.Outcome
	instant, elements, answer   = summary.Instant, summary.Elements, summary.Answer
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
