// Package textfile converts text, as editors and shells save it, to UTF-8, reads JSON, and replaces files atomically.
package textfile

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"unicode/utf16"
	"unicode/utf8"
)

var errUTF16 = errors.New("the UTF-16 text is truncated or corrupt; save the file again, preferably as UTF-8")

// UTF8 returns the text of r in UTF-8, without a byte order mark. UTF-16 is recognized by its
// byte order mark, or by starting with two ASCII characters. Invalid UTF-16 is a read error.
func UTF8(r io.Reader) (io.Reader, error) {
	in := bufio.NewReader(r)
	start, err := in.Peek(4)
	if err != nil && err != io.EOF {
		return nil, err
	}
	var order binary.ByteOrder
	mark := 0
	switch text := string(start); {
	case text == "\xff\xfe\x00\x00" || text == "\x00\x00\xfe\xff":
		return nil, errors.New("UTF-32 is not supported; save the file as UTF-8")
	case bytes.HasPrefix(start, []byte("\ufeff")):
		mark = 3
	case bytes.HasPrefix(start, []byte("\xff\xfe")):
		order, mark = binary.LittleEndian, 2
	case bytes.HasPrefix(start, []byte("\xfe\xff")):
		order, mark = binary.BigEndian, 2
	case startsWithASCII(start, binary.LittleEndian):
		order = binary.LittleEndian
	case startsWithASCII(start, binary.BigEndian):
		order = binary.BigEndian
	}
	if _, err := in.Discard(mark); err != nil || order == nil {
		return in, err
	}
	return &utf16Reader{in: in, order: order}, nil
}

func startsWithASCII(start []byte, order binary.ByteOrder) bool {
	ascii := func(unit uint16) bool { return '\t' <= unit && unit <= '~' }
	return len(start) == 4 && ascii(order.Uint16(start)) && ascii(order.Uint16(start[2:]))
}

type utf16Reader struct {
	in      *bufio.Reader
	order   binary.ByteOrder
	decoded bytes.Buffer
	err     error // returned once decoded is empty
}

func (u *utf16Reader) Read(p []byte) (int, error) {
	for u.decoded.Len() == 0 {
		if u.err != nil {
			return 0, u.err
		}
		u.err = u.decode()
	}
	return u.decoded.Read(p)
}

// decode converts one buffer of input. It leaves a character that straddles the end for the next call.
func (u *utf16Reader) decode() error {
	block, err := u.in.Peek(u.in.Size())
	rest := block
	for len(rest) >= 2 {
		r, size := rune(u.order.Uint16(rest)), 2
		if utf16.IsSurrogate(r) {
			if len(rest) < 4 {
				break
			}
			r, size = utf16.DecodeRune(r, rune(u.order.Uint16(rest[2:]))), 4
			if r == utf8.RuneError {
				return errUTF16
			}
		}
		u.decoded.WriteRune(r)
		rest = rest[size:]
	}
	if err == io.EOF && len(rest) > 0 {
		return errUTF16
	}
	_, _ = u.in.Discard(len(block) - len(rest)) // These bytes are buffered, so this cannot fail.
	return err
}

// Replace writes a file so that concurrent readers see either its old or its new content.
func Replace(path string, content []byte, mode os.FileMode) error {
	file, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path))
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	_, err = file.Write(content)
	if err := errors.Join(err, file.Chmod(mode), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}

// ReadJSON decodes a file without checking its version, unlike fileversion.Read.
func ReadJSON(path string, into any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}
