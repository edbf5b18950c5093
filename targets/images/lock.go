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

	"github.com/rashomon-io/rashomon/internal/base/lockfile"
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
	file, err := lockfile.Take(path, 0o600, syscall.LOCK_EX|syscall.LOCK_NB)
	if err != nil {
		return nil, err
	}
	return file, nil
}
