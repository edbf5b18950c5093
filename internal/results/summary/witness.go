package summary

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// WitnessLines returns a line for each operation, in aligned columns. About is as in [Call].
func WitnessLines(witness []history.Operation, about []int64, untimed bool) []string {
	rows := xslices.Map(witness, func(o history.Operation) []string {
		cells := []string{Client(o), Call(o, about), Span(o), Outcome(o)}
		if untimed {
			cells = slices.Delete(cells, 2, 3)
		}
		return xslices.Map(cells, oneline.Line)
	})
	return strings.FieldsFunc(Aligned(rows), func(r rune) bool { return r == '\n' })
}

// Aligned formats rows as plain-text columns.
func Aligned(rows [][]string) string {
	var b strings.Builder
	columns := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		fmt.Fprintln(columns, strings.Join(row, "\t"))
	}
	columns.Flush()
	return b.String()
}

// WitnessNotes returns sentences on what in a witness is not as a client saw it.
func WitnessNotes(v anomaly.Violation, all []history.Operation) (notes []string) {
	if len(v.Omissions) > 0 && !slices.ContainsFunc(v.Witness, func(o history.Operation) bool { return o.Kind == history.ReadAll }) {
		notes = append(notes, ellipsis+" marks what is left out because the violation does not depend on it.")
	}
	i := slices.IndexFunc(v.Witness, func(o history.Operation) bool { return o.Kind == history.Write && o.Complete == 0 })
	if i >= 0 && len(marks.InitialWrites(history.History{Operations: all})) > 0 {
		notes = append(notes, fmt.Sprintf("The write of p%d stands for the initial value; no client made it.", v.Witness[i].Process))
	}
	return notes
}

// Instant is a point in a run, to the microsecond, so that it shows the order of operations.
func Instant(d time.Duration) string { return fmt.Sprintf("%.6f s", d.Seconds()) }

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
	if _, ok := driverrun.Of(o); ok {
		return oneline.Escape(o.Key, 300)
	}
	if text, ok := kvop.Describe(&o); ok {
		return oneline.Escape(text, 300)
	}
	if marks.IsDescription(string(o.Kind)) {
		return string(o.Kind)
	}
	var arguments []string
	if o.Key != "" {
		arguments = append(arguments, o.Key)
	}
	if !o.Input.IsNone() {
		arguments = append(arguments, Elements(o.Input))
	}
	return string(o.Kind) + "(" + strings.Join(arguments, ", ") + ")" + Answer(o, about)
}

