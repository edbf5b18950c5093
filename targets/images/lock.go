//go:build !rashomon_slim

package images

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"syscall"
)

// tryLock takes the lock of image builds, which vanishes with its process. It returns nil if another build has it. On Linux,
// the lock is an address in the abstract socket name space. Other systems would make that a file, and never remove it.
func tryLock(goos string) (held io.Closer, err error) {
	if goos == "linux" {
		held, err = net.Listen("unix", "@io.rashomon.images")
	} else {
		held, err = lockFile(filepath.Join(os.TempDir(), fmt.Sprintf("rashomon-images-%d.lock", os.Getuid())))
	}
	if errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, syscall.EWOULDBLOCK) {
		return nil, nil
	}
	return held, err
}

func lockFile(path string) (io.Closer, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		file.Close()
		return nil, os.NewSyscallError("flock", err)
	}
	return file, nil
}
