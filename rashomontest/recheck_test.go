package rashomontest_test

import (
	"math/rand/v2"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/rashomontest"
)

func TestCheckSavedRun(t *testing.T) {
	for name, test := range map[string]struct {
		bug            string
		change         func(*history.Manifest)
		logs, failures string
	}{
		"correct":    {logs: "^PASS", failures: "^$"},
		"buggy":      {bug: "loses", failures: "(?s)^FAIL.*no ordering explains"},
		"other test": {change: func(m *history.Manifest) { m.Test = "TestOther" }, failures: "go test .*TestOther.* -rashomon.check="},
		"built in":   {change: func(m *history.Manifest) { m.Workload = "set" }, failures: `use "rashomon check"`},
	} {
		t.Run(name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(1, 1))
			system := store
			system.Model = queues(random, test.bug)
			run := recordHistory(t, trialWith(t, system.Model, nil).Workload, random, 200)
			run.Manifest = history.Manifest{Workload: "model", Test: t.Name(), Replayed: true}
			run.Events = []history.Event{{Type: history.PhaseBegins, Phase: history.Done, Time: 3000}}
			run.Manifest.Source.Test.Call = 2
			if test.change != nil {
				test.change(&run.Manifest)
			}
			dir := t.TempDir()
			if err := runfiles.WriteRun(dir, run); err != nil {
				t.Fatal(err)
			}
			setFlag(t, "rashomon.check", dir)
			r := &recorder{T: t}
			r.until(func() {
				rashomontest.Run(r, store)
				rashomontest.Hunt(r, system)
			})
			wantMatches(t, r.failures.String(), test.failures)
			wantMatches(t, r.logs.String(), test.logs)
		})
	}
}
