package sparse

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"testing/iotest"
)

func TestCopiesAreEqualAndSparse(t *testing.T) {
	zeros := make([]byte, 4<<20)
	for name, content := range map[string][]byte{
		"empty":        nil,
		"only zeros":   zeros,
		"preallocated": slices.Concat([]byte("header"), zeros),
		"holes":        slices.Concat(zeros, []byte("a"), zeros[:5000], bytes.Repeat([]byte("b"), bufferSize+1), zeros, []byte("c")),
	} {
		t.Run(name, func(t *testing.T) {
			first, second := t.TempDir(), t.TempDir()
			file, err := os.Create(filepath.Join(first, "wal"))
			if err != nil {
				t.Fatal(err)
			}
			if err := errors.Join(Copy(file, iotest.HalfReader(bytes.NewReader(content))), file.Close(), CopyDir(second, first)); err != nil {
				t.Fatal(err)
			}
			for _, dir := range []string{first, second} {
				var stat syscall.Stat_t
				got, err := os.ReadFile(filepath.Join(dir, "wal"))
				if err := errors.Join(err, syscall.Stat(filepath.Join(dir, "wal"), &stat)); err != nil {
					t.Fatal(err)
				}
				if !bytes.Equal(got, content) || stat.Blocks*512 > 1<<20 {
					t.Errorf("the copy has %d bytes (equal: %t) and takes %d on disk", len(got), bytes.Equal(got, content), stat.Blocks*512)
				}
			}
		})
	}
}

func TestATruncatedArchiveIsAnError(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "wal"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := Copy(file, iotest.ErrReader(io.ErrUnexpectedEOF)); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %v", err)
	}
}
