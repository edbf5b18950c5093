package trial

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

func TestAdviceOnALoss(t *testing.T) {
	type counts = map[history.Counter]int64
	lost := anomaly.Violation{Anomaly: anomaly.LostCommit, Witness: []history.Operation{
		{Kind: history.Write, Outcome: history.OK, Invoke: 2 * time.Second, Complete: 2 * time.Second},
		{Kind: history.Read, Outcome: history.OK, Invoke: 8 * time.Second, Complete: 8 * time.Second},
	}}
	all := []string{"n1", "n2", "n3"}
	fault := func(at time.Duration, family, mode string, nodes []string, effects counts) []history.Event {
		activity := &history.Activity{Counts: effects}
		return []history.Event{
			{Time: at, Type: history.Inject, Fault: 1, Family: family, Mode: mode, Nodes: nodes, Activity: activity},
			{Time: at + time.Millisecond, Type: history.Heal, Fault: 1, Family: family, Activity: activity},
		}
	}
	const between = 5 * time.Second
	dropped := counts{history.BytesDropped: 512}
	unnamed := counts{history.BytesDropped: 512, history.CommittedNamesLost: 1}
	for name, c := range map[string]struct {
		events []history.Event
		change func(*history.Manifest)
		want   string // a part of the advice; empty if there must be none
	}{
		"lost names":           {events: fault(between, "powerloss", "posix", all, unnamed), want: "add claims: {survives: power loss on ext4} to store.yaml."},
		"lost bytes":           {events: fault(between, "powerloss", "posix", all, dropped), want: "{survives: kill} to store.yaml."},
		"nothing was on disk":  {events: fault(between, "powerloss", "posix", all, counts{history.BytesDropped: 0}), want: "{survives: nothing}"},
		"a kill of all":        {events: fault(between, "kill", "", all, nil), want: "{survives: nothing}"},
		"a kill of a minority": {events: fault(between, "kill", "", all[:1], nil)},
		"before the update":    {events: fault(time.Second, "powerloss", "posix", all, unnamed)},
		"after the read":       {events: fault(9*time.Second, "powerloss", "posix", all, unnamed)},
		"an unsignaled server": {events: fault(between, "stop", "", all[:1], counts{marks.Unsignaled: 1}), want: "The stop signal did not reach the server"},
		"an ordinary stop":     {events: fault(between, "stop", "", all[:1], counts{history.Exits: 1})},
		"the final power loss": {
			events: []history.Event{{Time: between, Type: history.Restart, Mode: "posix", Activity: &history.Activity{Counts: unnamed}}},
			want:   "{survives: power loss on ext4}",
		},
		"a named fault": {
			events: fault(between, "powerloss", "torn", all, dropped), want: "and do not name such faults",
			change: func(m *history.Manifest) { m.RequestedFaults = []requested.Family{{Name: "powerloss", Named: true}} },
		},
		"a stored run": {
			events: fault(between, "powerloss", "posix", all, unnamed),
			change: func(m *history.Manifest) { m.Defaults = nil },
		},
	} {
		run := &history.Run{Events: c.events, Manifest: history.Manifest{Version: history.Version, Nodes: all, File: "store.yaml", Defaults: defaults.All()}}
		if c.change != nil {
			c.change(&run.Manifest)
		}
		completed := lost
		Complete(run, &completed, true, nil)
		if got := strings.TrimPrefix(completed.Sentence, needsPOSIX); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
