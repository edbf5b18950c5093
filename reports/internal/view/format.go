package view

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/statistics"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/kvop"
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

// instant is a point in a run, to the microsecond: the order of operations is
// the point of showing them.
func instant(d time.Duration) string { return fmt.Sprintf("%.6f s", d.Seconds()) }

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

// Client is who called: "p7 on n2".
func Client(o history.Operation) string {
	if o.Node == "" {
		return fmt.Sprintf("p%d", o.Process)
	}
	return fmt.Sprintf("p%d on %s", o.Process, o.Node)
}

// Call is an operation without its time: "cas(k1, 4, 7) saw 5". Of a set's read in
// a witness, it tells about these elements alone; nil means all that it saw.
func Call(o history.Operation, about []int64) string {
	if o.Kind == history.Transact {
		return transaction(o)
	}
	if text, ok := kvop.Describe(&o); ok {
		return Clean(text, 300)
	}
	if strings.ContainsAny(string(o.Kind), " (") { // a Porcupine model has described it
		return string(o.Kind)
	}
	var arguments []string
	if o.Key != "" {
		arguments = append(arguments, o.Key)
	}
	if !o.Input.IsNone() {
		arguments = append(arguments, elements(o.Input))
	}
	return string(o.Kind) + "(" + strings.Join(arguments, ", ") + ")" + answer(o, about)
}

// transaction is its micro-operations: "append(x, 7), r(x) = [3,7], w(y, 4)".
func transaction(o history.Operation) string {
	value, told := o.Output, !o.Output.IsNone()
	if !told {
		value = o.Input
	}
	var steps []json.RawMessage
	if value.Decode(&steps) != nil {
		return string(o.Kind) + "(" + elements(value) + ")"
	}
	const limit = 300 // bytes, after which no other one begins
	var b strings.Builder
	for i, raw := range steps {
		if b.Len() >= limit {
			fmt.Fprintf(&b, ", … %s more", Count(len(steps)-i))
			break
		}
		if i > 0 {
			b.WriteString(", ")
		}
		var step [3]json.RawMessage
		if unquoted(string(raw)) == ellipsis {
			b.WriteString(ellipsis)
			continue
		}
		if json.Unmarshal(raw, &step) != nil {
			return string(o.Kind) + "(" + elements(value) + ")"
		}
		does, key, with := Clean(strings.Trim(string(step[0]), `"`), 40), Clean(strings.Trim(string(step[1]), `"`), 40), Clean(unquoted(string(step[2])), 40)
		switch {
		case does != "r":
			b.WriteString(does + "(" + key + ", " + with + ")")
		case !told:
			b.WriteString("r(" + key + ")")
		case with == "null" || with == "[]":
			b.WriteString("r(" + key + ") = nothing")
		default:
			b.WriteString("r(" + key + ") = " + with)
		}
	}
	return b.String()
}

// answer is the rest of call, after what was asked.
func answer(o history.Operation, about []int64) (text string) {
	switch {
	case o.Kind == history.ReadAll && o.Outcome == history.OK && len(about) > 0:
		with := xslices.Filter(about, func(element int64) bool { return slices.Contains(o.Output.Ints(), element) })
		without := xslices.Filter(about, func(element int64) bool { return !slices.Contains(with, element) })
		if len(with) > 0 {
			text += " with " + elements(history.Ints(with...))
		}
		if len(without) > 0 {
			text += " without " + elements(history.Ints(without...))
		}
	case o.Kind == history.ReadAll && o.Outcome == history.OK:
		text += " = {" + elements(o.Output) + "}"
	case (o.Kind == history.ReadLog || o.Kind == history.Decisions) && !o.Output.IsInts():
		text += " = " + markedIntegers(o.Output)
	case !o.Output.IsNone() && o.Outcome == history.Fail:
		text += " saw " + elements(o.Output)
	case !o.Output.IsNone():
		text += " = " + elements(o.Output)
	case o.Kind == history.Read && o.Outcome == history.OK:
		text += " = nothing"
	}
	return text
}

func elements(value history.Value) string {
	const limit = 8
	if !value.IsInts() {
		return Clean(value.String(), 60)
	}
	var b strings.Builder
	for i, element := range value.Ints() {
		if i == limit {
			fmt.Fprintf(&b, ", … %s more", Count(value.Len()-limit))
			break
		}
		if i > 0 {
			b.WriteString(", ")
		}
		if element == history.NoBalance {
			b.WriteString("none")
		} else {
			b.WriteString(strconv.FormatInt(element, 10))
		}
	}
	return b.String()
}

// Outcome adds to an operation's outcome what the client was told.
func Outcome(o history.Operation) string { return withReason(o.Outcome.String(), o.Error) }

// withReason appends the reason to the text, if there is one.
func withReason(text, reason string) string {
	if reason == "" {
		return text
	}
	return text + ": " + reason
}

// Span is when an operation was under way. Nobody knows when an info ends.
func Span(o history.Operation) string {
	if o.Outcome == history.Info {
		return instant(o.Invoke) + " – ?"
	}
	return instant(o.Invoke) + " – " + instant(o.Complete)
}

func Foremost(names []string, separator string) string {
	const limit = 12
	return strings.Join(plural.Abridge(names, limit), separator)
}
