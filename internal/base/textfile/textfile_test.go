package textfile

import (
	"bytes"
	"encoding/binary"
	"io"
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
	r, err := UTF8(iotest.HalfReader(bytes.NewReader(content)))
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(r)
	return string(text), err
}

func TestEncodings(t *testing.T) {
	text := "a: " + strings.Repeat("é😀", 5000) // Surrogate pairs straddle the buffer's end.
	for name, content := range map[string][]byte{
		"UTF-8":              []byte(text),
		"UTF-8 with mark":    []byte("\ufeff" + text),
		"UTF-16LE":           encode(text, binary.LittleEndian),
		"UTF-16BE":           encode(text, binary.BigEndian),
		"UTF-16LE with mark": encode("\ufeff"+text, binary.LittleEndian),
		"UTF-16BE with mark": encode("\ufeff"+text, binary.BigEndian),
	} {
		if got, err := decode(content); got != text || err != nil {
			t.Errorf("%s: got %.20q (%d bytes), %v", name, got, len(got), err)
		}
	}
}

func TestInvalidText(t *testing.T) {
	for _, content := range []string{"\xff\xfea\x00b", "\xff\xfea\x00\x3d\xd8", "\xff\xfe\x3d\xd8a\x00", "\xff\xfe\x00\x00a\x00\x00\x00"} {
		if got, err := decode([]byte(content)); err == nil {
			t.Errorf("%q was read as %q", content, got)
		}
	}
}
