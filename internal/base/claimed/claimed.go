// Package claimed has temporary directories that do not outlive their process for long.
//
// Each is its process's for as long as that holds the lock on a file within. The kernel gives the lock back when the
// process ends, however it does: what nobody holds was left by one that was killed, and is removed by the next.
package claimed

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

const lockName = ".lock"

// A Dir is a directory that this process has.
type Dir struct {
	Path string
	lock *os.File
}

// Make makes a directory.
func Make(path string) (Dir, error) {
	if err := os.Mkdir(path, 0o700); err != nil {
		return Dir{}, err
	}
	// The file gets its name when it is locked, so that nobody else ever sees it without its lock.
	name := filepath.Join(path, lockName)
	lock, err := os.OpenFile(name+".new", os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return Dir{}, errors.Join(err, os.RemoveAll(path))
	}
	d := Dir{path, lock}
	if err := errors.Join(unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB), os.Rename(name+".new", name)); err != nil {
		return Dir{}, errors.Join(err, d.Remove())
	}
	return d, nil
}

// Temp makes one in the parent, or among temporary files if that is empty, whose name begins so. What dead processes
// have left of the same is removed, as far as possible.
func Temp(parent, name string) (Dir, error) {
	path := filepath.Join(cmp.Or(parent, os.TempDir()), name)
	_ = Sweep(path+"*", nil)
	return Make(path + rand.Text())
}

// Remove removes the directory.
func (d Dir) Remove() error { return errors.Join(os.RemoveAll(d.Path), d.lock.Close()) }

// Sweep removes those directories of this user that match the pattern and that nobody has. If end is not nil, it is
// called before, to end what still uses one.
func Sweep(pattern string, end func(dir string) error) error {
	locks, _ := filepath.Glob(filepath.Join(pattern, lockName)) // an error is of the pattern
	var errs []error
	for _, lock := range locks {
		if err := sweep(filepath.Dir(lock), lock, end); err != nil {
			errs = append(errs, fmt.Errorf("clean up %s after an earlier trial: %w", filepath.Dir(lock), err))
		}
	}
	return errors.Join(errs...)
}

func sweep(dir, name string, end func(dir string) error) error {
	info, err := os.Lstat(dir)
	if err != nil || !info.IsDir() || info.Sys().(*syscall.Stat_t).Uid != uint32(os.Geteuid()) {
		return nil
	}
	lock, err := os.OpenFile(name, os.O_RDWR|unix.O_NOFOLLOW, 0)
	if err != nil { // somebody else is faster
		return nil
	}
	defer lock.Close()
	if unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB) != nil {
		return nil // its process lives
	}
	if end != nil {
		if err := end(dir); err != nil {
			return err
		}
	}
	return os.RemoveAll(dir)
}
