package campaign

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker"
)

func TestSum(t *testing.T) {
	raft, lww := Cell{Target: "raft"}, Cell{Target: "lww"}
	stale := Run{Cell: raft, Seed: 1, Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed, Anomalies: []string{"stale read"}, First: 3 * time.Second}
	sooner := stale
	sooner.Seed, sooner.First, sooner.Anomalies = 2, time.Second, []string{"lost commit", "stale read"}
	admitted := Run{Cell: lww, Seed: 1, Verdict: checker.Invalid, AsClaimed: checker.AsClaimed, Anomalies: []string{"stale read"}}
	runs := []Run{
		admitted, stale, sooner,
		{Cell: raft, Seed: 3, Verdict: checker.Valid, AsClaimed: checker.AsClaimed},
		{Cell: raft, Seed: 4, Verdict: checker.Unknown, AsClaimed: checker.Undecided},
		{Cell: raft, Seed: 5, Why: "no such image"},
	}
	want := []Tally{
		{Cell: raft, Trials: 4, Failures: 1, Invalid: 2, Broken: 2, Undecided: 1, Anomalies: []Count{{"stale read", 2, false}, {"lost commit", 1, true}}, First: 2 * time.Second, Worst: sooner},
		{Cell: lww, Trials: 1, Invalid: 1, Anomalies: []Count{{"stale read", 1, false}}, Worst: admitted},
	}
	if got := Sum(runs, []Run{stale}); !cmp.Equal(got, want) {
		t.Error(cmp.Diff(got, want))
	}
}
