// Package etcdraft lists the mutants of etcd-io/raft. Package target has the system that is built
// on the library, and the scripts that show each mutant to be harmful.
package etcdraft

import "github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"

// Library is etcd-io/raft with its mutants.
var Library = mutant.Library{Name: "etcd", Module: "go.etcd.io/raft/v3", Mutants: []mutant.Mutant{
	// Persistence.
	{
		Name:  "etcd-ack-before-sync",
		Bug:   "A node acknowledges entries without syncing them.",
		Edits: []mutant.Edit{{File: "rawnode.go", Anchor: `entsnum != 0`, Replacement: `($0 && !$mutant)`}},
	},
	{
		Name:  "etcd-unpersisted-vote",
		Bug:   "A node forgets its vote when it restarts.",
		Edits: []mutant.Edit{{File: "raft.go", Anchor: `r.Vote = state.Vote`, Replacement: `if !$mutant { $0 }`}},
	},

	// Elections.
	{
		Name:  "etcd-double-vote",
		Bug:   "A node votes for every candidate of a term until it hears from a leader.",
		Edits: []mutant.Edit{{File: "raft.go", Anchor: `r.Vote == None`, Replacement: `($0 || $mutant)`}},
	},
	{
		Name: "etcd-longest-log-wins",
		Bug:  "A voter compares the lengths of the logs and ignores their last terms.",
		Edits: []mutant.Edit{{
			File: "log.go", Anchor: `our := l.lastEntryID()`,
			Replacement: `$0; if $mutant { their.term = our.term }`,
		}},
	},
	{
		Name: "etcd-prevote-counted-as-vote",
		Bug:  "A candidate counts a late pre-vote as a vote.",
		Edits: []mutant.Edit{{
			File: "raft.go", Anchor: `myVoteRespType = pb.MsgVoteResp`,
			Replacement: `$0; if $mutant && m.Type == pb.MsgPreVoteResp { myVoteRespType = m.Type }`,
		}},
	},
	{
		Name: "etcd-half-is-quorum",
		Bug:  "Half of an even number of members counts as a majority.",
		Edits: []mutant.Edit{
			{File: "quorum/majority.go", Anchor: `pos := n - (n/2 + 1)`, Replacement: `$0; if $mutant { pos = n / 2 }`},
			{File: "quorum/majority.go", Anchor: `q := len(c)/2 + 1`, Replacement: `$0; if $mutant { q = (len(c) + 1) / 2 }`},
		},
	},

	// Replication and commitment.
	{
		Name:  "etcd-figure-8",
		Bug:   "The leader commits an entry of an earlier term by counting its replicas.",
		Edits: []mutant.Edit{{File: "log.go", Anchor: `l.matchTerm(at)`, Replacement: `($0 || $mutant)`}},
	},
	{
		Name: "etcd-stale-append-truncates",
		Bug:  "A follower that already has a message's entries discards the entries after them.",
		Edits: []mutant.Edit{{
			File: "log.go", Anchor: `ci := l.findConflict(a.entries)`,
			Replacement: `$0; if $mutant && ci == 0 && len(a.entries) > 0 && lastnewi < l.lastIndex() { ci = lastnewi }`,
		}},
	},
	{
		Name: "etcd-old-term-append",
		Bug:  "A follower accepts entries from the leader of an earlier term.",
		Edits: []mutant.Edit{{
			File: "raft.go", Anchor: `case m.Term < r.Term`,
			Replacement: `$0 && !($mutant && m.Type == pb.MsgApp && r.state == StateFollower)`,
		}},
	},
	{
		Name: "etcd-heartbeat-commits-unmatched",
		Bug:  "A heartbeat commits a follower's entries that the leader has not matched with its own.",
		Edits: []mutant.Edit{
			{File: "raft.go", Anchor: `commit := min(pr.Match, r.raftLog.committed)`, Replacement: `$0; if $mutant { commit = r.raftLog.committed }`},
			{File: "raft.go", Anchor: `r.raftLog.commitTo(m.Commit)`, Replacement: `if $mutant { m.Commit = min(m.Commit, r.raftLog.lastIndex()) }; $0`},
		},
	},
	{
		Name: "etcd-stale-match-index",
		Bug:  "A leader that is elected again keeps the match indexes of its earlier term.",
		Edits: []mutant.Edit{{
			File: "raft.go", Anchor: `*pr = tracker.Progress{`,
			Replacement: `if match := pr.Match; $mutant && id != r.id { defer func() { pr.Match = match }() }; $0`,
		}},
	},
	{
		Name:  "etcd-lost-append-stalls",
		Bug:   "The leader does not resume replication to a follower after the messages in flight are lost.",
		Edits: []mutant.Edit{{File: "raft.go", Anchor: `pr.MsgAppFlowPaused = false`, Replacement: `if !$mutant { $0 }`}},
	},

	// Reads.
	{
		Name: "etcd-read-before-term-commit",
		Bug:  "A new leader serves reads before it has committed an entry of its own term.",
		Edits: []mutant.Edit{{
			File: "raft.go", Anchor: `func (r *raft) committedEntryInCurrentTerm() bool {`,
			Replacement: `$0 if $mutant { return true };`,
		}},
	},
	{
		Name: "etcd-read-without-quorum",
		Bug:  "The leader serves reads without confirming that it still leads.",
		Edits: []mutant.Edit{{
			File: "raft.go", Anchor: `switch r.readOnly.option {`,
			Replacement: `option := r.readOnly.option; if $mutant { option = ReadOnlyLeaseBased }; switch option {`,
		}},
	},

	// Snapshots.
	{
		Name: "etcd-stuck-after-snapshot",
		Bug:  "A follower rejects the entries that directly follow its snapshot, because it looks for their predecessor only in its log.",
		Edits: []mutant.Edit{{
			// Index 1 is the snapshot from which a new cluster starts.
			File: "log.go", Anchor: `!l.matchTerm(a.prev)`,
			Replacement: `$0 || $mutant && a.prev.index > 1 && a.prev.index < l.firstIndex()`,
		}},
	},
	{
		Name:  "etcd-failed-snapshot-stalls",
		Bug:   "The leader keeps waiting for a snapshot whose transfer failed.",
		Edits: []mutant.Edit{{File: "raft.go", Anchor: `pr.PendingSnapshot = 0`, Replacement: `if $mutant { return nil }; $0`}},
	},
	{
		Name:  "etcd-snapshot-discards-suffix",
		Bug:   "A follower installs a snapshot of a prefix of its log, and discards the entries after it.",
		Edits: []mutant.Edit{{File: "raft.go", Anchor: `r.raftLog.matchTerm(id)`, Replacement: `$0 && !$mutant`}},
	},

	// Membership.
	{
		Name:  "etcd-overlapping-changes",
		Bug:   "The leader accepts a membership change while another one is pending.",
		Edits: []mutant.Edit{{File: "raft.go", Anchor: `r.pendingConfIndex > r.raftLog.applied`, Replacement: `$0 && !$mutant`}},
	},
}}
