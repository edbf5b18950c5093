package trial

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

func TestSharedTerms(t *testing.T) {
	shared := func(nodes ...string) history.Event {
		return history.Event{Type: leadership.SharedTermEvent, Nodes: nodes, Detail: "term 4"}
	}
	members := func(nodes ...string) history.Event { return history.Event{Type: history.Members, Nodes: nodes} }
	for name, test := range map[string]struct {
		event   history.Event
		roles   map[string]string
		warning string // empty if there is a violation instead
	}{
		"no fault":                  {},
		"power loss":                {event: faultOn("n3", family.PowerLoss)},
		"voter wiped":               {event: faultOn("n3", family.Wipe), warning: "forgotten its vote"},
		"voter rolled back":         {event: faultOn("n3", family.Rollback), warning: "forgotten its vote"},
		"winner damaged":            {event: faultOn("n1", family.Truncate), warning: "forgotten its vote"},
		"another group wiped":       {event: faultOn("n3", family.Wipe), roles: map[string]string{"n1": "a", "n2": "a", "n3": "cache"}},
		"two serving roles":         {roles: map[string]string{"n1": "a", "n2": "b", "n3": "b"}, warning: "separate elections"},
		"another member replaced":   {event: members("n1", "n2", "n4")},
		"winner replaced":           {event: members("n1", "n3", "n4"), warning: "joined or left"},
		"followers log the pattern": {event: shared("n1", "n2", "n3"), warning: "also match followers"},
	} {
		run := runWithProbes(history.Probes{Probed: true, DurableTerm: true}, shared("n1", "n2"), test.event)
		if test.roles != nil {
			run.Manifest.Roles = test.roles
			run.Manifest.ServingRoles = []string{"a", "b"}
		}
		found := CheckSharedTerms(run)
		violations, warnings := found.Violations, found.Notes
		failed := len(violations) == 1 && len(warnings) == 0
		warned := len(violations) == 0 && len(warnings) == 1 && strings.Contains(warnings[0], test.warning)
		if test.warning == "" && !failed || test.warning != "" && !warned {
			t.Errorf("%s: got %v and %q", name, violations, warnings)
		}
	}
}
