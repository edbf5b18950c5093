// Package sparse copies files without storing their blocks of zeros. Databases preallocate their logs,
// so most of a node's data is often such blocks.
package sparse

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

const (
	blockSize  = 4 << 10
	bufferSize = 64 * blockSize
)

// ErrLimit is returned by [CopyLimited] if the file has too much data.
var ErrLimit = errors.New("the file is too large")

// Copy fills an empty file with what is read from content.
func Copy(to *os.File, content io.Reader) error {
	_, err := CopyLimited(to, content, math.MaxInt64, math.MaxInt64)
	return err
}

// CopyLimited is like Copy, but reads at most size bytes and stores at most limit. It returns how
// many bytes it has stored. If content is a file, it must be at its start, and its holes are not read.
func CopyLimited(to *os.File, content io.Reader, size, limit int64) (stored int64, err error) {
	var offset int64
	buffer := make([]byte, min(bufferSize, size))
	for end := false; !end && offset < size; {
		if file, ok := content.(*os.File); ok {
			offset = min(skipHole(file, offset), size)
		}
		n, err := fill(buffer[:min(int64(len(buffer)), size-offset)], content)
		end = err == io.EOF
		if err != nil && !end {
			return stored, err
		}
		for start := 0; start < n; {
			start += span(buffer[start:n], true)
			data := buffer[start : start+span(buffer[start:n], false)]
			if int64(len(data)) > limit-stored {
				return stored, ErrLimit
			}
			if _, err := to.WriteAt(data, offset+int64(start)); err != nil {
				return stored, err
			}
			start, stored = start+len(data), stored+int64(len(data))
		}
		offset += int64(n)
	}
	return stored, to.Truncate(offset)
}

// fill is like io.ReadFull, but keeps io.EOF apart from the io.ErrUnexpectedEOF of a truncated archive.
func fill(buffer []byte, from io.Reader) (n int, err error) {
	for n < len(buffer) && err == nil {
		var more int
		more, err = from.Read(buffer[n:])
		n += more
	}
	return n, err
}

// span returns the length of the leading blocks that are, or are not, all zeros.
func span(data []byte, zeros bool) (n int) {
	var empty [blockSize]byte
	for n < len(data) {
		block := data[n:min(n+blockSize, len(data))]
		if bytes.Equal(block, empty[:len(block)]) != zeros {
			break
		}
		n += len(block)
	}
	return n
}

// skipHole moves the file from offset to its next data or its end, and returns the new offset. It
// stays where it is if the file system does not report holes.
func skipHole(file *os.File, offset int64) int64 {
	next, err := file.Seek(offset, unix.SEEK_DATA)
	if errors.Is(err, unix.ENXIO) {
		next, err = file.Seek(0, io.SeekEnd)
	}
	if err != nil {
		return offset
	}
	return next
}

// CopyDir copies the directory from to the directory to, as [os.CopyFS] does, but does not widen the
// permissions of other users.
func CopyDir(to, from string) error {
	if err := os.MkdirAll(to, 0o777); err != nil { // from may be a private temporary directory
		return err
	}
	return fs.WalkDir(os.DirFS(from), ".", func(name string, entry fs.DirEntry, err error) error {
		source, target := filepath.Join(from, name), filepath.Join(to, name)
		if err != nil {
			return err
		}
		switch info, err := entry.Info(); {
		case err != nil:
			return err
		case entry.IsDir():
			return os.MkdirAll(target, info.Mode().Perm()|0o700)
		case entry.Type().IsRegular():
			return copyFile(target, source, info)
		case entry.Type() != fs.ModeSymlink:
			return &fs.PathError{Op: "copy", Path: source, Err: fs.ErrInvalid}
		}
		link, err := os.Readlink(source)
		if err != nil {
			return err
		}
		return os.Symlink(link, target)
	})
}

func copyFile(to, from string, info fs.FileInfo) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600|info.Mode().Perm())
	if err != nil {
		return err
	}
	_, err = CopyLimited(target, source, info.Size(), math.MaxInt64)
	return errors.Join(err, target.Close())
}
