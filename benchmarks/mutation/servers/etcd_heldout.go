package main

import "github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"

// etcdHeldOut measures the search on bugs that it was not tuned for. Do not read this file if you work on the search.
var etcdHeldOut = []mutant.Mutant{
	{
		Name:   "etcd-h1",
		Bug:    "A member that finishes installing a snapshot at startup reads its applied index from the database that it has just closed.",
		Source: "https://github.com/etcd-io/etcd/pull/13500",
		Edits: []mutant.Edit{{
			File: "etcdserver/bootstrap.go", Anchor: "set the backend again.\n\t\tci.SetBackend(be)",
			Replacement: "set the backend again.\n\t\tif !$mutant { ci.SetBackend(be) }",
		}},
		Trial: mutant.Trial{
			Nemesis: "partition:follower:reset:for=1s:every=2s,kill:writer@before:storage/backend.go:64",
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --set snapshot_count=20 --set catchup_entries=10 --duration 6s --rate 150",
			Symptom: `^node crashed`,
		},
	},
	{
		Name:   "etcd-h2",
		Bug:    "A WAL record counts as torn only if its last sector is missing, and otherwise as corrupt.",
		Source: "https://github.com/etcd-io/etcd/issues/5230",
		Edits: []mutant.Edit{{
			File: "storage/wal/decoder.go", Anchor: `for _, sect := range chunks {`,
			Replacement: `if $mutant && len(chunks) > 0 { chunks = chunks[len(chunks)-1:] }; $0`,
		}},
		Trial: mutant.Trial{
			Nemesis: "powerloss:all:torn:for=10ms:every=1s",
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --duration 6s --value-size 4KiB --sync-time 10ms --rate 200",
			Symptom: `^no restart`,
		},
	},
	{
		Name:   "etcd-h3",
		Bug:    "A member that installs a snapshot overwrites the new database's applied index with its old one.",
		Source: "https://github.com/etcd-io/etcd/pull/13930",
		Edits: []mutant.Edit{{
			File: "etcdserver/server.go", Anchor: `s.consistIndex.SetBackend(newbe)`,
			Replacement: `if !$mutant { $0 }`,
		}, {
			File: "etcdserver/server.go", Anchor: `lg.Info("restoring mvcc store")`,
			Replacement: `if $mutant { s.consistIndex.SetBackend(newbe) }; $0`,
		}},
		Trial: mutant.Trial{
			Nemesis: `partition:follower:reset:for=1s:every=2s,kill:writer@log:"restored mvcc store"`,
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --set snapshot_count=20 --set catchup_entries=10 --duration 6s --rate 150",
			Symptom: `^node crashed.*failed to recover v3 backend`,
		},
	},
	{
		Name:   "etcd-h4",
		Bug:    "The apply loop releases waiting reads before it applies the batch that they wait for.",
		Source: "https://github.com/etcd-io/etcd/issues/13464",
		Edits: []mutant.Edit{{
			File: "etcdserver/server.go", Anchor: `s.applyEntries(ep, apply)`,
			Replacement: `if n := len(apply.entries); $mutant && n > 0 { s.applyWait.Trigger(apply.entries[n-1].GetIndex()) }; $0`,
		}},
		Trial: mutant.Trial{
			Nemesis: "none",
			Flags:   "--nodes 3 --duration 5s",
			Symptom: `^stale read`,
		},
	},
	{
		Name:   "etcd-h5",
		Bug:    "A write publishes its revision to readers before its data reaches their buffer.",
		Source: "https://github.com/etcd-io/etcd/issues/10713",
		Edits: []mutant.Edit{{
			File: "storage/mvcc/kvstore_txn.go", Anchor: `tw.s.currentRev++`,
			Replacement: `$0; if $mutant { tw.s.revMu.Unlock(); tw.tx.Unlock(); tw.s.mu.RUnlock(); return }`,
		}},
		Trial: mutant.Trial{
			Nemesis: "pause:goroutine:for=20ms:every=100ms@before:backend/read_tx.go:128",
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --duration 5s",
			Symptom: `^node crashed`,
		},
	},
}
