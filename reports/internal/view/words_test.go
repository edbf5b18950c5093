package view

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestEventsAreShownInPlainWords(t *testing.T) {
	for _, test := range []struct{ family, shape, detail, want, small string }{
		{"partition", "random-mute", "", "partition one way from n1", ""},
		{"partition", "leader-deaf", "via nft", "partition one way to n1", "via nft"},
		{"clock", "random", "2% fast via vDSO patch", "clock n1 (2% fast)", "via a patch of the process's clock functions"},
		{"kill", "leader", "", "kill leader n1", ""},
	} {
		e := history.Event{Type: history.Inject, Fault: 1, Family: test.family, Shape: test.shape, Nodes: []string{"n1"}, Detail: test.detail}
		if row := newEvent(e); row.What != test.want || row.Links != test.small {
			t.Errorf("got %q and %q, want %q and %q", row.What, row.Links, test.want, test.small)
		}
		if got := Faults([]history.Event{e}, 1)[0].Label; got != test.want {
			t.Errorf("the bar has the label %q, want %q", got, test.want)
		}
	}
}

func TestAnUnknownOutcomeIsCalledThat(t *testing.T) {
	if got := Outcome(history.Operation{Outcome: history.Info, Error: "timeout"}); got != "unknown: timeout" {
		t.Errorf("got %q", got)
	}
}
