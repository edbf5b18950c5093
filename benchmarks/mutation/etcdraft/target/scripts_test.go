package target

import (
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/rashomon-io/rashomon/benchmarks/mutation/etcdraft"
	"github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"
)

func TestScripts(t *testing.T) {
	singleEntries := map[string]string{"message_bytes": "0"}
	snapshotAt3 := map[string]string{"snapshot_entries": "2", "trailing_entries": "0"}
	mutant.RunScripts(t, etcdraft.Library, map[string]mutant.Script{
		"etcd-ack-before-sync":             script(3, nil, powerLossAfterCommit),
		"etcd-unpersisted-vote":            script(3, nil, func(g *group) { twoCandidates(g, g.restart) }),
		"etcd-double-vote":                 script(3, nil, func(g *group) { twoCandidates(g, g.process) }),
		"etcd-prevote-counted-as-vote":     script(3, nil, func(g *group) { twoCandidates(g, g.process) }),
		"etcd-longest-log-wins":            script(3, nil, longOutdatedLogCampaigns),
		"etcd-half-is-quorum":              script(4, nil, evenSplit),
		"etcd-figure-8":                    script(3, singleEntries, figure8),
		"etcd-stale-append-truncates":      script(3, singleEntries, resendAcknowledgedEntry),
		"etcd-old-term-append":             script(3, nil, delayOldLeadersAppend),
		"etcd-heartbeat-commits-unmatched": script(3, nil, heartbeatToOldLeader),
		"etcd-stale-match-index":           script(5, nil, reelectWithShorterLog),
		"etcd-lost-append-stalls":          script(3, nil, loseProbe),
		"etcd-read-before-term-commit":     script(3, nil, readFromNewLeader),
		"etcd-read-without-quorum":         script(3, nil, readFromOldLeader),
		"etcd-stuck-after-snapshot":        script(3, snapshotAt3, appendAfterSnapshot),
		"etcd-failed-snapshot-stalls":      script(3, snapshotAt3, failSnapshot),
		"etcd-snapshot-discards-suffix":    script(3, snapshotAt3, snapshotOfPrefix),
		"etcd-overlapping-changes":         script(5, nil, removeTwoAtOnce),
	})
}

func powerLossAfterCommit(g *group) {
	g.add(1)
	g.deliver(all)
	for _, id := range g.founders {
		g.restart(id)
	}
	g.requireTakeOver(2, 1, 3)
}

// twoCandidates lets n2 and n3 ask n1 for its vote in the same term, and calls between on n1
// between the two requests. Each candidate then tries to commit with n1.
func twoCandidates(g *group, between func(id uint64)) {
	g.restart(1)
	g.campaign(2)
	g.campaign(3)
	g.deliver(filter(all).ofType(pb.MsgPreVote, pb.MsgPreVoteResp))
	g.deliver(among(1, 2).ofType(pb.MsgVote, pb.MsgVoteResp))
	between(1)
	g.deliver(among(1, 3).ofType(pb.MsgVote, pb.MsgVoteResp))
	g.add(2)
	g.deliver(among(1, 2))
	g.add(3)
	g.deliver(among(1, 3))
}

// longOutdatedLogCampaigns gives n1 the longest log, of entries that are never committed.
func longOutdatedLogCampaigns(g *group) {
	for range 3 {
		g.add(1)
	}
	g.drop(all)
	g.elect(2, 3)
	g.commitUnannounced(2, 3)
	g.restart(1)
	g.takeOver(1, 3)
}

func evenSplit(g *group) {
	g.add(1)
	g.deliver(among(1, 2))
	g.takeOver(3, 4)
}

// figure8 follows figure 8 of the Raft paper with three nodes.
func figure8(g *group) {
	// n1 and n3 each store an entry at index 3, in terms 2 and 3.
	g.add(1)
	g.drop(all)
	g.elect(3, 2)
	g.tick(3)
	g.deliver(among(1, 3).ofType(pb.MsgHeartbeat))
	g.drop(all)
	// n1 leads term 4. n2 rejects its first message, and then stores only the entry of term 2.
	g.elect(1, 2)
	for range 2 {
		g.deliverOne(sent(1, 2))
		g.deliverOne(sent(2, 1))
	}
	// n3 has the later last term, so it wins and overwrites that entry.
	g.restart(3)
	g.requireTakeOver(3, 2)
}

