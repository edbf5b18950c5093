package etcd

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/hunt"
	"github.com/rashomon-io/rashomon/nemesis"
)

func TestNoFsyncLosesWrites(t *testing.T) {
	target := Target("unsafe-no-fsync: true")
	target.Claim.Expect = anomaly.OfLostLog()
	// After a torn power loss, these members mostly refuse to start, and a loss cannot be read.
	trial := harness.Trial{Target: target, Nemesis: nemesis.PowerLosses("all:unsynced"), Nodes: 3, Seed: 1}
	result := hunt.Check(t, trial, hunt.Options{Seeds: 3})
	for _, finding := range result.Findings {
		for _, example := range append(finding.Others, finding.Example) {
			if example.Violation.Anomaly == anomaly.LostCommit {
				return
			}
		}
	}
	t.Errorf("found no %s", anomaly.LostCommit)
}
