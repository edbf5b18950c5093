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
	f.mu.RLock()
	defer f.mu.RUnlock()
	frozen := newFSM()
	frozen.checkpoint = f.checkpoint
	maps.Copy(frozen.Values, f.Values)
	maps.Copy(frozen.Counters, f.Counters)
	return snapshot{frozen}, nil
}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	data, err := json.Marshal(s.source.tables)
	if err == nil {
		_, err = sink.Write(data)
	}
	if err != nil || cancelledSnapshot.On() {
		return errors.Join(err, sink.Cancel())
	}
	s.source.checkpoint.discard()
	if err := sink.Close(); err != nil {
		return err
	}
	return s.source.checkpoint.save(data)
}

func (snapshot) Release() {}

func (f *fsm) Restore(r io.ReadCloser) error {
	defer r.Close()
	if ignoredSnapshot.On() && f.loaded.Load() {
		return nil
	}
	data, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	restored := newTables()
	if err := json.Unmarshal(data, &restored); err != nil {
		return err
	}
	if err := f.checkpoint.save(data); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if mergedRestore.On() {
		maps.Copy(f.Values, restored.Values)
		maps.Copy(f.Counters, restored.Counters)
		return nil
	}
	f.tables = restored
	return nil
}
