package etcd

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/targets/internal/node"
)

// walFiles are a member's write-ahead log. Nothing in it is ever taken back: an entry that
// takes the place of another comes after it. So it shows what was truncated, which etcd's
// own package for it hides.
const walFiles = "etcd/member/wal/*.wal"

// What a record of the log is (go.etcd.io/etcd/server/v3/storage/wal).
const (
	entryRecord    = 2
	stateRecord    = 3
	checksumRecord = 4
	snapshotRecord = 5
)

// maxRecord bounds a record, in bytes; etcd refuses requests above 1.5 MiB.
const maxRecord = 64 << 20

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// A wal is a member's log while it is read.
type wal struct {
	checksum uint32 // of all records until now
	names    map[uint64]string
	state    message // the last one: term, vote, commit
	steps    []history.Step
}

// readWAL is the ReplicatedLog's Read. A record at the very end that was cut off is none.
func readWAL(dir string) ([]history.Step, error) {
	files, err := filepath.Glob(filepath.Join(dir, filepath.FromSlash(walFiles))) // in their order
	if err == nil && len(files) == 0 {
		err = errors.New("no write-ahead log found")
	}
	w := &wal{names: map[uint64]string{}}
	for _, path := range files {
		if err == nil {
			err = w.file(path)
		}
	}
	return w.steps, err
}

func (w *wal) file(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := w.read(bufio.NewReaderSize(file, 64<<10)); err != nil {
		return fmt.Errorf("%s: %w", filepath.Base(path), err)
	}
	return nil
}

// read goes through the records of a file: each after its length, of which the highest
// byte has the number of bytes that fill it up to a multiple of eight.
func (w *wal) read(from *bufio.Reader) error {
	for len(w.steps) <= history.MaxSteps {
		var frame [8]byte
		if _, err := io.ReadFull(from, frame[:]); err != nil {
			return nil // the end, or a length that was cut off
		}
		length := binary.LittleEndian.Uint64(frame[:])
		if length == 0 {
			return nil // room for more
		}
		size, padding := length&(1<<56-1), length>>56&7
		if size > maxRecord {
			return fmt.Errorf("record too large: %d bytes", size)
		}
		data := make([]byte, size+padding)
		if _, err := io.ReadFull(from, data); err != nil {
			return nil
		}
		if err := w.record(data[:size]); err != nil {
			if node.IsBlank(from) {
				return nil // it had not been written whole
			}
			return err
		}
	}
	return nil
}

func (w *wal) record(data []byte) error {
	r, err := fields(data)
	if err != nil {
		return err
	}
	kind, checksum, content := r.numbers[1], uint32(r.numbers[2]), r.bytes[3]
	if kind == checksumRecord { // which begins a file
		if w.checksum != 0 && checksum != w.checksum {
			return errors.New("checksum does not continue from the previous file")
		}
		w.checksum = checksum
		return nil
	}
	sum := crc32.Update(w.checksum, castagnoli, content)
	if sum != checksum {
		return errors.New("record checksum mismatch")
	}
	w.checksum = sum
	m, err := fields(content)
	if err != nil {
		return err
	}
	switch kind {
	case entryRecord:
		w.steps = append(w.steps, history.Step{Type: history.Appended, Term: m.numbers[2], Index: m.numbers[3], Text: history.CommandText(w.command(m.numbers[1], m.bytes[4]))})
	case stateRecord:
		w.change(m)
	case snapshotRecord:
		if m.numbers[1] > 0 {
			w.steps = append(w.steps, history.Step{Type: history.Compacted, Term: m.numbers[2], Index: m.numbers[1]})
		}
	}
	return nil
}

// change tells what is new in the member's term, vote and commit. Entries come before the
// state that is written with them, so which its last one was when it voted is not known.
func (w *wal) change(state message) {
	term, vote, commit := state.numbers[1], state.numbers[2], state.numbers[3]
	if vote != 0 && (vote != w.state.numbers[2] || term != w.state.numbers[1]) {
		name, known := w.names[vote]
		if !known {
			name = fmt.Sprintf("%x", vote)
		}
		w.steps = append(w.steps, history.Step{Type: history.Voted, Term: term, Text: name})
	}
	if commit > w.state.numbers[3] {
		w.steps = append(w.steps, history.Step{Type: history.Committed, Term: term, Index: commit})
	}
	w.state = state
}

// command tells an entry's data, after their checksum: a put as clients know it, without
// the workload's prefix.
func (w *wal) command(kind uint64, data []byte) string {
	if kind != 0 {
		w.member(data)
		return fmt.Sprintf("%08x members", crc32.ChecksumIEEE(data))
	}
	if len(data) == 0 {
		return "nothing"
	}
	text := fmt.Sprintf("%08x request", crc32.ChecksumIEEE(data))
	// The fields of an InternalRaftRequest and of a PutRequest. The generated types have no method
	// of decoding that all versions of etcd's API share.
	const (
		v2Field, putField, txnField = 2, 4, 6
		keyField, valueField        = 1, 2
	)
	request, err := fields(data)
	if err != nil || request.bytes[v2Field] != nil {
		return text
	}
	switch {
	case request.bytes[putField] != nil:
		put, err := fields(request.bytes[putField])
		if err != nil {
			return text
		}
		_, name, _ := strings.Cut(string(put.bytes[keyField]), "/")
		return strings.TrimSpace(fmt.Sprintf("%.8s put %s %s", text, strings.ReplaceAll(name, "/", " "), put.bytes[valueField]))
	case request.bytes[txnField] != nil:
		return text[:8] + " transaction"
	}
	return text
}

// member learns a member's name from the entry that adds it.
func (w *wal) member(change []byte) {
	m, err := fields(change)
	var member struct{ Name string }
	if err == nil && json.Unmarshal(m.bytes[4], &member) == nil && member.Name != "" {
		w.names[m.numbers[3]] = member.Name
	}
}

// A message has the first fields of a protocol buffer, by their numbers.
type message struct {
	numbers [7]uint64
	bytes   [7][]byte
}

var errMessage = errors.New("record is not a valid protobuf message")

// fields reads a message whose fields are all numbers or bytes.
func fields(text []byte) (m message, err error) {
	for len(text) > 0 {
		tag, n := binary.Uvarint(text)
		value, more := binary.Uvarint(text[max(n, 0):]) // the number, or that of the bytes
		if n <= 0 || more <= 0 {
			return m, errMessage
		}
		text = text[n+more:]
		field, known := tag>>3, tag>>3 < uint64(len(m.numbers))
		switch {
		case tag&7 == 0 && known:
			m.numbers[field] = value
		case tag&7 == 0:
		case tag&7 != 2 || value > uint64(len(text)):
			return m, errMessage
		default:
			if known {
				m.bytes[field] = text[:value]
			}
			text = text[value:]
		}
	}
	return m, nil
}
