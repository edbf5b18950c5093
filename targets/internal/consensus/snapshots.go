package consensus

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"sync"

	hraft "github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/internal/node"
)

// snapshotFile has a line of JSON, which is the hraft.SnapshotMeta, and then what the state
// machine has written.
const snapshotFile = "raft.snapshot"

// snapshots keep the latest one on disk. They implement hraft.SnapshotStore.
type snapshots struct {
	disk cluster.Disk

	mu     sync.Mutex
	latest *snapshot // nil if there is none
	// late is one that was finished after a later one. Raft may still ask for it, but after a
	// restart it would not.
	late *snapshot
}

type snapshot struct {
	meta  hraft.SnapshotMeta
	state []byte
}

func openSnapshots(disk cluster.Disk) (*snapshots, error) {
	s := &snapshots{disk: disk}
	text, err := node.ReadFile(disk, snapshotFile)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	head, state, _ := strings.Cut(text, "\n")
	s.latest = &snapshot{state: []byte(state)}
	if err == nil {
		err = json.Unmarshal([]byte(head), &s.latest.meta)
	}
	return s, err
}

// List implements hraft.SnapshotStore.
func (s *snapshots) List() ([]*hraft.SnapshotMeta, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.latest == nil {
		return nil, nil
	}
	meta := s.latest.meta
	return []*hraft.SnapshotMeta{&meta}, nil
}

// Open implements hraft.SnapshotStore.
func (s *snapshots) Open(id string) (*hraft.SnapshotMeta, io.ReadCloser, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, known := range []*snapshot{s.latest, s.late} {
		if known != nil && known.meta.ID == id {
			meta := known.meta
			return &meta, io.NopCloser(bytes.NewReader(known.state)), nil
		}
	}
	return nil, nil, fmt.Errorf("snapshot %s: %w", id, fs.ErrNotExist)
}

// Create implements hraft.SnapshotStore. A leader's snapshot may come late, after a newer one.
// Raft would go back to it, and the log has not what came in between.
func (s *snapshots) Create(version hraft.SnapshotVersion, index, term uint64, members hraft.Configuration, membersIndex uint64, _ hraft.Transport) (hraft.SnapshotSink, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.latest != nil && index < s.latest.meta.Index {
		return nil, fmt.Errorf("snapshot at index %d is older than the existing one at index %d", index, s.latest.meta.Index)
	}
	return &sink{store: s, meta: hraft.SnapshotMeta{
		Version: version, ID: fmt.Sprint(term, "-", index), Index: index, Term: term, Configuration: members, ConfigurationIndex: membersIndex,
	}}, nil
}

// A sink takes a snapshot.
type sink struct {
	bytes.Buffer
	store *snapshots
	meta  hraft.SnapshotMeta
}

func (s *sink) ID() string    { return s.meta.ID }
func (s *sink) Cancel() error { return nil }

// Close returns when the snapshot is durable.
func (s *sink) Close() error {
	s.meta.Size = int64(s.Len())
	taken := &snapshot{s.meta, s.Bytes()}
	s.store.mu.Lock()
	defer s.store.mu.Unlock()
	if s.store.latest != nil && s.meta.Index < s.store.latest.meta.Index {
		s.store.late = taken
		return nil
	}
	head, err := json.Marshal(s.meta)
	if err == nil {
		err = node.WriteFile(s.store.disk, snapshotFile, string(head)+"\n"+string(s.Bytes()))
	}
	if err == nil {
		s.store.latest = taken
	}
	return err
}
