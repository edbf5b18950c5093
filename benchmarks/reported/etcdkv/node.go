package main

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

const (
	tick            = 100 * time.Millisecond
	electionTimeout = time.Second
	// firstIndex is that of the empty snapshot with which a cluster begins.
	firstIndex = 1
)

// A node drives Raft: it saves, sends and applies what that has ready.
type node struct {
	raft    raft.Node
	storage *raft.MemoryStorage
	wal     *wal
	store   *store
	voters  raftpb.ConfState

	// committed is the last entry that Raft has handed over. After a start, the store may be ahead of it.
	committed, snapshotIndex uint64
	snapshotThreshold        uint64
	// replayEnd is the last entry that the log had at the start.
	replayEnd uint64
	// snapshotRequests has channels that are closed when the snapshot is done.
	snapshotRequests chan chan struct{}
}

func openNode(dir string, id uint64, size int, s *store) *node {
	n := &node{storage: raft.NewMemoryStorage(), store: s, snapshotRequests: make(chan chan struct{})}
	n.wal = &wal{path: filepath.Join(dir, "wal")}
	c := replay(n.wal.path)
	if raft.IsEmptySnap(c.snapshot) {
		c = newCluster(size)
	}
	n.wal.rewrite(c)
	check(n.storage.ApplySnapshot(c.snapshot))
	check(n.storage.Append(c.entries))
	check(n.storage.SetHardState(c.state))
	n.voters = c.snapshot.Metadata.ConfState
	n.snapshotIndex = c.snapshot.Metadata.Index
	n.committed = n.snapshotIndex
	n.replayEnd = n.snapshotIndex + uint64(len(c.entries))
	s.resume(c.snapshot)
	n.raft = raft.RestartNode(&raft.Config{
		ID:              id,
		Storage:         n.storage,
		HeartbeatTick:   1,
		ElectionTick:    int(electionTimeout / tick),
		MaxSizePerMsg:   1 << 20,
		MaxInflightMsgs: 256,
		CheckQuorum:     true,
		PreVote:         true,
	})
	return n
}

// newCluster returns the log with which every node begins.
func newCluster(size int) contents {
	first := raftpb.SnapshotMetadata{Index: firstIndex, Term: 1}
	for id := range uint64(size) {
		first.ConfState.Voters = append(first.ConfState.Voters, id+1)
	}
	return contents{
		snapshot: raftpb.Snapshot{Metadata: first, Data: []byte("{}")},
		state:    raftpb.HardState{Term: first.Term, Commit: first.Index},
	}
}

func (n *node) run(t *transport, s *server) {
	ticks := time.Tick(tick)
	for {
		select {
		case <-ticks:
			n.raft.Tick()
		case done := <-n.snapshotRequests:
			n.takeSnapshot()
			close(done)
		case ready := <-n.raft.Ready():
			n.save(ready)
			t.send(ready.Messages)
			for _, read := range ready.ReadStates {
				s.reads.resolve(string(read.RequestCtx), read.Index)
			}
			for _, e := range ready.CommittedEntries {
				n.apply(e, s)
				if e.Index == n.replayEnd && lateRestore.On() {
					n.loadSnapshot()
				}
			}
			n.raft.Advance()
			if n.committed-n.snapshotIndex >= n.snapshotThreshold {
				n.takeSnapshot()
			}
		}
	}
}

func (n *node) save(ready raft.Ready) {
	if !raft.IsEmptySnap(ready.Snapshot) {
		if commitBeforeSnapshot.On() {
			n.wal.save(nil, ready.HardState, ready.MustSync)
		}
		n.wal.saveSnapshot(ready.Snapshot)
		check(n.storage.ApplySnapshot(ready.Snapshot))
		n.store.restore(ready.Snapshot)
		n.snapshotIndex = ready.Snapshot.Metadata.Index
		n.committed = n.snapshotIndex
	}
	if replyBeforeSave.On() && len(n.voters.Voters) == 1 {
		n.wal.saveInBackground(ready.Entries, ready.HardState, ready.MustSync)
	} else {
		n.wal.save(ready.Entries, ready.HardState, ready.MustSync)
	}
	check(n.storage.Append(ready.Entries))
}

func (n *node) apply(e raftpb.Entry, s *server) {
	n.committed = e.Index
	if e.Index <= n.store.applying.Load() {
		return
	}
	if len(e.Data) == 0 {
		n.store.apply(e.Index, nil)
		return
	}
	var p proposal
	check(json.Unmarshal(e.Data, &p))
	result, applied := n.store.apply(e.Index, &p)
	s.proposals.resolve(p.id, outcome{result, applied})
}

// loadSnapshot replaces the data by that of the last snapshot, if one has been taken, and keeps the applied index.
func (n *node) loadSnapshot() {
	if n.snapshotIndex == firstIndex {
		return
	}
	snapshot, err := n.storage.Snapshot()
	check(err)
	snapshot.Metadata.Index = n.committed
	n.store.restore(snapshot)
}

// takeSnapshot leaves half a threshold of entries in the log, for followers that are slightly behind.
func (n *node) takeSnapshot() {
	if n.committed == n.snapshotIndex || n.committed < n.store.applying.Load() {
		return
	}
	snapshot, err := n.storage.CreateSnapshot(n.committed, &n.voters, n.store.dump())
	check(err)
	n.wal.saveSnapshot(snapshot)
	n.snapshotIndex = n.committed
	kept := min(n.snapshotThreshold/2, n.committed)
	if err := n.storage.Compact(n.committed - kept); !errors.Is(err, raft.ErrCompacted) {
		check(err)
	}
}
