package main

import (
	"crypto/rand"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"
)

// A store is one node's copy of the data. A cell is visible only once it is durable.
type store struct {
	writer string // differs at each start

	mu      sync.Mutex
	rows    map[string]map[string]cell
	size    int
	digest  digest
	clock   timestamp
	counted map[string]int64 // this process's share of each counter
	journal journal
}

func openStore(node, dir string) (*store, error) {
	s := &store{
		writer:  node + "-" + rand.Text()[:8],
		rows:    map[string]map[string]cell{},
		counted: map[string]int64{},
		journal: journal{path: filepath.Join(dir, "journal")},
	}
	if enabled == counterReset {
		s.writer = node
	}
	cells, err := s.journal.read()
	if err != nil {
		return nil, err
	}
	for _, c := range cells {
		if enabled == replayRestamped {
			c.Time = s.tick()
		}
		s.apply(c)
	}
	return s, s.journal.rewrite(s.cells())
}

// write sets a column, and returns the cell to replicate.
func (s *store) write(c cell) (cell, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.originate(c)
}

func (s *store) add(key, element string) (cell, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if enabled == setAsValue {
		return s.originate(cell{Key: key, Value: s.rows[key][""].Value + " " + element})
	}
	return s.originate(cell{Key: key, Column: element, Value: element})
}

func (s *store) increment(key string) (cell, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counted[key]++
	return s.originate(cell{Key: key, Column: s.writer, Value: strconv.FormatInt(s.counted[key], 10)})
}

// merge stores those of a peer's cells that are newer than the local ones.
func (s *store) merge(cells []cell) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	cells = slices.DeleteFunc(cells, s.obsolete)
	if len(cells) == 0 {
		return nil
	}
	return s.commit(cells)
}

// row returns the cells of key, including tombstones.
func (s *store) row(key string) []cell {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.rows[key]))
}

func (s *store) summary() digest {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.digest
}

// difference returns the cells of the buckets in which a peer differs.
func (s *store) difference(theirs digest) []cell {
	s.mu.Lock()
	defer s.mu.Unlock()
	if theirs == s.digest {
		return nil
	}
	return slices.DeleteFunc(s.cells(), func(c cell) bool {
		bucket := c.bucket()
		return theirs[bucket] == s.digest[bucket]
	})
}

// purge forgets the tombstones that are older than age.
func (s *store) purge(age time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	limit := timestampOf(time.Now().Add(-age))
	for _, c := range s.cells() {
		if c.Deleted && c.Time < limit {
			delete(s.rows[c.Key], c.Column)
			s.digest.toggle(c)
			s.size--
		}
	}
}

// The methods below require s.mu.

func (s *store) tick() timestamp {
	s.clock = max(s.clock+1, timestampOf(time.Now()))
	return s.clock
}

func (s *store) originate(c cell) (cell, error) {
	c.Time = s.tick()
	c.Writer = s.writer
	return c, s.commit([]cell{c})
}

func (s *store) commit(cells []cell) error {
	if s.journal.file == nil || s.journal.records > 2*s.size+256 {
		if err := s.journal.rewrite(s.cells()); err != nil {
			return err
		}
	}
	if err := s.journal.append(cells); err != nil {
		return err
	}
	for _, c := range cells {
		s.apply(c)
	}
	return nil
}

func (s *store) obsolete(c cell) bool {
	old, ok := s.rows[c.Key][c.Column]
	return ok && !c.supersedes(old)
}

func (s *store) apply(c cell) {
	if s.obsolete(c) {
		return
	}
	if s.rows[c.Key] == nil {
		s.rows[c.Key] = map[string]cell{}
	}
	if old, ok := s.rows[c.Key][c.Column]; ok {
		s.digest.toggle(old)
	} else {
		s.size++
	}
	s.rows[c.Key][c.Column] = c
	s.digest.toggle(c)
	s.clock = max(s.clock, c.Time)
}

func (s *store) cells() []cell {
	cells := make([]cell, 0, s.size)
	for _, row := range s.rows {
		cells = slices.AppendSeq(cells, maps.Values(row))
	}
	return cells
}
