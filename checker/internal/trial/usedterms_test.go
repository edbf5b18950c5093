package trial

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

func TestAUsedTermSurvivesARestart(t *testing.T) {
	type state = history.NodeState
	led, followed, forgot := state{Term: 5, Leader: true}, state{Term: 5}, state{HasTerm: true}
	for name, c := range map[string]struct {
		before, after state
		family        *family.Row
		writesAt      string
		volatile      bool
		fails         bool
	}{
		"led":                   {before: led, after: forgot, fails: true},
		"acknowledged":          {before: followed, after: forgot, writesAt: "n1", fails: true},
		"another acknowledged":  {before: followed, after: forgot, writesAt: "n2"},
		"kept":                  {before: led, after: followed},
		"declared":              {before: led, after: forgot, volatile: true},
		"wiped":                 {before: led, after: forgot, family: family.Wipe},
		"left out of an answer": {before: led},
		"replaying its log":     {before: state{Term: 5, Leader: true, Applied: 90}, after: state{Term: 2, Applied: 10}},
		"has replayed it":       {before: state{Term: 5, Leader: true, Applied: 90}, after: state{Term: 2, Applied: 90}, fails: true},
	} {
		if c.family == nil {
			c.family = family.Kill
		}
		fault := faultOn("n1", c.family)
		fault.Time = 20
		samples := []history.Sample{{Time: 10, Node: "n1", NodeState: c.before}, {Time: 30, Node: "n1", Incarnation: 1, NodeState: c.after}}
		run := runWithProbes(history.Probes{Probed: true, Samples: samples}, fault)
		run.Manifest.Defaults = defaults.All()
		run.Manifest.File = "store.yaml"
		run.Manifest.VolatileTerm = c.volatile
		run.History.Operations = []history.Operation{{Kind: history.Write, Node: c.writesAt, Invoke: 12, Complete: 13, Outcome: history.OK}}
		found := CheckProbes(run).Violations
		if (len(found) > 0) != c.fails || c.fails && !strings.HasSuffix(found[0].Sentence, "add durable_term: false to store.yaml.") {
			t.Errorf("%s: got %v", name, found)
		}
	}
}

func TestAVolatileTermAllowsOnlyWhatARestartExplains(t *testing.T) {
	logged := history.Event{Time: 9, Type: leadership.SharedTermEvent, Nodes: []string{"n1", "n2"}, Detail: "term 4"}
	for name, c := range map[string]struct {
		fault    history.Event
		volatile bool
		advice   string // empty for a pass
	}{
		"a restart":           {faultOn("n3", family.Kill), false, "add durable_term: false to store.yaml."},
		"a declared restart":  {faultOn("n3", family.Kill), true, ""},
		"a pause":             {faultOn("n3", family.Pause), false, "add claims: {allow: [election safety]} to store.yaml."},
		"declared, but pause": {faultOn("n3", family.Pause), true, "add claims: {allow: [election safety]} to store.yaml."},
	} {
		run := runWithProbes(history.Probes{}, c.fault, logged)
		run.Manifest.Defaults = defaults.All()
		run.Manifest.File = "store.yaml"
		run.Manifest.VolatileTerm = c.volatile
		found := CheckSharedTerms(run).Violations
		if (len(found) > 0) != (c.advice != "") || len(found) > 0 && !strings.HasSuffix(found[0].Sentence, c.advice) {
			t.Errorf("%s: got %v", name, found)
		}
	}
}
