package textbook

import (
	"context"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/nemesis"
)

const (
	zabPaper = "Junqueira, Reed & Serafini, “Zab: High-performance broadcast for primary-backup systems”, 2011"
	zooGuide = "ZooKeeper Administrator's Guide, “Clustered (Multi-Server) Setup”"
	zooInner = "ZooKeeper Internals, "
)

// followerCutOff, again and again.
var followerCutOff = nemesis.Script{
	step(nemesis.Partitions("follower:silent"), 0, 1500*time.Millisecond),
	step(nemesis.Partitions("follower:silent"), 2500*time.Millisecond, 1500*time.Millisecond),
}

// lossesOf kills those that an ensemble can do without, and then one more. The first ones
// do not lead, since of servers that know the same the greatest id is elected.
func lossesOf(few, oneMore string) nemesis.Script {
	return nemesis.Script{step(nemesis.Kills(few), 0, 7*second), step(nemesis.Kills(oneMore), 4*second, 3*second)}
}

// unheardLeader dies with proposals in its log that are lost on the way to the others. The delay ends before the election, in
// which it would let a follower reach the new leader's proxy before that leader listens.
var unheardLeader = nemesis.Script{
	step(nemesis.Kills("leader"), second+time.Millisecond, 5*second),
	step(nemesis.Partitions("leader:reset"), second, second),
	{
		Fault:  nemesis.Latency("all"),
		For:    second + 20*time.Millisecond,
		Effect: nemesis.Effect{Condition: cluster.Condition{Delay: 40 * time.Millisecond}},
	},
}

var zabClaims = []Claim{
	{
		Name: "zab-read-own-write", Source: zooInner + "“Consistency Guarantees”",
		Sentences: []Sentence{
			{Text: "A read from another server can miss a write that has already been acknowledged.", Seen: only("zookeeper:reads=plain", readsStale)},
			{Text: "A read that follows a sync on the same server is never stale.", Never: true, Seen: only("zookeeper", readsStale)},
		},
		Setups: []Setup{
			{Target: "zookeeper:reads=plain", Faults: followerCutOff, Nodes: 3},
			{Target: "zookeeper", Faults: followerCutOff, Nodes: 3},
		},
	},
	{
		Name: "zab-even", Source: zooGuide,
		Sentences: []Sentence{
			{Text: "Ensembles of three or four servers tolerate one failure, and an ensemble of five tolerates two.", Seen: goesOn(1)},
			{Text: "With one more failure, the ensemble stops acknowledging writes.", Never: true, Seen: goesOn(2)},
			{Text: "Adding a fourth server lets an ensemble tolerate a second failure.", Never: true, False: true, Seen: ofSize(4, stops(2))},
		},
		Setups: []Setup{
			{Target: "zookeeper", Workload: writes, Nodes: 3, Faults: lossesOf("n1", "n2"), Duration: 7 * second},
			{Target: "zookeeper", Workload: writes, Nodes: 4, Faults: lossesOf("n1", "n2"), Duration: 7 * second},
			{Target: "zookeeper", Workload: writes, Nodes: 5, Faults: lossesOf("n1,n2", "n3"), Duration: 7 * second},
		},
	},
	{
		Name: "zab-first-election", Source: zooInner + "“Leader Activation”; the FastLeaderElection class",
		Sentences: []Sentence{{
			Text:  "When five empty servers start one at a time, the third becomes the leader.",
			Never: true, Seen: thirdDoesNotLead,
		}},
		Setups: []Setup{{Target: "zookeeper", Change: oneByOne, Duration: second}},
	},
	{
		Name: "zab-zxid", Source: zooInner + "“Leader Activation”; the FastLeaderElection class",
		Sentences: []Sentence{
			{Text: "After a full restart, a server that is missing transactions is not elected, even if it has the highest ID.", Never: true, Seen: ofSize(3, whoLacksLeads)},
			{Text: "Among servers with the same transactions, the one with the highest ID is elected.", Never: true, Seen: ofSize(4, lesserIDLeads)},
		},
		Setups: []Setup{
			{Target: "zookeeper", Workload: writes, Nodes: 3, Duration: 7 * second, Faults: nemesis.Script{
				step(nemesis.Kills("n3"), 0, 6*second), step(nemesis.Kills("n1,n2"), 5*second, second),
			}},
			{Target: "zookeeper", Workload: writes, Nodes: 4, Faults: nemesis.Script{
				step(nemesis.Partitions("clients-all:silent"), 0, 5*second), // nobody writes
				step(nemesis.Kills("leader"), second, 4*second),
			}},
		},
	},
	{
		Name: "zab-diff", Source: zabPaper + "; ZooKeeper's LearnerHandler class",
		Sentences: []Sentence{{Text: "A follower that is slightly behind receives only the missing transactions (DIFF).", Seen: syncedBy("diff")}},
		Setups: []Setup{{Target: "zookeeper", Workload: set, Nodes: 3, Rate: 60, Duration: 6 * second,
			Faults: nemesis.Script{step(nemesis.Kills("follower"), 0, 2*second)}}},
	},
	{
		Name: "zab-snap", Source: "Descriptions of older ZooKeeper releases; the LearnerHandler class",
		Sentences: []Sentence{{
			Text:  "A follower that is missing more than the 500 transactions cached by the leader always receives a snapshot.",
			Never: true, False: true, Seen: syncedFromDisk,
		}},
		Setups: []Setup{{Target: "zookeeper", Workload: set, Nodes: 3, Rate: 600, Duration: 8 * second,
			Faults: nemesis.Script{step(nemesis.Kills("follower"), 0, 5*second)}}},
	},
	{
		Name: "zab-trunc", Source: "ZooKeeper's LearnerHandler class",
		Sentences: []Sentence{
			{Text: "A deposed leader with a transaction that no other server has must truncate its log (TRUNC).", Seen: only("zookeeper:session=30s", deposed("truncation"))},
			{Text: "If the new leader has already committed a transaction, the deposed leader receives a snapshot instead.", Seen: only("zookeeper", deposed("snapshot"))},
		},
		Setups: []Setup{
			{Target: "zookeeper:session=30s", Workload: set, Nodes: 3, Duration: 14 * second, Repeat: 2, Faults: append(slices.Clip(unheardLeader),
				step(nemesis.Partitions("clients-all:silent"), second, 13*second))}, // nobody writes any more
			{Target: "zookeeper", Workload: set, Nodes: 3, Duration: 8 * second, Faults: unheardLeader, Repeat: 2},
		},
	},
	{
		Name: "zab-proposed", Source: zabPaper,
		Sentences: []Sentence{
			{Text: "A write that is in flight when the leader crashes can take effect.", Seen: underWay(true)},
			{Text: "Such a write can also be lost.", Seen: underWay(false)},
		},
		Setups: []Setup{{Target: "zookeeper", Workload: set, Nodes: 3, Rate: 300, Duration: 8 * second, Faults: nemesis.Script{
			{Fault: nemesis.Latency("all"), Effect: nemesis.Effect{Condition: cluster.Condition{Delay: 50 * time.Millisecond}}},
			step(nemesis.Kills("leader"), second, 2*second), step(nemesis.Kills("leader"), 5*second, 2*second),
		}}},
	},
}

