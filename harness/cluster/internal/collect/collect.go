// Package collect keeps copies of nodes' data, for Cluster.Collect.
package collect

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/paths"
	"github.com/rashomon-io/rashomon/internal/base/sparse"
)

// A Copy is a directory that receives a node's files, whole and up to a limit.
// Blocks of zeros become holes, and do not count towards it.
// Files and directories keep their permissions, because servers such as PostgreSQL refuse wider ones, but the owner
// can always read and remove them. What cannot be had is left out, and told by Close.
type Copy struct {
	root     *os.Root
	source   string   // the data directory, as the node names it
	patterns []string // of path.Match; none means every file, directory and link
	limit    int64
	left     int64 // bytes
	tooMuch  int
	strange  int
	example  string // of those left out
}

// Into makes the directory, which may exist, and returns the copy of at most
// limit bytes of source, of files whose names match one of the patterns, if there are any. It
// must be closed.
func Into(dir, source string, limit int64, patterns ...string) (*Copy, error) {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	return &Copy{root: root, source: source, patterns: patterns, limit: limit, left: limit}, nil
}

// Wants returns whether the copy is to have a file of that slash-separated name.
func (c *Copy) Wants(name string) bool {
	return len(c.patterns) == 0 || paths.MatchAny(c.patterns, name)
}

// AddDir makes a directory, unless the copy has patterns. The name "." stands for the data directory itself.
func (c *Copy) AddDir(name string, mode fs.FileMode) error {
	if len(c.patterns) > 0 {
		return nil
	}
	if err := c.root.MkdirAll(name, 0o777); err != nil {
		return err
	}
	made, err := c.root.Stat(name)
	if err != nil {
		return err
	}
	return c.root.Chmod(name, made.Mode()&mode.Perm()|0o700) // no wider than the umask allows
}

// AddSymlink makes a relative symbolic link, so that the copy can be moved. It omits a link that leads out of the
// data directory, or to what the patterns may have left out.
func (c *Copy) AddSymlink(name, target string) error {
	parent := path.Join(c.source, path.Dir(name))
	if !path.IsAbs(target) {
		target = path.Join(parent, target)
	}
	if len(c.patterns) > 0 || !strings.HasPrefix(path.Clean(target)+"/", c.source+"/") {
		c.Omit(name)
		return nil
	}
	relative, err := filepath.Rel(parent, target)
	if err != nil {
		return err
	}
	return errors.Join(c.root.RemoveAll(name), c.root.Symlink(relative, name))
}

// Add writes a file of that size, unless that would exceed the limit. Names are
// slash-separated and relative; none leads out of the directory.
func (c *Copy) Add(name string, mode fs.FileMode, size int64, content io.Reader) error {
	return c.AddSparse(name, mode, size, 0, content)
}

// AddSparse is like Add for a file that continues with the given number of zeros. They are not
// read or written, and do not count towards the limit.
func (c *Copy) AddSparse(name string, mode fs.FileMode, size, zeros int64, content io.Reader) (err error) {
	if size > c.left && c.tooMuch > 0 { // only one file is copied in vain
		c.tooMuch++
		c.example = name
		return nil
	}
	name = filepath.FromSlash(name)
	if err := c.root.MkdirAll(filepath.Dir(name), 0o777); err != nil {
		return err
	}
	file, err := c.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode.Perm()|0o600)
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

// Unpack adds what the copy wants of a tar, whose names begin with the last element of the source.
func (c *Copy) Unpack(packed io.Reader) error {
	within := func(name string) string { return path.Clean("." + strings.TrimPrefix(name, path.Base(c.source))) }
	for files := tar.NewReader(packed); ; {
		header, err := files.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		name, mode := within(header.Name), fs.FileMode(header.Mode)
		switch {
		case header.Typeflag == tar.TypeDir:
			err = c.AddDir(name, mode)
		case !c.Wants(name):
		case header.Typeflag == tar.TypeReg || header.Typeflag == tar.TypeGNUSparse:
			err = c.Add(name, mode, header.Size, files)
		case header.Typeflag == tar.TypeSymlink:
			err = c.AddSymlink(name, header.Linkname)
		case header.Typeflag == tar.TypeLink:
			if c.root.Link(within(header.Linkname), name) != nil { // Its first name was left out.
				c.Omit(name)
			}
		default:
			c.Omit(name)
		}
		if err != nil {
			return err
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
