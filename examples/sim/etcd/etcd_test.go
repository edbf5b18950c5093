package etcd

import (
	"flag"
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/hunt"
)

var seeds = flag.Int("seeds", 10, "number of seeds in TestHunt")

// Each seed chooses its own faults, cluster size and load. Without Seed, each run tries new seeds.
func TestHunt(t *testing.T) {
	hunt.Check(t, harness.Trial{Target: Target(""), Seed: 1}, hunt.Options{Seeds: *seeds})
}

func TestNoFsyncLosesWrites(t *testing.T) {
	target := Target("unsafe-no-fsync: true")
	target.Claim.Expect = anomaly.OfLostLog()
	result := hunt.Check(t, harness.Trial{Target: target, Seed: 1}, hunt.Options{Seeds: 10})
	if !slices.ContainsFunc(result.Findings, func(f hunt.Finding) bool { return f.Violation.Anomaly == anomaly.LostCommit }) {
		t.Errorf("found no %s", anomaly.LostCommit)
	}
}
