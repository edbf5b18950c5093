package checker_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestNoRecoveryQuotesARecentErrorOfWhatFails(t *testing.T) {
	const s = time.Second
	for _, failing := range []history.Kind{history.Write, history.Read} {
		run := &history.Run{
			Manifest: history.Manifest{Version: history.Version, Nemesis: "kill", Nodes: []string{"n1"}},
			Events: []history.Event{
				{Time: 2 * s, Type: history.Inject, Fault: 1, Family: "kill", Nodes: []string{"n1"}},
				{Time: 3 * s, Type: history.Heal, Fault: 1, Family: "kill", Nodes: []string{"n1"}},
				{Time: 9 * s, Type: history.Unserved, Took: 6 * s},
				{Time: 9 * s, Type: history.PhaseBegins, Phase: history.Done},
			},
		}
		for _, at := range []time.Duration{s, 4 * s, 5 * s, 8 * s} {
			for i, kind := range []history.Kind{history.Write, history.Read} {
				invoke := at + time.Duration(i)*s/2
				o := history.Operation{Process: i, Node: "n1", Kind: kind, Key: "k", Invoke: invoke, Complete: invoke + s/4, Outcome: history.OK}
				switch {
				case at == 4*s:
					o.Outcome, o.Error = history.Fail, "connection refused"
				case at > 4*s && kind == failing:
					o.Outcome, o.Error = history.Fail, "refused at "+at.String()
				}
				if kind == history.Write {
					o.Input = history.Ints(1)
				} else if o.Outcome == history.OK {
					o.Output = history.Ints(1)
				}
				run.History.Operations = append(run.History.Operations, o)
			}
		}
		result := checker.Check(t.Context(), run, checker.Register, checker.Options{})
		if v := result.Violations; len(v) != 1 || v[0].Anomaly != anomaly.NoRecovery || !strings.Contains(v[0].Sentence, "refused at 8s") {
			t.Errorf("every %s fails: got %+v", failing, v)
		}
		if took := result.Statistics.Recovery; took >= 0 {
			t.Errorf("every %s fails: the recovery time is %v", failing, took)
		}
	}
}