// transaction is its micro-operations: "append(x, 7), r(x) = [3,7], w(y, 4)".
func transaction(o history.Operation) string {
	value, told := o.Output, !o.Output.IsNone()
	if !told {
		value = o.Input
	}
	var steps []json.RawMessage
	if value.Decode(&steps) != nil {
		return string(o.Kind) + "(" + Elements(value) + ")"
	}
	const limit = 300 // bytes, after which no other one begins
	var b strings.Builder
	for i, raw := range steps {
		if b.Len() >= limit {
			fmt.Fprintf(&b, ", … %s more", plural.Digits(len(steps)-i))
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
			return string(o.Kind) + "(" + Elements(value) + ")"
		}
		does, key, with := oneline.Escape(strings.Trim(string(step[0]), `"`), 40), oneline.Escape(strings.Trim(string(step[1]), `"`), 40), oneline.Escape(unquoted(string(step[2])), 40)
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

// Answer is the part of Call that follows the arguments.
func Answer(o history.Operation, about []int64) (text string) {
	switch {
	case o.Kind == history.ReadAll && o.Outcome == history.OK && len(about) > 0:
		with := xslices.FlatMap(about, func(element int64) []int64 { // as often as the read has it, as for a job that ran twice
			return xslices.Filter(o.Output.Ints(), func(seen int64) bool { return seen == element })
		})
		without := xslices.Filter(about, func(element int64) bool { return !slices.Contains(with, element) })
		if len(with) > 0 {
			text += " with " + Elements(history.Ints(with...))
		}
		if len(without) > 0 {
			text += " without " + Elements(history.Ints(without...))
		}
	case o.Kind == history.ReadAll && o.Outcome == history.OK:
		text += " = {" + Elements(o.Output) + "}"
	case (o.Kind == history.ReadLog || o.Kind == history.Decisions) && !o.Output.IsInts():
		text += " = " + markedIntegers(o.Output)
	case !o.Output.IsNone() && o.Outcome == history.Fail:
		text += " saw " + Elements(o.Output)
	case !o.Output.IsNone():
		text += " = " + Elements(o.Output)
	case o.Kind == history.Read && o.Outcome == history.OK:
		text += " = nothing"
	}
	return text
}

// Elements lists the first integers of a value.
func Elements(value history.Value) string {
	const limit = 8
	if !value.IsInts() {
		return oneline.Escape(value.String(), 60)
	}
	var b strings.Builder
	for i, element := range value.Ints() {
		if i == limit {
			fmt.Fprintf(&b, ", … %s more", plural.Digits(value.Len()-limit))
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

// OutcomeWords are the names of the outcomes in terminals and pages. The report's wholerun.js repeats them.
var OutcomeWords = map[history.Outcome]string{history.OK: "ok", history.Fail: "failed", history.Info: "unknown"}

// Outcome says how an operation ended, with its error.
func Outcome(o history.Operation) string {
	if o.Error == "" {
		return OutcomeWords[o.Outcome]
	}
	return OutcomeWords[o.Outcome] + ": " + o.Error
}

// Span is when an operation was under way. Nobody knows when an info ends.
func Span(o history.Operation) string {
	if o.Outcome == history.Info {
		return Instant(o.Invoke) + " – ?"
	}
	return Instant(o.Invoke) + " – " + Instant(o.Complete)
}

// ellipsis stands for items that a witness leaves out.
const ellipsis = "…"

// Marked returns the witness with an ellipsis in its values at each omission. The reads of a set
// get none, because Call prints only whether they contain certain elements.
func Marked(v anomaly.Violation) []history.Operation {
	witness := slices.Clone(v.Witness)
	omissions := slices.Clone(v.Omissions)
	slices.SortStableFunc(omissions, func(a, b anomaly.Omission) int { return slices.Compare(b.At, a.At) }) // an insertion moves only later items
	for _, gap := range omissions {
		if gap.Operation < 0 || gap.Operation >= len(witness) || witness[gap.Operation].Kind == history.ReadAll {
			continue
		}
		value := &witness[gap.Operation].Output
		if gap.In == "input" {
			value = &witness[gap.Operation].Input
		}
		list := json.RawMessage("[]")
		if !value.IsNone() {
			list, _ = json.Marshal(value) // a Value is always JSON
		}
		*value = history.JSON(withEllipsis(list, gap.At))
	}
	return witness
}

// withEllipsis inserts an ellipsis at a path. It ignores a path that the list does not have.
func withEllipsis(list json.RawMessage, path []int) json.RawMessage {
	var items []json.RawMessage
	if json.Unmarshal(list, &items) != nil || len(path) == 0 || path[0] < 0 || path[0] > len(items) || len(path) > 1 && path[0] == len(items) {
		return list
	}
	if len(path) == 1 {
		items = slices.Insert(items, path[0], json.RawMessage(`"`+ellipsis+`"`))
	} else {
		items[path[0]] = withEllipsis(items[path[0]], path[1:])
	}
	list, _ = json.Marshal(items) // which were just decoded
	return list
}

// unquoted prints the ellipses in JSON text as marks instead of strings.
func unquoted(text string) string {
	return strings.NewReplacer(`"`+ellipsis+`"`, ellipsis, fmt.Sprintf("%+q", ellipsis), ellipsis).Replace(text)
}

// markedIntegers prints a list of integers and ellipses.
func markedIntegers(output history.Value) string {
	return oneline.Escape(strings.ReplaceAll(unquoted(strings.Trim(output.String(), "[]")), ",", ", "), 120)
}
