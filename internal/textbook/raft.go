package textbook

import (
	"regexp"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

const (
	raftPaper  = "Ongaro & Ousterhout, “In Search of an Understandable Consensus Algorithm”, 2014, "
	raftThesis = "Ongaro, “Consensus: Bridging Theory and Practice”, 2014, "
)

var (
	twoThenThreeDown = nemesis.Script{step(nemesis.Kills("n4,n5"), 0, 5*second), step(nemesis.Kills("n3"), 3*second, 2*second)}
	// leaderCutOff is so short, and the load so low, that the log is not compacted beyond what
	// the old leader has.
	leaderCutOff  = nemesis.Script{step(nemesis.Partitions("leader:silent"), 0, 1500*time.Millisecond)}
	leadersKilled = nemesis.Script{
		step(nemesis.Kills("leader"), 0, 1500*time.Millisecond),
		step(nemesis.Kills("leader"), 2500*time.Millisecond, 1500*time.Millisecond),
		step(nemesis.Kills("leader"), 5*second, 1500*time.Millisecond),
	}
)

var raftClaims = []Claim{
	{
		Name: "raft-majority", Source: raftPaper + "§5.3",
		Sentences: []Sentence{
			{Text: "With two of five nodes down, writes are still acknowledged.", Seen: goesOn(1)},
			{Text: "With three of five nodes down, no write is acknowledged.", Never: true, Seen: goesOn(2)},
			{Text: "The leader waits for every follower before it acknowledges a write.", Never: true, False: true, Seen: goesOn(1)},
		},
		Setups: []Setup{{Target: "raft", Faults: twoThenThreeDown}, {Target: "etcd", Faults: twoThenThreeDown}},
	},
	{
		Name: "raft-leader-loss", Source: raftPaper + "§5.4",
		Sentences: []Sentence{{Text: "Acknowledged writes survive the loss of any leader.", Never: true, Seen: loses}},
		Setups: []Setup{
			{Target: "raft", Workload: set, Faults: leadersKilled, Duration: 7 * second},
			{Target: "etcd", Workload: set, Faults: leadersKilled, Duration: 7 * second},
		},
	},
	{
		Name: "raft-cut-off-leader", Source: raftPaper + "§5.3, figure 7",
		Sentences: []Sentence{
			{Text: "A leader that is partitioned from the majority cannot commit.", Never: true, Seen: cutOffAcknowledges},
			{Text: "When the partition heals, the old leader's uncommitted entries are overwritten.", Seen: tailTruncated},
		},
		Setups: []Setup{
			// At this rate no log is compacted meanwhile: a snapshot would take the tail's place unseen.
			{Target: "raft", Workload: writes, Faults: leaderCutOff, Rate: 30, Duration: 3 * second, Repeat: 2},
			{Target: "etcd", Workload: writes, Faults: leaderCutOff, Rate: 60, Duration: 3 * second},
		},
	},
	{
		Name: "raft-log-matching", Source: raftPaper + "figure 3",
		Sentences: []Sentence{
			{Text: "If two logs contain an entry with the same index and term, they are identical up to that entry.", Never: true, Seen: breaks(anomaly.LogMatching)},
			{Text: "No two nodes apply different entries at the same index.", Never: true, Seen: breaks(anomaly.StateMachineSafety)},
		},
		Setups: []Setup{
			{Target: "raft", Faults: everything, Duration: 10 * second},
			{Target: "etcd", Faults: everything, Duration: 10 * second},
		},
	},
	{
		Name: "raft-shorter-log", Source: raftPaper + "§5.4.1",
		Sentences: []Sentence{
			{Text: "A candidate whose log lacks a committed entry is never elected.", Never: true, Seen: breaks(anomaly.LeaderCompleteness)},
			{Text: "The node with the longest log always wins the election.", Never: true, False: true, Seen: shorterLeads},
		},
		Setups: []Setup{{Target: "raft", Workload: writes, Faults: leaderCutOff, Rate: 60, Duration: 3 * second, Repeat: 2}},
	},
	{
		Name: "raft-follower-retry", Source: raftPaper + "§5.5",
		Sentences: []Sentence{{Text: "A restarted follower receives every write that it missed.", Never: true, Seen: staysBehind}},
		Setups: []Setup{
			{Target: "raft:reads=any", Workload: readSets, Faults: nemesis.Script{step(nemesis.Kills("follower"), 0, 2*second)}, Duration: 4 * second},
			{Target: "etcd:reads=serializable", Workload: readSets, Faults: nemesis.Script{step(nemesis.Kills("follower"), 0, 2*second)}, Duration: 4 * second},
		},
	},
	{
		Name: "raft-compaction", Source: raftPaper + "§7",
		Sentences: []Sentence{{Text: "A follower that needs entries which the leader has compacted receives a snapshot.", Seen: snapshotInstalled}},
		Setups: []Setup{
			{Target: "raft", Workload: writes, Faults: nemesis.Script{step(nemesis.Kills("follower"), 0, 4*second)}, Rate: 400},
			{Target: "raft-redis", Workload: writes, Faults: nemesis.Script{step(nemesis.Kills("follower"), 0, 4*second)}, Rate: 400},
		},
	},
	{
		Name: "raft-clock", Source: raftPaper + "§5.6; " + raftThesis + "§6.4.1",
		Sentences: []Sentence{
			{Text: "Raft stays linearizable under clock faults.", Never: true, Seen: only("raft", wrongClocks)},
			{Text: "With lease reads, a leader whose clock jumps back can serve stale reads.", Seen: only("raft:reads=lease", wrongClocks)},
		},
		Setups: []Setup{
			{Target: "raft", Faults: clockJumpsBack, Duration: 8 * second},
			{Target: "raft:reads=lease", Faults: clockJumpsBack, Duration: 8 * second},
		},
	},
}

// everything is most of what can happen to processes, often.
var everything = nemesis.Combine(nemesis.Schedule{Interval: second}, nemesis.Partitions(), nemesis.Kills(), nemesis.Pauses())

// clockJumpsBack has the leader's clock say, twice, that its lease goes on, and cuts it off.
var clockJumpsBack = nemesis.Script{
	back(0), step(nemesis.Partitions("leader:silent"), 200*time.Millisecond, 2500*time.Millisecond),
	back(4 * second), step(nemesis.Partitions("leader:silent"), 4200*time.Millisecond, 2500*time.Millisecond),
}

func back(at time.Duration) nemesis.Step {
	return nemesis.Step{Fault: nemesis.Clocks("leader:jump"), At: at, For: 3 * second, Effect: nemesis.Effect{Clock: cluster.Clock{Offset: -time.Minute}}}
}

func wrongClocks(t *Trial) Evidence {
	jump, _ := t.fault(1)
	cut, _ := t.fault(2)
	if jump.Type == "" || cut.Type == "" || jump.Leader != cut.Leader {
		return misses("the clock fault and the partition did not hit the same leader")
	}
	return t.finds(t.StaleReads.Certain > 0, "%d stale reads", t.StaleReads.Certain)
}

// cutOffAcknowledges is of clients of the node that led when it was cut off.
func cutOffAcknowledges(t *Trial) Evidence {
	cut, during := t.fault(1)
	if cut.Leader == "" {
		return misses("no leader was partitioned")
	}
	acknowledged, invoked := t.acknowledged(during, cut.Leader)
	if invoked == 0 {
		return misses("no writes were sent to the partitioned leader")
	}
	return shows(acknowledged > 0, "%d of %d writes acknowledged by the leader during a %v partition", acknowledged, invoked, during)
}

func tailTruncated(t *Trial) Evidence {
	if t.Logs == nil {
		return misses("the nodes' own logs cannot be read")
	}
	return shows(t.Logs.Truncated > 0, "%s, removing up to %d entries", counted(t.Logs.Truncated, "log truncation"), t.Logs.Deepest)
}

// shorterLeads looks for the next leader, and whether the one that was cut off had a longer
// log, of its own term.
func shorterLeads(t *Trial) Evidence {
	cut, _ := t.fault(1)
	var led, last, next history.Step
	for _, s := range t.Steps[cut.Leader] {
		if s.Type == history.Truncated {
			break // it is back
		}
		if s.Type == history.Led {
			led = s
		}
		if s.Type == history.Appended && s.Term == led.Term {
			last = s
		}
	}
	for _, steps := range t.Steps {
		for _, s := range steps {
			if s.Type == history.Led && s.Term > led.Term && (next.Term == 0 || s.Term < next.Term) {
				next = s
			}
		}
	}
	if last.Term == 0 || next.Term == 0 {
		return misses("no leader was partitioned, or no new leader was elected")
	}
	return shows(next.Index < last.Index, "the new leader had %d log entries and the partitioned leader had %d", next.Index, last.Index)
}

// readSets is of a set that is read often.
func readSets() harness.Workload { return workloads.Set{ReadPercent: 25} }

// staysBehind looks for the first read through the node that was down that has all that was
// acknowledged meanwhile.
func staysBehind(t *Trial) Evidence {
	killed, down := t.fault(1)
	if killed.Type == "" {
		return misses("no follower was killed")
	}
	missed := map[int64]bool{}
	for o := range t.updates {
		if o.Outcome == history.OK && o.Invoke > down.from && o.Complete < down.to {
			missed[o.Input.At(0)] = true
		}
	}
	if len(missed) == 0 {
		return misses("the follower missed no writes")
	}
	reads := 0
	for _, o := range t.History.Operations {
		if o.Kind != history.ReadAll || o.Outcome != history.OK || o.Node != killed.Nodes[0] || o.Invoke < down.to {
			continue
		}
		reads++
		found := xslices.Count(o.Output.Ints(), func(element int64) bool { return missed[element] })
		if found == len(missed) {
			return shows(false, "%s caught up on all %d missed writes within %.0f ms of restarting", killed.Nodes[0], found, 1e3*(o.Complete-down.to).Seconds())
		}
	}
	if reads == 0 {
		return misses("%s served no reads after restarting", killed.Nodes[0])
	}
	return shows(true, "%s never caught up on all %d missed writes", killed.Nodes[0], len(missed))
}

var installed = regexp.MustCompile(`[Ii]nstalled remote snapshot`)

func snapshotInstalled(t *Trial) Evidence {
	killed, down := t.fault(1)
	if killed.Type == "" {
		return misses("no follower was killed")
	}
	missed, _ := t.acknowledged(down, "")
	lines := t.lines(killed.Nodes[0], installed)
	return shows(len(lines) > 0, "%s missed %d writes and installed %s", killed.Nodes[0], missed, counted(len(lines), "snapshot"))
}
