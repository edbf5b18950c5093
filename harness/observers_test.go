package harness_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/examine"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

// scriptStart is in the faults phase, and not at the start of a generation of keys or of an interval. A script's
// clock also counts the ten reads that look for a connection limit before the load.
const scriptStart = 3137*time.Millisecond + 10*latency

// A measuredTrial is one combination for which the figures must be right.
type measuredTrial struct {
	workload string
	rate     float64
	length   time.Duration
}

// forEachMeasuredTrial calls test in parallel subtests. The long trials, and most workloads, are left to the nightly tier.
func forEachMeasuredTrial(t *testing.T, test func(*testing.T, measuredTrial)) {
	trials := []measuredTrial{
		{"register", 0, 300 * time.Millisecond}, {"register", 0, 9 * time.Second}, {"register", 30, 40 * time.Second},
		{"set", 0, time.Second}, {"counter", 0, time.Second}, {"log", 0, time.Second}, {"monotonic", 0, time.Second},
	}
	if testtier.NightlyEnabled() {
		trials = nil
		for _, workload := range []string{"register", "set", "counter", "log", "monotonic"} {
			for _, length := range []time.Duration{300 * time.Millisecond, 2500 * time.Millisecond, 7 * time.Second, 30 * time.Second, 120 * time.Second} {
				trials = append(trials, measuredTrial{workload, 0, length}, measuredTrial{workload, 30, length})
			}
		}
	}
	for _, m := range trials {
		t.Run(fmt.Sprintf("%s/rate=%g/%v", m.workload, m.rate, m.length), func(t *testing.T) {
			if m.length > time.Second {
				testtier.Full(t, "simulates long trials")
			}
			t.Parallel()
			test(t, m)
		})
	}
}

func (m measuredTrial) run(t *testing.T, one trouble) (*history.Run, checker.Result) {
	workload, err := workloads.ByName(m.workload)
	if err != nil {
		t.Fatal(err)
	}
	one.from, one.length = scriptStart, m.length
	store := scriptedStore{script: []trouble{one}}
	return store.run(t, workload, func(trial *harness.Trial) { trial.Rate = m.rate })
}

// expect requires a figure to be within 5 % of the truth, or so many intervals between observations.
func (m measuredTrial) expect(t *testing.T, what string, got time.Duration, intervals int) {
	t.Helper()
	if tolerance := max(m.length/20, time.Duration(intervals)*service.Interval(m.rate, 3)); (got - m.length).Abs() > tolerance {
		t.Errorf("%s: got %v, want %v ± %v", what, got, m.length, tolerance)
	}
}

// intervals returns the tolerance of a figure. Only the workload shows when the trouble of a shard begins, and at a low
// rate it uses the shard's keys less often than observers use the heartbeat.
func (m measuredTrial) intervals(shard int) int {
	if shard > 0 && m.rate > 0 {
		return 2
	}
	return 1
}

func (m measuredTrial) shards() []int {
	if m.workload == "register" {
		return []int{0, shardOf("k1.0")} // a shard can be measured only while one of its keys is in use
	}
	return []int{0}
}

func TestLagIsMeasured(t *testing.T) {
	testtier.Full(t, "simulates trials")
	forEachMeasuredTrial(t, func(t *testing.T, m measuredTrial) {
		for _, kind := range []troubleKind{stalls, delays} {
			for _, shard := range m.shards() {
				_, result := m.run(t, trouble{node: "n2", shard: shard, kind: kind})
				lag := result.Statistics.Lag
				intervals := m.intervals(shard)
				if m.workload == "monotonic" { // Only the heartbeat lives long, and both its updates and its reads are an interval apart.
					intervals = 2
				}
				m.expect(t, fmt.Sprintf("n2 %s shard %d", kind, shard), lag["n2"], intervals)
				if lag["n1"]+lag["n3"] > 0 || result.Statistics.Outage.Length > 0 {
					t.Errorf("got the lags %v and the outage %+v, want only a lag of n2", lag, result.Statistics.Outage)
				}
			}
		}
	})
}

func TestOutagesAreMeasured(t *testing.T) {
	testtier.Full(t, "simulates trials")
	forEachMeasuredTrial(t, func(t *testing.T, m measuredTrial) {
		for _, kind := range []troubleKind{refuses, drops, queues} {
			for _, shard := range m.shards() {
				if shard > 0 && kind != refuses && m.length < time.Second { // The key must time out at every node.
					continue
				}
				_, result := m.run(t, trouble{shard: shard, kind: kind, only: "updates"})
				outage := result.Statistics.Outage
				m.expect(t, fmt.Sprintf("shard %d %s updates", shard, kind), outage.Length, m.intervals(shard))
				if outage.Length > 0 && !strings.Contains(outage.What, "updates") {
					t.Errorf("shard %d %s updates, but %s", shard, kind, outage.What)
				}
			}
			recorded, result := m.run(t, trouble{node: "n2", kind: kind})
			record := service.Of(recorded)
			for _, class := range opclass.Classes {
				m.expect(t, fmt.Sprintf("n2 %s %s", kind, class), record.Timeline(class, []string{"n2"}, record.Load()).Longest().Length(), 1)
			}
			if result.Statistics.Outage.Length > 0 {
				t.Errorf("n2 %s requests, which is no outage of the cluster, but got %+v", kind, result.Statistics.Outage)
			}
		}
	})
}

