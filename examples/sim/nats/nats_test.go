package nats

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/rashomontest"
)

func TestDefaultSyncIntervalLosesMessages(t *testing.T) {
	target := Target("2m")
	target.Claim.Expect = anomaly.OfLostLog()
	// If every replica loses its messages, each waits to catch up from a leader, and none becomes one.
	target.Claim.Allow = append(target.Claim.Allow, string(anomaly.NoRecovery))
	// These are enough seeds for every pattern of faults to have a turn, including the one that cuts the power.
	result := rashomontest.Hunt(t, harness.Trial{Target: target, Seed: 1}, rashomontest.HuntOptions{Seeds: 30})
	if !result.Found(anomaly.LostCommit) {
		t.Errorf("found no %s", anomaly.LostCommit)
	}
}
