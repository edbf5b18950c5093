package target

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"os"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

const (
	walFile     = "wal"
	nextWALFile = "wal.next"
)

// A storage is a raft.MemoryStorage backed by a write-ahead log.
//
// The log is a sequence of checksummed records. Each record is a MsgStorageAppend message with a
// hard state and entries, which therefore become durable together. The first also has the snapshot.
// The log ends at the first invalid record. That handles torn writes, but not damage to synced data.
type storage struct {
	*raft.MemoryStorage
	disk cluster.Disk
	wal  cluster.File
	hard pb.HardState
}

// openStorage loads the log. Without one, a founding member starts from a snapshot that lists the
// founders, and a node that is going to join (founders is nil) starts empty.
func openStorage(disk cluster.Disk, founders []uint64) (*storage, error) {
	s := &storage{MemoryStorage: raft.NewMemoryStorage(), disk: disk}
	err := s.load()
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
		if founders != nil {
			err = s.remember(pb.HardState{Term: 1, Commit: 1}, nil, pb.Snapshot{
				Data:     newState().encode(),
				Metadata: pb.SnapshotMetadata{Index: 1, Term: 1, ConfState: pb.ConfState{Voters: founders}},
			})
		}
	}
	if err != nil {
		return nil, err
	}
	// Rewriting drops a torn tail, and makes durable what the previous process wrote but did not sync.
	return s, s.rewrite()
}

func (s *storage) load() error {
	file, err := s.disk.Open(walFile, os.O_RDONLY)
	if err != nil {
		return err
	}
	defer file.Close()
	data, err := io.ReadAll(file)
	if err != nil {
		return err
	}
	for {
		var record pb.Message
		payload, rest, err := cutFrame(data)
		if err != nil || len(payload) == 0 || len(rest) < 4 || binary.BigEndian.Uint32(rest) != crc32.ChecksumIEEE(payload) {
			return nil // An invalid record is the end of the log.
		}
		if err := record.Unmarshal(payload); err != nil {
			return err
		}
		hard := pb.HardState{Term: record.Term, Vote: record.Vote, Commit: record.Commit}
		if err := s.remember(hard, record.Entries, *record.Snapshot); err != nil {
			return err
		}
		data = rest[4:]
	}
}

// remember updates the copy in memory.
func (s *storage) remember(hard pb.HardState, entries []pb.Entry, snapshot pb.Snapshot) error {
	if !raft.IsEmptySnap(snapshot) {
		if err := s.ApplySnapshot(snapshot); err != nil {
			return err
		}
	}
	if !raft.IsEmptyHardState(hard) {
		s.hard = hard
	}
	return errors.Join(s.SetHardState(s.hard), s.Append(entries))
}

// save stores what a Ready asks for.
func (s *storage) save(rd raft.Ready) error {
	if err := s.remember(rd.HardState, rd.Entries, rd.Snapshot); err != nil {
		return err
	}
	switch {
	case !raft.IsEmptySnap(rd.Snapshot):
		return s.rewrite()
	case raft.IsEmptyHardState(rd.HardState) && len(rd.Entries) == 0:
		return nil
	}
	if err := s.write(s.wal, rd.Entries, pb.Snapshot{}); err != nil || !rd.MustSync {
		return err
	}
	return s.wal.Sync()
}

// compact stores a snapshot at index. The trailing entries before it stay in memory for slow followers.
func (s *storage) compact(index uint64, members pb.ConfState, data []byte, trailing uint64) error {
	if _, err := s.CreateSnapshot(index, &members, data); err != nil {
		return err
	}
	if err := s.Compact(index - min(index, trailing)); err != nil && !errors.Is(err, raft.ErrCompacted) {
		return err
	}
	return s.rewrite()
}

// rewrite atomically replaces the log with a single record.
func (s *storage) rewrite() error {
	snapshot, entries, err := s.contents()
	if err != nil {
		return err
	}
	file, err := s.disk.Open(nextWALFile, os.O_WRONLY|os.O_CREATE|os.O_TRUNC)
	if err != nil {
		return err
	}
	s.close()
	s.wal = file
	if err := s.write(file, entries, snapshot); err != nil {
		return err
	}
	if err := file.Sync(); err != nil {
		return err
	}
	if err := s.disk.Rename(nextWALFile, walFile); err != nil {
		return err
	}
	return s.disk.Sync()
}

func (s *storage) write(file cluster.File, entries []pb.Entry, snapshot pb.Snapshot) error {
	record := pb.Message{
		Type: pb.MsgStorageAppend, Term: s.hard.Term, Vote: s.hard.Vote, Commit: s.hard.Commit,
		Entries: entries, Snapshot: &snapshot,
	}
	payload, err := record.Marshal()
	if err != nil {
		return err
	}
	_, err = file.Write(binary.BigEndian.AppendUint32(appendFrame(nil, payload), crc32.ChecksumIEEE(payload)))
	return err
}

// contents returns the snapshot and the entries after it.
func (s *storage) contents() (snapshot pb.Snapshot, entries []pb.Entry, err error) {
	snapshot, err = s.Snapshot()
	if err == nil && snapshot.Metadata.Index < s.last() {
		entries, err = s.Entries(snapshot.Metadata.Index+1, s.last()+1, math.MaxUint64)
	}
	return snapshot, entries, err
}

func (s *storage) last() uint64 {
	index, _ := s.LastIndex() // A MemoryStorage returns no error.
	return index
}

func (s *storage) close() {
	if s.wal != nil {
		_ = s.wal.Close() // Everything that must be durable was synced.
	}
}