func TestObserversCountAgainstTheRateAndTheClients(t *testing.T) {
	store := scriptedStore{script: []trouble{{from: 12 * time.Second, length: 5 * time.Second, kind: drops}}}
	recorded, _ := store.run(t, workloads.Register{}, func(trial *harness.Trial) { trial.Rate = 200 })
	all, observed := 0, 0
	for o := range recorded.History.Each() {
		if o.Invoke < 10*time.Second {
			all++
			observed += o.Process % 24 / 12
		}
	}
	if all < 1850 || all > 2100 || observed < 290 || observed > 310 {
		t.Errorf("got %d operations in 10 s, of which %d were observations; want about 2,000 and 300", all, observed)
	}
	// A client that has timed out is closed while its successor is opened.
	if recorded.Manifest.Concurrency != 24 || store.atMost > 2*24 {
		t.Errorf("%d clients were open at once for %d workers, want 24 workers", store.atMost, recorded.Manifest.Concurrency)
	}
}

type embeddedRegister struct{ workloads.Register }

func TestAUsersWorkloadIsNotObserved(t *testing.T) {
	store := scriptedStore{script: []trouble{{from: scriptStart, length: 3 * time.Second, kind: drops, only: "updates"}}}
	recorded, result := store.run(t, embeddedRegister{}, func(trial *harness.Trial) { trial.Timeout = 2 * time.Second })
	if recorded.Manifest.Concurrency != 12 || result.Statistics.Unmeasured < 2*time.Second {
		t.Errorf("got %d clients and %v unmeasured, want 12 whose blocked updates hide whether reads work", recorded.Manifest.Concurrency, result.Statistics.Unmeasured)
	}
	if outage := result.Statistics.Outage; !strings.Contains(outage.What, "updates") {
		t.Errorf("got %+v, want an outage of updates", outage)
	}
}

func TestAReplicaThatStandsStillBreaksALongStalenessBound(t *testing.T) {
	for length, want := range map[time.Duration]checker.Conformance{14 * time.Second: checker.AsClaimed, 16 * time.Second: checker.NotAsClaimed} {
		store := scriptedStore{script: []trouble{{from: scriptStart, length: length, node: "n2", kind: stalls}}}
		recorded, result := store.run(t, workloads.Register{}, func(trial *harness.Trial) {
			trial.Rate, trial.Target.Claim.Guarantees = 100, []string{"stale by at most 15s"}
		})
		expectOutcome(t, recorded, result, want, "")
	}
}

func TestUpdatesGoToThePrimary(t *testing.T) {
	store := scriptedStore{primary: "n2", script: []trouble{{node: "n3", kind: delays, length: 50 * time.Millisecond}}}
	recorded, result := store.run(t, workloads.Register{}, func(trial *harness.Trial) {
		trial.Duration, trial.Target.Claim = 5*time.Second, history.Claim{Guarantees: []string{"converges"}, Forbid: []string{"lost commit"}}
	})
	expectOutcome(t, recorded, result, checker.AsClaimed, "longest outage none")
	s := result.Statistics
	if writes := s.Kinds[history.Write]; writes.Availability() < 0.85 || writes.OK < s.Operations/4 {
		t.Errorf("%d of %d writes succeeded among %d operations, want nearly all", writes.OK, writes.Operations, s.Operations)
	}
	for _, node := range recorded.Nodes() {
		if !slices.ContainsFunc(recorded.History.Operations, func(o history.Operation) bool { return o.Node == node && o.Kind == history.Read }) {
			t.Errorf("%s got no reads", node)
		}
	}
}

func TestExaminationSendsUpdatesToThePrimary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &store{}
		replyWith(s, func(node cluster.Node, read bool, _ time.Duration) error {
			if !read && node != "n1" {
				return errRejected
			}
			return nil
		})
		found, err := examine.Target(t.Context(), harness.Trial{Target: s.target(), Nodes: 3, Seed: 1, Dir: t.TempDir()}, []harness.Sampler{workloads.Register{}})
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range found.Looks[0].Operations {
			if o.Outcome != history.OK || o.Kind != history.Read && o.Server() != "n1" {
				t.Errorf("got %+v, want every operation to succeed, and updates at n1", o)
			}
		}
	})
}
