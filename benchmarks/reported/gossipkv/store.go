package main

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/kv"
)

const (
	reapInterval    = 5 * time.Second
	rewriteInterval = 15 * time.Minute
)

// A store is one node's copy of the data.
type store struct {
	node string

	mu      sync.RWMutex
	entries map[string]entry
	journal journal
}

func openStore(node, path string) *store {
	s := &store{node: node, entries: map[string]entry{}, journal: journal{path: path}}
	s.remember(s.journal.load())
	s.save()
	return s
}

// close keeps the lock, so that no update is acknowledged after it.
func (s *store) close() {
	s.mu.Lock()
	s.save()
}

func (s *store) get(key string) kv.Result {
	s.mu.RLock()
	defer s.mu.RUnlock()
	e, ok := s.entries[key]
	return kv.Result{Value: e.Value, Missing: !ok || e.Deleted}
}

func (s *store) all() []entry {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.Collect(maps.Values(s.entries))
}

// update runs a client's put or delete, and returns the entries that peers must learn.
func (s *store) update(c kv.Command) []entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	changes := []entry{s.entries[c.Key].next(c, s.node)}
	if futureTimestamp.On() {
		changes = s.news(changes)
	}
	s.journal.append(changes)
	s.remember(changes)
	return changes
}

// merge takes a peer's entries, and returns those that were news. Most are not, and need no exclusive lock.
func (s *store) merge(entries []entry) []entry {
	s.mu.RLock()
	changes := s.news(entries)
	s.mu.RUnlock()
	if len(changes) == 0 {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !mergeRace.On() {
		changes = s.news(changes)
	}
	s.journal.append(changes)
	s.remember(changes)
	return changes
}

func (s *store) news(entries []entry) []entry {
	var news []entry
	for _, e := range entries {
		current, known := s.entries[e.Key]
		if !known && e.Deleted && droppedTombstone.On() {
			continue
		}
		if !known || e.supersedes(current) {
			news = append(news, e)
		}
	}
	return news
}

func (s *store) remember(entries []entry) {
	for _, e := range entries {
		if e.Deleted && droppedTombstone.On() {
			delete(s.entries, e.Key)
		} else {
			s.entries[e.Key] = e
		}
	}
}

func (s *store) save() { s.journal.rewrite(slices.Collect(maps.Values(s.entries))) }

// maintain keeps the tombstones and the journal from growing for ever.
func (s *store) maintain() {
	reaps, rewrites := time.Tick(reapInterval), time.Tick(rewriteInterval)
	for {
		select {
		case <-reaps:
			s.reap()
		case <-rewrites:
			s.mu.Lock()
			s.save()
			s.mu.Unlock()
		}
	}
}

func (s *store) reap() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, e := range s.entries {
		if !e.Deleted {
			continue
		}
		e.Lifetime -= reapInterval
		if !e.expired() {
			s.entries[key] = e
		} else {
			delete(s.entries, key)
		}
	}
}
