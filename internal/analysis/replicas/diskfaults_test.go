package replicas

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A trace survives disk faults, so it has steps that the node's log has lost.
func TestTracesAcrossDiskFaults(t *testing.T) {
	const (
		twice = "start 1 0, vote 2 0 n3, start 1 0, vote 2 0 n2"
		one   = "append 1 1 a"
	)
	for _, test := range []struct {
		name, family, victim string
		logs                 []string
		valid                bool
	}{
		{"a power loss takes a vote", "powerloss", "n1", []string{twice}, false},
		{"a rollback takes a vote", "rollback", "n1", []string{twice}, true},
		{"a wipe takes a vote", "wipe", "n1", []string{twice}, true},
		{"a wipe leads to two leaders", "wipe", "n1", []string{twice, "lead 2 0", "lead 2 0"}, false},
		{"another node is rolled back", "rollback", "n2", []string{twice}, false},
		{"two votes in one life", "rollback", "n1", []string{"start 1 0, vote 2 0 n3, vote 2 0 n2"}, false},
		{"a rollback leads to two leaders", "rollback", "n1", []string{twice, "lead 2 0", "lead 2 0"}, false},
		{"a leader loses its unsynced entry", "powerloss", "n1", []string{
			"lead 1 0, " + one + ", commit 1 1, append 1 2 b, start 1 0, " + one + ", vote 2 1 n2, append 2 2 c, commit 2 2",
			one + ", vote 2 1 n2, lead 2 1, append 2 2 c, commit 2 2",
		}, true},
		{"a follower loses an unsynced truncation", "powerloss", "n1", []string{
			one + ", append 1 2 b, truncate 2 2, start 2 0, " + one + ", append 1 2 b, truncate 2 2, append 2 2 c, commit 2 2",
			one + ", lead 2 1, append 2 2 c, commit 2 2",
		}, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			run := runOf(t, test.logs...)
			run.Events = []history.Event{{Type: history.Inject, Family: test.family, Nodes: []string{test.victim}}}
			if _, violations := Judge(run); (len(violations) == 0) != test.valid {
				t.Errorf("violations: %v; want valid: %t", violations, test.valid)
			}
		})
	}
}
