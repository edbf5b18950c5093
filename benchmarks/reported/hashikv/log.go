package main

import (
	"log"
	"path/filepath"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/records"
)

type logStore interface {
	raft.LogStore
	raft.StableStore
}

func openLog(dir string) (logStore, error) {
	if memoryLog.On() {
		return raft.NewInmemStore(), nil
	}
	path := filepath.Join(dir, "raft.db")
	if err := records.Rewrite(path); err != nil {
		return nil, err
	}
	store, err := raftboltdb.NewBoltStore(path)
	return stoppingStore{store}, err
}

// A stoppingStore ends the process when a commit fails, where Raft would try again. If the sync of its meta page has
// failed, bbolt takes a transaction for committed, and the next one overwrites pages that the disk's version still needs.
type stoppingStore struct{ logStore }

func (s stoppingStore) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

func (s stoppingStore) StoreLogs(entries []*raft.Log) error {
	return stopAfter(s.logStore.StoreLogs(entries))
}

func (s stoppingStore) DeleteRange(first, last uint64) error {
	return stopAfter(s.logStore.DeleteRange(first, last))
}

func (s stoppingStore) Set(key, value []byte) error { return stopAfter(s.logStore.Set(key, value)) }

func (s stoppingStore) SetUint64(key []byte, value uint64) error {
	return stopAfter(s.logStore.SetUint64(key, value))
}

func stopAfter(err error) error {
	if err != nil {
		log.Fatalf("writing the log: %v", err)
	}
	return nil
}
