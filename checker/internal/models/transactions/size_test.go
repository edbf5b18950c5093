package transactions

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// long returns the elements of a list: 1, 2 and so on.
func long(elements int) []string {
	list := make([]string, elements)
	for i := range list {
		list[i] = fmt.Sprint(i + 1)
	}
	return list
}

func answered(i int, steps ...string) history.Operation {
	o := history.Operation{Process: i, Kind: history.Transact, Invoke: time.Duration(2 * i), Complete: time.Duration(2*i + 1), Outcome: history.OK}
	if err := o.Output.UnmarshalJSON([]byte("[" + strings.Join(steps, ",") + "]")); err != nil {
		panic(err)
	}
	return o
}

// A circle that is too long to be confirmed proves nothing.
func TestLongestCycle(t *testing.T) {
	testtier.Full(t, "checks long histories")
	var operations []history.Operation
	for i := range longest + 1 {
		o := answered(i, fmt.Sprintf(`["append",%d,1]`, i), fmt.Sprintf(`["r",%d,[1]]`, (i+1)%(longest+1)))
		o.Invoke, o.Complete = 0, 1
		operations = append(operations, o)
	}
	answer, found := Decide(t.Context(), &history.Run{History: history.History{Operations: operations}}, court.Budget{Time: time.Minute, MemoryBytes: 1 << 30})
	if answer.KeysUnknown != 1 || answer.KeysInvalid > 0 || len(found.Refuted) > 0 {
		t.Errorf("refuted are %q: %s", found.Refuted, answer.Reason)
	}
}

// What a history needs is bound by its text, however long its transactions and lists are: the
// memory that is allocated, and with it the time.
func TestWorkIsBoundByTheText(t *testing.T) {
	testtier.Full(t, "checks long histories")
	const size = 10_000
	all := long(size)
	var appended, first, last, prefixes []string
	for i, element := range all {
		appended = append(appended, fmt.Sprintf(`["append","x",%s]`, element))
		first = append(first, fmt.Sprintf(`["r",%d,null]`, i))
		last = append(last, fmt.Sprintf(`["append",%d,1]`, i))
	}
	for i := range 500 {
		prefixes = append(prefixes, fmt.Sprintf(`["r","x",[%s]]`, strings.Join(all[:i], ",")))
	}
	backwards := slices.Clone(all)
	slices.Reverse(backwards)
	whole := fmt.Sprintf(`["r","x",[%s]]`, strings.Join(all, ","))
	early := []history.Operation{answered(0, appended...), answered(1, whole)}
	for i := range size {
		early = append(early, answered(i+2, `["r","x",[1]]`))
	}
	for name, operations := range map[string][]history.Operation{
		"one transaction appends":        {answered(0, appended...), answered(1, whole)},
		"and reads":                      {answered(0, append(appended, whole)...)},
		"reads each key, then appends":   {answered(0, append(first, last...)...)},
		"long lists":                     {answered(0, appended[:500]...), answered(1, prefixes...)},
		"many see the beginning of it":   early,
		"sees all in the opposite order": {answered(0, appended...), answered(1, whole), answered(2, fmt.Sprintf(`["r","x",[%s]]`, strings.Join(backwards, ",")))},
	} {
		t.Run(name, func(t *testing.T) {
			run := &history.Run{History: history.History{Operations: operations}}
			text := 0
			for _, o := range operations {
				text += len(o.Output.String())
			}
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			Decide(t.Context(), run, court.Budget{Time: time.Minute, MemoryBytes: 1 << 30})
			runtime.ReadMemStats(&after)
			if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 500*uint64(text) {
				t.Errorf("%d bytes were allocated for a text of %d", allocated, text)
			}
		})
	}
}
