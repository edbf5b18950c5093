package etcd

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/rashomontest"
)

func TestNoFsyncLosesWrites(t *testing.T) {
	target := Target("unsafe-no-fsync: true")
	target.Claim.Expect = anomaly.OfLostLog()
	// After a torn power loss, these members mostly refuse to start, and a loss cannot be read.
	trial := harness.Trial{Target: target, Nemesis: nemesis.PowerLosses("all:unsynced"), Nodes: 3, Seed: 1}
	result := rashomontest.Hunt(t, trial, rashomontest.HuntOptions{Seeds: 3})
	if !result.Found(anomaly.LostCommit) {
		t.Errorf("found no %s", anomaly.LostCommit)
	}
}
