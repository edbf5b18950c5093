package targets_test

import (
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// episodeTrial returns a trial in which only clients can notice that a replica has diverged.
func episodeTrial(t *testing.T, target, episodes string, nodes int, workload harness.Workload) harness.Trial {
	t.Helper()
	faults, err := nemesis.Parse(episodes, 0)
	if err != nil {
		t.Fatal(err)
	}
	trial := harness.Trial{Target: parse(t, target), World: virtual, Nodes: nodes, Nemesis: faults, Workload: workload, Rate: 300}
	trial.Target.Probe, trial.Target.ReplicatedLog = harness.Probe{}, harness.ReplicatedLog{}
	return trial
}

func cuesOf(run *history.Run, wanted cue.Cue) []history.Event {
	return xslices.Filter(run.Events, func(e history.Event) bool { return cue.Of(e) == wanted })
}

func TestEpisodesMakeEachVictimLead(t *testing.T) {
	if ranPatched(t) {
		return
	}
	const episodes = "episode:leader:pause:with=clock-back,episode:follower:kill:with=latency:moment=election:meanwhile=many:return=lead," +
		`episode:both:powerloss:moment=early,episode:all:kill,episode:writer:partition:return=lead@log:"entering leader state"`
	for _, nodes := range []int{3, 4, 5} {
		trial := episodeTrial(t, "raft", episodes, nodes, workloads.Register{})
		trial.Deletes = 25
		run, result := nodetest.Run(t, trial)
		nodetest.WantAsClaimed(t, result)
		ends := cuesOf(run, cue.End)
		if len(ends) != 5 || slices.ContainsFunc(ends, func(e history.Event) bool { return e.Reason != "" }) {
			t.Errorf("%d nodes: the episodes ended with %+v", nodes, ends)
		}
		read := xslices.Distinct(xslices.FlatMap(cuesOf(run, cue.Read), func(e history.Event) []string { return e.Nodes }))
		if unread := cuesOf(run, cue.Unread); len(read) != nodes || len(unread) > 0 {
			t.Errorf("%d nodes: read %v, and not %+v", nodes, read, unread)
		}
		if over := cuesOf(run, cue.Over); len(over) != 1 || run.PhaseBegins(history.Recovery)-over[0].Time > run.Manifest.Timeout {
			t.Errorf("%d nodes: the faults phase went on after %+v", nodes, over)
		}
	}
}

func TestAVictimWithoutSitesIsCrashedByTheTime(t *testing.T) {
	if ranPatched(t) {
		return
	}
	run, result := nodetest.Run(t, episodeTrial(t, "paxos", "episode:one:partition:meanwhile=many:return=powerloss", 3, workloads.Register{}))
	nodetest.WantAsClaimed(t, result)
	crashes := xslices.Count(run.Events, func(e history.Event) bool { return e.Type == history.Inject && e.Family == "powerloss" })
	if crashes != 5 {
		t.Errorf("got %d crashes, want 5; the episode ended with %+v", crashes, cuesOf(run, cue.End))
	}
}

func TestADivergedReplicaShowsOnlyWhenItLeads(t *testing.T) {
	if ranPatched(t) {
		return
	}
	const away = "episode:follower:partition:reset:meanwhile=many"
	_, result := nodetest.Run(t, episodeTrial(t, "raft:bug=short-snapshot", away, 3, workloads.Set{}))
	nodetest.WantAsClaimed(t, result)
	_, result = nodetest.Run(t, episodeTrial(t, "raft:bug=short-snapshot", away+":return=lead", 3, workloads.Set{}))
	nodetest.WantAnomaly(t, result, anomaly.LostCommit, anomaly.StaleRead)
}

func TestEpisodesAreReplayed(t *testing.T) {
	if ranPatched(t) {
		return
	}
	trial := episodeTrial(t, "raft:reads=any", "episode:follower:partition:return=lead", 3, workloads.Register{})
	run, result := nodetest.Run(t, trial)
	nodetest.WantAnomaly(t, result, anomaly.StaleRead)

	trial.Duration = run.Manifest.Faults
	byTime, err := trial.Replay(run.Dir + "/" + history.NemesisFile)
	if err != nil {
		t.Fatal(err)
	}
	replayed, result := nodetest.Run(t, byTime)
	nodetest.WantAnomaly(t, result, anomaly.StaleRead)
	if got, want := len(cuesOf(replayed, cue.Ask)), len(cuesOf(run, cue.Ask)); got != want || want == 0 {
		t.Errorf("the replay has %d cues for waiting reads, and the run %d", got, want)
	}
	if got, want := len(replayed.History.Operations), len(run.History.Operations); got > 2*want {
		t.Errorf("the replay has %d operations, and the run %d; want the same light load", got, want)
	}
}
