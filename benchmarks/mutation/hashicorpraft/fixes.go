package hashicorpraft

import "github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"

// leaderlessFix corrects a bug that leaves a cluster without a leader after membership changes
// (see docs/results/published-bugs.md). With it, a node campaigns until its own removal is committed, and a
// voter disregards its configuration if the candidate's log is ahead of its own.
var leaderlessFix = []mutant.Edit{
	{File: "raft.go", Anchor: "hasVote(r.configurations.latest, r.localID) {\n\t\t\t\t\tr.logger.Warn(\"heartbeat", Replacement: "$mutant && hasVote(r.configurations.committed, r.localID) || $0"},
	{File: "raft.go", Anchor: "func (r *Raft) persistVote(", Replacement: `// Used if $mutant.
	func (r *Raft) isBehind(term, index uint64) bool {
		ownIndex, ownTerm := r.getLastEntry()
		return term > ownTerm || term == ownTerm && index > ownIndex
	}

	$0`},
	unlessBehind("!inConfiguration", "vote"),
	unlessBehind("!hasVote", "vote"),
	unlessBehind("!inConfiguration", "pre-vote"),
	unlessBehind("!hasVote", "pre-vote"),
}

// unlessBehind disables one check of the candidate's membership in a voter whose log is behind.
func unlessBehind(check, request string) mutant.Edit {
	indent := map[string]string{"vote": "\t\t\t", "pre-vote": "\t\t"}[request]
	return mutant.Edit{
		File:        "raft.go",
		Anchor:      check + "(r.configurations.latest, candidateID) {\n" + indent + `r.logger.Warn("rejecting ` + request,
		Replacement: "!($mutant && r.isBehind(req.LastLogTerm, req.LastLogIndex)) && $0",
	}
}

// snapshotLoopFix lets a follower match an AppendEntries request against its snapshot. Without it,
// a follower that keeps stale entries past an installed snapshot rejects the entries that follow,
// and receives the same snapshot until the leader takes another. The same happens to a follower that
// has compacted the entries that the leader sends again.
var snapshotLoopFix = []mutant.Edit{
	{File: "raft.go", Anchor: "// Verify the last log entry", Replacement: `if index, term := r.getLastSnapshot(); $mutant && a.PrevLogEntry < index && (a.PrevLogEntry > 0 || len(a.Entries) > 0) {
		covered := index - a.PrevLogEntry
		if covered >= uint64(len(a.Entries)) {
			resp.Success = true
			r.setLastContact()
			return
		}
		rest := *a
		rest.PrevLogEntry, rest.PrevLogTerm, rest.Entries = index, term, a.Entries[covered:]
		a = &rest
	}
	$0`},
	{
		File: "raft.go", Anchor: "if a.PrevLogEntry == lastIdx {",
		Replacement: "if index, term := r.getLastSnapshot(); $mutant && a.PrevLogEntry == index { prevLogTerm = term } else $0",
	},
}

// staleEntriesFix removes the entries that a snapshot covers unless the log matches its last entry.
// Without it, uncommitted entries of an earlier leader survive the installation of a snapshot, and
// the node may later replicate them as committed.
var staleEntriesFix = []mutant.Edit{
	{File: "raft.go", Anchor: `r.logger.Info("Installed remote snapshot")`, Replacement: "if $mutant { r.dropStaleEntries() }\n$0"},
	{File: "api.go", Anchor: `r.logger.Info("initial configuration",`, Replacement: "if $mutant { r.dropStaleEntries() }\n$0"},
	{File: "raft.go", Anchor: "func (r *Raft) setLatestConfiguration(", Replacement: `// Used if $mutant.
	func (r *Raft) dropStaleEntries() {
		index, term := r.getLastSnapshot()
		first, _ := r.logs.FirstIndex()
		last, _ := r.logs.LastIndex()
		var entry Log
		if first == 0 || first > index || r.logs.GetLog(index, &entry) == nil && entry.Term == term {
			return
		}
		if err := r.logs.DeleteRange(first, min(index, last)); err != nil {
			r.logger.Error("failed to remove stale entries", "error", err)
		}
	}

	$0`},
}
