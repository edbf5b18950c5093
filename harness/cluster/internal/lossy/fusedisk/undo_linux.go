package fusedisk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
)

// An entry is a name in a directory, and its underlying path.
type entry struct {
	name lossy.Name
	path string
}

// entry returns the entry for a name in the directory n. mount.mu is held.
func (n *node) entry(name string) entry {
	return entry{lossy.Name{Dir: n.StableAttr().Ino, Name: name}, n.path(name)}
}

// stat describes the file that has the name. The result is zero if there is none.
func (e entry) stat() (stat syscall.Stat_t) {
	if syscall.Lstat(e.path, &stat) != nil {
		return syscall.Stat_t{}
	}
	return stat
}

func isDir(mode uint32) bool { return mode&syscall.S_IFMT == syscall.S_IFDIR }

// removal returns a Change that describes and undoes the removal of a name.
func (e entry) removal() (lossy.Change, error) {
	c, err := keep(e.path, os.Open)
	stat := e.stat()
	c.Names, c.Removed, c.MovesDir = []lossy.Name{e.name}, stat.Ino, isDir(stat.Mode)
	if stat.Mode&syscall.S_IFMT == syscall.S_IFREG && stat.Nlink == 1 {
		c.Freed = stat.Size
	}
	return c, err
}

// create runs a call that creates a name. The mode has the type of the new file, or is 0 for a hard link.
func (d *Disk) create(at entry, mode uint32, call func() error) error {
	return d.faults.AddName(isDir(mode), func() (lossy.Change, error) {
		err := call()
		return lossy.Change{
			Names: []lossy.Name{at.name}, File: at.stat().Ino, Creates: mode != 0, Text: d.tree.relative(at.path) + ": created",
			Undo: func() error { return os.RemoveAll(at.path) },
		}, err
	})
}

// remove runs a call that removes a name.
func (d *Disk) remove(at entry, call func() error) error {
	return d.faults.ChangeName(func() (lossy.Change, error) {
		removed, err := at.removal()
		if err == nil {
			err = call()
		}
		if err != nil {
			removed.Discard()
		}
		removed.Text = d.tree.relative(at.path) + ": removed"
		return removed, err
	})
}

// rename implements renameat2 without RENAME_EXCHANGE.
func (d *Disk) rename(from, to entry, flags uint) error {
	return d.faults.ChangeName(func() (lossy.Change, error) {
		c, err := to.removal()
		if err == nil || errors.Is(err, fs.ErrNotExist) {
			err = unix.Renameat2(unix.AT_FDCWD, from.path, unix.AT_FDCWD, to.path, flags)
		}
		if err != nil {
			c.Discard()
		}
		moved, restoreReplaced := to.stat(), c.Undo
		c.Names, c.File, c.MovesDir = append(c.Names, from.name), moved.Ino, isDir(moved.Mode)
		c.Text = d.tree.relative(from.path) + ": renamed to " + d.tree.relative(to.path)
		c.Undo = func() error {
			if err := os.Rename(to.path, from.path); err != nil {
				return err
			}
			return restoreReplaced()
		}
		return c, err
	})
}

// exchange implements RENAME_EXCHANGE.
func (d *Disk) exchange(a, b entry) error {
	swap := func() error {
		return unix.Renameat2(unix.AT_FDCWD, a.path, unix.AT_FDCWD, b.path, unix.RENAME_EXCHANGE)
	}
	return d.faults.ChangeName(func() (lossy.Change, error) {
		first, second := a.stat(), b.stat()
		return lossy.Change{
			Names: []lossy.Name{a.name, b.name}, File: first.Ino, Removed: second.Ino,
			MovesDir: isDir(first.Mode) || isDir(second.Mode), Undo: swap, Text: d.tree.relative(a.path) + ": exchanged with " + d.tree.relative(b.path),
		}, swap()
	})
}

var noChange = lossy.Change{Undo: func() error { return nil }}

// keep returns a Change whose Undo recreates the name path. A regular file gets the contents of
// what open returns. Sockets and other special files are not recreated.
func keep(path string, open func(path string) (*os.File, error)) (lossy.Change, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return noChange, err
	}
	owner := func() error {
		stat := info.Sys().(*syscall.Stat_t)
		return os.Lchown(path, int(stat.Uid), int(stat.Gid))
	}
	switch info.Mode().Type() {
	case fs.ModeDir:
		return lossy.Change{Undo: func() error { return errors.Join(os.Mkdir(path, 0o700), os.Chmod(path, info.Mode()), owner()) }}, nil
	case fs.ModeSymlink:
		target, err := os.Readlink(path)
		return lossy.Change{Undo: func() error { return errors.Join(os.Symlink(target, path), owner()) }}, err
	case 0:
		kept, err := open(path)
		return lossy.Change{Release: func() { kept.Close() }, Undo: func() error {
			return errors.Join(restore(path, kept, info), owner())
		}}, err
	}
	return noChange, nil
}

// restore recreates a removed file.
func restore(path string, kept *os.File, info fs.FileInfo) error {
	if link(descriptorPath(int(kept.Fd())), path) == nil { // it still has another name
		return nil
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("restore a removed file: %w", err)
	}
	return errors.Join(copyInto(file, kept), file.Chmod(info.Mode()), file.Close(), os.Chtimes(path, info.ModTime(), info.ModTime()))
}
