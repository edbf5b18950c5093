package nemesis

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A trial is inconclusive if its nemesis has a name but injects nothing.
func TestReplayWithoutFaultsAsksForNone(t *testing.T) {
	begins := history.Event{Type: history.PhaseBegins, Phase: history.Faults}
	for _, events := range [][]history.Event{{begins}, {begins, {Type: history.Quorum, Nodes: []string{"n1", "n3"}}}} {
		replayed, err := Replay(events)
		if err != nil || replayed.Name() != "none" {
			t.Errorf("%v: got %v, %v", events, replayed, err)
		}
	}
}
