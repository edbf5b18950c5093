package raft

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/targets/internal/line"
)

// A state is what the commands of the log have made, up to some index. It
// implements line.Coordinator.
type state struct {
	values   map[string]int64
	payloads map[string]string // of the values that were written with one
	elements map[int64]struct{}
	queues   map[string][]int64 // none of them empty; what they hold is never changed in place
	holders  map[string]int64   // of locks that are held
	index    int64              // in the log, of the command; so it is a fencing token
}

func newState() state {
	return state{map[string]int64{}, map[string]string{}, map[int64]struct{}{}, map[string][]int64{}, map[string]int64{}, 0}
}

func (s state) clone() state {
	return state{maps.Clone(s.values), maps.Clone(s.payloads), maps.Clone(s.elements), maps.Clone(s.queues), maps.Clone(s.holders), s.index}
}

// at is the state for the command of that index.
func (s state) at(index uint64) state {
	s.index = int64(index)
	return s
}

func (s state) Get(key string) (int64, bool) {
	value, found := s.values[key]
	return value, found
}

func (s state) Set(key string, value int64) error {
	s.values[key] = value
	return nil
}

func (s state) SetBoth(key1 string, value1 int64, key2 string, value2 int64) error {
	s.values[key1], s.values[key2] = value1, value2
	return nil
}

func (s state) Add(element int64) error {
	s.elements[element] = struct{}{}
	return nil
}

func (s state) Elements() []int64 {
	return slices.Sorted(maps.Keys(s.elements))
}

func (s state) Enqueue(queue string, element int64) error {
	s.queues[queue] = append(slices.Clip(s.queues[queue]), element)
	return nil
}

func (s state) Dequeue(queue string) (element int64, found bool, err error) {
	elements := s.queues[queue]
	switch len(elements) {
	case 0:
		return 0, false, nil
	case 1:
		delete(s.queues, queue)
	default:
		s.queues[queue] = elements[1:]
	}
	return elements[0], true, nil
}

func (s state) Queued(queue string) []int64 { return s.queues[queue] }

// Acquire knows no leases: whoever does not release a lock holds it for ever.
func (s state) Acquire(lock string, holder int64) (token int64, acquired bool, err error) {
	if _, held := s.holders[lock]; held {
		return 0, false, nil
	}
	s.holders[lock] = holder
	return s.index, true, nil
}

func (s state) Release(lock string, holder int64) (released bool, err error) {
	if by, held := s.holders[lock]; !held || by != holder {
		return false, nil
	}
	delete(s.holders, lock)
	return true, nil
}

// A store is the replicated state machine. It implements hraft.FSM.
type store struct {
	bug Bug

	mu       sync.RWMutex
	state    state
	progress progress
	previous state // before the last command; for ShortSnapshot only
	keys     keyspace
	restores int           // how many snapshots have been restored
	changed  chan struct{} // that watchers wait for; nil if none does
}

func newStore(bug Bug) *store {
	return &store{bug: bug, state: newState(), previous: newState(), keys: newKeyspace(bug, time.Now)}
}

// read returns the reply to a request that changes nothing.
func (s *store) read(request []string) string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if request[0] == kvVerb {
		return s.keys.answer(request)
	}
	return s.state.answer(s.state, request)
}

// foresee returns what the reply to a command would be now.
func (s *store) foresee(command []string) string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	scratch := s.state.clone()
	return scratch.answer(scratch, command)
}

// Apply returns the reply, a string.
func (s *store) Apply(entry *hraft.Log) any {
	command := strings.Fields(string(entry.Data))
	s.mu.Lock()
	defer s.mu.Unlock()
	var view line.Store = s.state.at(entry.Index)
	switch s.bug {
	case blindCAS:
		view = blindState{s.state.at(entry.Index)}
	case shortSnapshot:
		s.previous = s.state.clone()
	}
	var reply string
	if command[0] == kvVerb || command[0] == expireVerb {
		reply = s.keys.answer(command)
		s.wakeWatchers()
	} else {
		reply = s.state.answer(view, command)
	}
	s.progress.advance(entry, reply)
	return reply
}

// Snapshot copies the state, so that it can be written down while the store
// goes on.
func (s *store) Snapshot() (hraft.FSMSnapshot, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.bug == shortSnapshot {
		return snapshot{s.previous.clone(), s.progress, s.keys.clone()}, nil
	}
	return snapshot{s.state.clone(), s.progress, s.keys.clone()}, nil
}

// Restore replaces the state by a snapshot's.
func (s *store) Restore(from io.ReadCloser) error {
	restored, keys := newState(), newKeyspace(s.bug, nil)
	scanner := bufio.NewScanner(from)
	scanner.Buffer(nil, line.MaxBytes)
	var applied progress
	for first := true; scanner.Scan(); first = false {
		if first && applied.parse(scanner.Text()) {
			continue
		}
		if text, found := strings.CutPrefix(scanner.Text(), keyspaceLine); found && json.Unmarshal([]byte(text), &keys) == nil {
			continue
		}
		if reply := restored.answer(restored, strings.Split(scanner.Text(), " ")); reply != "ok" && reply != "acquired 0" {
			return fmt.Errorf("snapshot: %.100q: %s", scanner.Text(), reply)
		}
	}
	if err := scanner.Err(); err != nil {
		return fmt.Errorf("snapshot: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state, s.previous, s.progress = restored, restored.clone(), applied
	if keys.now = s.keys.now; s.bug == lostRevision {
		keys.Revision = max(keys.Compacted, 1)
	}
	if s.bug != restoreDropsTimers {
		keys.restartLeases()
	}
	s.keys = keys
	s.restores++
	s.wakeWatchers()
	return nil
}

// A snapshot is a state on its way to disk, as commands that make it.
type snapshot struct {
	state
	progress progress
	keys     keyspace
}

// keyspaceLine starts the line of a snapshot that has the keyspace.
const keyspaceLine = "keyspace "

func (s snapshot) Persist(sink hraft.SnapshotSink) error {
	buffer := bufio.NewWriter(sink)
	fmt.Fprintf(buffer, progressFormat+"\n", s.progress.index, s.progress.hash)
	for key, value := range s.values {
		if payload := s.payloads[key]; payload != "" {
			fmt.Fprintln(buffer, "set", key, value, payload)
		} else {
			fmt.Fprintln(buffer, "set", key, value)
		}
	}
	for element := range s.elements {
		fmt.Fprintln(buffer, "add", element)
	}
	for queue, elements := range s.queues {
		for _, element := range elements {
			fmt.Fprintln(buffer, "enqueue", queue, element)
		}
	}
	for lock, holder := range s.holders {
		fmt.Fprintln(buffer, "acquire", lock, holder)
	}
	if !s.keys.isUnused() {
		fmt.Fprint(buffer, keyspaceLine)
		_ = json.NewEncoder(buffer).Encode(s.keys) // strings and numbers always marshal, and Flush returns a write's error
	}
	if err := buffer.Flush(); err != nil {
		return fmt.Errorf("write snapshot: %w", err)
	}
	return sink.Close()
}

func (s snapshot) Release() {}
