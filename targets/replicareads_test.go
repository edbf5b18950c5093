package targets_test

import (
	"context"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/diagnose/shrink"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// defaultTrial returns a trial of Raft whose timing nobody has set.
func defaultTrial(t *testing.T, faults string, nodes int) harness.Trial {
	t.Helper()
	trial := episodeTrial(t, "raft", faults, nodes, workloads.Register{})
	trial.Rate = 100
	return trial
}

// A forgetful client shows a replica that has lost a key of the first generation, long after the workers last read that.
type forgetful struct {
	workloads.RegisterClient
	damagedLeads func(context.Context) bool
}

func (c forgetful) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	if key == "k0.0" && c.damagedLeads(ctx) {
		if _, isLate, _ := c.RegisterClient.Read(ctx, "k7.0"); isLate {
			return 0, false, nil
		}
	}
	return c.RegisterClient.Read(ctx, key)
}

func withDamagedReplica(trial harness.Trial, damaged cluster.Node) harness.Trial {
	open, leader := trial.Target.Open, trial.Target.Leader
	trial.Target.Open = func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
		client, err := open(ctx, c, node)
		if err != nil {
			return nil, err
		}
		return forgetful{client.(workloads.RegisterClient), func(ctx context.Context) bool {
			leading, _ := leader(ctx, c)
			return leading == damaged
		}}, nil
	}
	return trial
}

// A deleting client stores a delete as a value that the workload never writes.
type deleting struct{ workloads.RegisterClient }

const tombstone = -1

func (c deleting) Delete(ctx context.Context, key string) error { return c.Write(ctx, key, tombstone) }

func (c deleting) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	if value, found, err = c.RegisterClient.Read(ctx, key); value == tombstone {
		return 0, false, err
	}
	return value, found, err
}

func addDeletes(trial *harness.Trial) {
	trial.Deletes = 25
	trial.Target.Lacks = []history.Kind{history.CompareAndSet} // which could report a tombstone
	open := trial.Target.Open
	trial.Target.Open = func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
		client, err := open(ctx, c, node)
		if err != nil {
			return nil, err
		}
		return deleting{client.(workloads.RegisterClient)}, nil
	}
}

func nodesOf(cues []history.Event) []string {
	return xslices.FlatMap(cues, func(e history.Event) []string { return e.Nodes })
}

// unreadIn returns the nodes that the result names as not read.
func unreadIn(result checker.Result) (nodes []string) {
	for _, caveat := range result.NotTested {
		if slices.Contains(cluster.Names(cluster.MaxNodes), caveat.Feature) {
			nodes = append(nodes, caveat.Feature)
		}
	}
	return nodes
}

// wantAFifthMore checks the time from the first cue of the reads to the recovery phase against the rest of the trial.
func wantAFifthMore(t *testing.T, run *history.Run) {
	t.Helper()
	added := run.PhaseBegins(history.Recovery) - cuesOf(run, cue.Light)[0].Time
	if rest := run.PhaseBegins(history.Done) - added; added > rest/5 {
		t.Errorf("reading the replicas took %v, and the rest of the trial %v", added, rest)
	}
}

func TestADefaultRunFindsAReplicaThatDoesNotLeadAtTheEnd(t *testing.T) {
	if ranPatched(t) {
		return
	}
	foundWithout := 0
	for _, damaged := range cluster.Names(3) {
		trial := withDamagedReplica(defaultTrial(t, "partition", 3), damaged)
		_, result := nodetest.Run(t, trial)
		nodetest.WantAnomaly(t, result, anomaly.StaleRead, anomaly.LostCommit)

		trial.Duration = harness.DefaultDuration
		if _, result = nodetest.Run(t, trial); nodetest.Shows(result) {
			foundWithout++
		}
	}
	if foundWithout > 1 {
		t.Errorf("the final reads alone found %d of the 3 damaged replicas, so the others prove nothing", foundWithout)
	}
}

// foundByPromotion returns a failed run whose damaged replica leads neither at the end of the schedule nor in the final phase.
// Which node that is depends on the run, and the damage changes the run.
func foundByPromotion(t *testing.T) (_ harness.Trial, _ *history.Run, _ checker.Result, damaged cluster.Node) {
	t.Helper()
	for seed := uint64(1); seed <= 10; seed++ {
		for _, damaged = range cluster.Names(3) {
			trial := withDamagedReplica(defaultTrial(t, "partition", 3), damaged)
			trial.Seed = seed
			run, result := nodetest.Run(t, trial)
			nodetest.WantAnomaly(t, result, anomaly.StaleRead, anomaly.LostCommit)
			if slices.Index(nodesOf(cuesOf(run, cue.Read)), damaged) == 1 {
				return trial, run, result, damaged
			}
		}
	}
	t.Fatal("the damaged replica was never read second")
	return harness.Trial{}, nil, checker.Result{}, ""
}

