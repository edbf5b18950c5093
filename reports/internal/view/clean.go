package view

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/results/summary"
)

// A Cleaned is an Entry that has come in: every text in it is clean. Its operations and
// violations are shown by Violations alone.
type Cleaned struct {
	Entry
	Unclean Entry
}

// Enter is the only way from an Entry to what a report shows. Of a packed history, it
// unpacks the keys of the violations.
func Enter(e Entry) Cleaned {
	run, result := *e.Run, e.Result
	if packed := run.History.Packed; packed != nil {
		keys := xslices.Distinct(xslices.Map(result.Violations, func(v anomaly.Violation) string { return v.Key }))
		shown := run
		shown.History.Packed, shown.History.Operations = nil, packed.Of(keys)
		slices.SortFunc(shown.History.Operations, func(a, b history.Operation) int { return cmp.Compare(a.Invoke, b.Invoke) })
		e.Run, run.History.Packed = &shown, nil
	}
	run.History.Operations, run.Steps, result.Violations = nil, nil, nil
	result.Orders = nil // They hold the user's own values, which no report shows.
	run.Events = slices.Clone(run.Events)
	for i := range run.Events {
		lines := strings.FieldsFunc(run.Events[i].Reason, func(r rune) bool { return r == '\n' })
		run.Events[i].Reason = strings.Join(lines, " / ")
		if run.Events[i].Phase == history.Faults && isFaultless(run.Manifest) {
			run.Events[i].Phase = history.Load
		}
	}
	clean := CleanAll(Entry{&run, result})
	clean.Run.Manifest.Command = oneline.Line(run.Manifest.Command) // which is useless without its end
	return Cleaned{clean, e}
}

// isFaultless reports whether there were to be no faults.
func isFaultless(m history.Manifest) bool { return m.Nemesis == faulttext.None }

// Violations returns the foremost ones, at most limit, and how many there are.
func (e Cleaned) Violations(limit int) (foremost []Explained, all int) {
	unclean := e.foremost()
	for _, v := range unclean[:min(len(unclean), limit)] {
		shown := v
		if shown.Witness = lastOf(summary.Marked(v)); len(shown.Witness) < len(v.Witness) {
			shown.Edges = nil
		}
		foremost = append(foremost, Explained{CleanAll(shown), shown, len(v.Witness) - len(shown.Witness), e.Unclean.Run.History.Operations})
	}
	return foremost, len(unclean)
}

// foremost returns the violations in the order to show them. One that has broken a guarantee is there only once.
func (e Cleaned) foremost() []anomaly.Violation {
	all := e.Unclean.Result.Foremost(e.Unclean.Run.Manifest.Claim)
	ofGuarantees := xslices.Filter(all, func(v anomaly.Violation) bool { return v.Shows != "" })
	sameOperation := func(a, b history.Operation) bool { return a.Process == b.Process && a.Invoke == b.Invoke }
	return slices.DeleteFunc(all, func(v anomaly.Violation) bool {
		return slices.ContainsFunc(ofGuarantees, func(g anomaly.Violation) bool {
			return v.Shows == "" && g.Shows == v.Anomaly && slices.EqualFunc(g.Witness, v.Witness, sameOperation)
		})
	})
}

// lastOf are those of a witness that are shown: that completed last, among which is the
// one that no order explains.
func lastOf(witness []history.Operation) []history.Operation {
	if len(witness) <= maxWitness {
		return witness
	}
	last := slices.Clone(witness)
	slices.SortStableFunc(last, func(a, b history.Operation) int { return cmp.Compare(a.Complete, b.Complete) })
	last = last[len(last)-maxWitness:]
	slices.SortStableFunc(last, func(a, b history.Operation) int { return cmp.Compare(a.Invoke, b.Invoke) })
	return last
}

// Explained is a violation as [Cleaned.Violations] returns it.
type Explained struct {
	anomaly.Violation
	unclean    anomaly.Violation
	omitted    int // operations of the witness
	operations []history.Operation
}