func readsStale(t *Trial) Evidence {
	if cut, _ := t.fault(1); cut.Type == "" {
		return misses("no follower was partitioned")
	}
	return t.finds(t.StaleReads.Certain > 0, "%d of %d reads were stale", t.StaleReads.Certain, t.Statistics.Reads)
}

// ofSize limits seen to the trials with that number of nodes.
func ofSize(nodes int, seen func(*Trial) Evidence) func(*Trial) Evidence {
	return onlyIf(func(t *Trial) bool { return len(t.Manifest.Nodes) == nodes }, seen)
}

// oneByOne has each server started when the one before it listens; and the fourth when
// the first three have a leader.
func oneByOne(target *harness.Target) {
	for _, node := range cluster.Names(5) {
		role := harness.Role{Name: "server-" + node, Count: func(int) int { return 1 }}
		role.Ready = func(ctx context.Context, c cluster.Cluster) error {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", c.Address(node))
			if err != nil {
				return err
			}
			return conn.Close()
		}
		if node == "n3" {
			role.Ready = func(ctx context.Context, c cluster.Cluster) error { _, err := target.Leader(ctx, c); return err }
		}
		target.Roles = append(target.Roles, role)
	}
}

// An election is what a server has logged that won one.
type election struct {
	at, node string
	life     int // of the server
}

var hasQuorum = regexp.MustCompile(`^(\S+ \S+) INFO Leader: Have quorum of supporters`)

// elections returns them in their order.
func (t *Trial) elections() (all []election) {
	for _, node := range t.Manifest.Nodes {
		for _, line := range t.lines(node, hasQuorum) {
			all = append(all, election{hasQuorum.FindStringSubmatch(line.text)[1], node, line.life})
		}
	}
	slices.SortFunc(all, func(a, b election) int { return strings.Compare(a.at, b.at) })
	return all
}

func thirdDoesNotLead(t *Trial) Evidence {
	all := t.elections()
	if len(all) == 0 {
		return misses("no server logged an election win")
	}
	return shows(all[0].node != "n3", "%s was elected first", all[0].node)
}

