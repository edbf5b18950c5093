package sets

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// only returns the first occurrences of some elements in what a read returned.
func only(read history.Value, elements []int64) history.Value {
	kept := xslices.Distinct(xslices.Filter(read.Ints(), func(number int64) bool { return slices.Contains(elements, number) }))
	return history.Ints(kept...)
}

// Repeats returns a warning if some read returned an element more than once.
func Repeats(run *history.Run) []string {
	var first string
	var sorted []int64
	reads := 0
	for o := range run.History.Each() {
		if o.Kind != history.ReadAll || o.Outcome != history.OK {
			continue
		}
		sorted = append(sorted[:0], o.Output.Ints()...)
		slices.Sort(sorted)
		for i := 1; i < len(sorted); i++ {
			if sorted[i] != sorted[i-1] {
				continue
			}
			if reads++; reads == 1 {
				first = fmt.Sprintf("p%d's read of %s returned %d", o.Process, sentence.Teller{Run: run, Key: o.Key}.Name(o.Kind), sorted[i])
			}
			break
		}
	}
	if reads == 0 {
		return nil
	}
	return []string{fmt.Sprintf("Duplicate elements in %s: %s twice. The check counts each element once, but the system may have applied an add twice.", sentence.Several(reads, "read"), first)}
}
