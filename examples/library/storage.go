package library

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
)

// A storage implements raft.LogStore and raft.StableStore. The library's in-memory store answers the reads. Each
// change goes to a journal first, from which a restart rebuilds that store.
type storage struct {
	*raft.InmemStore
	syncs bool

	mu      sync.Mutex
	journal *os.File
	size    int64 // of its complete lines
}

// A change is one line of the journal. A crash keeps all of it or nothing.
type change struct {
	Logs    []*raft.Log       `json:",omitempty"`
	Delete  *[2]uint64        `json:",omitempty"` // the first and the last index
	Values  map[string][]byte `json:",omitempty"`
	Numbers map[string]uint64 `json:",omitempty"`
}

func openStorage(dir string, syncs bool) (*storage, error) {
	journal, err := os.OpenFile(filepath.Join(dir, "journal"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(journal)
	if err != nil {
		return nil, err
	}
	s := &storage{InmemStore: raft.NewInmemStore(), syncs: syncs, journal: journal}
	for line := range bytes.Lines(data) {
		var c change
		if !bytes.HasSuffix(line, []byte("\n")) || json.Unmarshal(line, &c) != nil {
			break // a crash has torn the last write
		}
		if err := s.apply(c); err != nil {
			return nil, err
		}
		s.size += int64(len(line))
	}
	return s, errors.Join(journal.Truncate(s.size), journal.Sync(), syncDir(dir))
}

// syncDir makes the names of a directory's files durable.
func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// commit makes a change durable, and then visible. The next one overwrites a write that has failed.
func (s *storage) commit(c change) error {
	line, err := json.Marshal(c)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	written, err := s.journal.WriteAt(append(line, '\n'), s.size)
	if err == nil && s.syncs {
		err = s.journal.Sync()
	}
	if err != nil {
		return err
	}
	s.size += int64(written)
	return s.apply(c)
}

func (s *storage) apply(c change) error {
	err := s.InmemStore.StoreLogs(c.Logs)
	if c.Delete != nil {
		err = errors.Join(err, s.InmemStore.DeleteRange(c.Delete[0], c.Delete[1]))
	}
	for key, value := range c.Values {
		err = errors.Join(err, s.InmemStore.Set([]byte(key), value))
	}
	for key, number := range c.Numbers {
		err = errors.Join(err, s.InmemStore.SetUint64([]byte(key), number))
	}
	return err
}

func (s *storage) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

func (s *storage) StoreLogs(entries []*raft.Log) error { return s.commit(change{Logs: entries}) }

func (s *storage) DeleteRange(first, last uint64) error {
	return s.commit(change{Delete: &[2]uint64{first, last}})
}

func (s *storage) Set(key, value []byte) error {
	return s.commit(change{Values: map[string][]byte{string(key): value}})
}

func (s *storage) SetUint64(key []byte, number uint64) error {
	return s.commit(change{Numbers: map[string]uint64{string(key): number}})
}