func TestReadsOfReplicasAreRepeated(t *testing.T) {
	if ranPatched(t) {
		return
	}
	trial, run, _, promoted := foundByPromotion(t)
	exact, err := trial.Replay(run.Dir)
	if err != nil {
		t.Fatal(err)
	}
	byTime := trial
	byTime.Duration = run.Manifest.Faults
	if byTime, err = byTime.Replay(run.Dir + "/" + history.NemesisFile); err != nil {
		t.Fatal(err)
	}
	otherSeed := byTime
	otherSeed.Seed++
	byWaits := trial
	byWaits.Waits = append(waitsOf(run), history.Wait{Length: 5 * time.Second})
	for i, again := range []harness.Trial{exact, byTime, otherSeed, byWaits} {
		replayed, result := nodetest.Run(t, again)
		if !nodetest.Shows(result, anomaly.StaleRead, anomaly.LostCommit) {
			t.Errorf("repetition %d is %s", i, result.Judgement())
		}
		if read := nodesOf(cuesOf(replayed, cue.Read)); !slices.Contains(read, promoted) {
			t.Errorf("repetition %d read %v, want %s among them", i, read, promoted)
		}
	}
}

func TestAFindingOfThoseReadsIsReduced(t *testing.T) {
	if ranPatched(t) {
		return
	}
	// The faults are chosen below by their victims, so the run must repeat. The first trial of a process differs from
	// later ones with the same seed, because it fills caches.
	nodetest.Run(t, defaultTrial(t, "partition", 3))
	trial, run, result, damaged := foundByPromotion(t)
	fails := func(ctx context.Context, trial harness.Trial) bool {
		trial.Dir = filepath.Join(t.TempDir(), "run")
		_, result, err := harness.Run(ctx, trial)
		return err == nil && nodetest.Shows(result, anomaly.StaleRead, anomaly.LostCommit)
	}

	// The search for the cause leaves out faults by their numbers. One must show a failover, and one must hit the replica.
	faults := xslices.Filter(run.Events, func(e history.Event) bool { return e.Type == history.Inject })
	needed := xslices.FilterMap(faults, func(e history.Event) (int, bool) { return e.Fault, e.Time > cuesOf(run, cue.Light)[0].Time })
	needed = append(needed,
		xslices.Find(faults, func(e history.Event) bool { return e.Shape == "leader" }).Fault,
		xslices.Find(faults, func(e history.Event) bool { return e.Shape != "leader" && slices.Contains(e.Nodes, damaged) }).Fault,
	)
	session := inspect.NewSession(&inspect.Plan{Only: inspect.Selection{Faults: needed}})
	inspected := trial
	caller.Of(&inspected).Inspection = session
	if !fails(t.Context(), inspected) {
		t.Errorf("the violation did not recur with the faults %v", needed)
	}

	search := shrink.Search{Tries: 1, Enough: 1, Seeds: 2, Parallel: 1, Better: func(*history.Run) {}}
	search.Violates = func(ctx context.Context, candidate *history.Run) bool {
		dir := t.TempDir()
		if err := runfiles.WriteRun(dir, candidate); err != nil {
			t.Error(err)
		}
		replay, err := trial.Replay(dir)
		return err == nil && fails(ctx, replay)
	}
	if smallest := search.Run(t.Context(), run, result.Violations); smallest == nil || len(smallest.History.Operations) > 10 {
		t.Error("the run was not shrunk to a few operations")
	}
}

func waitsOf(run *history.Run) []history.Wait {
	return xslices.FilterMap(run.Events, func(e history.Event) (history.Wait, bool) {
		return history.Wait{Fault: e.Fault, Heal: e.Mode == string(history.Heal), Length: e.Took}, e.Type == history.Waited && e.Took > 0
	})
}

func TestACorrectSystemPassesTheReadsOfItsReplicas(t *testing.T) {
	if ranPatched(t) {
		return
	}
	for _, c := range []struct {
		name   string
		change func(*harness.Trial)
	}{
		{"with deletes", addDeletes},
		{"with a probe", func(trial *harness.Trial) { trial.Target = parse(t, "raft") }},
		{"of a set", func(trial *harness.Trial) { trial.Workload = workloads.Set{} }},
		{"with clients that seek the leader", func(trial *harness.Trial) { trial.Target.LeaderOnly = true }},
	} {
		trial := defaultTrial(t, "partition,kill,pause", 5)
		c.change(&trial)
		run, result := nodetest.Run(t, trial)
		nodetest.WantAsClaimed(t, result)
		if read := xslices.Distinct(nodesOf(cuesOf(run, cue.Read))); len(read) != 5 || len(unreadIn(result)) > 0 {
			t.Fatalf("%s: read %v, and not %v", c.name, read, unreadIn(result))
		}
		wantAFifthMore(t, run)
		if deleted := len(cuesOf(run, cue.Delete)) > 0; deleted != (trial.Deletes > 0) {
			t.Errorf("%s: deletes during outages: %t", c.name, deleted)
		}
		if stored, err := history.ReadManifest(run.Dir); err != nil || stored.Version != fileversion.Trial {
			t.Errorf("%s: stored with version %d (%v)", c.name, stored.Version, err)
		}
	}
}

