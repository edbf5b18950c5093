package incident

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

func TestLabel(t *testing.T) {
	for want, event := range map[string]history.Event{
		"partition one n1 (reset)":                 {Family: "partition", Shape: "one", Nodes: []string{"n1"}, Mode: "reset"},
		"partition one n1 (reset, by nft)":         {Family: "partition", Shape: "one", Nodes: []string{"n1"}, Mode: "reset", Detail: "by nft"},
		"latency all (50ms ± 20ms by nfqueue)":     {Family: "latency", Shape: "all", Detail: "50ms ± 20ms by nfqueue"},
		"clock leader n1 (jump, 3.2s behind)":      {Family: "clock", Shape: "leader", Nodes: []string{"n1"}, Mode: "jump", Detail: "3.2s behind"},
		"partition rooms:n1/n2 n1 (leader was n2)": {Family: "partition", Shape: "rooms:n1/n2", Nodes: []string{"n1"}, Leader: "n2"},
		"pause leader n1 @redis-server":            {Family: "pause", Shape: "leader", Nodes: []string{"n1"}, Processes: "redis-server"},
	} {
		if got := Label(event); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestUntilKnowsOnlyThePast(t *testing.T) {
	const s = time.Second
	n1 := []string{"n1"}
	events := []history.Event{
		{Time: s, Type: history.Crash, Nodes: n1},
		{Time: 3 * s, Took: s, Type: history.Inject, Fault: 1, Family: "kill", Nodes: n1},
		{Time: 4 * s, Type: history.Inject, Fault: 2, Family: "snapshot", Nodes: n1},
		{Time: 5 * s, Type: history.Heal, Fault: 2},
		{Time: 6 * s, Type: history.Heal, Fault: 1},
	}
	for until, want := range map[time.Duration][]string{
		s:     {"at 1.000 s"},
		2 * s: {"at 1.000 s", "at 2.000 s"},
		6 * s: {"at 1.000 s and restarted at 6.000 s", "at 2.000 s and restarted at 6.000 s", "at 4.000 s"},
	} {
		if got := xslices.Map(Until(events, until), Incident.When); !slices.Equal(got, want) {
			t.Errorf("until %v: got %q, want %q", until, got, want)
		}
	}
}
