package consensus

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"

	hraft "github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/targets/internal/node"
)

// traceFile has a line for each history.Step of a member. Its log does not: it is
// compacted, and names no leader. As an evidence file, it is out of the reach of disk faults.
const traceFile = "raft" + cluster.EvidenceSuffix

// ReplicatedLog is how members' traces are read.
var ReplicatedLog = harness.ReplicatedLog{Files: []string{traceFile}, Read: readTrace}

// maxTrace is the size in bytes at which a trace ends.
const maxTrace = 64 << 20

// Elected is what a member logs that has won an election.
var Elected = regexp.MustCompile(`election won: term=(\d+)`)

// A store is a storage that traces what raft has it hold. What changes the log is written
// before it is done: a kill or a power loss can leave steps in the trace that the log lacks.
// So each life begins by tracing what the log has. A vote is traced after it was stored, and
// before it is granted.
type store struct {
	*storage
	lines *node.Log
	size  atomic.Int64 // of the lines, in bytes

	term     atomic.Uint64 // that the member is in
	voting   uint64        // the term of the vote that is being stored
	led      atomic.Uint64 // the last term of which is told that the member led
	snapshot atomic.Uint64 // the index of the last entry in one
	leads    func(term uint64) bool
	text     func(command []byte) string
}

// trace opens the trace of what a member has kept.
func trace(disk cluster.Disk, kept *storage, taken *snapshots, text func(command []byte) string) (*store, error) {
	s := &store{storage: kept, leads: func(uint64) bool { return false }, text: text}
	if taken.latest != nil {
		s.snapshot.Store(taken.latest.meta.Index)
	}
	lines, size, err := node.OpenEvidence(disk, traceFile)
	if err != nil {
		return nil, err
	}
	s.lines = lines
	s.size.Store(size)
	term, _ := s.GetUint64([]byte(currentTerm)) // 0 if there is none
	s.term.Store(term)
	before := s.last()
	if first, _ := s.FirstIndex(); first > 0 {
		before = first - 1
	}
	err = s.write(history.Step{Type: history.Started, Term: term, Index: before})
	for entry := range s.entries {
		err = errors.Join(err, s.write(s.appended(entry)))
	}
	if taken.latest != nil { // which may go on where the log ends
		err = errors.Join(err, s.write(history.Step{Type: history.Compacted, Term: taken.latest.meta.Term, Index: taken.latest.meta.Index}))
	}
	if err != nil {
		return nil, errors.Join(err, s.lines.Close())
	}
	return s, nil
}

func (s *store) Close() error { return errors.Join(s.storage.Close(), s.lines.Close()) }

// write adds a line, unless there are too many. After an error raft must not go on.
func (s *store) write(step history.Step) error {
	line := step.String()
	length := int64(len(line) + node.LineOverhead)
	switch size := s.size.Add(length); {
	case size-length >= maxTrace:
		return nil
	case size >= maxTrace:
		cut := history.Step{Type: history.Cut, Text: fmt.Sprintf("only the first %d MiB of steps were recorded", maxTrace>>20)}
		return errors.Join(s.lines.Append(line), s.lines.Append(cut.String()))
	}
	return s.lines.Append(line)
}

// last is the index of the member's last entry.
func (s *store) last() uint64 {
	index, _ := s.LastIndex() // an error comes back from whatever is stored next
	return max(index, s.snapshot.Load())
}

// SetUint64 implements hraft.StableStore. Raft's keys are constants of its own.
func (s *store) SetUint64(key []byte, value uint64) error {
	switch string(key) {
	case currentTerm:
		s.term.Store(value)
	case votedIn:
		s.voting = value
	}
	return s.storage.SetUint64(key, value)
}

// Set implements hraft.StableStore.
func (s *store) Set(key, value []byte) error {
	if err := s.storage.Set(key, value); err != nil || string(key) != votedFor {
		return err
	}
	return s.write(history.Step{Type: history.Voted, Term: s.voting, Index: s.last(), Text: string(value)})
}

// StoreLog implements hraft.LogStore.
func (s *store) StoreLog(entry *hraft.Log) error { return s.StoreLogs([]*hraft.Log{entry}) }

// StoreLogs implements hraft.LogStore. Raft calls it where it decides who leads, so a
// leader is known as one.
func (s *store) StoreLogs(entries []*hraft.Log) error {
	for _, entry := range entries {
		if s.led.Load() != entry.Term && s.leads(entry.Term) {
			s.led.Store(entry.Term)
			if err := s.write(history.Step{Type: history.Led, Term: entry.Term, Index: entry.Index - 1}); err != nil {
				return err
			}
		}
		if err := s.write(s.appended(entry)); err != nil {
			return err
		}
	}
	return s.storage.StoreLogs(entries)
}

func (s *store) appended(entry *hraft.Log) history.Step {
	text := strings.ToLower(strings.TrimPrefix(entry.Type.String(), "Log"))
	if entry.Type == hraft.LogCommand {
		text = history.CommandText(s.text(entry.Data))
	}
	return history.Step{Type: history.Appended, Term: entry.Term, Index: entry.Index, Text: text}
}

// DeleteRange implements hraft.LogStore. Raft removes a tail that conflicts with a leader's,
// and a beginning that a snapshot has.
func (s *store) DeleteRange(from, to uint64) error {
	if last, err := s.LastIndex(); err == nil && to >= last && to > s.snapshot.Load() {
		if err := s.write(history.Step{Type: history.Truncated, Term: s.term.Load(), Index: from}); err != nil {
			return err
		}
	}
	return s.storage.DeleteRange(from, to)
}

// A tracedMachine traces what is committed: what raft gives a state machine.
type tracedMachine struct {
	hraft.FSM
	store *store
}

func (m tracedMachine) Apply(entry *hraft.Log) any {
	// An error comes back from whatever is stored next.
	_ = m.store.write(history.Step{Type: history.Committed, Term: m.store.term.Load(), Index: entry.Index})
	return m.FSM.Apply(entry)
}

// tracedSnapshots trace each snapshot that is whole, a member's own or its leader's.
type tracedSnapshots struct {
	hraft.SnapshotStore
	store *store
}

func (s tracedSnapshots) Create(version hraft.SnapshotVersion, index, term uint64, members hraft.Configuration, membersIndex uint64, transport hraft.Transport) (hraft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(version, index, term, members, membersIndex, transport)
	return tracedSink{sink, s.store, history.Step{Type: history.Compacted, Term: term, Index: index}}, err
}

type tracedSink struct {
	hraft.SnapshotSink
	store *store
	step  history.Step
}

func (s tracedSink) Close() error {
	if err := s.SnapshotSink.Close(); err != nil {
		return err
	}
	s.store.snapshot.Store(s.step.Index)
	return s.store.write(s.step)
}
