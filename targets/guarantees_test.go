package targets_test

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/guarantees"
	"github.com/rashomon-io/rashomon/workloads"
)

// Each system keeps some guarantees and breaks others, by its design.
func TestGuarantees(t *testing.T) {
	for _, c := range []struct {
		target, faults string
		kept, broken   []string
	}{
		{"raft:reads=any", "partition,kill", []string{"linearizable writes", "converges"},
			[]string{"read your writes", "sequential", "stale by at most 1ms", "stale by at most 1 version"}},
		{"lww", "partition,kill", []string{"monotonic reads", "read your writes", "converges"},
			[]string{"linearizable writes", "stale by at most 100ms", "stale by at most 3 versions"}},
		{"async", "partition:leader,kill:leader", []string{"converges"}, []string{"monotonic reads", "read your writes", "sequential"}},
	} {
		t.Run(c.target, func(t *testing.T) {
			t.Parallel()
			missing := slices.Clone(c.broken)
			run, _ := tryIn(t, virtual, c.target, c.faults, workloads.Register{Keys: 10, KeyLife: time.Second})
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