// More says what of the witness is not shown; empty if all is.
func (t Explained) More() string {
	var notes []string
	if t.omitted > 0 {
		notes = append(notes, fmt.Sprintf("The witness has %s, not shown here; see result.json.", Counted(t.omitted, "earlier operation")))
	}
	return strings.Join(append(notes, summary.WitnessNotes(t.Violation, t.operations)...), " ")
}

// neighbours are the operations around it, and how many there were.
func (t Explained) neighbours() (nearest []history.Operation, total int) {
	nearest, total = neighbours(t.unclean.Key, t.unclean.Witness, t.operations)
	return CleanAll(nearest), total
}

// limits are in runes, by where a text stands; elsewhere it is textLimit.
var limits = map[string]int{
	"Run.Dir": 1000, "Manifest.Options": 60, "Manifest.Nemesis": 80,
	"Software.Image": 200, "Software.Program": 200, "Software.Requested": 200, "Software.Version": 200, "Software.Digest": 80,
	"Result.Reason": 900, "Result.Vacuous": 450, "Result.Torn": 300, "Result.Notes": 350, "Result.Client": 350,
	"Coverage.Detail": 200, "Coverage.Advice": 200, "Untested.Text": 200, "Promise.Name": 60, "Promise.Detail": 350,
	"Violation.Sentence": 1000, "Operation.Error": 120, "Decision.Why": 120,
	"Statistics.Troubles": 200, "Statistics.Skipped": 300, "ErrorClass.Example": 300, "ErrorClass.Kind": 20, "ErrorClass.Node": 20,
	"Event.Family": 20, "Event.Detail": 120, "Event.Reason": 400, "Moment.Line": 160, "Moment.Pattern": 80, "Moment.Site": 160, "Untried.Reason": 400, "Part.Reason": 200,
}

const textLimit = 40

// CleanAll is a copy of data in which every text, also the keys of maps, has passed through
// Clean.
func CleanAll[T any](data T) T {
	return cleaned(reflect.ValueOf(&data).Elem(), textLimit).Interface().(T)
}

func cleaned(data reflect.Value, limit int) reflect.Value {
	switch data.Kind() {
	case reflect.String:
		return reflect.ValueOf(Clean(data.String(), limit)).Convert(data.Type())
	case reflect.Pointer:
		if data.IsNil() {
			return data
		}
		of := reflect.New(data.Type().Elem())
		of.Elem().Set(cleaned(data.Elem(), limit))
		return of
	case reflect.Struct:
		of := reflect.New(data.Type()).Elem()
		of.Set(data)
		for i := range data.NumField() {
			field := data.Type().Field(i)
			if !field.IsExported() {
				continue
			}
			within := limit
			if own, found := limits[data.Type().Name()+"."+field.Name]; found {
				within = own
			}
			of.Field(i).Set(cleaned(data.Field(i), within))
		}
		return of
	case reflect.Slice:
		if data.IsNil() {
			return data
		}
		of := reflect.MakeSlice(data.Type(), data.Len(), data.Len())
		for i := range data.Len() {
			of.Index(i).Set(cleaned(data.Index(i), limit))
		}
		return of
	case reflect.Map:
		return cleanedMap(data, limit)
	}
	return data
}

// cleanedMap has keys of text. Of two that become the same, one gets a number.
func cleanedMap(data reflect.Value, limit int) reflect.Value {
	if data.IsNil() {
		return data
	}
	values := map[string]reflect.Value{}
	for key, value := range data.Seq2() {
		values[key.String()] = value
	}
	of := reflect.MakeMap(data.Type())
	for _, name := range slices.Sorted(maps.Keys(values)) {
		text := Clean(name, limit)
		key := reflect.ValueOf(text).Convert(data.Type().Key())
		for n := 2; of.MapIndex(key).IsValid(); n++ {
			key = reflect.ValueOf(fmt.Sprintf("%s (%d)", text, n)).Convert(data.Type().Key())
		}
		of.SetMapIndex(key, cleaned(values[name], limit))
	}
	return of
}

// Clean makes text from a run safe to print in one line, and puts "…" for what is
// beyond its first limit runes. What cannot be printed is shown as Go would escape
// it: \x1b, \n, \u202e.
func Clean(text string, limit int) string { return oneline.Escape(text, limit) }
