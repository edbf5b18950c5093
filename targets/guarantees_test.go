package targets_test

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/workloads"
)

// Each system keeps some guarantees and breaks others, by its design.
func TestGuarantees(t *testing.T) {
	for _, c := range []struct {
		target, faults string
		keys           int
		kept, broken   []string
	}{
		// A change of the code changes the schedule, so each violation is frequent. With few keys and slow links, a client
		// often reads what it has just written before its own node has heard of that.
		{"raft:reads=any", "partition,kill,latency:all:delay=15ms:for=always", 2, []string{"linearizable writes", "converges"},
			[]string{"read your writes", "sequential", "stale by at most 1ms", "stale by at most 1 version"}},
		{"lww", "partition,kill", 10, []string{"monotonic reads", "read your writes", "converges"},
			[]string{"linearizable writes", "stale by at most 100ms", "stale by at most 3 versions"}},
		{"async", "partition:leader,kill:leader", 10, []string{"converges"}, []string{"monotonic reads", "read your writes", "sequential"}},
	} {
		t.Run(c.target, func(t *testing.T) {
			t.Parallel()
			if ranPatched(t) {
				return
			}
			missing := slices.Clone(c.broken)
			run, _ := tryIn(t, virtual, c.target, c.faults, workloads.Register{Keys: c.keys, KeyLife: time.Second})
			run.Manifest.Claim.Guarantees = slices.Concat(c.kept, c.broken)
			for _, g := range (workloads.Register{}).Check(t.Context(), run, checker.Options{}).Guarantees {
				switch {
				case slices.Contains(c.kept, g.Guarantee) && g.Verdict != guarantees.Holds:
					t.Errorf("%s: %s %s %+v", g.Guarantee, g.Verdict, g.Reason, g.Violation)
				case g.Verdict == guarantees.Broken:
					t.Logf("%s: %s", g.Guarantee, g.Violation.Sentence)
					missing = slices.DeleteFunc(missing, func(name string) bool { return name == g.Guarantee })
				}
			}
			if len(missing) > 0 {
				t.Errorf("not broken: %q", missing)
			}
		})
	}
}
