package shrink

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestStartsFromTheNeededFaults(t *testing.T) {
	needed := []int{2, 5, 9}
	search := trying(func(run *history.Run) bool {
		return !slices.ContainsFunc(needed, func(number int) bool { return !slices.Contains(faults(run), number) })
	})
	var accepted [][]int
	search.needed, search.Better = needed, func(run *history.Run) { accepted = append(accepted, faults(run)) }
	search.Run(t.Context(), recorded(), nil)
	if !slices.Equal(accepted[1], needed) { // the first is the whole run
		t.Errorf("the first smaller run has the faults %v, want %v", accepted[1], needed)
	}
}

func TestKeepsOnlyTheNeededSettings(t *testing.T) {
	run := recorded()
	m := &run.Manifest
	m.Age, m.ValueSize, m.SyncTime, m.Settings = 1000, 4096, 20*time.Millisecond, map[string]string{"batch": "1"}
	got := trying(func(run *history.Run) bool { return run.Manifest.ValueSize > 0 }).Run(t.Context(), run, nil).Manifest
	if got.Age != 0 || got.ValueSize != m.ValueSize || got.SyncTime != 0 || got.Settings != nil {
		t.Errorf("got the age %d, values of %d bytes, syncs of %v and %v; want only the large values", got.Age, got.ValueSize, got.SyncTime, got.Settings)
	}
}
