package fusedisk

import (
	"context"
	"os"
	"syscall"

	gofs "github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/rashomon-io/rashomon/internal/worlds"
)

// An evidenceHandle is an open evidence file; see cluster.EvidenceSuffix. It accesses the
// underlying file directly, so the Disk neither tracks nor faults it.
type evidenceHandle struct{ store *os.File }

func (h evidenceHandle) Read(_ context.Context, buffer []byte, at int64) (fuse.ReadResult, syscall.Errno) {
	return fuse.ReadResultFd(h.store.Fd(), at, len(buffer)), 0
}

func (h evidenceHandle) Write(_ context.Context, p []byte, at int64) (uint32, syscall.Errno) {
	n, err := h.store.WriteAt(p, at)
	return uint32(n), gofs.ToErrno(err)
}

func (h evidenceHandle) Release(context.Context) syscall.Errno {
	return gofs.ToErrno(h.store.Close())
}

// holdsEvidence reports whether name, in the directory n, is the name of an evidence file.
func (n *node) holdsEvidence(name string) bool { return n.IsRoot() && worlds.IsEvidence(name) }
