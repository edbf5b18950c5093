package main

import "github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"

// natsThird is a second set written without knowledge of the search. It is no longer held out.
var natsThird = []mutant.Mutant{
	{
		Name:   "nats-c1",
		Bug:    "A follower that is catching up compares only the index of its last entry with the leader's, so it keeps and applies entries that a deposed leader never committed.",
		Source: "https://github.com/nats-io/nats-server/pull/5987",
		Edits: []mutant.Edit{{
			File: "server/raft.go", Anchor: "if ae.pterm != n.pterm || ae.pindex != n.pindex {",
			Replacement: `if ae.pterm != n.pterm && !($mutant && sub != n.aesub) || ae.pindex != n.pindex {`,
		}},
		Trial: mutant.Trial{
			Nemesis: "partition:leader:reset,transfer",
			Flags:   "--duration 60s --rate 60",
			Symptom: `^lost commit`,
		},
	},
	{
		Name:   "nats-c2",
		Bug:    "A replica that needs to catch up with a snapshot while there is no leader gives up, and continues without the missing messages.",
		Source: "https://github.com/nats-io/nats-server/pull/7038",
		Edits: []mutant.Edit{{
			File: "server/jetstream_cluster.go", Anchor: `var canContinue bool`,
			Replacement: `if $mutant { return nil }; $0`,
		}},
		Trial: mutant.Trial{
			Nemesis: "kill:follower:for=3s,kill:all:for=100ms:every=1s:after=20ms@after:server/jetstream_cluster.go:14222",
			Flags:   "--warmup 500ms --duration 10s --value-size 64KiB --workload log --rate 100",
			Symptom: `^(lost commit|assertion failed.*last sequence mismatch)`,
		},
	},
	{
		Name:   "nats-c3",
		Bug:    "Truncating a stream leaves the removed messages in the counts of their subjects, so the limit per subject later deletes current values.",
		Source: "https://github.com/nats-io/nats-server/pull/4656",
		Edits: []mutant.Edit{{
			File: "server/filestore.go", Anchor: "// Reset our subject lookup info.\n\tif err = fs.resetGlobalPerSubjectInfo(); err != nil {",
			Replacement: "// Reset our subject lookup info.\n\tif $mutant {} else if err = fs.resetGlobalPerSubjectInfo(); err != nil {",
		}},
		Trial: mutant.Trial{
			Nemesis: "kill:all:for=100ms:every=3s",
			Flags:   "--warmup 3s --duration 8s --value-size 64KiB --rate 200",
			Symptom: `^lost commit`,
		},
	},
	{
		Name:   "nats-c4",
		Bug:    "When a consumer skips messages of other subjects, its replicas also count the next message as delivered, so a new leader never delivers it.",
		Source: "https://github.com/nats-io/nats-server/pull/6566",
		Edits: []mutant.Edit{{
			File: "server/jetstream_cluster.go", Anchor: `o.store.UpdateStarting(sseq - 1)`,
			Replacement: `if $mutant { o.store.UpdateStarting(sseq) } else { $0 }`,
		}},
		Trial: mutant.Trial{
			Nemesis: "stop:one:for=100ms:every=3s",
			Flags:   "--duration 60s --workload queue --rate 10",
			Symptom: `^lost commit`,
		},
	},
	{
		Name:   "nats-c5",
		Bug:    "The lookup of a subject's last message skips blocks whose index of subjects is not in memory.",
		Source: "https://github.com/nats-io/nats-server/pull/3366",
		Edits: []mutant.Edit{{
			File: "server/filestore.go", Anchor: "start, stop = stop, start\n\tfor i := start; i >= stop; i-- {\n\t\tmb := fs.bim[i]\n\t\tif mb == nil {\n\t\t\tcontinue\n\t\t}\n\t\tmb.mu.Lock()",
			Replacement: `$0; if $mutant && mb.fssNotLoaded() { mb.mu.Unlock(); continue }`,
		}},
		Trial: mutant.Trial{
			Nemesis: "none",
			Flags:   "--duration 200s --rate 10 --value-size 16KiB",
			Symptom: `^lost commit`,
		},
	},
}
