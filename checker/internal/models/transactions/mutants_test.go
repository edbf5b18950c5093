package transactions

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// mutants are faults that are planted in this package, one at a time.
var mutants = []struct{ file, sound, faulty string }{
	{"graph.go", "overwritten = relation{{ww: 0,", "overwritten = relation{{ww: no,"},
	{"graph.go", "depends = relation{on(0, no)}", "depends = relation{{ww: 0, wr: no, rw: no, process: 0, realTime: 0}}"},
	{"graph.go", "snapshots = relation{on(0, 1), on(0, no)}", "snapshots = relation{on(0, 1), on(0, 1)}"},
	{"graph.go", "before = relation{on(0, 0)}", "before = relation{on(0, no)}"},
	{"graph.go", "if s < realTimes {", "if s <= realTimes {"},
	{"graph.go", "if s < sessions {", "if s <= sessions {"},
	{"dependencies.go", "g.add(before, by, id, ww)", "_ = g"},
	{"dependencies.go", "g.add(by, reader, id, wr)", "g.add(reader, by, id, wr)"},
	{"dependencies.go", "g.add(r.transaction, h.writes[id].transaction, id, rw)", "g.add(r.transaction, h.writes[id].transaction, id, ww)"},
	{"dependencies.go", "k := rw", "k := ww"},
	{"dependencies.go", "h.operations[before].Complete <= o.Invoke", "h.operations[before].Complete < o.Invoke"},
	{"dependencies.go", "g.add(before, past, none, then)", "_ = before"},
	{"../../../../internal/analysis/policy/isolation.go", "anomaly.GNonadjacent:       {history.SnapshotIsolation, ", "anomaly.GNonadjacent:       {"},
	{"../../../../internal/analysis/policy/isolation.go", "anomaly.FracturedRead:      {history.ReadAtomic}", "anomaly.FracturedRead:      {history.Causal}"},
	{"visible.go", "told[s] = t.moments[n].come()", "told[s] = t.moments[n].come() - 1"},
	{"visible.go", "if e.kind == wr || e.kind == process {", "if e.kind == wr {"},
	{"visible.go", "edges = append(edges, edge{e.from, by, saw, ww})", "_ = by"},
	{"views.go", "if int32(i) < h.reads[later].again {", "if int32(i) <= h.reads[later].again {"},
	{"views.go", "edges = append(edges, edge{w.transaction, h.writes[by].transaction, by, ww})", "_ = by"},
	{"solver.go", "if reader != later && !yield(s.start(reader), s.commit(later))", "if reader != later && !yield(s.commit(reader), s.start(later))"},
	{"versions.go", "h.committed[w.transaction] = true", "_ = w"},
	{"events.go", "link(t.start(n), t.commit(e.to))", "link(t.commit(n), t.start(e.to))"},
}

// The small histories find each of the mutants. That takes minutes, so it is done on request:
//
//	RASHOMON_MUTANTS=yes go test ./checker/internal/models/transactions -run Mutants -timeout 0 -v
func TestMutants(t *testing.T) {
	if os.Getenv("RASHOMON_MUTANTS") == "" {
		t.Skip("RASHOMON_MUTANTS is not set")
	}
	for _, m := range mutants {
		t.Run(m.file+" "+m.faulty, func(t *testing.T) {
			source, err := os.ReadFile(m.file)
			if err != nil || strings.Count(string(source), m.sound) != 1 {
				t.Fatalf("%s is not once in %s: %v", m.sound, m.file, err)
			}
			mutant, overlay := filepath.Join(t.TempDir(), filepath.Base(m.file)), filepath.Join(t.TempDir(), "overlay.json")
			here, err := filepath.Abs(m.file)
			if err != nil {
				t.Fatal(err)
			}
			replace, err := json.Marshal(map[string]any{"Replace": map[string]string{here: mutant}})
			if err != nil {
				t.Fatal(err)
			}
			for path, content := range map[string][]byte{mutant: []byte(strings.Replace(string(source), m.sound, m.faulty, 1)), overlay: replace} {
				if err := os.WriteFile(path, content, 0o666); err != nil {
					t.Fatal(err)
				}
			}
			test := exec.CommandContext(t.Context(), "go", "test", "-overlay", overlay, "-run", "Levels|Refutes", ".")
			test.Env = append(os.Environ(), "RASHOMON_HISTORIES=2000")
			if out, err := test.CombinedOutput(); err == nil || !strings.Contains(string(out), "--- FAIL: Test") {
				t.Errorf("it lives: %v\n%.1000s", err, out)
			}
		})
	}
}