// whoLacksLeads is of the trial in which n3 was killed first, and started with the others.
func whoLacksLeads(t *Trial) Evidence {
	first, away := t.fault(1)
	others, down := t.fault(2)
	missed, _ := t.acknowledged(span{away.from, down.from}, "")
	all := t.elections()
	i := slices.IndexFunc(all, func(e election) bool { return e.life == 2 })
	if first.Type == "" || len(others.Nodes) != 2 || missed == 0 || i < 0 {
		return misses("not every server was killed, n3 missed no writes, or no leader was elected afterwards")
	}
	return shows(all[i].node == "n3", "n3 was missing %d writes, and %s was elected", missed, all[i].node)
}

// lesserIDLeads is of the trial in which the leader was killed when nobody wrote.
func lesserIDLeads(t *Trial) Evidence {
	killed, _ := t.fault(2)
	all := t.elections()
	last := -1 // election of the leader that was killed
	for i, e := range all {
		if e.node == killed.Leader && e.life == 1 {
			last = i
		}
	}
	if last < 0 || last+1 == len(all) || all[last+1].node == killed.Leader {
		return misses("no leader was killed, or no new leader was elected before it restarted")
	}
	left := slices.DeleteFunc(slices.Clone(t.Manifest.Nodes), func(node string) bool { return node == killed.Leader })
	return shows(all[last+1].node != slices.Max(left), "after leader %s was killed, %s was elected from among %s", killed.Leader, all[last+1].node, strings.Join(left, ", "))
}

// comesBack is what a server logs that was started again, or deposed, and then how it came to
// the state of its leader.
var comesBack = regexp.MustCompile(`^--- \S+ start [^1]|Leader: Shutdown called|Getting a (diff|snapshot) from|(Truncat)ing log to get in sync`)

// syncedBy asks how the victim of the first fault came back.
func syncedBy(how string) func(*Trial) Evidence {
	return func(t *Trial) Evidence {
		hit, away := t.fault(1)
		if hit.Type == "" {
			return misses("no server was taken down")
		}
		got, back := "", false
		for _, line := range t.lines(hit.Nodes[0], comesBack) {
			words := comesBack.FindStringSubmatch(line.text)
			switch by := words[1] + words[2]; {
			case by == "":
				back = true
			case back:
				got, back = strings.Replace(by, "Truncat", "truncation", 1), false
			}
		}
		if got == "" {
			return misses("%s did not log how it resynchronized", hit.Nodes[0])
		}
		missed, _ := t.acknowledged(away, "")
		return shows(got == how, "%s was down for %v, missed %d writes, and resynchronized by %s", hit.Nodes[0], away, missed, got)
	}
}

// deposed is syncedBy of a leader that died with what nobody else has.
func deposed(how string) func(*Trial) Evidence {
	return func(t *Trial) Evidence {
		if syncedBy("diff")(t).Seen {
			return misses("the killed leader had no unreplicated transactions")
		}
		return syncedBy(how)(t)
	}
}

var fromDisk = regexp.MustCompile(`LearnerHandler: (Use txnlog and committedLog|Sending snapshot) .*`)

// syncedFromDisk asks whether the leader read from its log on disk what the follower lacked
// beyond that.
func syncedFromDisk(t *Trial) Evidence {
	hit, away := t.fault(1)
	missed, _ := t.acknowledged(away, "")
	if lines := t.lines(hit.Leader, fromDisk); hit.Leader != "" && len(lines) > 0 {
		last := lines[len(lines)-1] // An earlier one may be from the cluster's start.
		how := fromDisk.FindStringSubmatch(last.text)[1]
		return shows(how != "Sending snapshot", "the follower was down for %v and missed %d writes; the leader logged %q", away, missed, how)
	}
	return misses("the leader's cache held everything the follower missed (%d writes, plus session transactions)", missed)
}

// underWay counts the adds that were under way when a leader was killed, and that are there in
// the end, or not.
func underWay(there bool) func(*Trial) Evidence {
	return func(t *Trial) Evidence {
		final := map[int64]bool{}
		for _, o := range t.History.Operations {
			if o.Kind == history.ReadAll && o.Outcome == history.OK && o.Invoke > t.PhaseBegins(history.Final) {
				for _, element := range o.Output.Ints() {
					final[element] = true
				}
			}
		}
		if len(final) == 0 {
			return misses("the final read returned nothing")
		}
		var found, lost int
		for _, e := range t.Events {
			for o := range t.updates {
				killed := e.Time - e.Took
				if e.TakesLeader() == "" || o.Outcome != history.Info || o.Invoke > killed || o.Complete < killed {
					continue
				}
				if final[o.Input.At(0)] {
					found++
				} else {
					lost++
				}
			}
		}
		if found+lost == 0 {
			return misses("no write was in flight")
		}
		return shows(there && found > 0 || !there && lost > 0, "%d of %d in-flight writes took effect and %d did not", found, found+lost, lost)
	}
}
