// Package frequency summarizes maps from names to counts.
package frequency

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Total returns the sum of the counts.
func Total(counts map[string]int) (sum int) {
	for _, n := range counts {
		sum += n
	}
	return sum
}

// Ranked returns the names, the most frequent first and alphabetically among equals.
func Ranked(counts map[string]int) []string {
	return slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})
}

// List returns the counts in alphabetical order, as in "kill 3, partition 4".
func List(counts map[string]int) string {
	item := func(name string) string { return fmt.Sprintf("%s %d", name, counts[name]) }
	return strings.Join(xslices.Map(slices.Sorted(maps.Keys(counts)), item), ", ")
}
