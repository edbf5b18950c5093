// Package collect keeps copies of nodes' data, for Cluster.Collect.
package collect

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/sparse"
)

// A Copy is a directory that receives a node's files, whole and up to a limit.
// Blocks of zeros become holes, and do not count towards it.
// What cannot be had is left out, and told by Close.
type Copy struct {
	root     *os.Root
	patterns []string // of path.Match; none means every file
	limit    int64
	left     int64 // bytes
	tooMuch  int
	strange  int
	example  string // of those left out
}

// Into makes the directory, which may exist, and returns the copy of at most
// limit bytes, of files whose names match one of the patterns, if there are any. It
// must be closed.
func Into(dir string, limit int64, patterns ...string) (*Copy, error) {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	return &Copy{root: root, patterns: patterns, limit: limit, left: limit}, nil
}

// Wants returns whether the copy is to have a file of that slash-separated name.
func (c *Copy) Wants(name string) bool {
	return len(c.patterns) == 0 || slices.ContainsFunc(c.patterns, func(pattern string) bool {
		matched, err := path.Match(pattern, name)
		return err == nil && matched
	})
}

// Add writes a file of that size, unless that would exceed the limit. Names are
// slash-separated and relative; none leads out of the directory.
func (c *Copy) Add(name string, size int64, content io.Reader) error {
	return c.AddSparse(name, size, 0, content)
}

// AddSparse is like Add for a file that continues with the given number of zeros. They are not
// read or written, and do not count towards the limit.
func (c *Copy) AddSparse(name string, size, zeros int64, content io.Reader) (err error) {
	if size > c.left && c.tooMuch > 0 { // only one file is copied in vain
		c.tooMuch++
		c.example = name
		return nil
	}
	name = filepath.FromSlash(name)
	if err := c.root.MkdirAll(filepath.Dir(name), 0o777); err != nil {
		return err
	}
	file, err := c.root.Create(name)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	stored, err := sparse.CopyLimited(file, content, size, c.left)
	if errors.Is(err, sparse.ErrLimit) {
		c.tooMuch++
		c.example = name
		return c.root.Remove(name)
	}
	c.left -= stored
	if err == nil && zeros > 0 {
		err = file.Truncate(size + zeros)
	}
	return err
}

// Unpack adds the files of a tar that the copy wants, whose names begin with a directory's.
func (c *Copy) Unpack(packed io.Reader, directory string) error {
	for files := tar.NewReader(packed); ; {
		header, err := files.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		name := strings.TrimPrefix(header.Name, directory+"/")
		switch {
		case header.Typeflag == tar.TypeDir || !c.Wants(name):
		case header.Typeflag == tar.TypeReg || header.Typeflag == tar.TypeGNUSparse:
			if err := c.Add(name, header.Size, files); err != nil {
				return err
			}
		default:
			c.Omit(name)
		}
	}
}

// Omit notes that what has this name is no file that could be copied.
func (c *Copy) Omit(name string) {
	c.strange++
	c.example = name
}

// Close ends the copy. Its error says what is missing.
func (c *Copy) Close() error {
	err := c.root.Close()
	if c.tooMuch > 0 {
		err = errors.Join(err, fmt.Errorf("the copy is incomplete: skipped %d files, such as %q, to stay within %d MiB", c.tooMuch, c.example, c.limit>>20))
	}
	if c.strange > 0 {
		err = errors.Join(err, fmt.Errorf("skipped %d entries that are not regular files, such as %q", c.strange, c.example))
	}
	return err
}