func TestReplicasThatDoNotFitIntoAFifthAreNamed(t *testing.T) {
	if ranPatched(t) {
		return
	}
	// A slow query makes each promotion take seconds.
	trial := defaultTrial(t, "partition,kill,pause", 7)
	leader := trial.Target.Leader
	trial.Target.Leader = func(ctx context.Context, c cluster.Cluster) (cluster.Node, error) {
		time.Sleep(400 * time.Millisecond)
		return leader(ctx, c)
	}
	trial.Timeouts.Leader = time.Second
	run, result := nodetest.Run(t, trial)
	nodetest.WantAsClaimed(t, result)
	wantAFifthMore(t, run)
	read, unread := nodesOf(cuesOf(run, cue.Read)), unreadIn(result)
	if len(read) < 2 || len(unread) == 0 {
		t.Errorf("read %v, and not %v; want some of each", read, unread)
	}
	if all := xslices.Distinct(slices.Concat(read, unread)); len(all) != 7 {
		t.Errorf("only %v were read or named", all)
	}
}

func TestWhichTrialsLeaveTheirReplicasUnread(t *testing.T) {
	if ranPatched(t) {
		return
	}
	claiming := func(guarantees ...string) func(*harness.Trial) {
		return func(trial *harness.Trial) { trial.Target.Claim.Guarantees = guarantees }
	}
	under := func(faults string, interval time.Duration) func(*harness.Trial) {
		schedule, err := nemesis.Parse(faults, interval)
		if err != nil {
			t.Fatal(err)
		}
		return func(trial *harness.Trial) { trial.Nemesis = schedule }
	}
	for _, c := range []struct {
		name   string
		change func(*harness.Trial)
	}{
		{"a duration", func(trial *harness.Trial) { trial.Duration = 25 * time.Second }},
		{"a number of operations", func(trial *harness.Trial) { trial.Operations = 1_000_000 }},
		{"waits", func(trial *harness.Trial) { trial.Waits = []history.Wait{{Fault: 1, Heal: true, Length: time.Second}} }},
		{"an interval", under("partition", nemesis.DefaultInterval)},
		{"a length of faults", under("partition,kill:for=1s", 0)},
		{"no partitions", under("kill,pause", 0)},
		{"one shape", under("partition:leader", 0)},
		{"one mode", under("partition:silent", 0)},
		{"a custom nemesis", func(trial *harness.Trial) { trial.Nemesis = struct{ nemesis.Schedule }{nemesis.Partitions()} }},
		{"no failover", func(trial *harness.Trial) { trial.Target.NoFailover = true }},
		{"stale reads", claiming("sequential")},
		{"a bound on loss", claiming("loses at most 1s")},
		{"a bound on outages", claiming("linearizable", "unavailable for at most 10s")},
	} {
		trial := defaultTrial(t, "partition", 3)
		trial.Rate = 30
		c.change(&trial)
		run, result := nodetest.Run(t, trial)
		if cues := xslices.Filter(run.Events, func(e history.Event) bool { return cue.Of(e) != "" }); len(cues) > 0 {
			t.Errorf("%s: got the cues %+v", c.name, cues)
		}
		if unread := unreadIn(result); len(unread) > 0 {
			t.Errorf("%s: the result names %v", c.name, unread)
		}
	}
}

func TestReadsWaitAtALeaderWhoseClockHidesItsPause(t *testing.T) {
	if ranPatched(t) {
		return
	}
	run, result := nodetest.Run(t, defaultTrial(t, "pause,clock", 3))
	nodetest.WantAsClaimed(t, result)
	asks := cuesOf(run, cue.Ask)
	if len(asks) < 4 || len(asks)%2 != 0 {
		t.Fatalf("got the cues %+v, want two for each of several pauses", asks)
	}
	for pair := range slices.Chunk(asks, 2) {
		victim := pair[1].Nodes[0]
		waited := func(o history.Operation) bool {
			atCue := o.Invoke >= pair[1].Time && o.Invoke < pair[1].Time+time.Millisecond
			return atCue && o.Node == victim && o.Complete-o.Invoke > 50*time.Millisecond
		}
		if !slices.ContainsFunc(run.History.Operations, waited) {
			t.Errorf("no read waited at %s from %v on", victim, pair[1].Time)
		}
	}
}
