package textbook

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

const (
	bernstein = "Bernstein, Hadzilacos & Goodman, “Concurrency Control and Recovery in Database Systems”, 1987, "
	skeen     = "Skeen, “Nonblocking Commit Protocols”, 1981"
)

// late delays links by so much that a fault falls between two steps of a protocol.
func late(links string, delay time.Duration) nemesis.Step {
	return nemesis.Step{Fault: nemesis.Latency(links), Effect: nemesis.Effect{Condition: cluster.Condition{Delay: delay}}}
}

const soon = 500 * time.Millisecond // after the faults phase has begun

var (
	threeAndTwo = rooms("n1,n2,n3/n4,n5")

	coordinatorsDie = nemesis.Script{
		late("all", 20*time.Millisecond),
		step(nemesis.When("prepare sent to", nemesis.Kills("writer")), soon, 2*second),
		step(nemesis.When("prepare sent to", nemesis.Kills("writer")), 3500*time.Millisecond, 2*second),
	}
	// oneKnows has the coordinator n1 die when those near by know that it has committed, and what
	// it says to n4 and n5 is lost on the way.
	oneKnows = nemesis.Script{
		late("n4,n5", 60*time.Millisecond),
		step(nemesis.WhenNode("n1", "commit sent to n[45]", nemesis.Partitions("n1:reset")), soon, 2*second),
		step(nemesis.WhenNode("n1", "commit sent to n[45]", nemesis.Kills("n1")), soon, 2500*time.Millisecond),
	}
	// whoKnowsDies has n1 and n2 die when one of them has committed, and the others do not know
	// yet: the links to them are late, and then cut until the dead are gone.
	whoKnowsDies = nemesis.Script{
		late("n3,n4,n5", 60*time.Millisecond),
		step(nemesis.WhenNode("n2", " committed$", rooms("n1,n2/n3,n4,n5")), soon, 2500*time.Millisecond),
		step(nemesis.WhenNode("n2", " committed$", nemesis.Kills("n1,n2")), soon, 3*second),
	}
	// The survivors need three seconds to decide.
	cutBeforePreCommit = nemesis.Script{late("all", 40*time.Millisecond), step(nemesis.When("pre-commit sent to n4", threeAndTwo), soon, 5*second)}
	cutAfterPreCommit  = nemesis.Script{late("all", 40*time.Millisecond), step(nemesis.WhenNode("n4", "pre-committed", threeAndTwo), soon, 3*second)}
	// preCommittedDies has a participant die before the others hear that it knows the pre-commit.
	preCommittedDies = nemesis.Script{
		late("all", 40*time.Millisecond),
		step(nemesis.When("pre-committed", nemesis.Partitions("writer:silent")), soon, 1500*time.Millisecond),
		step(nemesis.When("pre-committed", nemesis.Kills("writer")), soon, 2*second),
	}
)

func transactions() harness.Workload { return workloads.AtomicCommit{} }

