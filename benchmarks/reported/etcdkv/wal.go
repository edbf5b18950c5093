package main

import (
	"os"
	"sync"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/records"
)

// The first byte of a record is its kind.
const (
	entryRecord byte = iota + 1
	stateRecord
	snapshotRecord
)

// maxGrowth is how many bytes are appended to the log before it is rewritten.
const maxGrowth = 16 << 20

// A wal is the write-ahead log. Later records replace earlier ones.
type wal struct {
	path  string
	file  *os.File
	grown int
	// background counts the running calls of saveInBackground.
	background sync.WaitGroup
}

// contents are what a log amounts to. The entries follow the snapshot.
type contents struct {
	snapshot raftpb.Snapshot
	entries  []raftpb.Entry
	state    raftpb.HardState
}

func appendRecord(buffer []byte, kind byte, message interface{ Marshal() ([]byte, error) }) []byte {
	data, err := message.Marshal()
	check(err)
	return records.Append(buffer, append([]byte{kind}, data...))
}

func appendUpdate(buffer []byte, entries []raftpb.Entry, state raftpb.HardState) []byte {
	for _, e := range entries {
		buffer = appendRecord(buffer, entryRecord, &e)
	}
	if !raft.IsEmptyHardState(state) {
		buffer = appendRecord(buffer, stateRecord, &state)
	}
	return buffer
}

// rewrite replaces the file by one without a torn tail or superseded records.
func (w *wal) rewrite(c contents) {
	file, err := records.Replace(w.path, appendUpdate(appendRecord(nil, snapshotRecord, &c.snapshot), c.entries, c.state))
	check(err)
	if w.file != nil {
		check(w.file.Close())
	}
	w.file = file
	w.grown = 0
}

func (w *wal) save(entries []raftpb.Entry, state raftpb.HardState, sync bool) {
	w.write(appendUpdate(nil, entries, state), sync)
}

// saveInBackground waits only for the previous entries.
func (w *wal) saveInBackground(entries []raftpb.Entry, state raftpb.HardState, sync bool) {
	if len(entries) == 0 && !sync { // The commit index need not be saved.
		return
	}
	w.background.Wait()
	w.background.Go(func() { w.save(entries, state, sync) })
}

func (w *wal) saveSnapshot(snapshot raftpb.Snapshot) {
	w.background.Wait()
	w.write(appendRecord(nil, snapshotRecord, &snapshot), true)
	if w.grown > maxGrowth {
		w.rewrite(replay(w.path))
	}
}

func (w *wal) write(data []byte, sync bool) {
	if len(data) == 0 {
		return
	}
	_, err := w.file.Write(data)
	check(err)
	w.grown += len(data)
	if sync {
		check(w.file.Sync())
	}
}
