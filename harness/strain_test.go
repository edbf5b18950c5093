package harness_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// For some seconds, n2 suddenly takes longer than the clients' timeout. Only if it also outlasts their patience does it not answer.
func TestASilentNodeIsAskedAgainWithPatience(t *testing.T) {
	for latency, want := range map[time.Duration]checker.Conformance{400 * time.Millisecond: checker.AsClaimed, time.Hour: checker.NotAsClaimed} {
		synctest.Test(t, func(t *testing.T) {
			s, began := &store{}, time.Now()
			s.around = func(ctx context.Context, node cluster.Node, _ string, do func()) error {
				var wait time.Duration
				if since := time.Since(began); node == "n2" && since > 2*time.Second && since < 6*time.Second {
					wait = latency
				}
				select {
				case <-ctx.Done():
					return ctx.Err()
				case <-time.After(wait):
					do()
					return nil
				}
			}
			recorded, result := run(t, s, func(trial *harness.Trial) {
				trial.Rate = 200
				trial.Duration = 8 * time.Second
				trial.Timeout = 250 * time.Millisecond
				trial.Target.Claim.Available = history.OnEveryNode
			})
			expectOutcome(t, recorded, result, want, "")
		})
	}
}
