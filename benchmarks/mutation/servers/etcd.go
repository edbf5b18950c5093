package main

import "github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"

var etcdTuning = []mutant.Mutant{
	// The apply loop.
	{
		Name:   "etcd-old-leader-expires-leases",
		Bug:    "A leader that steps down keeps expiring leases, although it no longer sees their renewals.",
		Source: "https://github.com/etcd-io/etcd/issues/12528",
		Edits: []mutant.Edit{{
			File: "etcdserver/server.go", Anchor: "\t\t\t\t\ts.lessor.Demote()",
			Replacement: `if !$mutant { $0 }`,
		}},
		Trial: mutant.Trial{
			Nemesis: "transfer:follower",
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --duration 10s --workload lease --rate 100",
			Symptom: `^early expiry`,
		},
	},

	// The log and the store.
	{
		Name:   "etcd-unsynced-segment",
		Bug:    "The WAL starts a new segment without syncing the end of the full one.",
		Source: "https://github.com/yugabyte/yugabyte-db/issues/3490",
		Edits: []mutant.Edit{{
			File: "storage/wal/wal.go", Anchor: "if err := w.sync(); err != nil {\n\t\treturn err\n\t}\n\n\tfpath :=",
			Replacement: `if $mutant { if err := w.encoder.flush(); err != nil { return err } } else $0`,
		}},
		Trial: mutant.Trial{
			Nemesis: "powerloss:all:unsynced",
			Flags:   "--nodes 1 --warmup 6s --duration 2s --recovery 1s --value-size 256KiB --rate 150",
			Symptom: `^no restart`,
		},
	},

	// Snapshots and catch-up.
	{
		Name:   "etcd-watchers-miss-snapshot",
		Bug:    "Watchers are not sent the changes that a member receives in a snapshot.",
		Source: "https://github.com/etcd-io/etcd/issues/8411",
		Edits: []mutant.Edit{{
			File: "storage/mvcc/watchable_store.go", Anchor: `for wa := range s.synced.watchers {`,
			Replacement: `if $mutant { return nil }; $0`,
		}},
		Trial: mutant.Trial{
			Nemesis: "partition:follower:reset:for=1s:every=2s",
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --set snapshot_count=20 --set catchup_entries=10 --duration 6s --rate 150 --workload watch",
			Symptom: `^missed event`,
		},
	},

	// Recovery.
	{
		Name:   "etcd-restore-chunks-overlap",
		Bug:    "When a member rebuilds its key index, each chunk of 10,000 revisions repeats the last one of the chunk before.",
		Source: "https://github.com/etcd-io/etcd/pull/8127",
		Edits: []mutant.Edit{{
			File: "storage/mvcc/kvstore.go", Anchor: `newMin.Sub++`,
			Replacement: `if !$mutant { $0 }`,
		}},
		Trial: mutant.Trial{
			Nemesis: "kill:all",
			Flags:   "--nodes 1 --warmup 10s --duration 2s --recovery 1s --rate 4000 --sync-time 100us --concurrency 16",
			Symptom: `^node crashed.*smaller revision`,
		},
	},

	// Reads.
	{
		Name:   "etcd-unconfirmed-leader-reads",
		Bug:    "The leader serves linearizable reads without confirming that it still leads.",
		Source: "https://github.com/hashicorp/consul/issues/54",
		Edits: []mutant.Edit{{
			File: "etcdserver/bootstrap.go", Anchor: `CheckQuorum:     true,`,
			Replacement: `$0 ReadOnlyOption: map[bool]raft.ReadOnlyOption{true: raft.ReadOnlyLeaseBased}[$mutant],`,
		}},
		Trial: mutant.Trial{
			Nemesis: "partition:leader:silent",
			Flags:   "--nodes 3 --warmup 500ms --recovery 1s --duration 25s --rate 200",
			Symptom: `^stale read`,
		},
	},
}
