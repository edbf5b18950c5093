package trial

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
)

func TestNoFailoverIsExpectedOfTheOnlyCandidate(t *testing.T) {
	for role, untested := range map[string]bool{"api": true, "db": false} {
		run := &history.Run{
			Manifest: history.Manifest{
				Nodes: []string{"n1", "n2"}, Roles: map[string]string{"n1": role, "n2": "api"},
				ServingRoles: []string{"api"}, DependencyRoles: []string{"db"}, Derived: history.Derived{Faults: true},
			},
			Events: []history.Event{
				{Type: history.Inject, Time: time.Second, Fault: 1, Family: "pause", Shape: "leader", Nodes: []string{"n2"}, Leader: "n2"},
				{Type: history.Heal, Time: 2 * time.Second, Fault: 1, Family: "pause", Shape: "leader", Nodes: []string{"n2"}},
			},
		}
		if got := untestedFailovers(run, statistics.Statistics{}); (len(got) > 0) != untested {
			t.Errorf("beside a node of the role %s: got %v", role, got)
		}
	}
}
