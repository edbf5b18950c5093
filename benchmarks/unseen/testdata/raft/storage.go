package main

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"slices"
)

// Every file is a sequence of checksummed records.
const (
	voteFile     = "vote"     // a hardState
	walFile      = "wal"      // the base Position, then entries; an entry replaces those at or after its index
	snapshotFile = "snapshot" // the machine, then its Position
)

// A Position identifies a log entry.
type Position struct{ Index, Term uint64 }

// An Entry without a command marks the start of a leader's term.
type Entry struct {
	Position
	Cmd *Command `json:",omitempty"`
}

// A Snapshot is the encoded machine after the entry at Position.
type Snapshot struct {
	Position
	Data json.RawMessage
}

type hardState struct {
	Term     uint64
	VotedFor string
	Boot     uint64
}

// storage is a node's durable state, with a copy in memory. It is unusable after any error.
type storage struct {
	disk    Disk
	bug     Bug
	hard    hardState
	snap    Snapshot
	base    Position // precedes entries[0]; never later than snap
	entries []Entry
	wal     File
}

func encode(v any) []byte {
	data, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return data
}

// appendRecord appends a checksum, a length and v. The checksum covers the length too,
// so a run of zeros is not a valid record.
func appendRecord(buf []byte, v any) []byte {
	data := encode(v)
	body := append(binary.BigEndian.AppendUint32(nil, uint32(len(data))), data...)
	return append(binary.BigEndian.AppendUint32(buf, crc32.ChecksumIEEE(body)), body...)
}

// readRecords returns the records that precede the first damaged one, of which there must
// be at least need. A missing file has no records.
func (s *storage) readRecords(name string, need int) ([][]byte, error) {
	data, err := s.disk.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	var records [][]byte
	for len(data) >= 8 {
		end := 8 + int64(binary.BigEndian.Uint32(data[4:]))
		if end > int64(len(data)) || crc32.ChecksumIEEE(data[4:end]) != binary.BigEndian.Uint32(data) {
			break
		}
		records, data = append(records, data[8:end]), data[end:]
	}
	if len(records) < need {
		return nil, fmt.Errorf("%s is corrupt", name)
	}
	return records, nil
}

func openStorage(disk Disk, bug Bug) (*storage, error) {
	s := &storage{disk: disk, bug: bug}
	// The previous process may have exited between a rename and the directory sync.
	if err := disk.SyncDir(); err != nil {
		return nil, err
	}
	if err := s.load(); err != nil {
		return nil, err
	}
	if s.base.Index > s.snap.Index {
		return nil, fmt.Errorf("log starts after %d, but the snapshot ends at %d", s.base.Index, s.snap.Index)
	}
	// Rewriting the log drops a torn tail and makes any unsynced entries durable. It also
	// completes an interrupted snapshot installation.
	if err := s.compact(s.snap.Position); err != nil {
		return nil, err
	}
	s.hard.Boot++
	return s, s.saveHardState()
}

func (s *storage) load() error {
	vote, err1 := s.readRecords(voteFile, 1)
	snap, err2 := s.readRecords(snapshotFile, 2)
	wal, err3 := s.readRecords(walFile, 1)
	err := errors.Join(err1, err2, err3)
	if err == nil && vote != nil {
		err = json.Unmarshal(vote[0], &s.hard)
	}
	if err == nil && snap != nil {
		s.snap.Data = snap[0]
		err = json.Unmarshal(snap[1], &s.snap.Position)
	}
	if err == nil && wal != nil {
		err = json.Unmarshal(wal[0], &s.base)
	}
	if err != nil || wal == nil {
		return err
	}
	for _, record := range wal[1:] {
		var e Entry
		if err := json.Unmarshal(record, &e); err != nil {
			return err
		}
		if e.Index <= s.base.Index || e.Index > s.last().Index+1 {
			return fmt.Errorf("log entry %d is out of sequence", e.Index)
		}
		s.entries = append(s.entries[:e.Index-s.base.Index-1], e)
	}
	return nil
}

// at returns the position of an index between the base and the last entry, inclusive.
func (s *storage) at(index uint64) Position {
	if index == s.base.Index {
		return s.base
	}
	return s.entry(index).Position
}

func (s *storage) entry(index uint64) Entry { return s.entries[index-s.base.Index-1] }
func (s *storage) last() Position           { return s.at(s.base.Index + uint64(len(s.entries))) }

func (s *storage) has(p Position) bool {
	return p.Index >= s.base.Index && p.Index <= s.last().Index && s.at(p.Index) == p
}

// after returns a copy of at most limit entries that follow index.
func (s *storage) after(index uint64, limit int) []Entry {
	rest := s.entries[index-s.base.Index:]
	return slices.Clone(rest[:min(limit, len(rest))])
}

// append replaces the log from the first entry's index on. The caller must sync s.wal.
func (s *storage) append(entries []Entry) error {
	var buf []byte
	for _, e := range entries {
		buf = appendRecord(buf, e)
	}
	s.entries = append(s.entries[:entries[0].Index-s.base.Index-1], entries...)
	_, err := s.wal.Write(buf)
	return err
}

// compact rewrites the log to start after base. It drops every entry if the log lacks base.
func (s *storage) compact(base Position) error {
	var keep []Entry
	if s.has(base) {
		keep = s.after(base.Index, len(s.entries))
	}
	buf := appendRecord(nil, base)
	for _, e := range keep {
		buf = appendRecord(buf, e)
	}
	f, err := s.create(walFile+".tmp", buf)
	if err != nil {
		return err
	}
	if err := s.disk.Rename(walFile+".tmp", walFile); err != nil {
		return err
	}
	if s.wal != nil {
		s.wal.Close()
	}
	s.wal, s.base, s.entries = f, base, keep
	if s.bug == walNoDirSync {
		return nil
	}
	return s.disk.SyncDir()
}

func (s *storage) saveHardState() error {
	return s.replace(voteFile, appendRecord(nil, s.hard))
}

func (s *storage) saveSnapshot(snap Snapshot) error {
	return s.replace(snapshotFile, appendRecord(appendRecord(nil, snap.Data), snap.Position))
}

// beginSnapshot writes the bulk of a local snapshot. It may run concurrently with other methods.
func (s *storage) beginSnapshot(data json.RawMessage) (File, error) {
	return s.create(snapshotFile+".local", appendRecord(nil, data))
}

// finishSnapshot makes the file from beginSnapshot the current snapshot.
func (s *storage) finishSnapshot(f File, snap Snapshot) error {
	if err := writeAndSync(f, appendRecord(nil, snap.Position)); err != nil {
		return err
	}
	s.snap = snap
	return s.publish(f, snapshotFile+".local", snapshotFile)
}

// replace sets a file's contents atomically and durably.
func (s *storage) replace(name string, data []byte) error {
	f, err := s.create(name+".tmp", data)
	if err != nil {
		return err
	}
	return s.publish(f, name+".tmp", name)
}

func (s *storage) create(name string, data []byte) (File, error) {
	f, err := s.disk.Create(name)
	if err != nil {
		return nil, err
	}
	return f, writeAndSync(f, data)
}

func (s *storage) publish(f File, from, to string) error {
	if err := f.Close(); err != nil {
		return err
	}
	if err := s.disk.Rename(from, to); err != nil {
		return err
	}
	return s.disk.SyncDir()
}

func writeAndSync(f File, data []byte) error {
	if _, err := f.Write(data); err != nil {
		return err
	}
	return f.Sync()
}
