//go:build linux || darwin

package attach

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/build/rebuild"
)

// claim takes every node for this trial, until release, or until this process ends: so a lock
// lasts until all is undone, and never longer than its owner. Nodes are told apart by their
// addresses, whatever their cluster is called.
func (h *hand) claim() error {
	dir, err := rebuild.Cache()
	if err != nil {
		return err
	}
	for _, node := range h.of.Nodes {
		lock, err := lockFile(filepath.Join(dir, "attach-"+strings.ReplaceAll(node.Address, "/", "_")+".lock"))
		if owner, taken := errors.AsType[takenError](err); taken {
			return fmt.Errorf("another trial is using %s (%w); wait for it to finish", node.Name, owner)
		}
		if err != nil {
			return err
		}
		h.locks = append(h.locks, lock)
		if err := lock.Truncate(0); err != nil {
			return err
		}
		if _, err := fmt.Fprintf(lock, "process %d, since %s\n", h.owner, time.Now().Format(time.DateTime)); err != nil {
			return err
		}
	}
	return nil
}

// release gives the nodes back, and leaves no file.
func (h *hand) release() error {
	var all []error
	for _, lock := range h.locks {
		all = append(all, os.Remove(lock.Name()), lock.Close())
	}
	return errors.Join(all...)
}

// A takenError is what the owner of a lock has written into it.
type takenError string

func (owner takenError) Error() string { return string(owner) }

// lockFile makes the file, or takes the one that a killed process has left.
func lockFile(path string) (*os.File, error) {
	for {
		lock, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
		if err != nil {
			return nil, err
		}
		err = os.NewSyscallError("flock", unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB))
		if errors.Is(err, unix.EWOULDBLOCK) {
			owner, _ := io.ReadAll(io.LimitReader(lock, quoted))
			err = takenError(strings.TrimSpace(string(owner)))
		}
		if err != nil {
			lock.Close()
			return nil, err
		}
		// Its owner may have removed it since it was opened: then others lock another one.
		opened, err := lock.Stat()
		if there, thereErr := os.Stat(path); err == nil && thereErr == nil && os.SameFile(opened, there) {
			return lock, nil
		}
		lock.Close()
	}
}
