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

// create runs a call that creates the name path.
func (d *Disk) create(path string, call func() error) error {
	return d.faults.AddName(func() (lossy.Change, error) {
		return lossy.Change{Undo: func() error { return os.RemoveAll(path) }}, call()
	})
}

// remove runs a call that removes the name path.
func (d *Disk) remove(path string, call func() error) error {
	return d.faults.ChangeName(func() (lossy.Change, error) {
		removed, err := keep(path, os.Open)
		if err == nil {
			err = call()
		}
		if err != nil {
			removed.Discard()
		}
		return removed, err
	})
}

// rename implements renameat2.
func (d *Disk) rename(from, to string, flags uint) error {
	return d.faults.ChangeName(func() (lossy.Change, error) {
		replaced, err := keep(to, os.Open)
		if errors.Is(err, fs.ErrNotExist) {
			replaced, err = noChange, nil
		}
		if err == nil {
			err = unix.Renameat2(unix.AT_FDCWD, from, unix.AT_FDCWD, to, flags)
		}
		if err != nil {
			replaced.Discard()
		}
		return lossy.Change{Release: replaced.Release, Undo: func() error {
			if err := os.Rename(to, from); err != nil {
				return err
			}
			return replaced.Undo()
		}}, err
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