// resendAcknowledgedEntry makes n1 resend the first of two entries while n2's acknowledgments are in flight.
func resendAcknowledgedEntry(g *group) {
	g.add(1)
	g.add(1)
	g.deliver(sent(1, 2))
	g.nodes[1].reportDelivery(2, false, false)
	g.add(1)
	g.deliver(sent(2, 1))
	g.deliverOne(sent(1, 2))
	g.requireTakeOver(2, 3)
}

func delayOldLeadersAppend(g *group) {
	g.add(1)
	g.elect(2, 3)
	g.commitUnannounced(2, 3)
	g.deliver(sent(1, 3))
	g.restart(1)
	g.requireTakeOver(3, 1)
}

// heartbeatToOldLeader sends a heartbeat to n1 while it has an uncommitted entry at a committed index.
func heartbeatToOldLeader(g *group) {
	g.add(1)
	g.requireTakeOver(2, 3)
	g.add(2)
	g.deliver(among(2, 3))
	g.drop(all)
	g.tick(2)
	g.deliver(all)
}

func reelectWithShorterLog(g *group) {
	// n2 acknowledges n1's entries up to index 5.
	for range 3 {
		g.add(1)
	}
	g.deliver(among(1, 2))
	// n3 replaces them on n1.
	g.requireTakeOver(3, 4, 5)
	g.deliver(among(1, 3))
	g.drop(all)
	// n1 leads again, and stores a new entry at index 5 on n4 only.
	g.elect(1, 4, 5)
	g.add(1)
	g.deliver(among(1, 4))
	g.restart(3)
	g.requireTakeOver(3, 2, 5)
}

// loseProbe drops the one message that n1 sends to n3 after a connection error.
func loseProbe(g *group) {
	g.nodes[1].reportDelivery(3, false, false)
	g.add(1)
	g.deliver(among(1, 2))
	g.drop(all)
	g.requireProgress(3)
}

// readFromNewLeader confirms n2's leadership for a read before n2 learns the commit index.
func readFromNewLeader(g *group) {
	g.commitUnannounced(1, 2)
	g.drop(all)
	g.elect(2, 3)
	g.read(2)
	g.deliver(among(2, 3).ofType(pb.MsgHeartbeat, pb.MsgHeartbeatResp))
	g.deliver(among(2, 3))
}

func readFromOldLeader(g *group) {
	g.requireTakeOver(2, 3)
	g.add(2)
	g.deliver(among(2, 3))
	g.read(1)
	g.deliver(all)
}

// compactWithoutN3 commits and compacts index 3, which n3 lacks.
func compactWithoutN3(g *group) {
	g.add(1)
	g.deliver(among(1, 2))
	g.drop(all)
}

// appendAfterSnapshot sends n3 a snapshot and then the next entry. n2 takes no snapshot.
func appendAfterSnapshot(g *group) {
	g.nodes[2].settings.snapshotEntries = 1000
	compactWithoutN3(g)
	g.requireProgress(3)
	g.add(1)
	g.deliver(all)
	g.requireProgress(3)
}

func failSnapshot(g *group) {
	compactWithoutN3(g)
	g.tick(1)
	g.deliver(func(m pb.Message) bool { return m.Type != pb.MsgSnap })
	g.drop(all)
	g.nodes[1].reportDelivery(3, true, false)
	g.requireProgress(3)
}

// snapshotOfPrefix makes n1 send a snapshot at index 3 while n3's acknowledgment of index 4 is in flight.
func snapshotOfPrefix(g *group) {
	g.add(1)
	g.add(1)
	g.deliver(sent(1, 3))
	g.deliverOne(sent(1, 2))
	g.deliver(sent(2, 1))
	g.drop(sent(1, 3))
	g.nodes[1].reportDelivery(3, false, false)
	g.add(1)
	g.deliver(sent(3, 1))
	g.deliverOne(sent(1, 3))
	g.requireTakeOver(3, 2)
}

// removeTwoAtOnce removes n4 and n5. Then n1 and n2 are a majority of the new members, and n3, n4
// and n5 of the old ones.
func removeTwoAtOnce(g *group) {
	for _, id := range []int64{4, 5} {
		g.submit(1, request{op: opLeave, value: id}, func([]int64) {})
	}
	for _, link := range []filter{sent(1, 2), sent(1, 3), sent(2, 1), sent(3, 1)} {
		g.deliver(link)
	}
	g.add(1)
	g.deliver(among(1, 2))
	g.drop(all)
	g.elect(3, 4, 5)
	g.add(3)
	g.drop(all)
	g.tick(3)
	g.deliver(among(3, 4, 5))
}
