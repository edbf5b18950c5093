package triggers

import (
	"maps"
	"slices"
	"time"
)

// OnlyOf returns the templates that one node logged in a period, and no other did, in sorted order.
func OnlyOf(lines map[string][]Line, node string, from, to time.Time) []string {
	shared := map[string]bool{}
	for writer, written := range lines {
		for _, line := range written {
			if line.Time.After(from) && line.Time.Before(to) {
				shared[line.Template] = shared[line.Template] || writer != node
			}
		}
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(shared)), func(template string) bool { return shared[template] })
}

// Takeovers finds the lines that a node logs when it becomes the leader. The zero value is empty. It holds at most
// 2,048 templates.
type Takeovers struct {
	counts Counts
	most   int
}

// Add adds, for each change of leader, what [OnlyOf] has returned for the new one.
func (t *Takeovers) Add(changes [][]string) {
	if t.counts == nil {
		t.counts = Counts{}
	}
	for _, template := range slices.Concat(changes...) {
		if t.counts[template] > 0 || len(t.counts) < maxTemplates {
			t.counts[template]++
			t.most = max(t.most, t.counts[template])
		}
	}
}

// Lines returns the templates that were nearly as frequent as the most frequent one, and occurred at least twice.
func (t *Takeovers) Lines() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t.counts)), func(template string) bool { return t.counts[template] < max(2, t.most-t.most/5) })
}
