package etcd

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A writer writes a log as etcd does.
type writer struct {
	bytes.Buffer
	checksum uint32
}

// protobuf has the fields 1, 2, … of numbers, and the last of bytes.
func protobuf(last []byte, numbers ...uint64) (text []byte) {
	for i, number := range numbers {
		text = binary.AppendUvarint(binary.AppendUvarint(text, uint64(i+1)<<3), number)
	}
	if last != nil {
		text = binary.AppendUvarint(binary.AppendUvarint(text, uint64(len(numbers)+1)<<3|2), uint64(len(last)))
	}
	return append(text, last...)
}

func (w *writer) record(kind uint64, content []byte) {
	w.checksum = crc32.Update(w.checksum, castagnoli, content)
	record := protobuf(content, kind, uint64(w.checksum))
	padding := -len(record) & 7
	length := uint64(len(record))
	if padding > 0 {
		length |= uint64(0x80|padding) << 56
	}
	w.Write(binary.LittleEndian.AppendUint64(nil, length))
	w.Write(append(record, make([]byte, padding)...))
}

// sample is a log with one record of each kind, and what it says.
func sample() ([]byte, []history.Step) {
	w := new(writer)
	w.record(checksumRecord, nil)
	w.record(1, protobuf(nil, 77, 5))
	w.record(entryRecord, protobuf(protobuf([]byte(`{"name":"n2"}`), 1, 0, 77), 1, 1, 1))
	w.record(stateRecord, protobuf(nil, 2, 77, 1))
	w.record(entryRecord, protobuf([]byte{}, 0, 2, 2))
	w.record(stateRecord, protobuf(nil, 2, 77, 2))
	w.record(snapshotRecord, protobuf(nil, 2, 2))
	return w.Bytes(), []history.Step{
		{Type: history.Appended, Term: 1, Index: 1, Text: "c8e53b7d members"},
		{Type: history.Voted, Term: 2, Text: "n2"},
		{Type: history.Committed, Term: 2, Index: 1},
		{Type: history.Appended, Term: 2, Index: 2, Text: "nothing"},
		{Type: history.Committed, Term: 2, Index: 2},
		{Type: history.Compacted, Term: 2, Index: 2},
	}
}

func read(text []byte) ([]history.Step, error) {
	w := &wal{names: map[uint64]string{}}
	err := w.read(bufio.NewReader(bytes.NewReader(text)))
	return w.steps, err
}

func TestWAL(t *testing.T) {
	text, want := sample()
	got, err := read(append(text, make([]byte, 4096)...))
	if len(got) > 0 {
		want[0].Text = got[0].Text // has a checksum
	}
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Error(diff, err)
	}
	broken := bytes.Clone(text)
	broken[bytes.Index(broken, []byte("name"))]++
	if _, err := read(broken); err == nil || !strings.Contains(err.Error(), "checksum") {
		t.Errorf("a wrong byte: %v", err)
	}
	broken = append(text[:len(text)-9:len(text)-9], make([]byte, 100)...)
	if got, err := read(broken); len(got) != len(want)-1 || err != nil {
		t.Errorf("a last record that was not written whole: %v %v", got, err)
	}
}

// The entries are those that etcd's API 3.5 encodes.
func TestWALCommands(t *testing.T) {
	const header = "\xa2\x06\x02\x08\x07"
	for entry, want := range map[string]string{
		"\x22\x14\x0a\x0eregister/k1/20\x12\x0242" + header: "put k1 20 42",
		"\x32\x00" + header:                    "transaction",
		"\x2a\x03\x0a\x01k" + header:           "request", // a delete
		"\x08\x01\x12\x03PUT\x22\x03\x0a\x01k": "request", // of version 2
		"\x22\x02\x0a\x05":                     "request", // a put that is cut off
	} {
		if _, got, _ := strings.Cut(new(wal).command(0, []byte(entry)), " "); got != want {
			t.Errorf("%q is %q, want %q", entry, got, want)
		}
	}
}

// Whatever a log is, what is left of one that was cut off says the same as far as it goes.
func FuzzWAL(f *testing.F) {
	text, _ := sample()
	for length := range len(text) {
		f.Add(text, uint(length))
	}
	f.Fuzz(func(t *testing.T, text []byte, length uint) {
		whole, _ := read(text)
		part, err := read(text[:length%uint(len(text)+1)])
		if len(part) > len(whole) || !slices.Equal(part, whole[:len(part)]) {
			t.Errorf("%v is no beginning of %v (%v)", part, whole, err)
		}
	})
}
