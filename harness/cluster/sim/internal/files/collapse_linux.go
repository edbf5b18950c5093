package files

import (
	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// collapse removes a range from a file; see FALLOC_FL_COLLAPSE_RANGE in fallocate(2). In ext4, a power loss finds the rest of the
// file either moved or not. The crash model has no such change, so it is durable at once.
func (f *openFile) collapse(at, length int64) error {
	n := f.node
	switch {
	case !f.canWrite():
		return unix.EBADF
	case f.contents == nil:
		return unix.ENODEV
	case at < 0 || length <= 0 || at%blockSize != 0 || length%blockSize != 0 || at >= n.size()-length:
		return unix.EINVAL
	case n.faulty() && (!n.disk.faults.Writable() || n.disk.faults.FailsSyncs()):
		return syscalls.Refusal{What: "FALLOC_FL_COLLAPSE_RANGE during a disk fault", Err: unix.EIO}
	}
	if err := n.absorb(0, maxLength); err != nil {
		return err
	}
	buffer := make([]byte, scanSize)
	for to, end := at, min(n.backing.extent, n.size()-length); to < end; to += scanSize {
		part := buffer[:min(scanSize, end-to)]
		if _, err := n.backing.ReadAt(part, to+length); err != nil {
			return err
		}
		if _, err := f.contents.Write(part, to); err != nil {
			return err
		}
	}
	file, faulty := f.contents.(*lossy.File)
	if err := f.resize(n.size() - length); err != nil || !faulty {
		return err
	}
	return file.BeginSync(at, lossy.End, true).Finish()
}
