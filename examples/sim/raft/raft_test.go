package raft

import (
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/hunt"
)

func TestLocalReadsAreStale(t *testing.T) {
	target := Target(true)
	target.Claim.Expect = []string{string(anomaly.StaleRead)}
	result := hunt.Check(t, harness.Trial{Target: target, Seed: 1}, hunt.Options{Seeds: 10})
	if !slices.ContainsFunc(result.Findings, func(f hunt.Finding) bool { return f.Violation.Anomaly == anomaly.StaleRead }) {
		t.Errorf("found no %s", anomaly.StaleRead)
	}
}
