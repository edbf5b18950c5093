// Package hashicorpraft lists the mutants of hashicorp/raft. They run as the built-in target raft.
package hashicorpraft

import (
	"slices"

	"github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"
)

// Library is hashicorp/raft with its mutants.
var Library = mutant.Library{
	Name:    "hashicorp",
	Module:  "github.com/hashicorp/raft",
	Mutants: slices.Concat(durability, elections, replication, snapshots, membership),
	Fixes:   slices.Concat(snapshotLoopFix, staleEntriesFix, leaderlessFix),
}

// unless disables a condition; skip disables a statement.
const (
	unless = "!$mutant && $0"
	skip   = "if !$mutant { $0 }"
)

var durability = []mutant.Mutant{{
	Name: "hashicorp-ack-before-store",
	Bug:  "A follower acknowledges entries before it has stored them.",
	Edits: []mutant.Edit{{
		File: "raft.go", Anchor: "if err := r.logs.StoreLogs(newEntries)",
		Replacement: `if $mutant {
			early := *resp
			early.Success = true
			rpc.Respond(&early, nil)
			rpc.RespChan = make(chan RPCResponse, 1)
		}
		$0`,
	}},
}, {
	Name: "hashicorp-unpersisted-vote",
	Bug:  "A node forgets its vote when it restarts.",
	Edits: []mutant.Edit{
		{File: "api.go", Anchor: "type Raft struct {", Replacement: "$0\nvotedSinceStart bool // used if $mutant"},
		{File: "raft.go", Anchor: "persistVote(term uint64, candidate []byte) error {", Replacement: "$0\nr.votedSinceStart = $mutant"},
		{File: "raft.go", Anchor: "lastVoteTerm == req.Term", Replacement: "(!$mutant || r.votedSinceStart) && $0"},
	},
}, {
	Name: "hashicorp-unpersisted-term",
	Bug:  "A node restarts in the term of its last entry instead of its current term.",
	Edits: []mutant.Edit{{
		File: "api.go", Anchor: "snapshotIndex, _ := r.getLastSnapshot()",
		Replacement: "if _, term := r.getLastEntry(); $mutant { r.raftState.setCurrentTerm(term) }\n$0",
	}},
}}

var elections = []mutant.Mutant{{
	Name: "hashicorp-vote-ignores-index",
	Bug:  "A voter compares the terms of the last entries, but not the lengths of the logs.",
	Edits: []mutant.Edit{
		{File: "raft.go", Anchor: "lastIdx > req.LastLogIndex {\n\t\tr.logger.Warn(\"rejecting vote", Replacement: unless},
		{File: "raft.go", Anchor: "lastIdx > req.LastLogIndex {\n\t\tr.logger.Warn(\"rejecting pre-vote", Replacement: unless},
	},
}, {
	Name: "hashicorp-vote-ignores-term",
	Bug:  "A voter compares the lengths of the logs, but not the terms of the last entries.",
	Edits: []mutant.Edit{
		{File: "raft.go", Anchor: "lastTerm > req.LastLogTerm {\n\t\tr.logger.Warn(\"rejecting vote", Replacement: "$mutant && lastIdx > req.LastLogIndex || " + unless},
		{File: "raft.go", Anchor: "lastTerm > req.LastLogTerm {\n\t\tr.logger.Warn(\"rejecting pre-vote", Replacement: "$mutant && lastIdx > req.LastLogIndex || " + unless},
	},
}, {
	Name: "hashicorp-half-is-quorum",
	Bug:  "Exactly half of an even number of voters counts as a quorum.",
	Edits: []mutant.Edit{
		{File: "raft.go", Anchor: "return voters/2 + 1", Replacement: "if $mutant { return (voters + 1) / 2 }\n$0"},
		{File: "commitment.go", Anchor: "matched[(len(matched)-1)/2]", Replacement: "$0\nif $mutant { quorumMatchIndex = matched[len(matched)/2] }"},
	},
}}

