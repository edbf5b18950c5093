package nats

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/hunt"
)

func TestDefaultSyncIntervalLosesMessages(t *testing.T) {
	target := Target("2m")
	target.Claim.Expect = anomaly.OfLostLog()
	// If every replica loses its messages, each waits to catch up from a leader, and none becomes one.
	target.Claim.Allow = append(target.Claim.Allow, string(anomaly.NoRecovery))
	// These are enough seeds for every pattern of faults to have a turn, including the one that cuts the power.
	result := hunt.Check(t, harness.Trial{Target: target, Seed: 1}, hunt.Options{Seeds: 30})
	for _, finding := range result.Findings {
		for _, example := range append(finding.Others, finding.Example) {
			if example.Violation.Anomaly == anomaly.LostCommit {
				return
			}
		}
	}
	t.Errorf("found no %s", anomaly.LostCommit)
}
