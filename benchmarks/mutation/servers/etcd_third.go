package main

import "github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"

// etcdThird is a second set written without knowledge of the search. It is no longer held out.
var etcdThird = []mutant.Mutant{
	{
		Name:   "etcd-c1",
		Bug:    "A restarted member starts from the last snapshot in its WAL, even if it crashed before it saved that snapshot's commit index.",
		Source: "https://github.com/etcd-io/etcd/pull/11888",
		Edits: []mutant.Edit{{
			File: "storage/wal/wal.go", Anchor: `s.GetIndex() <= state.GetCommit()`,
			Replacement: `$0 || $mutant`,
		}},
		Trial: mutant.Trial{
			Nemesis: "partition:follower:reset:for=1s:every=2s,kill:writer:after=5ms@after:wal/wal.go:1049",
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --set catchup_entries=10 --duration 6s --rate 300 --sync-time 10ms",
			Symptom: `^(node crashed|no restart)`,
		},
	},
	{
		Name:   "etcd-c2",
		Bug:    "A leader that steps down keeps sending its messages before it writes the WAL, so it acknowledges entries that are not yet durable.",
		Source: "https://github.com/tikv/tikv/issues/994",
		Edits: []mutant.Edit{{
			File: "etcdserver/raft.go", Anchor: `islead = rd.RaftState == raft.StateLeader`,
			Replacement: `$0 || islead && $mutant`,
		}},
		Trial: mutant.Trial{
			Nemesis: "transfer:follower:every=500ms,powerloss:follower:unsynced:for=10ms:every=2s",
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --duration 8s --rate 200 --sync-time 10ms",
			Symptom: `^(node crashed|no restart|lost commit)`,
		},
	},
	{
		Name:   "etcd-c3",
		Bug:    "Only the member that answers a transaction checks the revisions that it reads, so the others apply a transaction that this member rejects.",
		Source: "https://github.com/etcd-io/etcd/issues/18667",
		Edits: []mutant.Edit{{
			File: "etcdserver/txn/txn.go", Anchor: `_, err = checkTxn(trace, txnRead, rt, lessor, txnPath)`,
			Replacement: `$0; if $mutant && skipRangeExecution && (err == mvcc.ErrCompacted || err == mvcc.ErrFutureRev) { err = nil }`,
		}},
		Trial: mutant.Trial{
			Nemesis: "compact:every=500ms",
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --duration 4s --rate 300 --workload kv",
			Symptom: `^revision (reused|went back)`,
		},
	},
	{
		Name:   "etcd-c4",
		Bug:    "A member saves a snapshot without committing the database first, so after a crash the database is older than the snapshot.",
		Source: "https://github.com/etcd-io/etcd/issues/7628",
		Edits: []mutant.Edit{{
			File: "etcdserver/server.go", Anchor: "created below.\n\t\ts.KV().Commit()",
			Replacement: "created below.\n\t\tif !$mutant { s.KV().Commit() }",
		}},
		Trial: mutant.Trial{
			Nemesis: `kill:writer:for=100ms:every=1s@log:"saved snapshot to disk"`,
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --set snapshot_count=200 --duration 4s --rate 300",
			Symptom: `^(node crashed|no restart)`,
		},
	},
	{
		Name:   "etcd-c5",
		Bug:    "Compaction removes a deletion at the compacted revision itself, so a watch that starts there misses it.",
		Source: "https://github.com/etcd-io/etcd/pull/18274",
		Edits: []mutant.Edit{{
			File: "storage/mvcc/key_index.go", Anchor: `tomb >= atRev {`,
			Replacement: `tomb > atRev || tomb == atRev && !$mutant {`,
		}},
		Trial: mutant.Trial{
			Nemesis: "compact:every=200ms",
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --duration 8s --rate 200 --workload watch",
			Symptom: `^missed event`,
		},
	},
}
