package targets_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/internal/dockertest"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// newKVTrial returns a short trial of three nodes.
func newKVTrial(t *testing.T, world cluster.World, target, workload, faults string, duration time.Duration) harness.Trial {
	t.Helper()
	clients, err := workloads.ByName(workload)
	if err != nil {
		t.Fatal(err)
	}
	// The default weights depend on the seed, and may make an operation too rare for one short trial.
	weights := map[history.Kind]int{kv.Put: 300, kv.Get: 120, kv.Range: 170, kv.Transact: 220, kv.Delete: 120, kv.Compact: 3}
	switch clients := clients.(type) {
	case *workloads.KV:
		clients.Weights = weights
	case *workloads.Watch:
		clients.Weights = weights
	}
	trial := newTrial(t, time.Second, world, target, faults, clients)
	trial.Nodes, trial.Concurrency, trial.Rate, trial.Duration = 3, 30, 400, duration
	if workload == "lease" { // some must expire before the first fault
		trial.Quiet, trial.Rate = 6*time.Second, 200
	}
	if strings.Contains(faults, "partition:n3") { // it must catch up while there are still events
		trial.Recovery, trial.Concurrency = 5*time.Second, 72 // and have some watches that last
	}
	return trial
}

func TestRaftKVBugs(t *testing.T) {
	testtier.Full(t, "simulates many trials")
	t.Parallel()
	for _, c := range []struct {
		bug, workload, faults string
		want                  anomaly.Name
	}{
		{"limited-count", "kv", "none", anomaly.WrongResult},
		{"free-deletes", "kv", "none", anomaly.RevisionReused},
		{"lost-revision", "kv", "kill:all", anomaly.RevisionWentBack},
		{"paged-range,revisions=no", "kv", "latency:all:delay=20ms:for=always", anomaly.InconsistentSnapshot},
		{"restore-skips-events", "watch", "partition:n3:for=always", anomaly.MissedEvent},
		{"restore-drops-watches", "watch", "partition:n3:for=always", anomaly.WatchStalled},
		{"overlapping-batches", "watch", "none", anomaly.DuplicateEvent},
		{"batch-by-key", "watch", "none", anomaly.EventOutOfOrder},
		{"batch-by-key,revisions=no", "watch", "kill:one", anomaly.EventOutOfOrder},
		{"newest-first", "watch", "none", anomaly.EventWentBack},
		{"split-batches", "watch", "kill:one", anomaly.SplitTransaction},
		{"split-batches,revisions=no", "watch", "kill:one", anomaly.SplitTransaction},
		{"broadcast-deletes", "watch", "none", anomaly.PhantomEvent},
		{"future-is-now", "watch", "kill:one", anomaly.EarlyEvent},
		{"eager-progress", "watch", "none", anomaly.EarlyProgress},
		{"wall-clock-expiry", "lease", "clock", anomaly.EarlyExpiry},
		{"restore-drops-timers", "lease", "kill:all", anomaly.NoExpiry},
		{"lazy-expiry", "lease", "none", anomaly.Resurrected},
	} {
		t.Run(c.bug, func(t *testing.T) {
			t.Parallel()
			if ranPatched(t) {
				return
			}
			duration := 4 * time.Second
			if c.faults == "none" {
				duration = time.Second
			}
			want := []anomaly.Name{c.want}
			if c.want == anomaly.InconsistentSnapshot { // a torn range inside a transaction has no name of its own there
				want = append(want, anomaly.Disorder)
			}
			if strings.HasPrefix(c.bug, "restore-") && c.workload == "watch" { // the name depends on what the watch receives after the gap
				want = append(want, anomaly.MissedEvent, anomaly.EarlyProgress)
			}
			var result checker.Result
			if trial := newKVTrial(t, virtual, safeRaft+",bug="+c.bug, c.workload, c.faults, duration); c.want == anomaly.WatchStalled || c.want == anomaly.NoExpiry {
				_, result = nodetest.Run(t, trial) // These show only at the end, for each of many watches and leases.
			} else {
				_, result = nodetest.RunUntil(t, trial, want...)
			}
			nodetest.WantAnomaly(t, result, want...)
		})
	}
}

