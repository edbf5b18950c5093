// Package lockfile takes advisory locks on files that exist for that purpose.
package lockfile

import (
	"os"

	"golang.org/x/sys/unix"
)

// Take opens or creates a file and locks it, as flock(2) does for how. The lock lasts until the file is closed or the
// process ends. With unix.LOCK_NB, the error matches unix.EWOULDBLOCK if another has the lock.
func Take(path string, mode os.FileMode, how int) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, mode)
	if err != nil {
		return nil, err
	}
	err = unix.EINTR
	for err == unix.EINTR {
		err = unix.Flock(int(file.Fd()), how)
	}
	if err != nil {
		_ = file.Close() // Nothing was written.
		return nil, os.NewSyscallError("flock", err)
	}
	return file, nil
}
