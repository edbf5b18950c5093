package main

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"io"
	"log"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
)

// A logStore appends each new value to a log, and syncs many records at once.
type logStore struct {
	file *os.File
	// marker is the same file, opened with O_DSYNC. Only the bug dsync-covers-file uses it.
	marker *os.File

	mu              sync.Mutex
	changed         sync.Cond
	values          map[string]string
	written, synced int // numbers of records, including those of earlier processes
	compacted       int // the value of written after the last compaction
}

// header begins the log, and fills its first block.
var header = strings.Repeat(" ", 4095) + "\n"

func record(key, value string) string {
	text := key + " " + value
	return fmt.Sprintf("%08x %s\n", crc32.ChecksumIEEE([]byte(text)), text)
}

// openLog reads the log up to its first damaged record, and removes the rest.
func openLog() *logStore {
	path := filepath.Join(*dir, "log")
	s := &logStore{file: must(os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)), values: map[string]string{}}
	s.changed.L, s.marker = &s.mu, must(os.OpenFile(path, os.O_WRONLY|syscall.O_DSYNC, 0))
	records, hasHeader := bytes.CutPrefix(must(io.ReadAll(s.file)), []byte(header))
	end := len(header)
	if !hasHeader {
		check(s.file.Truncate(0))
		must(s.file.WriteString(header))
		records = nil
	}
	for line := range strings.Lines(string(records)) {
		parts := strings.SplitN(strings.TrimSuffix(line, "\n"), " ", 3)
		if len(parts) < 3 || record(parts[1], parts[2]) != line || *bug == "long-record-dropped" && len(line) > 1<<14 {
			break
		}
		s.values[parts[1]], end = parts[2], end+len(line)
		s.written, s.synced = s.written+1, s.synced+1
	}
	if *bug != "torn-tail-kept" {
		check(s.file.Truncate(int64(end)))
	}
	check(s.file.Sync())
	syncDirectory()
	go s.syncForever()
	return s
}

func (s *logStore) update(key string, change func(string) string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	value := change(s.values[key])
	if value != s.values[key] {
		s.append(record(key, value))
		s.values[key] = value
		s.written++
		s.changed.Broadcast()
	} else if *bug == "read-before-sync" {
		return value
	}
	for needed := s.written; s.synced < needed; {
		s.changed.Wait()
	}
	return value
}

func (s *logStore) append(record string) {
	if *bug == "short-write" {
		must(syscall.Write(int(s.file.Fd()), []byte(record)))
	} else {
		must(s.file.WriteString(record))
	}
}

func (s *logStore) syncForever() {
	for s.mu.Lock(); ; s.changed.Broadcast() {
		for s.synced == s.written {
			s.changed.Wait()
		}
		before := s.written
		s.mu.Unlock()
		s.sync()
		s.mu.Lock()
		s.synced = before
		if *bug == "group-commit" {
			s.synced = s.written
		}
		if *engine == "compacting" && s.written-s.compacted >= compactAfter {
			s.compact()
		}
	}
}

// compactAfter is the number of records that a compacting log gains before it is compacted.
const compactAfter = 5000

// compact replaces the log with one that has only the current values. The caller holds mu.
func (s *logStore) compact() {
	path := filepath.Join(*dir, "log")
	next := must(os.OpenFile(path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC|os.O_APPEND, 0o600))
	text := []byte(header)
	for key, value := range s.values {
		if *bug != "empty-snapshot" {
			text = append(text, record(key, value)...)
		}
	}
	must(next.Write(text))
	check(next.Sync())
	check(os.Rename(path+".new", path))
	syncDirectory()
	s.compacted = s.written
	if *bug != "old-log-kept-open" {
		check(s.file.Close())
		s.file = next
	}
}

func (s *logStore) sync() {
	switch *bug {
	case "dsync-covers-file":
		must(s.marker.WriteAt([]byte(" "), 0))
	case "fsync-error-ignored":
		if err := s.file.Sync(); err != nil {
			log.Print(err)
		}
	default:
		check(s.file.Sync())
	}
}
