// Package changed finds the files of a node that change during a trial, so that writes to
// logs can be distinguished from writes to data.
package changed

import (
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"sync"
)

// A Tracker gives up beyond these limits. A node that exceeds one writes more than logs.
const (
	maxEntries   = 10_000   // in the directory tree
	maxChanged   = 32       // files
	maxNameBytes = 8 * 1024 // of all changed files together
)

// A Tracker compares a directory tree with its state at the first Scan. It is safe for
// concurrent use.
type Tracker struct {
	list func() (files map[string]Version, complete bool)

	mu      sync.Mutex
	first   map[string]Version // nil before the first Scan
	changed map[string]int64   // nil after a limit was exceeded
}

// A Version identifies the state of a file. Modified differs after each modification.
type Version struct{ Size, Modified int64 }

// NewTracker returns a Tracker for the tree at dir.
func NewTracker(dir string) *Tracker {
	return NewListTracker(func() (map[string]Version, bool) { return list(dir) })
}

// NewListTracker returns a Tracker for a tree that is not on the real file system. list returns
// everything in it except directories, and whether that list is complete.
func NewListTracker(list func() (files map[string]Version, complete bool)) *Tracker {
	return &Tracker{list: list, changed: map[string]int64{}}
}

// Scan returns the files that this or an earlier Scan found created or modified, by
// slash-separated relative path, with the largest size seen. It returns nil if there are too
// many files to track.
func (t *Tracker) Scan() map[string]int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.changed == nil {
		return nil
	}
	files, complete := t.list()
	if t.first == nil {
		t.first = files
	}
	for name, now := range files {
		if before, existed := t.first[name]; !existed || before != now {
			t.changed[name] = max(t.changed[name], now.Size)
		}
	}
	nameBytes := 0
	for name := range t.changed {
		nameBytes += len(name)
	}
	if !complete || len(t.changed) > maxChanged || nameBytes > maxNameBytes {
		t.changed = nil
	}
	return maps.Clone(t.changed)
}

// list returns everything under dir except directories, and whether the list is complete.
func list(dir string) (files map[string]Version, complete bool) {
	files, entries := map[string]Version{}, 0
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		entries++
		switch {
		case entries > maxEntries:
			return fs.SkipAll
		case errors.Is(err, fs.ErrNotExist): // the node removed it meanwhile
			return nil
		case err != nil || info.IsDir():
			return err
		}
		name, err := filepath.Rel(dir, path)
		files[filepath.ToSlash(name)] = Version{info.Size(), info.ModTime().UnixNano()}
		return err
	})
	return files, err == nil && entries <= maxEntries
}
