package load

import (
	"bufio"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

const gzipMagic = "\x1f\x8b"

// containers are the archive and compression formats that are recognized only to refuse them. A
// log reader would otherwise find operations in the uncompressed parts of an archive.
var containers = []struct {
	name   string
	offset int
	magic  string
}{
	{"a tar archive", 257, "ustar\x00"},
	{"a tar archive", 257, "ustar  \x00"},
	{"a zip archive", 0, "PK\x03\x04"},
	{"compressed with bzip2", 4, "1AY&SY"},
	{"compressed with xz", 0, "\xfd7zXZ\x00"},
	{"compressed with zstd", 0, "\x28\xb5\x2f\xfd"},
	{"compressed with gzip twice", 0, gzipMagic},
}

// A decoded stream is the UTF-8 text of a file. It keeps the first read error.
type decoded struct {
	io.Reader
	compressed bool
	err        error
}

func decode(r io.Reader) (*decoded, error) {
	const peek = 512
	d := &decoded{}
	in := bufio.NewReaderSize(r, 64<<10)
	start, err := in.Peek(peek)
	d.compressed = strings.HasPrefix(string(start), gzipMagic)
	if d.compressed {
		var unzipped *gzip.Reader
		if unzipped, err = gzip.NewReader(in); err != nil {
			return nil, gzipError(err)
		}
		in = bufio.NewReaderSize(gzipReader{unzipped}, 64<<10)
		start, err = in.Peek(peek)
	}
	if err != nil && err != io.EOF {
		return nil, err
	}
	for _, c := range containers {
		if strings.HasPrefix(string(start[min(c.offset, len(start)):]), c.magic) {
			return nil, fmt.Errorf("the file is %s; unpack it first", c.name)
		}
	}
	d.Reader = textfile.LimitBlank(textfile.UTF8(in))
	return d, nil
}

func (d *decoded) Read(p []byte) (n int, err error) {
	if d.err == nil {
		n, d.err = d.Reader.Read(p)
	}
	return n, d.err
}

// verify returns the error, if any, from reading or decoding the stream. The gzip checksum comes
// last, so verify reads what the parser left: all of it if the parser succeeded, and otherwise
// enough to find damage in a file of ordinary size.
func (d *decoded) verify(parsed bool) error {
	switch {
	case parsed:
		_, _ = io.Copy(io.Discard, d) // The error is in d.err.
	case d.compressed:
		_, _ = io.CopyN(io.Discard, d, 64<<20)
	}
	if d.err == io.EOF {
		return nil
	}
	return d.err
}

type gzipReader struct{ io.Reader }

func (g gzipReader) Read(p []byte) (int, error) {
	n, err := g.Reader.Read(p)
	if err != nil && err != io.EOF {
		err = gzipError(err)
	}
	return n, err
}

// gzipError does not wrap err, so that no parser takes it for the end of the file.
func gzipError(err error) error {
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.New("the gzip stream is truncated; copy or compress the file again")
	}
	return fmt.Errorf("the gzip stream is corrupt (%v); copy or compress the file again", err)
}