var replication = []mutant.Mutant{{
	Name:  "hashicorp-figure-8",
	Bug:   "A leader commits entries of earlier terms by counting replicas (figure 8 of the Raft paper).",
	Edits: []mutant.Edit{{File: "commitment.go", Anchor: "quorumMatchIndex >= c.startIndex", Replacement: "($mutant || $0)"}},
}, {
	Name:  "hashicorp-truncate-on-stale-append",
	Bug:   "A follower truncates its log at entries that it already has, so a delayed AppendEntries removes later ones.",
	Edits: []mutant.Edit{{File: "raft.go", Anchor: "entry.Term != storeEntry.Term", Replacement: "$mutant || $0"}},
}, {
	Name:  "hashicorp-no-previous-term-check",
	Bug:   "A follower checks that it has the previous entry, but not that entry's term.",
	Edits: []mutant.Edit{{File: "raft.go", Anchor: "a.PrevLogTerm != prevLogTerm", Replacement: unless}},
}, {
	Name:  "hashicorp-append-from-old-term",
	Bug:   "A follower accepts AppendEntries from the leader of an earlier term.",
	Edits: []mutant.Edit{{File: "raft.go", Anchor: "a.Term < r.getCurrentTerm()", Replacement: unless}},
}, {
	Name: "hashicorp-commit-unmatched",
	Bug:  "Heartbeats advance a follower's commit index over entries that were not matched with the leader's.",
	Edits: []mutant.Edit{{
		File: "replication.go", Anchor: "case <-randomTimeout(r.config().HeartbeatTimeout / 10):",
		Replacement: "$0\nif $mutant { req.LeaderCommitIndex = r.getCommitIndex() }",
	}},
}, {
	Name: "hashicorp-match-own-last-index",
	Bug:  "A leader takes a successful reply to cover its whole log, instead of the entries that it sent.",
	Edits: []mutant.Edit{{
		File: "replication.go", Anchor: "updateLastAppended(s, &req)",
		Replacement: "$0\nif $mutant { s.commitment.match(peer.ID, r.getLastIndex()) }",
	}},
}}

var snapshots = []mutant.Mutant{{
	Name:  "hashicorp-stuck-after-snapshot",
	Bug:   "A follower does not record the position of an installed snapshot, so it rejects the entries that follow.",
	Edits: []mutant.Edit{{File: "raft.go", Anchor: "r.setLastSnapshot(req.LastLogIndex, req.LastLogTerm)", Replacement: skip}},
}, {
	Name: "hashicorp-snapshot-index-ahead",
	Bug:  "A snapshot's index is read after its state was captured, and may cover entries that it lacks.",
	Edits: []mutant.Edit{{
		File: "snapshot.go", Anchor: `r.logger.Info("starting snapshot up to"`,
		Replacement: "if $mutant { snapReq.index = r.getLastApplied() }\n$0",
	}},
}, {
	Name: "hashicorp-compact-beyond-snapshot",
	Bug:  "Compaction keeps a fixed number of entries, even if the snapshot does not cover the rest.",
	Edits: []mutant.Edit{{
		File: "snapshot.go", Anchor: "min(snapIdx, lastLogIdx-trailingLogs)",
		Replacement: "$0\nif $mutant { maxLog = lastLogIdx - trailingLogs }",
	}},
}}

var membership = []mutant.Mutant{{
	Name: "hashicorp-overlapping-changes",
	Bug:  "A leader starts a membership change while the previous one is uncommitted.",
	Edits: []mutant.Edit{{
		File: "raft.go", Anchor: "configurationChangeChIfStable() chan *configurationChangeFuture {",
		Replacement: "$0\nif $mutant && r.leaderState.commitment.startIndex <= r.getCommitIndex() { return r.configurationChangeCh }",
	}},
}, {
	Name:  "hashicorp-change-before-own-commit",
	Bug:   "A leader starts a membership change before it has committed an entry of its own term.",
	Edits: []mutant.Edit{{File: "raft.go", Anchor: "r.getCommitIndex() >= r.leaderState.commitment.startIndex", Replacement: "($mutant || $0)"}},
}, {
	Name:  "hashicorp-config-survives-truncation",
	Bug:   "A follower keeps using a configuration whose entry it has truncated.",
	Edits: []mutant.Edit{{File: "raft.go", Anchor: "entry.Index <= r.configurations.latestIndex", Replacement: unless}},
}, {
	Name: "hashicorp-snapshot-config-ignored",
	Bug:  "A follower installs a snapshot without adopting its configuration.",
	Edits: []mutant.Edit{
		{File: "raft.go", Anchor: "r.setLatestConfiguration(reqConfiguration, reqConfigurationIndex)", Replacement: skip},
		{File: "raft.go", Anchor: "r.setCommittedConfiguration(reqConfiguration, reqConfigurationIndex)", Replacement: skip},
	},
}, {
	Name: "hashicorp-config-lost-on-restart",
	Bug:  "A restarting node ignores the membership changes in its log that follow its snapshot or first configuration.",
	Edits: []mutant.Edit{{
		File: "api.go", Anchor: "if err := r.processConfigurationLogEntry(&entry)",
		Replacement: "if $mutant && r.configurations.latestIndex > 0 { continue }\n$0",
	}},
}}
