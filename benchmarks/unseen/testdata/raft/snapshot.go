package main

import "encoding/json"

type installRequest struct {
	Term     uint64
	Leader   string
	Snapshot Snapshot
}

// takeSnapshot saves m, a copy of the machine at pos, and compacts the log.
// It encodes and writes the data without the lock.
func (n *Node) takeSnapshot(m *machine, pos Position) {
	data := encode(m)
	f, err := n.store.beginSnapshot(data)
	n.must(err)

	n.mu.Lock()
	defer n.mu.Unlock()
	n.snapshotting = false
	if pos.Index <= n.store.snap.Index { // the leader installed a newer snapshot
		f.Close()
		return
	}
	if n.Bug == snapshotIndexRace {
		pos = n.store.at(n.commit)
	}
	n.must(n.store.finishSnapshot(f, Snapshot{pos, data}))
	// Keep some entries, so that a follower that is slightly behind needs no snapshot.
	n.must(n.store.compact(n.store.at(pos.Index - n.SnapshotEntries/8)))
	n.Logf("saved snapshot %d", pos.Index)
}

func (n *Node) onInstall(req installRequest) reply {
	if !n.acceptLeader(req.Term, req.Leader) {
		return reply{}
	}
	snap := req.Snapshot
	if snap.Index <= n.commit {
		return reply{OK: true}
	}
	n.must(n.restore(snap))
	if n.Bug != installNotSaved {
		n.must(n.store.saveSnapshot(snap))
	}
	n.store.snap = snap
	n.must(n.store.compact(snap.Position))
	n.resetTimer()
	n.Logf("installed snapshot %d from %s", snap.Index, req.Leader)
	return reply{OK: true}
}

func (n *Node) restore(snap Snapshot) error {
	m := newMachine()
	if err := json.Unmarshal(snap.Data, m); err != nil {
		return err
	}
	n.machine, n.commit = m, snap.Index
	return nil
}