func TestServersServeKV(t *testing.T) {
	testtier.Nightly(t, "repeats with real servers what simulated ones show")
	t.Parallel()
	for target, needs := range map[string][]string{"zookeeper": programs["zookeeper"], "nats:sync_interval=always": {"go"}} {
		t.Run(target, func(t *testing.T) {
			nodetest.Installed(t, needs)
			t.Parallel()
			names := []string{"watch"} // which includes the operations of kv
			if target == "zookeeper" {
				names = append(names, "lease")
			}
			for _, name := range names {
				trial := newKVTrial(t, processes, target, name, "none", 2*time.Second)
				trial.Concurrency, trial.Rate, trial.Timeout = 12, 100, 5*time.Second
				_, result := nodetest.Run(t, trial)
				nodetest.WantAsClaimed(t, result)
			}
		})
	}
}

func TestEtcdServesKVInContainers(t *testing.T) {
	testtier.Nightly(t, "repeats with real servers what simulated ones show")
	t.Parallel()
	world := dockertest.Containers(t, "quay.io/coreos/etcd:v3.5.21")
	for _, name := range []string{"watch", "lease"} {
		trial := newKVTrial(t, world, "etcd", name, "stop:one,transfer,defrag", 6*time.Second)
		trial.Concurrency, trial.Rate, trial.Timeout = 12, 100, 2*time.Second
		if name == "watch" { // The image may have etcd's bugs 15220 and 20221, and those that need a compaction.
			trial.Workload = &workloads.Watch{Weights: map[history.Kind]int{kv.Get: 2, kv.Range: 1, kv.Put: 3, kv.Delete: 1, kv.Transact: 1}}
			trial.Target.Claim.Allow = []string{string(anomaly.EarlyProgress), string(anomaly.EarlyEvent)}
		}
		_, result := nodetest.Run(t, trial)
		nodetest.WantAsClaimed(t, result)
	}
}

func TestRaftServesKV(t *testing.T) {
	testtier.Full(t, "simulates many trials")
	t.Parallel()
	const outages = "partition,kill,pause"
	for _, c := range []struct{ options, workload, faults string }{
		{"", "kv", outages + ",clock"},
		{"", "watch", outages + ",clock"},
		{"", "lease", outages + ",clock"},
		{",revisions=no", "kv", outages + ",clock"},
		{",revisions=no", "watch", outages + ",clock"},
		{",revisions=no", "lease", "clock"},
		{",reads=any", "lease", outages},
		{",bug=wall-clock-expiry", "lease", outages},
	} {
		t.Run(c.workload+c.options, func(t *testing.T) {
			if c.options != "" {
				testtier.Nightly(t, "repeats a workload with other options")
			}
			t.Parallel()
			if ranPatched(t) {
				return
			}
			_, result := nodetest.Run(t, newKVTrial(t, virtual, safeRaft+c.options, c.workload, c.faults, 8*time.Second))
			nodetest.WantAsClaimed(t, result)
		})
	}
}

// BenchmarkCheckKVWithoutRevisions checks the default workload's histories of two lengths.
func BenchmarkCheckKVWithoutRevisions(b *testing.B) {
	for _, duration := range []time.Duration{30 * time.Second, 300 * time.Second} {
		trial := newTrial(b, nemesis.DefaultInterval, virtual, safeRaft+",revisions=no", "partition", &workloads.KV{})
		trial.Duration, trial.Quiet, trial.Recovery = duration, duration/30, duration/30
		b.Run(duration.String(), func(b *testing.B) {
			run, _ := nodetest.Run(b, trial)
			for b.Loop() {
				if result := checker.Check(b.Context(), run, checker.KV, checker.Options{}); result.Verdict != checker.Valid {
					b.Fatalf("%s: %s", result.Verdict, result.Reason)
				}
			}
			b.ReportMetric(float64(len(run.History.Operations)), "operations")
		})
	}
}
