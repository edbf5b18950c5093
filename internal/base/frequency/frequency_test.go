package frequency

import (
	"slices"
	"testing"
)

func TestSummaries(t *testing.T) {
	counts := map[string]int{"pause": 3, "partition": 4, "kill": 3}
	if got := Total(counts); got != 10 {
		t.Errorf("Total = %d, want 10", got)
	}
	if got, want := Ranked(counts), []string{"partition", "kill", "pause"}; !slices.Equal(got, want) {
		t.Errorf("Ranked = %q, want %q", got, want)
	}
	if got, want := List(counts), "kill 3, partition 4, pause 3"; got != want {
		t.Errorf("List = %q, want %q", got, want)
	}
}
