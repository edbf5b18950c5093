package targets

import (
	"github.com/rashomon-io/rashomon/internal/feature/catalog"
	"github.com/rashomon-io/rashomon/targets/paxos"
	"github.com/rashomon-io/rashomon/targets/raft"
	"github.com/rashomon-io/rashomon/targets/twopc"
)

// plantedBugs describes each target's Bug constants, and what exposes them.
var plantedBugs = map[string][]catalog.Option{
	"raft": {
		bug(raft.AckBeforeCommit, "the leader acknowledges writes before replicating them; exposed by losing the leader"),
		bug(raft.NoFsync, "log entries are not synced; exposed by powerloss:all"),
		bug(raft.StaleFollower, "a follower without a leader serves reads; exposed by a partition"),
		bug(raft.BlindCAS, "compare-and-set does not compare; needs no fault"),
		bug(raft.ShortSnapshot, "snapshots omit the last command; exposed by kill:all with the set workload"),
		bug(raft.DoubleApply, "the leader retries a slow commit and applies both copies; exposed by latency"),
		bug(raft.EarlyReads, "a transaction reads before it is in the log; exposed by write-skew, with no fault"),
		bug(raft.KeepTail, "a follower keeps entries that conflict with the leader's; exposed by losing the leader"),
		bug(raft.Rewrite, "the leader occasionally overwrites its last log entry; needs no fault"),
		bug(raft.Boast, "candidates claim the longest possible log to win votes; exposed by losing the leader"),
		bug(raft.Bootstrap, "a joining node first bootstraps a separate cluster; exposed by the members fault"),
		bug(raft.LossyStop, "a graceful shutdown drops the end of the log; exposed by stop:all"),
		bug(raft.LossyTransfer, "the leader acknowledges the writes that it refuses during a handover; exposed by transfer"),
		bug(raft.LimitedCount, "a range is counted after its limit is applied; exposed by kv, with no fault"),
		bug(raft.FreeDeletes, "a delete does not advance the revision; exposed by kv, with no fault"),
		bug(raft.LostRevision, "a restore resets the revision to the compacted one; exposed by kv with kill:all"),
		bug(raft.PagedRange, "a range is read in two pages; exposed by kv with latency, also with revisions=no"),
		bug(raft.RestoreSkipsEvents, "watches skip the changes in a restored snapshot; exposed by watch with a partition"),
		bug(raft.RestoreDropsWatches, "a restore silences the node's watches; exposed by watch with a partition"),
		bug(raft.OverlappingBatches, "a full batch's last revision also starts the next; exposed by watch, with no fault"),
		bug(raft.BatchByKey, "a batch of events is sorted by key; exposed by watch, with no fault"),
		bug(raft.NewestFirst, "a batch of events is in reverse order; exposed by watch, with no fault"),
		bug(raft.SplitBatches, "a full batch is cut within a transaction; exposed by watch, with no fault"),
		bug(raft.BroadcastDeletes, "deletes go to all watches; exposed by watch, with no fault"),
		bug(raft.FutureIsNow, "a watch of a future revision starts at once; exposed by watch, with no fault"),
		bug(raft.EagerProgress, "a watch that is catching up reports the store's revision; exposed by watch, with no fault"),
		bug(raft.WallClockExpiry, "TTLs are measured by the wall clock; exposed by lease, and only with clock"),
		bug(raft.RestoreDropsTimers, "the leases of a restored snapshot have no timers; exposed by lease with kill:all"),
		bug(raft.LazyExpiry, "reads hide expired keys, which are never deleted; exposed by lease with kill:all"),
	},
	"paxos": {
		bug(paxos.ForgetPromise, "a restarted acceptor forgets its promises; exposed by a short kill between the phases"),
		bug(paxos.OwnValue, "a proposer ignores the values that acceptors report; needs no fault"),
	},
	"2pc": {
		bug(twopc.NoVoteSync, "votes are not synced; exposed by powerloss together with latency"),
		bug(twopc.PresumeCommit, "the coordinator reports unknown transactions as committed; exposed by a partition or kill"),
		bug(twopc.ShortReadLocks, "read locks are released too early; exposed by txn-bank, with no fault"),
	},
}

func bug[Bug ~string](name Bug, description string) catalog.Option {
	return option("bug="+string(name), description)
}