var commitClaims = []Claim{
	{
		Name: "2pc-coordinator", Source: bernstein + "§7.4",
		Sentences: []Sentence{
			{Text: "If the coordinator crashes after requesting votes, the others can decide as long as one participant has not voted or knows the decision.", Seen: standbyDecides},
			{Text: "If every surviving participant has voted yes, they all block until the coordinator recovers.", Seen: allWait},
			{Text: "With a standby coordinator, two-phase commit never blocks.", Never: true, False: true, Seen: allWait},
		},
		Setups: []Setup{
			{Target: "2pc", Workload: transactions, Faults: coordinatorsDie, Duration: 6 * second},
			{Target: "2pc", Workload: transactions, Faults: oneKnows, Repeat: 2},
		},
	},
	{
		Name: "2pc-both", Source: bernstein + "§7.4",
		Sentences: []Sentence{
			{Text: "If the coordinator and the only participant that knows the decision both crash, the survivors block.", Seen: deadKnew},
			{Text: "Even after both crashes, participants never reach different decisions.", Never: true, Seen: splits},
		},
		Setups: []Setup{{Target: "2pc", Workload: transactions, Faults: whoKnowsDies, Repeat: 2}},
	},
	{
		Name: "2pc-blocking", Source: bernstein + "§7.4",
		Sentences: []Sentence{{Text: "An in-doubt transaction keeps its locks, so conflicting transactions wait or are rejected.", Seen: othersRefused}},
		Setups:    []Setup{{Target: "2pc", Workload: transactions, Faults: coordinatorsDie, Duration: 6 * second}},
	},
	{
		Name: "3pc-both", Source: skeen,
		Sentences: []Sentence{
			{Text: "If the coordinator and the only participant that knows the decision both crash, three-phase commit lets the survivors decide.", Seen: survivorsDecide},
			{Text: "The survivors reach the same decision as the crashed nodes.", Never: true, Seen: survivorsDiffer},
		},
		Setups: []Setup{{Target: "3pc", Workload: transactions, Faults: whoKnowsDies, Repeat: 2}},
	},
	{
		Name: "3pc-partition", Source: bernstein + "§7.5",
		Sentences: []Sentence{
			{Text: "A network partition between two phases can make one side commit and the other abort.", Seen: only("3pc", splitsRooms)},
			{Text: "The same can happen without a termination protocol, when a participant that times out decides on its own.", Seen: only("3pc:termination=no", splitsRooms)},
		},
		Setups: []Setup{
			{Target: "3pc", Workload: transactions, Faults: cutBeforePreCommit, Duration: 6 * second, Repeat: 3},
			{Target: "3pc:termination=no", Workload: transactions, Faults: cutAfterPreCommit, Repeat: 4},
		},
	},
	{
		Name: "3pc-recover", Source: bernstein + "§7.5",
		Sentences: []Sentence{{Text: "A participant that restarts and decides on a timeout, without consulting the others, can disagree with them.", Seen: splits}},
		Setups:    []Setup{{Target: "3pc:termination=no", Workload: transactions, Faults: preCommittedDies, Repeat: 2}},
	},
}

// splits asks whether participants decided one transaction differently.
func splits(t *Trial) Evidence {
	if fault, _ := t.fault(2); fault.Type == "" {
		return misses("the fault's log trigger never fired")
	}
	split := xslices.Count(t.Violations, func(v anomaly.Violation) bool { return v.Anomaly == anomaly.SplitDecision })
	return t.finds(split > 0, "%s among %d committed and %d aborted transactions", counted(split, "split decision"), t.AtomicCommit.Committed, t.AtomicCommit.Aborted)
}

// splitsRooms is splits, where something can differ: the transaction that was hit must have
// participants in both rooms, and who heard its pre-commit must be cut off from its
// coordinator, unless that was cut off while it sent this.
func splitsRooms(t *Trial) Evidence {
	e := splits(t)
	cut, _ := t.fault(2)
	if !e.Counts || e.Seen {
		return e
	}
	transaction := regexp.QuoteMeta(strings.Fields(cut.Moment.Line)[2])
	// rooms are where a node has logged that step of the transaction; true is the smaller room.
	rooms := func(step string) map[bool]bool {
		found := map[bool]bool{}
		for _, node := range t.Manifest.Nodes {
			if len(t.lines(node, regexp.MustCompile(transaction+" "+step+"$"))) > 0 {
				found[slices.Contains(cut.Nodes, node)] = true
			}
		}
		return found
	}
	switch {
	case len(rooms("prepared")) < 2:
		return misses("all participants of the affected transaction were on one side of the partition")
	case strings.HasSuffix(cut.Moment.Line, " pre-committed") && rooms("votes yes")[true]:
		return misses("the pre-committed participants were on the coordinator's side of the partition, and it told them to abort")
	}
	return e
}

// A doubt is of a participant that had voted yes and then heard nothing.
type doubt struct {
	transaction string
	coordinator string
	by          string // who told the decision in the end; empty if that was the coordinator
	lasted      time.Duration
}

