package agent

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// seed copies what a new target has in its data directories to the same paths below root, with owners and modes.
// Files that the harness has already written there stay. It must run in the target's mount namespace: the
// engines' own archives differ in which volumes and owners they contain.
func seed(root string, dirs []string) error {
	copies := treeCopy{}
	for _, dir := range dirs {
		info, err := os.Stat(dir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			err = copies.dir(dir, root+dir, info)
		}
		if err != nil {
			return fmt.Errorf("copy the data directory %s to the fault-injection disk: %w", dir, err)
		}
	}
	return nil
}

type fileID struct{ device, inode uint64 }

// A treeCopy has the copy of each regular file so far, which preserves hard links.
type treeCopy map[fileID]string

func (c treeCopy) dir(from, to string, info fs.FileInfo) error {
	if err := c.entries(from, to); err != nil {
		return err
	}
	return copyAttributes(to, info)
}

func (c treeCopy) entries(from, to string) error {
	entries, err := os.ReadDir(from)
	if err := errors.Join(err, os.MkdirAll(to, 0o755)); err != nil {
		return err
	}
	for _, entry := range entries {
		if err := c.entry(filepath.Join(from, entry.Name()), filepath.Join(to, entry.Name())); err != nil {
			return err
		}
	}
	return nil
}

func (c treeCopy) entry(from, to string) error {
	info, err := os.Lstat(from)
	if err != nil {
		return err
	}
	given, _ := os.Lstat(to)
	switch {
	case given != nil && (!given.IsDir() || !info.IsDir()):
		return nil
	case given != nil && given.Mode().Perm() == 0o777: // The harness has made it writable for all.
		return c.entries(from, to)
	case info.IsDir():
		return c.dir(from, to, info)
	case info.Mode().IsRegular():
		err = c.file(from, to, info)
	case info.Mode().Type() == fs.ModeSymlink:
		err = copyLink(from, to)
	case info.Mode().Type() == fs.ModeNamedPipe:
		err = syscall.Mkfifo(to, 0o600)
	default: // The copy of a socket or device would not work.
		return nil
	}
	if err != nil {
		return err
	}
	return copyAttributes(to, info)
}

func (c treeCopy) file(from, to string, info fs.FileInfo) error {
	stat := info.Sys().(*syscall.Stat_t)
	id := fileID{stat.Dev, stat.Ino}
	if first, found := c[id]; found && stat.Nlink > 1 {
		return os.Link(first, to)
	}
	c[id] = to
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Close())
}

func copyLink(from, to string) error {
	target, err := os.Readlink(from)
	if err != nil {
		return err
	}
	return os.Symlink(target, to)
}

func copyAttributes(to string, info fs.FileInfo) error {
	stat := info.Sys().(*syscall.Stat_t)
	chown := func() error { return os.Lchown(to, int(stat.Uid), int(stat.Gid)) }
	if info.Mode().Type() == fs.ModeSymlink {
		return chown()
	}
	// Without CAP_FSETID, a directory's setgid bit must be set before its group changes.
	return errors.Join(os.Chmod(to, info.Mode()), chown(), os.Chtimes(to, info.ModTime(), info.ModTime()))
}
