package calm

import (
	"reflect"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestPeriods(t *testing.T) {
	const s = time.Second
	fault := func(family string, links ...string) []history.Event {
		return []history.Event{
			{Time: 10 * s, Type: history.Inject, Fault: 1, Family: family, Nodes: []string{"n1"}, Links: links},
			{Time: 14 * s, Type: history.Heal, Fault: 1, Family: family, Nodes: []string{"n1"}},
		}
	}
	slowReturn := []history.Operation{
		{Node: "n1", Kind: history.Write, Invoke: 15 * s, Complete: 16 * s, Outcome: history.Info},
		{Node: "n1", Kind: history.Write, Invoke: 17 * s, Complete: 18 * s, Outcome: history.OK},
	}
	crash := []history.Event{
		{Time: 10 * s, Type: history.Crash, Nodes: []string{"n1"}},
		{Time: 20 * s, Type: history.PhaseBegins, Phase: history.Recovery},
	}
	for name, c := range map[string]struct {
		world           string
		events          []history.Event
		operations      []history.Operation
		from, connected time.Duration
	}{
		"a pause":                   {"sim", fault("pause"), nil, 14 * s, 14 * s},
		"a node returns slowly":     {"sim", fault("kill"), slowReturn, 18 * s, 18 * s},
		"a partition":               {"sim", fault("partition", "n1>n2"), nil, 14 * s, 19 * s},
		"a partition, with proxies": {"process", fault("partition", "n1>n2"), nil, 14 * s, 14 * s},
		"a crash":                   {"sim", crash, nil, 20 * s, 20 * s},
	} {
		run := &history.Run{Manifest: history.Manifest{World: c.world}, Events: c.events, History: history.History{Operations: c.operations}}
		want := Periods{{To: 10 * s}, {From: c.from, Connected: c.connected, To: history.Never}}
		if got := Of(run); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}
