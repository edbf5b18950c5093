package harness_test

import (
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
)

// The store hides its oldest keys from the end of the faults until it is restarted.
func TestTheFinalRestartCuresNoLoss(t *testing.T) {
	for _, claim := range []string{"loses at most 100ms", "last writer wins"} {
		t.Run(claim, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, hidden := &store{}, map[string]int64{}
				w := &restartWorld{store: s, lost: func(string) bool {
					maps.Copy(s.values, hidden)
					return false
				}}
				time.AfterFunc(5*time.Second, func() {
					s.mu.Lock()
					defer s.mu.Unlock()
					for key, value := range s.values {
						if strings.HasPrefix(key, "k0.") {
							hidden[key] = value
							delete(s.values, key)
						}
					}
				})
				recorded, result := run(t, s, func(trial *harness.Trial) {
					brief(trial)
					trial.World, trial.Nemesis, trial.Duration = w, killsAll{}, 6*time.Second
					trial.Target.Claim.Guarantees = []string{claim}
				})
				expectOutcome(t, recorded, result, checker.NotAsClaimed, "")
				if len(hidden) == 0 || w.kills > 0 {
					t.Errorf("%d keys were hidden, and n1 was killed %d times", len(hidden), w.kills)
				}
			})
		})
	}
}
