package raft

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/rashomontest"
)

func TestLocalReadsAreStale(t *testing.T) {
	target := Target(true)
	target.Claim.Expect = []string{string(anomaly.StaleRead), string(anomaly.Disorder)}
	result := rashomontest.Hunt(t, harness.Trial{Target: target, Seed: 1}, rashomontest.HuntOptions{Seeds: 10})
	if !result.Found(anomaly.StaleRead) {
		t.Errorf("found no %s", anomaly.StaleRead)
	}
}
