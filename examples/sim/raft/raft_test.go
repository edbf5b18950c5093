package raft

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/hunt"
)

func TestLocalReadsAreStale(t *testing.T) {
	target := Target(true)
	target.Claim.Expect = []string{string(anomaly.StaleRead), string(anomaly.Disorder)}
	result := hunt.Check(t, harness.Trial{Target: target, Seed: 1}, hunt.Options{Seeds: 10})
	for _, finding := range result.Findings {
		for _, example := range append(finding.Others, finding.Example) {
			if example.Violation.Anomaly == anomaly.StaleRead {
				return
			}
		}
	}
	t.Errorf("found no %s", anomaly.StaleRead)
}
