package mix

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/logtimes"
)

// runWithKill returns a run directory in which n1 logs a line in each of two seconds, and is killed at the given time.
func runWithKill(t *testing.T, at time.Duration, probes string) string {
	dir, began := t.TempDir(), time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	log := filepath.Join(dir, history.LogsDir, "n1", "stderr.log")
	events := fmt.Sprintf(`{"time_ns":0,"type":"phase","phase":"quiet","wall":"2000-01-01T00:00:00Z"}
{"time_ns":%d,"type":"inject","fault":1,"family":"kill","nodes":["n1"]}
`, at)
	if err := errors.Join(os.MkdirAll(filepath.Dir(log), 0o700), os.WriteFile(log, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	times := logtimes.Append(log)
	times.Add(len("started\n"), began.Add(time.Second))
	times.Add(len("compacting\n"), began.Add(2*time.Second))
	times.Close()
	for name, text := range map[string]string{log: "started\ncompacting\n", filepath.Join(dir, history.NemesisFile): events, filepath.Join(dir, history.ProbesFile): probes} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestStates(t *testing.T) {
	const (
		level  = `{"samples": [{"node": "n1", "term": 2, "applied": 900}, {"node": "n2", "term": 2, "applied": 900}]}`
		behind = `{"samples": [{"node": "n1", "term": 2, "applied": 5}, {"node": "n2", "term": 2, "applied": 900}]}`
	)
	usual := observe(runWithKill(t, 1100*ms, level))
	if usual.started != "started" {
		t.Errorf("the first line is %q", usual.started)
	}
	for name, test := range map[string]struct {
		dir   string
		isNew bool
	}{
		"a kill in the same step": {runWithKill(t, 1900*ms, level), false},
		"a kill in another step":  {runWithKill(t, 2100*ms, level), true},
		"a replica that lags":     {runWithKill(t, 1100*ms, behind), true},
	} {
		states := observe(test.dir).states
		if isNew := slices.ContainsFunc(states, func(state string) bool { return !slices.Contains(usual.states, state) }); isNew != test.isNew {
			t.Errorf("%s has the states %q, and the usual trial %q", name, states, usual.states)
		}
	}
}
