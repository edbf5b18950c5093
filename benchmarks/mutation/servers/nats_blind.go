package main

import "github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"

// natsBlind was written without knowledge of the search. Do not read this file if you work on the search.
var natsBlind = []mutant.Mutant{
	{
		Name:   "nats-b1",
		Bug:    "Recovery leaves a torn record at the end of a block, and later records are appended behind it.",
		Source: "https://github.com/vesoft-inc/nebula/pull/1194",
		Edits: []mutant.Edit{{
			File: "server/filestore.go", Anchor: `return mb.rebuildStateFromBufLocked(buf, true)`,
			Replacement: `return mb.rebuildStateFromBufLocked(buf, !$mutant)`,
		}},
		Trial: mutant.Trial{
			Nemesis: "powerloss:all:torn:for=10ms:every=3s",
			Flags:   "--duration 12s --value-size 4KiB --sync-time 10ms --rate 200 --workload log",
			Symptom: `^(no recovery|lost commit)`,
		},
	},
	{
		Name:   "nats-b2",
		Bug:    "A new message leaves its subject's last sequence marked as outdated, so the next lookup lowers it and a consumer skips the message.",
		Source: "https://github.com/nats-io/nats-server/pull/6526",
		Edits: []mutant.Edit{{
			File: "server/filestore.go", Anchor: "ss.lastNeedsUpdate = false\n\t\t} else {",
			Replacement: "if !$mutant { ss.lastNeedsUpdate = false }\n\t\t} else {",
		}},
		Trial: mutant.Trial{
			Nemesis: "latency:clients-all:delay=20ms:for=always",
			Flags:   "--duration 10s --workload queue --concurrency 30 --timeout 2s",
			Symptom: `^lost commit`,
		},
	},
	{
		Name:   "nats-b3",
		Bug:    "A snapshot is labelled with the commit index, although the stream has not yet applied all committed entries.",
		Source: "https://github.com/etcd-io/etcd/issues/8091",
		Edits: []mutant.Edit{{
			File: "server/raft.go", Anchor: `if ae, _ := n.loadEntry(n.applied); ae != nil {`,
			Replacement: `if $mutant { defer func(applied uint64) { n.applied = applied }(n.applied); n.applied = n.commit }; $0`,
		}},
		Trial: mutant.Trial{
			Nemesis: "pause:goroutine:for=300ms:every=300ms@n1:before:server/jetstream_cluster.go:4437," +
				"pause:goroutine:for=300ms:every=300ms@n2:before:server/jetstream_cluster.go:4437," +
				"pause:goroutine:for=300ms:every=300ms@n3:before:server/jetstream_cluster.go:4437," +
				"kill:all:for=100ms:every=1s:after=600ms@after:server/raft.go:2024",
			Flags:   "--warmup 100ms --duration 4s --recovery 1s --value-size 128KiB --workload log --rate 60",
			Symptom: `^lost commit`,
		},
	},
	{
		Name:   "nats-b4",
		Bug:    "A consumer confirms an acknowledgement when it proposes it, not when it applies it.",
		Source: "https://github.com/nats-io/nats-server/pull/5761",
		Edits: []mutant.Edit{{
			File: "server/consumer.go", Anchor: `o.addAckReply(sseq, reply)`,
			Replacement: `if $mutant { o.outq.sendMsg(reply, nil) } else { $0 }`,
		}},
		Trial: mutant.Trial{
			Nemesis: "kill:all:for=100ms:every=8s",
			Flags:   "--duration 16s --workload queue --rate 200 --sync-time 10ms",
			Symptom: `^dequeued twice`,
		},
	},
	{
		Name:   "nats-b5",
		Bug:    "The file store replaces a block by a copy without its deleted messages, and does not sync the copy.",
		Source: "https://github.com/nats-io/nats-server/pull/8475",
		Edits: []mutant.Edit{{
			File: "server/filestore.go", Anchor: `mfn, mb.mfn, nbuf, defaultFilePerms, sync`,
			Replacement: `$0 && !$mutant`,
		}},
		Trial: mutant.Trial{
			Nemesis: "powerloss:all:unsynced",
			Flags:   "--warmup 3s --duration 3s --value-size 64KiB --rate 200",
			Symptom: `^(no recovery|lost commit)`,
		},
	},
}
