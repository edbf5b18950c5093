package fusedisk

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"syscall"

	gofs "github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
)

// A backing implements lossy.Backing.
type backing struct{ *os.File }

func (b backing) Status() (length int64, linked bool, err error) {
	var stat syscall.Stat_t
	err = syscall.Fstat(int(b.Fd()), &stat)
	return stat.Size, stat.Nlink > 0, err
}

// A handle is a file that a process has open.
type handle struct {
	file   *lossy.File
	faults *lossy.Disk
}

// open returns a handle for the file with the given inode number, which path leads to.
func (d *Disk) open(inode uint64, path string) (*handle, error) {
	file, err := d.faults.Open(inode, func() (lossy.Backing, error) {
		store, err := os.OpenFile(path, os.O_RDWR, 0)
		if errors.Is(err, fs.ErrPermission) { // the kernel has checked that the process will only read
			store, err = os.Open(path)
		}
		return backing{store}, err
	})
	return &handle{file, d.faults}, err
}

// openNew returns a handle for a file that has just been created. It takes ownership of store.
func (d *Disk) openNew(store *os.File) (*handle, error) {
	var stat syscall.Stat_t
	if err := syscall.Fstat(int(store.Fd()), &stat); err != nil {
		return nil, errors.Join(err, store.Close())
	}
	file, err := d.faults.Open(stat.Ino, func() (lossy.Backing, error) { return backing{store}, nil })
	return &handle{file, d.faults}, err
}

func (h *handle) fd() uintptr { return h.file.Backing().(backing).Fd() }

func (h *handle) Release(context.Context) syscall.Errno {
	h.file.Close()
	return 0
}

func (h *handle) Read(_ context.Context, buffer []byte, at int64) (fuse.ReadResult, syscall.Errno) {
	if err := h.faults.CheckRead(); err != nil {
		return nil, gofs.ToErrno(err)
	}
	return fuse.ReadResultFd(h.fd(), at, len(buffer)), 0
}

func (h *handle) Write(_ context.Context, p []byte, at int64) (uint32, syscall.Errno) {
	n, err := h.file.Write(p, at)
	return uint32(n), gofs.ToErrno(err)
}

func (h *handle) Allocate(_ context.Context, at, size uint64, mode uint32) syscall.Errno {
	allocation, err := lossy.ParseAllocation(int(mode), int64(at), int64(size))
	if err == nil {
		err = h.file.Allocate(allocation)
	}
	return gofs.ToErrno(err)
}
