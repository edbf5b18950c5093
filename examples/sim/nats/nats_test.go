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
	result := hunt.Check(t, harness.Trial{Target: target, Seed: 1}, hunt.Options{Seeds: 10})
	for _, finding := range result.Findings {
		for _, example := range append(finding.Others, finding.Example) {
			if example.Violation.Anomaly == anomaly.LostCommit {
				return
			}
		}
	}
	t.Errorf("found no %s", anomaly.LostCommit)
}
