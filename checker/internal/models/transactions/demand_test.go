package transactions

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// judgeOnly checks one level, as for a long history with that claim. It reports whether the level
// holds, and requires that a refutation has a confirmed witness.
func judgeOnly(t *testing.T, run *history.Run, level string) bool {
	t.Helper()
	var operations []*history.Operation
	for i := range run.History.Operations {
		operations = append(operations, &run.History.Operations[i])
	}
	slices.SortStableFunc(operations, history.ByInvocation)
	h, err := observe(operations)
	if err != nil {
		t.Fatal(err)
	}
	i, known := slices.Index(history.Isolation, level), &levels{}
	h.claimed, h.needed = 1<<i, implied[i]
	if err := h.judge(t.Context(), known); err != nil {
		t.Fatalf("%s: %v\n%s", level, err, list(run))
	}
	confirmed := slices.ContainsFunc(h.findings, func(f finding) bool {
		if !policy.Refutes(f.name, level) {
			return false
		}
		explained, err := h.candidate("", f).Explained(t.Context(), court.NewMemory(1<<30))
		return !explained && err == nil
	})
	if confirmed == known.holds(level) {
		t.Fatalf("%s holds: %t, but has a witness: %t\n%s", level, known.holds(level), confirmed, list(run))
	}
	return known.holds(level)
}

func TestWeakClaimsAgreeWithFullCheck(t *testing.T) {
	for _, level := range []string{history.ReadCommitted, history.MonotonicAtomicView, history.ReadAtomic} {
		outcomes := map[bool]int{}
		for seed := range uint64(1500) {
			r := rand.New(rand.NewPCG(seed, 29))
			var run *history.Run
			switch seed % 3 {
			case 0:
				run = &history.Run{History: history.History{Operations: draw(r, true).operations(map[told]history.Value{})}}
			case 1:
				run = drawRepeated(r, true).run()
			default:
				d := &database{level: history.ReadCommitted, registers: true, held: map[string][]int{}, locks: map[string]*running{}}
				run = d.serve(r)
			}
			got, want := judgeOnly(t, run, level), slices.Contains(judged(t, run, false).Held, level)
			outcomes[got]++
			if got != want {
				t.Fatalf("seed %d: %s holds: %t, want %t\n%s", seed, level, got, want, list(run))
			}
		}
		if outcomes[true] < 20 || outcomes[false] < 20 {
			t.Errorf("%s: the histories are too alike: %v", level, outcomes)
		}
	}
}

func TestKeyTable(t *testing.T) {
	var table keyTable
	names := []string{"7", `"7"`, "-7", "0", "999999", "1000000", "7.0", "70"}
	for range 2 {
		for want, name := range names {
			if got := table.number(name); int(got) != want {
				t.Errorf("number(%s) = %d, want %d", name, got, want)
			}
		}
	}
}
