package main

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/records"
)

// replay reads a write-ahead log.
func replay(path string) contents {
	all, err := records.Load(path)
	check(err)
	var skipped uint64
	if ghostEntries.On() {
		skipped = lastSnapshotIndex(all)
	}
	var c contents
	for _, record := range all {
		switch kind, data := record[0], record[1:]; kind {
		case entryRecord:
			var e raftpb.Entry
			check(e.Unmarshal(data))
			if e.Index > skipped {
				c.addEntry(e)
			}
		case stateRecord:
			check(c.state.Unmarshal(data))
		case snapshotRecord:
			c.snapshot = decodeSnapshot(data)
			if !ghostEntries.On() {
				c.dropCoveredEntries()
			}
		}
	}
	// The node may have crashed between saving a leader's snapshot and saving the state that came with it.
	if c.state.Term < c.snapshot.Metadata.Term {
		c.state = raftpb.HardState{Term: c.snapshot.Metadata.Term}
	}
	c.state.Commit = max(c.state.Commit, c.snapshot.Metadata.Index)
	return c
}

// addEntry replaces any entries from that index on.
func (c *contents) addEntry(e raftpb.Entry) {
	for len(c.entries) > 0 && c.entries[len(c.entries)-1].Index >= e.Index {
		c.entries = c.entries[:len(c.entries)-1]
	}
	c.entries = append(c.entries, e)
}

// dropCoveredEntries keeps only the entries that continue the snapshot.
func (c *contents) dropCoveredEntries() {
	last := slices.IndexFunc(c.entries, func(e raftpb.Entry) bool {
		return e.Index == c.snapshot.Metadata.Index && e.Term == c.snapshot.Metadata.Term
	})
	if last < 0 {
		c.entries = nil
		return
	}
	c.entries = c.entries[last+1:]
}

func lastSnapshotIndex(all [][]byte) uint64 {
	for _, record := range slices.Backward(all) {
		if record[0] == snapshotRecord {
			return decodeSnapshot(record[1:]).Metadata.Index
		}
	}
	return 0
}

func decodeSnapshot(data []byte) raftpb.Snapshot {
	var snapshot raftpb.Snapshot
	check(snapshot.Unmarshal(data))
	return snapshot
}
