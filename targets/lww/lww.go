// Package lww is a built-in target: leaderless, every node answers reads and
// writes from its own table at once, and the last writer wins.
//
// # Design
//
// A write is stamped with its node's wall clock and name, put into that node's
// table, acknowledged, and then broadcast to all others (spread.go). A table keeps
// of every key the entry with the newest stamp, so tables that have seen the same
// entries are equal, in whatever order and however often they came (table.go).
// What a broadcast failed to bring, because a link was cut or a node down,
// anti-entropy does: now and then each node compares digests with a random other,
// and both take what they lack. Cassandra at consistency level ONE works so.
//
// A compare-and-set compares with the node's own table, and is then a write as any
// other. The set only grows; an element is an entry that is the same for whoever
// adds it, so merging tables is the union of their sets (the G-Set of Shapiro et
// al., "A comprehensive study of convergent and commutative replicated data
// types", INRIA RR-7506, 2011).
//
// # Weakness
//
// Every node serves as long as it runs, whatever the network does, and nobody is
// asked before an answer. So reads are stale by the delay of the broadcast, or by
// the length of a partition; two nodes swap from one value; of two concurrent
// writes one disappears though both were acknowledged, and between nodes whose
// clocks differ it may be the later one. No value is made up, so phantom reads
// are not among its anomalies; nor does the set lose elements.
//
// # Durability
//
// An entry is on disk before a client is told of it, whether it wrote or read it. So it never
// misses again what it has seen, also if its node loses power.
package lww

import (
	"context"
	"net"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/targets/internal/line"
	"github.com/rashomon-io/rashomon/targets/internal/node"
)

const name = "lww"

// Target returns the system. It brings no world, and has no leader.
func Target() harness.Target {
	target := harness.Target{
		Name:       name,
		Claim:      claim(),
		NoFailover: true,
		Defaults:   harness.Defaults{Timeouts: harness.Timeouts{Settle: 10 * repairEvery}},
		Program:    node.Program(name, "", run),
		Ready:      line.Ready,
		Open:       line.Open,
	}
	caller.TraitsOf(&target).ClaimsWhatApplies = true
	return target
}

// claim differs by workload, because counters, banks, logs and IDs read a register and write it back, so that their
// concurrent updates overwrite each other.
func claim() history.Claim {
	const converges = history.Converges + " within 2s"
	expect := []string{
		string(anomaly.StaleRead), string(anomaly.LostCommit), string(anomaly.DoubleSwap),
		string(anomaly.Resurrected), string(anomaly.Disorder),
		string(anomaly.WrongCount), string(anomaly.DuplicateID),
		string(anomaly.OffsetReused), string(anomaly.OffsetWentBack), string(anomaly.Gap),
	}
	overwrites := history.WorkloadClaim{Expect: expect, Guarantees: []string{history.Converges}}
	return history.Claim{
		CAP: "AP", Available: history.OnEveryNode, Expect: expect,
		// A client stays with its node, whose entries are on disk, and are replaced by
		// newer ones alone. It misses its own write if the node has an entry of a faster clock.
		Guarantees: []string{history.MonotonicReads, converges, history.LastWriterWins},
		Workloads: map[string]history.WorkloadClaim{
			"set":        {Expect: []string{string(anomaly.StaleRead)}, Guarantees: []string{history.MonotonicReads, history.ReadYourWrites, converges}},
			"counter":    overwrites,
			"bank":       overwrites,
			"log":        overwrites,
			"unique-ids": {Expect: []string{string(anomaly.DuplicateID)}},
		},
	}
}

// Node runs one node, with the flags that Target's Program gives it, until
// standard input ends.
func Node(args []string) error { return node.Run(name, args, run) }

func run(ctx context.Context, listener net.Listener, e cluster.Env, _ string) error {
	s, err := open(e)
	if err != nil {
		return err
	}
	return s.run(ctx, listener)
}
