package main

import "github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"

// natsHeldOut measures the search on bugs that it was not tuned for. Do not read this file if you work on the search.
var natsHeldOut = []mutant.Mutant{
	{
		Name:   "nats-h1",
		Bug:    "The cache of pending log entries keeps those that a new leader has replaced, and the replica applies them.",
		Source: "https://github.com/nats-io/nats-server/pull/6513",
		Edits: []mutant.Edit{{
			File: "server/raft.go", Anchor: `if k > index {`,
			Replacement: `if k > index && !$mutant {`,
		}, {
			File: "server/raft.go", Anchor: `if pae, ok := n.pae[n.pindex]; ok {`,
			Replacement: `$0 if $mutant { return };`,
		}},
		Trial: mutant.Trial{
			Nemesis: "partition:leader:reset,transfer",
			Flags:   "--duration 60s --rate 60",
			Symptom: `^lost commit`,
		},
	},
	{
		Name:   "nats-h2",
		Bug:    "A restarted server applies its whole Raft log, including entries that never had a quorum.",
		Source: "https://github.com/nats-io/nats-server/pull/5957",
		Edits: []mutant.Edit{{
			File: "server/raft.go", Anchor: `aeCommit := ae.commit`,
			Replacement: `$0; if $mutant && sub == nil { aeCommit = n.pindex }`,
		}},
		Trial: mutant.Trial{
			Nemesis: "kill:leader,transfer",
			Flags:   "--duration 50s --rate 200 --workload set --sync-time 10ms",
			Symptom: `^lost commit`,
		},
	},
	{
		Name:   "nats-h3",
		Bug:    "During catch-up, a range of deleted messages also covers the live message that follows it.",
		Source: "https://github.com/nats-io/nats-server/pull/6213",
		Edits: []mutant.Edit{{
			File: "server/jetstream_cluster.go", Anchor: `dr.First, dr.Num = seq, nseq-seq`,
			Replacement: `$0; if $mutant && nseq < last { dr.Num++; sendDR(); seq = nseq; continue }`,
		}},
		Trial: mutant.Trial{
			Nemesis: "kill:follower:for=3s,transfer",
			Flags:   "--duration 20s --value-size 32KiB",
			Symptom: `^lost commit`,
		},
	},
	{
		Name:   "nats-h4",
		Bug:    "A server that leads again numbers its proposals as if the uncommitted ones of its earlier term had been applied.",
		Source: "https://github.com/nats-io/nats-server/pull/8057",
		Edits: []mutant.Edit{{
			File: "server/jetstream_cluster.go", Anchor: `if mset.clseq > 0 {`,
			Replacement: `if mset.clseq > 0 && !$mutant {`,
		}},
		Trial: mutant.Trial{
			Nemesis: "partition:leader:reset,transfer:every=2s",
			Flags:   "--duration 80s --rate 30",
			Symptom: `^(no recovery|lost commit)`,
		},
	},
	{
		Name:   "nats-h5",
		Bug:    "The index of subjects does not record that a subject's last message is in a new block.",
		Source: "https://github.com/nats-io/nats-server/issues/4643",
		Edits: []mutant.Edit{{
			File: "server/filestore.go", Anchor: "info.total++\n\t\t\tif index > info.lblk {",
			Replacement: "info.total++\n\t\t\tif index > info.lblk && !$mutant {",
		}},
		Trial: mutant.Trial{
			Nemesis: "none",
			Flags:   "--duration 5s --value-size 16KiB",
			Symptom: `^lost commit`,
		},
	},
}
