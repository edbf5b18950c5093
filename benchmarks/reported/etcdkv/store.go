package main

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/kv"
)

// The backend has the clients' keys, the last applied proposal of each session, and the index of the last applied entry.
const (
	valuePrefix   = "value/"
	sessionPrefix = "session/"
	indexKey      = "index"
)

const commitInterval = 100 * time.Millisecond

// A store is the state machine. After a crash, it lacks the last batch, which the log then supplies again.
type store struct {
	// applying is the index of the entry that is being applied, or else of the last one.
	applying atomic.Uint64

	mu      sync.Mutex
	backend *backend
	applied uint64
	// advanced is closed and replaced whenever applied changes.
	advanced chan struct{}
}

func openStore(path string) *store {
	s := &store{backend: openBackend(path), advanced: make(chan struct{})}
	s.advance(uint64(s.number(indexKey)))
	return s
}

// resume brings a store that has just been opened up to the log's snapshot, and starts its commits.
func (s *store) resume(snapshot raftpb.Snapshot) {
	if unloadedSnapshot.On() {
		s.advance(max(s.applied, snapshot.Metadata.Index))
	}
	if s.applied < snapshot.Metadata.Index {
		s.restore(snapshot)
	}
	if replayedEntries.On() {
		s.forgetProgress(snapshot.Metadata.Index)
	}
	go func() {
		for range time.Tick(commitInterval) {
			s.mu.Lock()
			s.backend.commit()
			s.mu.Unlock()
		}
	}()
}

// forgetProgress leaves only the clients' keys, as if the backend had never stored what it has applied.
func (s *store) forgetProgress(snapshotIndex uint64) {
	for key := range s.backend.all() {
		if strings.HasPrefix(key, sessionPrefix) {
			s.backend.delete(key)
		}
	}
	s.advance(snapshotIndex)
}

func (s *store) get(key string) kv.Result {
	s.mu.Lock()
	defer s.mu.Unlock()
	if earlyIndex.On() {
		s.saveIndex()
	}
	value, found := s.backend.get(valuePrefix + key)
	return kv.Result{Value: value, Missing: !found}
}

// apply applies an entry, whose proposal is nil if it is empty. It ignores a proposal if its session has had that
// one or a later one applied, so that proposals can be repeated.
func (s *store) apply(index uint64, p *proposal) (result kv.Result, applied bool) {
	s.applying.Store(index)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.saveIndex()
	s.advance(index)
	if p == nil {
		return kv.Result{}, false
	}
	session := sessionPrefix + p.Session
	if p.Sequence <= s.number(session) && !repeatedProposal.On() {
		return kv.Result{}, false
	}
	s.backend.put(session, strconv.FormatInt(p.Sequence, 10))
	return s.execute(p.Command), true
}

func (s *store) execute(c kv.Command) kv.Result {
	key := valuePrefix + c.Key
	switch c.Op {
	case kv.Put:
		s.backend.put(key, c.Value)
	case kv.Delete:
		s.backend.delete(key)
	case kv.Swap:
		if value, found := s.backend.get(key); !found || value != c.Expected {
			return kv.Result{Mismatch: true}
		}
		s.backend.put(key, c.Value)
	case kv.Add:
		s.backend.put(key, strconv.FormatInt(s.number(key)+c.Delta, 10))
	}
	return kv.Result{}
}

// number returns 0 for a key that is missing or holds no integer.
func (s *store) number(key string) int64 {
	value, _ := s.backend.get(key)
	n, _ := strconv.ParseInt(value, 10, 64)
	return n
}

func (s *store) saveIndex() { s.backend.put(indexKey, strconv.FormatUint(s.applying.Load(), 10)) }

func (s *store) advance(index uint64) {
	s.applying.Store(index)
	s.applied = index
	close(s.advanced)
	s.advanced = make(chan struct{})
}

// await returns once the entry at an index has been applied.
func (s *store) await(ctx context.Context, index uint64) error {
	for {
		s.mu.Lock()
		applied, advanced := s.applied, s.advanced
		s.mu.Unlock()
		if applied >= index {
			return nil
		}
		select {
		case <-advanced:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (s *store) dump() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	data, err := json.Marshal(s.backend.all())
	check(err)
	return data
}

func (s *store) restore(snapshot raftpb.Snapshot) {
	var pairs map[string]string
	check(json.Unmarshal(snapshot.Data, &pairs))
	s.mu.Lock()
	defer s.mu.Unlock()
	for key := range s.backend.all() {
		s.backend.delete(key)
	}
	for key, value := range pairs {
		s.backend.put(key, value)
	}
	s.advance(snapshot.Metadata.Index)
	s.saveIndex()
	s.backend.commit()
}
