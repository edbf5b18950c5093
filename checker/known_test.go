package checker

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
)

func TestKnownFindings(t *testing.T) {
	type edit func(*history.Run)
	crash := func(message string) edit {
		return func(run *history.Run) {
			run.Events = append(run.Events, history.Event{Time: 111 * time.Second, Type: history.Crash, Nodes: []string{"n1"}, Detail: "exit status 1", Reason: message})
		}
	}
	staleAt := func(second int) edit {
		return func(run *history.Run) {
			operations := run.History.Operations[10*second:]
			operations[1].Output, operations[2].Kind = run.History.Operations[10*second-2].Input, history.Read
			operations[2].Input, operations[2].Output, operations[3].Output = history.Value{}, operations[0].Input, operations[0].Input
		}
	}
	var staysDown edit = func(run *history.Run) {
		run.History.Operations = run.History.Operations[:1100]
		run.Events = append(run.Events, history.Event{Time: 161 * time.Second, Type: history.Unserved, Nodes: []string{"n1"}, Detail: "no read was acknowledged"})
	}
	var promisesSessions edit = func(run *history.Run) { run.Manifest.Claim.Guarantees = []string{history.ReadYourWrites} }
	const torn, stale = "node crashed after restart: torn record N", "stale read after restart"
	for name, c := range map[string]struct {
		known      string
		edits      []edit
		want       Conformance
		status     PromiseStatus
		unexpected []string
	}{
		"the crash":                     {torn, []edit{crash("torn record 7")}, AsClaimed, Broken, nil},
		"fixed":                         {torn, nil, AsClaimed, Held, nil},
		"a later crash of the node":     {torn, []edit{crash("torn record 7"), crash("bad term")}, NotAsClaimed, Broken, []string{"node crashed"}},
		"a stale read after the crash":  {torn, []edit{crash("torn record 7"), staleAt(120)}, NotAsClaimed, Broken, []string{"stale read"}},
		"the crash hides the data":      {torn, []edit{crash("torn record 7"), staysDown}, Undecided, Broken, nil},
		"the stale read":                {stale, []edit{staleAt(20)}, AsClaimed, Broken, nil},
		"a stale read before any fault": {stale, []edit{staleAt(5)}, NotAsClaimed, Held, []string{"stale read"}},
		"a guarantee":                   {"broken: read your writes after restart", []edit{promisesSessions, staleAt(20)}, AsClaimed, Broken, nil},
		"unknown cause":                 {"stale read of unknown cause", []edit{staleAt(20)}, AsClaimed, Broken, nil},
		"other faults":                  {"stale read after pause", []edit{staleAt(20)}, NotAsClaimed, NotChecked, []string{"stale read"}},
	} {
		run := serviceRun(func(time.Duration) bool { return true })
		run.Manifest.Claim.Known = map[string]string{c.known: "a reason"}
		if name == "the stale read" {
			run.Manifest.Claim.Known["lost commit after restart"] = "which accepts it too"
		}
		for _, edit := range c.edits {
			edit(run)
		}
		result := Check(t.Context(), run, Register, Options{})
		status, unexpected := result.Promises.find(claims.Known(c.known)).Status, result.Unexpected(run.Manifest.Claim)
		if result.AsClaimed != c.want || status != c.status || !slices.Equal(unexpected, c.unexpected) {
			t.Errorf("%s: %s (%s), with %q; the known finding is %s", name, result.AsClaimed, result.Why(), unexpected, status)
		}
	}
}
