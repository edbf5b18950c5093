package command

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestAdviceWhenOneNodeTakesUpdates(t *testing.T) {
	look := harness.Look{Workload: "register", Restart: 2, Operations: []history.Operation{
		{Kind: history.Write, Node: "n1", Outcome: history.OK},
		{Kind: history.Write, Node: "n2", Outcome: history.Info, Error: "HTTP status 500"},
	}}
	found := harness.Examination{Serving: []string{"n1", "n2"}, Looks: []harness.Look{look}}
	for _, declared := range []bool{false, true} {
		advice := strings.Join(page{Examination: found, leaderOnly: declared}.problems(), "\n")
		if strings.Contains(advice, "leader-only: true") == declared || strings.Contains(advice, "must answer fail") != declared {
			t.Errorf("leader-only: %t: got %s", declared, advice)
		}
	}
}
