package targets_test

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// isolation returns a trial that runs a workload of transactions for some seconds of virtual time.
func isolation(t *testing.T, target, faults, name string) harness.Trial {
	t.Helper()
	system, err := targets.Parse(target)
	if err != nil {
		t.Fatal(err)
	}
	attack, err := nemesis.Parse(faults, 500*time.Millisecond)
	if err != nil {
		t.Fatal(err)
	}
	workload, err := workloads.ByName(name)
	if err != nil {
		t.Fatal(err)
	}
	trial := harness.Trial{
		Target: system, World: virtual, Workload: workload, Nemesis: attack, Rate: 300, Quiet: 300 * time.Millisecond, Duration: 4 * time.Second, Recovery: time.Second,
	}
	if faults == "none" { // only overlapping transactions show anything, so no client waits
		trial.Rate, trial.Quiet, trial.Duration, trial.Recovery = -1, 50*time.Millisecond, 100*time.Millisecond, 50*time.Millisecond
	}
	return trial
}

// Transactions that are commands of one log, or that keep their locks until all is decided, are
// strictly serializable, whatever the faults.
func TestTransactionsAreIsolated(t *testing.T) {
	testtier.Full(t, "simulates many trials")
	for _, c := range []struct {
		target, faults string
		mixes          []workloads.Mix
	}{
		{"raft", "partition,kill", workloads.Mixes},
		{"2pc", "partition,kill", workloads.Mixes[:2]},
		{"3pc", "kill", workloads.Mixes[:1]},
	} {
		for _, mix := range c.mixes {
			t.Run(c.target+" "+mix.Name, func(t *testing.T) {
				if mix.Name != c.mixes[0].Name {
					testtier.Nightly(t, "is a second mix for this system")
				}
				t.Parallel()
				if ranPatched(t) {
					return
				}
				_, r := nodetest.Run(t, isolation(t, c.target, c.faults, mix.Name))
				if r.AsClaimed != checker.AsClaimed || len(r.Transactions.Refuted) > 0 || r.Vacuous != "" || len(r.Gaps) > 0 {
					t.Errorf("%s (%s): %+v %v", r.Judgement(), r.Why(), r.Transactions, r.Violations)
				}
			})
		}
	}
}

// Each workload shows what it is good at, where there is no isolation, or too little.
func TestTransactionsAreCaught(t *testing.T) {
	testtier.Full(t, "simulates many trials")
	forks := []anomaly.Name{anomaly.GNonadjacent, anomaly.GNonadjacent.InSessions(), anomaly.GNonadjacent.InRealTime(), anomaly.IncompatibleOrder}
	for _, c := range []struct {
		target, faults, workload string
		anomalies                []anomaly.Name // any of these
	}{
		{"raft:bug=early-reads", "none", "list-append", []anomaly.Name{anomaly.LostUpdate}},
		{"raft:bug=early-reads", "none", "write-skew", []anomaly.Name{anomaly.G2Item}},
		{"raft:bug=early-reads", "none", "txn-lock", []anomaly.Name{anomaly.LostUpdate}},
		{"2pc:bug=short-read-locks", "none", "list-append", []anomaly.Name{anomaly.FracturedRead, anomaly.GSingle, anomaly.G2Item}},
		{"2pc:bug=short-read-locks", "none", "txn-bank", []anomaly.Name{anomaly.FracturedRead}},
		{"async", "partition:leader", "list-append", forks},
		{"async", "partition:leader", "rw-register", []anomaly.Name{anomaly.LostUpdate, anomaly.CausalityViolation, anomaly.GSingle.InRealTime()}},
		{"async", "partition:leader", "long-fork", forks},
		{"async", "partition:leader", "monotonic", []anomaly.Name{anomaly.GSingle.InRealTime(), anomaly.IncompatibleOrder}},
		{"async", "partition:leader", "txn-bank", forks},
	} {
		t.Run(c.target+" "+c.workload, func(t *testing.T) {
			t.Parallel()
			if ranPatched(t) {
				return
			}
			var result checker.Result
			if trial := isolation(t, c.target, c.faults, c.workload); c.faults == "none" { // All transactions overlap.
				_, result = nodetest.Run(t, trial)
			} else {
				_, result = nodetest.RunUntil(t, trial, c.anomalies...)
			}
			nodetest.WantAnomaly(t, result, c.anomalies...)
		})
	}
}
