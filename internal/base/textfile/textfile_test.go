package textfile

import (
	"bytes"
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"
)

func encode(text string, order binary.AppendByteOrder) (encoded []byte) {
	for _, unit := range utf16.Encode([]rune(text)) {
		encoded = order.AppendUint16(encoded, unit)
	}
	return encoded
}

func decode(content []byte) (string, error) {
	text, err := io.ReadAll(UTF8(iotest.HalfReader(bytes.NewReader(content))))
	return string(text), err
}

func TestEncodings(t *testing.T) {
	text := "a: " + strings.Repeat("é😀", 5000) // Surrogate pairs straddle the buffer's end.
	for name, content := range map[string][]byte{
		"UTF-8":              []byte(text),
		"UTF-8 with mark":    []byte("\ufeff" + text),
		"UTF-16LE with mark": encode("\ufeff"+text, binary.LittleEndian),
		"UTF-16BE with mark": encode("\ufeff"+text, binary.BigEndian),
	} {
		if got, err := decode(content); got != text || err != nil {
			t.Errorf("%s: got %.20q (%d bytes), %v", name, got, len(got), err)
		}
	}
}

func TestFailedReplaceLeavesNothing(t *testing.T) {
	dir := t.TempDir()
	occupied := filepath.Join(dir, "result.json")
	if err := os.Mkdir(occupied, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := Replace(occupied, []byte("new"), 0o600); err == nil {
		t.Error("a file has replaced a directory")
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 1 {
		t.Errorf("the directory has %v, %v", entries, err)
	}
}
