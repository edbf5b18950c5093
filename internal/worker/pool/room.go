package pool

import (
	"os"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/claimed"
)

const (
	shared     = "/dev/shm" // files in memory, on Linux
	sharedLeft = 1 << 30    // bytes, without which run directories are made elsewhere
)

// makeRoom makes a directory for run directories, in memory if there is enough.
func makeRoom() (claimed.Dir, error) {
	parent := os.TempDir()
	var stat unix.Statfs_t
	if unix.Statfs(shared, &stat) == nil && stat.Bavail*uint64(stat.Bsize) >= sharedLeft {
		parent = shared
	}
	return claimed.Temp(parent, "rashomon-trials-")
}