var doubtful = regexp.MustCompile(`^\S+ (\S+) (\S+) (?:in doubt: no word from (\S+)|decided by (\S+): \S+|committed|aborted)$`)

// doubts returns those that are over.
func (t *Trial) doubts() (all []doubt) {
	for _, node := range t.Manifest.Nodes {
		type open struct {
			doubt
			since time.Time
		}
		opened := map[string]open{} // by transaction
		for _, line := range t.lines(node, doubtful) {
			words := doubtful.FindStringSubmatch(line.text)
			at, _ := time.Parse("15:04:05.999999", words[1])
			now, found := opened[words[2]]
			switch {
			case words[3] != "" && !found:
				opened[words[2]] = open{doubt{transaction: words[2], coordinator: words[3]}, at}
			case words[4] != "" && found:
				now.by = words[4]
				opened[words[2]] = now
			case words[3] == "" && words[4] == "" && found:
				now.lasted = at.Sub(now.since)
				all = append(all, now.doubt)
				delete(opened, words[2])
			}
		}
	}
	return all
}

func standbyDecides(t *Trial) Evidence {
	all := t.doubts()
	decided := slices.DeleteFunc(slices.Clone(all), func(d doubt) bool { return d.by == "" || d.by == d.coordinator })
	if len(all) == 0 {
		return misses("no participant was in doubt")
	}
	return shows(len(decided) > 0, "%d of %d in-doubt waits were resolved by another participant", len(decided), len(all))
}

// allWait looks for doubts that lasted about as long as the coordinator was away.
func allWait(t *Trial) Evidence {
	var longest time.Duration
	all := t.doubts()
	for _, d := range all {
		longest = max(longest, d.lasted)
	}
	waited := xslices.Count(all, func(d doubt) bool { return d.lasted >= second })
	if len(all) == 0 {
		return misses("no participant was in doubt")
	}
	return shows(waited > 0, "%d of %d in-doubt waits lasted over a second (longest %.1f s)", waited, len(all), longest.Seconds())
}

var hasCommitted = regexp.MustCompile(` (\S+) committed$`)

// deadKnew is allWait, of transactions that a node had committed which was killed then.
func deadKnew(t *Trial) Evidence {
	known := map[string]bool{}
	killed, _ := t.fault(3)
	for _, node := range killed.Nodes {
		for _, line := range t.lines(node, hasCommitted) {
			if line.life == 1 {
				known[hasCommitted.FindStringSubmatch(line.text)[1]] = true
			}
		}
	}
	waited := 0
	var longest time.Duration
	for _, d := range t.doubts() {
		if known[d.transaction] {
			waited, longest = waited+1, max(longest, d.lasted)
		}
	}
	if waited == 0 {
		return misses("no commit was known only to the crashed nodes")
	}
	return shows(longest >= second, "%s on commits known only to the crashed nodes (longest %.1f s)", counted(waited, "in-doubt wait"), longest.Seconds())
}

var refused = regexp.MustCompile(`does not work: refused another transaction has`)

func othersRefused(t *Trial) Evidence {
	count := len(t.allLines(refused))
	held := t.AtomicCommit
	return shows(count > 0, "%d transactions rejected; lock hold time: median %.0f ms, maximum %.1f s", count, 1e3*held.HeldMedian.Seconds(), held.HeldMax.Seconds())
}

// survivorsDiffer is splits, if survivors have decided something.
func survivorsDiffer(t *Trial) Evidence {
	if e := survivorsDecide(t); !e.Seen {
		return misses("%s", e.Figures)
	}
	return splits(t)
}

var bySurvivors = regexp.MustCompile(`(commit|abort) decided by survivors`)

func survivorsDecide(t *Trial) Evidence {
	decisions := t.allLines(bySurvivors)
	commits := xslices.Count(decisions, func(l line) bool { return strings.Contains(l.text, "commit decided") })
	aborts := len(decisions) - commits
	return shows(commits+aborts > 0, "the survivors decided %s and %s", counted(commits, "commit"), counted(aborts, "abort"))
}
