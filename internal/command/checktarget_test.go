package command

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/examine"
)

func TestAdviceWhenOneNodeTakesUpdates(t *testing.T) {
	look := examine.Look{Workload: "register", Restart: 2, Operations: []history.Operation{
		{Kind: history.Write, Node: "n1", Outcome: history.OK},
		{Kind: history.Write, Node: "n2", Outcome: history.Info, Error: "HTTP status 500"},
	}}
	found := examine.Examination{Serving: []string{"n1", "n2"}, Looks: []examine.Look{look}}
	for _, declared := range []bool{false, true} {
		advice := strings.Join(page{Examination: found, leaderOnly: declared}.problems(), "\n")
		if strings.Contains(advice, "leader-only: true") == declared || strings.Contains(advice, "must answer fail") != declared {
			t.Errorf("leader-only: %t: got %s", declared, advice)
		}
	}
}

func TestAdviceOnAnEmptyKey(t *testing.T) {
	for key, explained := range map[string]bool{"": true, "k1": false} {
		look := examine.Look{Workload: "counter", Restart: 2, Operations: []history.Operation{
			{Kind: history.Increment, Key: key, Input: history.Ints(1), Node: "n1", Outcome: history.Fail, Error: "HTTP status 404"},
			{Kind: history.Read, Key: key, Node: "n1", Outcome: history.OK},
		}}
		advice := page{Examination: examine.Examination{Looks: []examine.Look{look}}, ofFile: true}.problems()[0]
		if strings.Contains(advice, "counter{{.Key}}") != explained {
			t.Errorf("key %q: got %s", key, advice)
		}
	}
}

func TestNoAdviceOnAnEmptyKeyThatWorks(t *testing.T) {
	look := examine.Look{Workload: "counter", Restart: 2, Operations: []history.Operation{
		{Kind: history.Increment, Input: history.Ints(1), Node: "n1", Outcome: history.OK},
		{Kind: history.Read, Node: "n1", Outcome: history.OK, Output: history.Ints(2)},
	}, Result: checker.Result{Verdict: checker.Invalid, Violations: []anomaly.Violation{{Sentence: "The counter is at most 1."}}}}
	problems := page{Examination: examine.Examination{Looks: []examine.Look{look}}, ofFile: true}.problems()
	if len(problems) != 1 || strings.Contains(problems[0], "{{.Key}}") {
		t.Errorf("got %q", problems)
	}
}
