package main

import "github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"

// etcdBlind was written without knowledge of the search. Do not read this file if you work on the search.
var etcdBlind = []mutant.Mutant{
	{
		Name:   "etcd-b1",
		Bug:    "A member that installs a snapshot reloads its leases after it has attached the keys to them, so it keeps those keys when the leases expire.",
		Source: "https://github.com/etcd-io/etcd/pull/6098",
		Edits: []mutant.Edit{{
			File: "etcdserver/server.go", Anchor: `s.lessor.Recover(newbe, func() lease.TxnDelete { return s.kv.Write(traceutil.TODO()) })`,
			Replacement: `reload := func() { $0 }; if $mutant { defer reload() } else { reload() }`,
		}},
		Trial: mutant.Trial{
			Nemesis: "partition:follower:reset:for=1s:every=2s",
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --set snapshot_count=20 --set catchup_entries=10 --duration 6s --rate 100 --workload lease",
			Symptom: `^(no expiry|value resurrected)`,
		},
	},
	{
		Name:   "etcd-b2",
		Bug:    "A member takes the late answer to an earlier read index request for the answer to its current one.",
		Source: "https://github.com/etcd-io/etcd/issues/20418",
		Edits: []mutant.Edit{{
			File: "etcdserver/read/read.go", Anchor: `requestIDs[responseID]; !ok`,
			Replacement: `$0 && !$mutant`,
		}},
		Trial: mutant.Trial{
			Nemesis: "latency:one:delay=400ms:for=2s:every=3s",
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --duration 10s --rate 300 --timeout 2s",
			Symptom: `^stale read`,
		},
	},
	{
		Name:   "etcd-b3",
		Bug:    "The apply loop advances the applied index before it locks the database, so a periodic commit can save the index without the entry's changes.",
		Source: "https://github.com/etcd-io/etcd/issues/13766",
		Edits: []mutant.Edit{{
			File: "etcdserver/server.go", Anchor: `s.consistIndex.SetConsistentApplyingIndex(e.GetIndex(), e.GetTerm())`,
			Replacement: `$0; if $mutant { s.consistIndex.SetConsistentIndex(e.GetIndex(), e.GetTerm()) }`,
		}},
		Trial: mutant.Trial{
			Nemesis: "pause:goroutine:for=200ms:every=400ms@before:mvcc/kvstore_txn.go:175,kill:one:for=100ms:every=700ms",
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --duration 8s --rate 150 --workload set",
			Symptom: `^(stale read|lost commit)`,
		},
	},
	{
		Name:   "etcd-b4",
		Bug:    "If the last WAL segment has no unused space, as after a repair, a restarted member writes it again from the beginning.",
		Source: "https://github.com/etcd-io/etcd/pull/4930",
		Edits: []mutant.Edit{{
			File: "storage/wal/decoder.go", Anchor: `d.brs = d.brs[1:]`,
			Replacement: `$0; if $mutant && err != nil { d.lastValidOff = 0 }`,
		}},
		Trial: mutant.Trial{
			Nemesis: "powerloss:all:torn:for=10ms:every=1s",
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --duration 6s --value-size 4KiB --sync-time 10ms --rate 200",
			Symptom: `^(no restart|node crashed)`,
		},
	},
	{
		Name:   "etcd-b5",
		Bug:    "Defragmentation commits pending writes without the applied index, so a member that crashes before the next commit applies them twice.",
		Source: "https://github.com/etcd-io/etcd/pull/14685",
		Edits: []mutant.Edit{{
			File: "storage/backend/backend.go", Anchor: `b.batchTx.unsafeCommit(true)`,
			Replacement: `if hooks := b.hooks; $mutant { b.hooks = nil; $0; b.hooks = hooks } else { $0 }`,
		}},
		Trial: mutant.Trial{
			Nemesis: `defrag:every=1s,kill:writer:for=100ms:every=1s@log:"finished defragmenting directory"`,
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --duration 6s --rate 200 --workload kv",
			Symptom: `^revision (reused|went back)`,
		},
	},
}
