package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
)

// A fileStore keeps each value in a file of its own, which it replaces by renaming.
type fileStore struct{ mu sync.Mutex }

func openFiles() *fileStore {
	syncDirectory() // the previous process may have been killed before it did
	return new(fileStore)
}

func (s *fileStore) update(key string, change func(string) string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	path := filepath.Join(*dir, "value-"+key)
	old, err := os.ReadFile(path)
	if !errors.Is(err, fs.ErrNotExist) {
		check(err)
	}
	value := change(string(old))
	if value == string(old) {
		return value
	}
	temporary := filepath.Join(*dir, "next")
	if *bug == "overwrite-in-place" {
		temporary = path
	}
	file := must(os.Create(temporary))
	must(file.WriteString(value))
	if *bug != "rename-without-sync" {
		check(file.Sync())
	}
	check(file.Close())
	check(os.Rename(temporary, path))
	if *bug != "directory-not-synced" {
		syncDirectory()
	}
	return value
}

func syncDirectory() {
	directory := must(os.Open(*dir))
	check(errors.Join(directory.Sync(), directory.Close()))
}
