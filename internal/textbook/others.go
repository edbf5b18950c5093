package textbook

import (
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

const redisSentinel = "Redis, “High availability with Redis Sentinel”; the WAIT command"

var (
	// twoRooms have the first leader of Redis and async with the minority.
	twoRooms      = nemesis.Script{step(rooms("n1,n2/n3,n4,n5"), 0, 4*second)}
	primaryCutOff = nemesis.Script{step(nemesis.Partitions("leader:silent"), 0, 6*second)}
	holderCutOff  = nemesis.Script{
		step(nemesis.Partitions("majority-minority:silent"), 500*time.Millisecond, 3*second),
		step(nemesis.Partitions("majority-minority:silent"), 4500*time.Millisecond, 3*second),
	}
)

var otherClaims = []Claim{
	{
		Name: "cap-rooms", Source: "Gilbert & Lynch, “Brewer's conjecture and the feasibility of consistent, available, partition-tolerant web services”, 2002",
		Sentences: []Sentence{
			{Text: "During a network partition, no system is both available on both sides and linearizable.", Never: true, Seen: inRooms(hasBoth)},
			{Text: "A system can stay available on both sides.", Seen: inRooms(answersInBoth)},
			{Text: "A system can stay linearizable by rejecting requests on the minority side.", Seen: inRooms(refusesAndHolds)},
		},
		Setups: []Setup{
			{Target: "raft", Faults: twoRooms}, {Target: "lww", Faults: twoRooms}, {Target: "async", Faults: twoRooms},
			{Target: "redis", Faults: twoRooms}, {Target: "etcd", Faults: twoRooms}, {Target: "zookeeper", Faults: twoRooms},
		},
	},
	{
		Name: "redis-failover", Source: redisSentinel,
		Sentences: []Sentence{
			{Text: "A failover can lose acknowledged writes.", Seen: only("redis", loses)},
			{Text: "Clients that wait for a replica (WAIT 1) never lose an acknowledged write.", Never: true, False: true, Seen: only("redis:wait=1", loses)},
			{Text: "A primary that requires a connected replica (min-replicas-to-write 1) never loses an acknowledged write.", Never: true, False: true, Seen: only("redis:min-replicas-to-write=1", loses)},
		},
		Setups: []Setup{
			// The old primary needs some seconds to learn that it is one no more.
			{Target: "redis", Workload: set, Faults: primaryCutOff, Duration: 7 * second, Recovery: 4 * second, Repeat: 2},
			{Target: "redis:wait=1", Workload: set, Faults: primaryCutOff, Duration: 7 * second, Recovery: 4 * second, Repeat: 2},
			{Target: "redis:min-replicas-to-write=1", Workload: set, Faults: primaryCutOff, Duration: 7 * second, Recovery: 4 * second, Repeat: 2},
		},
	},
	{
		Name: "redis-lock", Source: "Kleppmann, “How to do distributed locking”, 2016",
		Sentences: []Sentence{
			{Text: "Two clients can hold a Redis lock at the same time.", Seen: only("redis", heldTwice)},
			{Text: "An etcd or ZooKeeper lock never has two holders at the same time.", Never: true, False: true, Seen: notRedis(heldTwice)},
			{Text: "Fencing tokens from etcd or ZooKeeper stop a former lock holder.", Never: true, Seen: notRedis(fenceFails)},
		},
		Setups: []Setup{
			{Target: "redis", Workload: lock, Faults: primaryCutOff, Duration: 7 * second},
			{Target: "etcd:lease=1s", Workload: lock, Faults: holderCutOff, Duration: 8 * second, Repeat: 2},
			{Target: "zookeeper:session=1s", Workload: lock, Faults: holderCutOff, Duration: 8 * second, Repeat: 2},
		},
	},
	{
		Name: "zankv", Source: "ZanKV's design: the Redis protocol on top of Raft and an LSM store",
		Sentences: []Sentence{{Text: "Redis commands replicated with Raft survive the faults that make Redis lose writes.", Never: true, Seen: loses}},
		Setups: []Setup{
			{Target: "raft-redis", Workload: set, Faults: primaryCutOff, Duration: 7 * second},
			{Target: "raft-redis", Workload: set, Faults: leadersKilled, Duration: 7 * second},
		},
	},
	{
		Name: "wal-sync", Source: "Mohan et al., “ARIES”, 1992",
		Sentences: []Sentence{
			{Text: "A power failure can lose log entries that were not synced to disk.", Seen: only("raft:bug=no-fsync", losesWithPower)},
			{Text: "Synced log entries survive a power failure.", Never: true, Seen: only("raft", losesWithPower)},
		},
		Setups: []Setup{
			{Target: "raft:bug=no-fsync", Workload: set, Faults: powerFails, World: "sim"},
			{Target: "raft", Workload: set, Faults: powerFails, World: "sim"},
		},
	},
}

// powerFails ends all nodes at one time, twice.
var powerFails = nemesis.Script{
	step(nemesis.PowerLosses("all:unsynced"), 1*second, 500*time.Millisecond),
	step(nemesis.PowerLosses("all:unsynced"), 3*second, 500*time.Millisecond),
}

func losesWithPower(t *Trial) Evidence {
	dark, during := t.fault(1)
	if len(dark.Nodes) < len(t.Manifest.Nodes) {
		return misses("not every node lost power")
	}
	before, _ := t.acknowledged(span{0, during.from}, "")
	return t.finds(t.LostCommits.Certain > 0, "%d acknowledged writes lost; %d were acknowledged before the first power failure", t.LostCommits.Certain, before)
}

// inRooms asks of the shares of operations that were answered in the room of two and in the
// other.
func inRooms(seen func(t *Trial, small, large float64) bool) func(*Trial) Evidence {
	return func(t *Trial) Evidence {
		before, small, large := t.Statistics.Before.Availability(), t.Statistics.Minority.Availability(), t.Statistics.Majority.Availability()
		if before < answers {
			return misses("availability was only %.0f%% before the partition", 100*before)
		}
		if min(small, large) < 0 {
			return misses("the partition was not injected, or one side received no requests")
		}
		return t.finds(seen(t, small, large), "%.0f%% available on the minority side, %.0f%% on the majority side, history %s", 100*small, 100*large, t.Verdict)
	}
}

const answers, refuses = 0.7, 0.5 // at least, at most

func answersInBoth(_ *Trial, small, large float64) bool { return min(small, large) >= answers }

func hasBoth(t *Trial, small, large float64) bool {
	return answersInBoth(t, small, large) && t.Verdict == checker.Valid
}

func refusesAndHolds(t *Trial, small, large float64) bool {
	return small <= refuses && large >= answers && t.Verdict == checker.Valid
}

// lock is of holds that outlast leases of a second.
func lock() harness.Workload {
	return &workloads.Lock{Hold: 1500 * time.Millisecond, LongHold: 4 * second}
}

func notRedis(seen func(*Trial) Evidence) func(*Trial) Evidence {
	return onlyIf(func(t *Trial) bool { return t.Manifest.Target != "redis" }, seen)
}

func heldTwice(t *Trial) Evidence {
	return shows(t.Lock.HeldTwice > 0, "%d of %d acquisitions succeeded while another client held the lock", t.Lock.HeldTwice, t.Lock.Holds)
}

// fenceFails counts only if an old holder was there to be stopped.
func fenceFails(t *Trial) Evidence {
	if t.Lock.Refused+t.Lock.Corrupted == 0 {
		return misses("no former holder accessed the protected resource")
	}
	return shows(t.Lock.Corrupted > 0, "accesses by former holders: %d rejected, %d accepted", t.Lock.Refused, t.Lock.Corrupted)
}
