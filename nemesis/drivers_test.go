package nemesis

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestDriversGetOnlyFaultsOfLinks(t *testing.T) {
	for text, want := range map[string]bool{
		"partition": true, "latency": true, "kill:role=load": true,
		"kill": false, "pause": false, "pause:all": false,
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(2)
			f.role = func(node cluster.Node) string { return map[cluster.Node]string{"n1": "server", "n2": "load"}[node] }
			stage := f.stage(time.Minute, 1)
			stage.Roles = []harness.Role{{Name: "server"}, {Name: "load", Dependency: true, Driver: true}}
			if err := parse(t, text, 0).Play(t.Context(), stage); err != nil {
				t.Fatal(err)
			}
			injected := slices.DeleteFunc(f.events, func(e history.Event) bool { return e.Type != history.Inject })
			hit := slices.ContainsFunc(injected, func(e history.Event) bool { return slices.Contains(e.Nodes, "n2") || len(e.Links) > 0 })
			if len(injected) == 0 || hit != want {
				t.Errorf("%s: %d faults; the driver was hit: %v", text, len(injected), hit)
			}
		})
	}
}
