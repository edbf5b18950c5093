package main

import "github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"

var natsTuning = []mutant.Mutant{
	// The apply loop.
	{
		Name:   "nats-update-ignores-pending-put",
		Bug:    "The leader checks an expected revision against applied messages, although a plain write to that subject is still being replicated.",
		Source: "https://github.com/nats-io/nats-server/issues/4320",
		Edits: []mutant.Edit{{
			File: "server/jetstream_batching.go", Anchor: `if _, ok := mset.inflight[seqSubj]; ok {`,
			Replacement: `if _, ok := mset.inflight[seqSubj]; ok && !$mutant {`,
		}},
		Trial: mutant.Trial{
			Nemesis: "none",
			Flags:   "--duration 3s",
			Symptom: `^(lost commit|value resurrected|double swap)`,
		},
	},

	// The log and the store.
	{
		Name:   "nats-compacts-before-sync",
		Bug:    "A snapshot compacts the Raft log after the stream's messages are written, but before they are synced.",
		Source: "https://github.com/nats-io/nats-server/issues/8425",
		Edits: []mutant.Edit{{
			File: "server/filestore.go", Anchor: "if fs.syncOnFlush.Load() {\n\t\tfs.mu.Unlock()",
			Replacement: "if fs.syncOnFlush.Load() && !$mutant {\n\t\tfs.mu.Unlock()",
		}},
		Trial: mutant.Trial{
			Nemesis: "powerloss:all:unsynced",
			Flags:   "--warmup 3s --duration 3s --value-size 64KiB --workload log",
			Symptom: `^(lost commit|no recovery)`,
		},
	},

	// Snapshots and catch-up.
	{
		Name:   "nats-unsynced-snapshot",
		Bug:    "A server compacts its Raft log without syncing the snapshot file that replaces it.",
		Source: "https://github.com/hashicorp/consul/issues/3362",
		Edits: []mutant.Edit{{
			File: "server/raft.go", Anchor: `err := writeFileWithSync(n.dios, c.snapFile, encoded, defaultFilePerms)`,
			Replacement: `var err error; if $mutant { err = writeAtomically(n.dios, c.snapFile, encoded, defaultFilePerms, false) } else { err = writeFileWithSync(n.dios, c.snapFile, encoded, defaultFilePerms) }`,
		}},
		Trial: mutant.Trial{
			Nemesis: "powerloss:all:unsynced",
			Flags:   "--warmup 3s --duration 3s --value-size 64KiB --workload log",
			Symptom: `^no restart`,
		},
	},

	// Recovery.
	{
		Name:   "nats-trusts-stale-index",
		Bug:    "After a crash, the file store trusts its index file although the last block has grown since.",
		Source: "https://github.com/nats-io/nats-server/pull/5901",
		Edits: []mutant.Edit{{
			File: "server/filestore.go", Anchor: `lchk[:]); !matched {`,
			Replacement: `lchk[:]); !matched && !$mutant {`,
		}},
		Trial: mutant.Trial{
			Nemesis: "stop:all,kill:all",
			Flags:   "--duration 30s --rate 50 --workload set",
			Symptom: `^(no recovery|lost commit)`,
		},
	},

	// Reads.
	{
		Name:   "nats-wildcard-skips-messages",
		Bug:    "A consumer with a wildcard filter that has fallen behind jumps to the next message of the first matching subject, not of the earliest.",
		Source: "https://github.com/nats-io/nats-server/issues/6932",
		Edits: []mutant.Edit{{
			File: "server/filestore.go", Anchor: "return fseq != start\n\t\t\t})\n\t\t\tif ierr != nil {\n\t\t\t\treturn nil, false, ierr",
			Replacement: `if $mutant && fseq <= lseq { return false }; $0`,
		}},
		Trial: mutant.Trial{
			Nemesis: "none",
			Flags:   "--duration 10s --rate 200 --workload watch",
			Symptom: `^missed event`,
		},
	},
}
