package nats

import (
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/hunt"
)

func TestDefaultSyncIntervalLosesMessages(t *testing.T) {
	target := Target("2m")
	target.Claim.Expect = anomaly.OfLostLog()
	result := hunt.Check(t, harness.Trial{Target: target, Seed: 1}, hunt.Options{Seeds: 10})
	if !slices.ContainsFunc(result.Findings, func(f hunt.Finding) bool { return f.Violation.Anomaly == anomaly.LostCommit }) {
		t.Errorf("found no %s", anomaly.LostCommit)
	}
}
