package verdicts

import (
	"time"

	"github.com/rashomon-io/rashomon/nemesis"
)

// A defect is what is wrong with the store, and the fault that its trials inject.
type defect struct {
	name  string
	needs feature
	fault nemesis.Script

	damage     func(*store, *effect) // changes each new effect
	sporadic   bool                  // only one update in three is damaged
	hangs      access                // the operations that n3 never answers after a restart
	noReload   bool                  // a restart of all nodes erases the data
	onHeal     func(*store)
	splitBrain time.Duration // how long an isolated n1 keeps serving
}

const (
	lag    = time.Second
	moment = 300 * time.Millisecond
)

var (
	killReplica   = nemesis.Script{{Fault: nemesis.Kills("n3"), At: time.Second, For: 1500 * time.Millisecond}}
	restartLeader = nemesis.Script{{Fault: nemesis.Kills("leader"), At: 3 * time.Second, For: 100 * time.Millisecond}}
	isolateLeader = nemesis.Script{{Fault: nemesis.Partitions("leader"), At: 100 * time.Millisecond, For: 4 * time.Second}}
)

var defects = []defect{
	{name: "none", fault: restartLeader},
	{name: "lag", needs: replicaReads, fault: killReplica, damage: delay(n2, n3)},
	{name: "lag everywhere", needs: replicaReads, fault: killReplica, damage: delay(n1, n2, n3)},
	{name: "loss everywhere", fault: killReplica, damage: drop, sporadic: true},
	{name: "loss on one replica", needs: replicaReads, damage: skipReplica, sporadic: true},
	{name: "loss on a restarted replica", needs: replicaReads, fault: killReplica, damage: skipReplica, sporadic: true},
	{name: "no catch-up", needs: replicaReads, fault: killReplica, damage: skipReplicaWhileDown},
	{name: "resurrection", needs: deletes, fault: killReplica, damage: undelete},
	{name: "duplicates", needs: repeatable, fault: killReplica, damage: duplicate, sporadic: true},
	{name: "half a transaction late", needs: severalKeys | replicaReads, fault: killReplica, damage: delayHalf},
	{name: "half a transaction lost", needs: severalKeys, fault: killReplica, damage: dropHalf},
	{name: "reads hang", needs: plainReads, fault: killReplica, hangs: reads},
	{name: "updates hang", fault: killReplica, hangs: updates},
	{name: "no reload", needs: readBack, fault: killReplica, noReload: true},
	{name: "bounded failover", needs: replicated, fault: isolateLeader, damage: split, onHeal: (*store).rejoin, splitBrain: 2 * moment},
	{name: "unbounded failover", needs: replicated, fault: isolateLeader, damage: split, onHeal: (*store).rejoin, splitBrain: never},
	{name: "empty restart", fault: restartLeader, onHeal: (*store).eraseAll},
}

func delay(replicas ...replica) func(*store, *effect) {
	return func(_ *store, e *effect) {
		for _, r := range replicas {
			e.from[r] += lag
		}
	}
}

// drop spares plain deletes, whose loss is the subject of undelete.
func drop(_ *store, e *effect) {
	if !e.deletes() || len(e.effects) > 1 {
		e.loseAt(e.time)
	}
}

func skipReplica(_ *store, e *effect) { e.from[n3] = never }

func skipReplicaWhileDown(s *store, e *effect) {
	if s.down(n3) {
		skipReplica(s, e)
	}
}

func undelete(_ *store, e *effect) {
	if e.deletes() && e.time+moment < quiet+faults+recovery {
		e.loseAt(e.time + moment)
	}
}

func duplicate(_ *store, e *effect) { e.twice = true }

// delayHalf delays all keys of an update but the first. The effects on one key stay in order.
func delayHalf(s *store, e *effect) {
	earlier := s.keys[e.key]
	for r := range primary {
		if e.key != e.effects[0].key {
			e.from[r] += moment
		}
		if len(earlier) > 0 {
			e.from[r] = max(e.from[r], earlier[len(earlier)-1].from[r])
		}
	}
}

func dropHalf(_ *store, e *effect) {
	if e.key != e.effects[0].key {
		e.loseAt(e.time)
	}
}

// split keeps an effect on its own side of the partition.
func split(s *store, e *effect) {
	for r := range primary + 1 {
		if s.isolated(r) != s.isolated(e.author.node) {
			e.from[r] = never
		}
	}
}

// rejoin replaces the data of n1 with that of the new primary.
func (s *store) rejoin() {
	for _, u := range s.updates {
		for _, e := range u.effects {
			e.from[n1] = min(e.from[n1], s.now())
			if e.from[primary] == never {
				e.loseAt(s.now())
			}
		}
	}
}

func (s *store) eraseAll() {
	for _, u := range s.updates {
		for _, e := range u.effects {
			e.loseAt(s.now())
		}
	}
}
