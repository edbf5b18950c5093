package trial

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

func TestAnOperationThatAnEpisodeInterruptsIsNotUnreachable(t *testing.T) {
	failed := history.Event{Type: history.Inject, Family: family.Snapshot.Name, Nodes: []string{"n1"}, Detail: "failed: connection refused"}
	kill := func(node string) history.Event {
		return history.Event{Type: history.Inject, Family: family.Kill.Name, Nodes: []string{node}}
	}
	begin, end := cue.Begin.At(), cue.End.At()
	for name, test := range map[string]struct {
		events      []history.Event
		unreachable bool
	}{
		"its node is killed":     {events: []history.Event{begin, failed, kill("n1"), end}},
		"another node is killed": {events: []history.Event{begin, failed, kill("n2"), end}, unreachable: true},
		"in a later episode":     {events: []history.Event{begin, failed, end, begin, kill("n1"), end}, unreachable: true},
		"it also fails alone":    {events: []history.Event{begin, failed, kill("n1"), end, begin, failed, end}, unreachable: true},
		"without episodes":       {events: []history.Event{failed, kill("n1")}, unreachable: true},
	} {
		f := &familyCoverage{Coverage: counts.Coverage{Name: failed.Family}, run: &history.Run{Events: test.events}}
		for _, e := range test.events {
			if e.Family == f.Name {
				f.add(e)
			}
		}
		f.coverMaintenance(family.Named(f.Name), int64(len(f.injects)))
		if got := f.Reach == counts.Unreachable; got != test.unreachable {
			t.Errorf("%s: the family is %v: %s", name, f.Reach, f.Detail)
		}
	}
}
