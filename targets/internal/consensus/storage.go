package consensus

import (
	"errors"
	"fmt"
	"runtime"
	"strconv"
	"strings"
	"sync"

	hraft "github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/internal/node"
)

// logFile has a line for each change of a storage:
//
//	entry INDEX TERM TYPE DATA    DATA is quoted as in Go
//	delete FROM TO                entries, with both
//	number KEY NUMBER
//	text KEY TEXT                 quoted, too
const logFile = "raft.log"

// A storage is a member's log, term and vote: hashicorp/raft's own in memory, and a file
// that makes it anew. (raft-boltdb maps its file into memory, and so needs a real one. This
// one is the same on any cluster.Disk.)
type storage struct {
	*hraft.InmemStore
	file *node.Log
	lazy bool // entries are not synced: see Disk.Lazy
	// changing is held until a change is both in the file and in memory: raft compacts its log
	// beside its main loop, and the file may be replaced then by what is in memory.
	changing sync.Mutex
}

func openStorage(disk cluster.Disk) (*storage, error) {
	s := &storage{InmemStore: hraft.NewInmemStore()}
	var err error
	s.file, err = node.OpenLog(disk, logFile, s.load)
	return s, err
}

func (s *storage) Close() error { return s.file.Close() }

func (s *storage) load(line string) error {
	verb, rest, _ := strings.Cut(line, " ")
	switch verb {
	case "entry":
		entry, err := parseEntry(rest)
		if err != nil {
			return fmt.Errorf("invalid log entry %.100q: %w", line, err)
		}
		return s.InmemStore.StoreLog(entry)
	case "delete":
		var from, to uint64
		if _, err := fmt.Sscan(rest, &from, &to); err != nil {
			return fmt.Errorf("invalid delete record %.100q: %w", line, err)
		}
		return s.remove(from, to)
	case "number":
		key, value, _ := strings.Cut(rest, " ")
		number, err := strconv.ParseUint(value, 10, 64)
		return errors.Join(err, s.InmemStore.SetUint64([]byte(key), number))
	case "text":
		key, value, _ := strings.Cut(rest, " ")
		text, err := strconv.Unquote(value)
		return errors.Join(err, s.InmemStore.Set([]byte(key), []byte(text)))
	}
	return fmt.Errorf("invalid log record %.100q", line)
}

// parseEntry reads what follows the verb of an entryLine.
func parseEntry(text string) (*hraft.Log, error) {
	var numbers [3]uint64
	for i := range numbers {
		var number string
		number, text, _ = strings.Cut(text, " ")
		var err error
		if numbers[i], err = strconv.ParseUint(number, 10, 64); err != nil {
			return nil, err
		}
	}
	data, err := strconv.Unquote(text)
	return &hraft.Log{Index: numbers[0], Term: numbers[1], Type: hraft.LogType(numbers[2]), Data: []byte(data)}, err
}

func entryLine(entry *hraft.Log) string {
	line := make([]byte, 0, 64+len(entry.Data))
	line = append(line, "entry "...)
	for _, number := range []uint64{entry.Index, entry.Term, uint64(entry.Type)} {
		line = append(strconv.AppendUint(line, number, 10), ' ')
	}
	return string(strconv.AppendQuote(line, string(entry.Data)))
}

func numberLine(key string, number uint64) string { return fmt.Sprint("number ", key, " ", number) }
func textLine(key, text string) string            { return fmt.Sprintf("text %s %q", key, text) }

// change writes lines, and returns when they are durable.
func (s *storage) change(lines ...string) error {
	for _, line := range lines {
		if err := s.file.Append(line); err != nil {
			return err
		}
	}
	return s.file.Sync()
}

// StoreLog implements hraft.LogStore.
func (s *storage) StoreLog(entry *hraft.Log) error { return s.StoreLogs([]*hraft.Log{entry}) }

// StoreLogs implements hraft.LogStore.
func (s *storage) StoreLogs(entries []*hraft.Log) error {
	s.changing.Lock()
	defer s.changing.Unlock()
	for _, entry := range entries {
		if err := s.file.Append(entryLine(entry)); err != nil {
			return err
		}
	}
	if !s.lazy {
		if err := s.file.Sync(); err != nil {
			return err
		}
	}
	return s.InmemStore.StoreLogs(entries)
}

// DeleteRange implements hraft.LogStore.
func (s *storage) DeleteRange(from, to uint64) error {
	s.changing.Lock()
	defer s.changing.Unlock()
	if err := s.change(fmt.Sprint("delete ", from, " ", to)); err != nil {
		return err
	}
	if err := s.remove(from, to); err != nil || !s.file.Full() {
		return err
	}
	return s.file.Replace(s.all)
}

// remove deletes entries from memory. Indices are missing where a leader's snapshot was
// installed, and hraft.InmemStore would take such a one for the last: what is before them
// goes, too, for the snapshot has it.
func (s *storage) remove(from, to uint64) error {
	first, _ := s.FirstIndex()
	last, _ := s.LastIndex()
	if first == 0 { // hraft.InmemStore's last index would underflow
		return nil
	}
	if to >= last && s.GetLog(from-1, new(hraft.Log)) != nil {
		from = first
	}
	return s.InmemStore.DeleteRange(from, to)
}

// SetUint64 implements hraft.StableStore. Where its error is raft's end, by a panic of the
// process, it ends raft's main loop alone: in virtual time, others live in that process. The
// member is as good as dead then, and Serve returns as a failed disk ends its node.
func (s *storage) SetUint64(key []byte, value uint64) error {
	s.changing.Lock()
	defer s.changing.Unlock()
	if known, _ := s.GetUint64(key); known == value {
		return nil // so does raft as it starts, when there is no main loop to end
	}
	if err := s.change(numberLine(string(key), value)); err != nil {
		runtime.Goexit()
	}
	return s.InmemStore.SetUint64(key, value)
}

// Set implements hraft.StableStore.
func (s *storage) Set(key, value []byte) error {
	s.changing.Lock()
	defer s.changing.Unlock()
	return errors.Join(s.change(textLine(string(key), string(value))), s.InmemStore.Set(key, value))
}

// Raft's keys, which are constants of its own.
const (
	currentTerm = "CurrentTerm"
	votedIn     = "LastVoteTerm"
	votedFor    = "LastVoteCand"
)

// all yields the lines that make what there is.
func (s *storage) all(yield func(string) bool) {
	for _, key := range []string{currentTerm, votedIn} {
		if number, _ := s.GetUint64([]byte(key)); !yield(numberLine(key, number)) {
			return
		}
	}
	if candidate, err := s.Get([]byte(votedFor)); err == nil && !yield(textLine(votedFor, string(candidate))) {
		return
	}
	for entry := range s.entries {
		if !yield(entryLine(entry)) {
			return
		}
	}
}

// entries yields the log, in which indices may be missing where a snapshot is.
func (s *storage) entries(yield func(*hraft.Log) bool) {
	first, _ := s.FirstIndex()
	last, _ := s.LastIndex()
	for index := max(first, 1); index <= last; index++ {
		var entry hraft.Log
		if s.GetLog(index, &entry) == nil && !yield(&entry) {
			return
		}
	}
}
