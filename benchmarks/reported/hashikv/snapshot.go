package main

import (
	"encoding/json"
	"errors"
	"io"
	"maps"

	"github.com/hashicorp/raft"
)

// A snapshot is written while its state machine goes on applying entries.
type snapshot struct{ source *fsm }

func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	if liveSnapshot.On() {
		return snapshot{f}, nil
	}
	f.mu.RLock()
	defer f.mu.RUnlock()
	frozen := newFSM()
	maps.Copy(frozen.Values, f.Values)
	if !unsnapshottedTable.On() {
		maps.Copy(frozen.Counters, f.Counters)
	}
	return snapshot{frozen}, nil
}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	s.source.mu.RLock()
	data, err := json.Marshal(s.source.tables)
	s.source.mu.RUnlock()
	if err == nil {
		_, err = sink.Write(data)
	}
	if err != nil || cancelledSnapshot.On() {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (snapshot) Release() {}

func (f *fsm) Restore(r io.ReadCloser) error {
	defer r.Close()
	restored := newTables()
	if err := json.NewDecoder(r).Decode(&restored); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.tables = restored
	return nil
}
