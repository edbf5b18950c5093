package main

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

const (
	logFile        = "wal"
	checkpointFile = "checkpoint"
	frameHeader    = 8
)

// A disk is a directory of files.
type disk interface {
	read(name string) ([]byte, error)
	open(name string, flag int) (file, error)
	rename(from, to string) error
	syncDir() error
}

type file interface {
	io.WriteCloser
	Sync() error
}

type osDisk string

func (d osDisk) path(name string) string          { return filepath.Join(string(d), name) }
func (d osDisk) read(name string) ([]byte, error) { return os.ReadFile(d.path(name)) }
func (d osDisk) rename(from, to string) error     { return os.Rename(d.path(from), d.path(to)) }

func (d osDisk) open(name string, flag int) (file, error) {
	return os.OpenFile(d.path(name), os.O_WRONLY|os.O_CREATE|flag, 0o644)
}

func (d osDisk) syncDir() error {
	f, err := os.Open(string(d))
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// A record is one item of the write-ahead log. Zero fields are absent.
type record struct {
	Boot     uint64 `json:",omitempty"`
	Promised ballot `json:",omitempty"`
	Entry    *entry `json:",omitempty"`
	Applied  uint64 `json:",omitempty"` // earlier records hold the chosen values up to this slot
}

// encode writes each value as a frame: length, checksum and JSON.
func encode[T any](values ...T) []byte {
	var buf []byte
	for _, v := range values {
		body, err := json.Marshal(v)
		if err != nil {
			panic(err)
		}
		buf = binary.BigEndian.AppendUint32(buf, uint32(len(body)))
		buf = binary.BigEndian.AppendUint32(buf, crc32.ChecksumIEEE(body))
		buf = append(buf, body...)
	}
	return buf
}

// decode returns the values before the first damaged frame.
func decode[T any](buf []byte) []T {
	var values []T
	for len(buf) >= frameHeader {
		size, sum := binary.BigEndian.Uint32(buf), binary.BigEndian.Uint32(buf[4:])
		buf = buf[frameHeader:]
		var v T
		if uint64(size) > uint64(len(buf)) || crc32.ChecksumIEEE(buf[:size]) != sum || json.Unmarshal(buf[:size], &v) != nil {
			break
		}
		values, buf = append(values, v), buf[size:]
	}
	return values
}

// restore loads the checkpoint, replays the log, and records a new boot.
func (n *node) restore() error {
	data, err := n.disk.read(checkpointFile)
	if err == nil {
		states := decode[state](data)
		if len(states) != 1 {
			return errors.New("the checkpoint is corrupt")
		}
		n.state = states[0].clone()
		n.base = n.state.Applied
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	data, err = n.disk.read(logFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	var applied uint64
	for _, r := range decode[record](data) {
		n.boot, n.promised, applied = max(n.boot, r.Boot), max(n.promised, r.Promised), max(applied, r.Applied)
		if r.Entry != nil && r.Entry.Slot > n.base {
			n.log[r.Entry.Slot] = *r.Entry
		}
	}
	for n.state.Applied < applied {
		e, ok := n.log[n.state.Applied+1]
		if !ok {
			break
		}
		n.state.apply(e.Command, n.bug)
	}
	n.boot++
	if n.bug == bugTornTail && len(data) > 0 {
		n.checkpointed = n.base
		if n.wal, err = n.disk.open(logFile, os.O_APPEND); err != nil {
			return err
		}
		return errors.Join(n.disk.syncDir(), n.appendLog([]record{{Boot: n.boot, Promised: n.promised}}))
	}
	// Fresh files have no torn tail, and no pages whose sync failed earlier.
	n.checkpointed = n.state.Applied
	return n.writeCheckpoint(n.state, n.liveRecords())
}

// liveRecords returns what the log must hold beside a checkpoint of n.state.
func (n *node) liveRecords() []record {
	records := []record{{Boot: n.boot, Promised: n.promised}}
	for _, e := range n.entriesFrom(n.state.Applied + 1) {
		records = append(records, record{Entry: &e})
	}
	return records
}

// persist queues a record for the next flush.
func (n *node) persist(r record) {
	n.unwritten = append(n.unwritten, r)
	n.wakeWriter()
}

// whenDurable runs f, with the lock held, once all queued records are on disk.
func (n *node) whenDurable(f func()) {
	n.waiting = append(n.waiting, f)
	n.wakeWriter()
}

func (n *node) wakeWriter() {
	select {
	case n.wake <- struct{}{}:
	default:
	}
}

// flush makes the queued records durable, by appending them or by writing a
// checkpoint that covers them. Only one goroutine may call it.
func (n *node) flush() error {
	n.mu.Lock()
	records, waiting, applied := n.unwritten, n.waiting, n.state.Applied
	n.unwritten, n.waiting = nil, nil
	var snapshot *state
	if n.base > n.checkpointed || applied-n.checkpointed >= n.checkpointSlots {
		snapshot, records = n.state.clone(), n.liveRecords()
		if n.bug == bugDroppedSuffix {
			records = records[:1]
		}
		n.checkpointed = applied
		// Recent slots stay in memory for replicas that are slightly behind.
		n.truncate(applied - min(applied, n.checkpointSlots/20))
	}
	n.mu.Unlock()

	var err error
	if snapshot != nil {
		err = n.writeCheckpoint(snapshot, records)
	} else if len(records) > 0 {
		err = n.appendLog(append(records, record{Applied: applied}))
	}
	if err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, f := range waiting {
		f()
	}
	return nil
}

func (n *node) appendLog(records []record) error {
	if _, err := n.wal.Write(encode(records...)); err != nil {
		return err
	}
	if n.bug == bugLazySync && !slices.ContainsFunc(records, func(r record) bool { return r.Promised != 0 }) {
		return nil
	}
	return n.wal.Sync()
}

// writeCheckpoint replaces the checkpoint and then the log. A crash between the
// two leaves the old log, which is valid with either checkpoint.
func (n *node) writeCheckpoint(s *state, records []record) (err error) {
	if err := replaceFile(n.disk, checkpointFile, encode(s)); err != nil {
		return err
	}
	if n.wal != nil {
		if err := n.wal.Close(); err != nil {
			return err
		}
	}
	if err := replaceFile(n.disk, logFile, encode(records...)); err != nil {
		return err
	}
	n.wal, err = n.disk.open(logFile, os.O_APPEND)
	return err
}

// replaceFile sets a file's contents atomically and durably.
func replaceFile(d disk, name string, data []byte) error {
	f, err := d.open(name+".tmp", os.O_TRUNC)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := d.rename(name+".tmp", name); err != nil {
		return err
	}
	return d.syncDir()
}
