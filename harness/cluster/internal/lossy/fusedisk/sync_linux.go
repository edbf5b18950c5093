package fusedisk

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"syscall"
	"time"

	gofs "github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
)

// fsyncDataOnly is FUSE_FSYNC_FDATASYNC.
const fsyncDataOnly = 1

// syncedWrites has the range of each thread's synchronous write that is in progress.
//
// For such a write the kernel sends write requests with O_DSYNC in their flags, and then, from the same
// thread, an fsync request that has no range (fuse_write_flags and fuse_fsync_common in fs/fuse/file.c).
type syncedWrites struct {
	mu       sync.Mutex
	byThread map[uint32]byteRange
}

type byteRange struct{ from, to int64 }

func (w *syncedWrites) add(thread uint32, r byteRange) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if earlier, found := w.byThread[thread]; found { // a large write takes several requests
		r = byteRange{min(r.from, earlier.from), max(r.to, earlier.to)}
	}
	if w.byThread == nil {
		w.byThread = map[uint32]byteRange{}
	}
	w.byThread[thread] = r
}

// take returns the range of a thread's fsync request.
func (w *syncedWrites) take(thread uint32) byteRange {
	w.mu.Lock()
	defer w.mu.Unlock()
	r, found := w.byThread[thread]
	if !found {
		return byteRange{0, lossy.End}
	}
	delete(w.byThread, thread)
	return r
}

// Write records the range of a synchronous write. It skips direct writes, which may be asynchronous,
// and threads that the mount's PID namespace cannot name. Their syncs cover the whole file.
func (m *mount) Write(cancel <-chan struct{}, in *fuse.WriteIn, data []byte) (uint32, fuse.Status) {
	n, status := m.RawFileSystem.Write(cancel, in, data)
	if status.Ok() && n > 0 && in.Flags&(unix.O_DSYNC|unix.O_DIRECT) == unix.O_DSYNC && in.Pid != 0 {
		m.syncedWrites.add(in.Pid, byteRange{int64(in.Offset), int64(in.Offset) + int64(n)})
	}
	return n, status
}

// Writev declines, so that go-fuse passes every write to Write.
func (m *mount) Writev(<-chan struct{}, *fuse.WriteIn, [][]byte) (uint32, fuse.Status) {
	return 0, fuse.ENOSYS
}

// Fsync syncs a file or a directory. The kernel locks the inode meanwhile (fuse_fsync in
// fs/fuse/file.c), so unlike in ext4, writes to the same file wait for it.
func (n *node) Fsync(ctx context.Context, opened gofs.FileHandle, flags uint32) syscall.Errno {
	r, faults := byteRange{0, lossy.End}, n.disk.faults
	if caller, known := fuse.FromContext(ctx); known {
		r = n.mount.syncedWrites.take(caller.Pid)
	}
	if n.evidence {
		return 0
	}
	h, isFile := opened.(*handle)
	if !isFile {
		running := faults.BeginSyncDir(n.StableAttr().Ino)
		time.Sleep(faults.SyncDelay())
		return gofs.ToErrno(running.Finish())
	}
	running := h.file.BeginSync(r.from, r.to, flags&fsyncDataOnly != 0)
	time.Sleep(faults.SyncDelay())
	// Wait until the host's disk has the data, but not for its journal, since nothing has to be durable
	// there. That makes up for the overhead of FUSE.
	const written = unix.SYNC_FILE_RANGE_WAIT_BEFORE | unix.SYNC_FILE_RANGE_WRITE | unix.SYNC_FILE_RANGE_WAIT_AFTER
	hostErr := unix.SyncFileRange(int(h.fd()), 0, 0, written)
	err := running.Finish()
	if errors.Is(err, syscall.EIO) { // the model may have evicted pages
		n.NotifyContent(0, 0)
	}
	return gofs.ToErrno(cmp.Or(err, hostErr))
}
