package files

import (
	"io"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// A backing holds the contents of a regular file in a real file that is named after the inode number.
// The real file is created and opened only when it is needed. A backing implements lossy.Backing and
// lossy.SparseStore.
type backing struct {
	node    *inode
	fd      int // the real descriptor, or -1
	created bool
	// original is the path of the real file of the host, of an image or of an export, which is only read. It is empty for other files.
	original string

	length int64
	extent int64  // there are only zeros from here on
	stored int64  // its share of the quota
	writes int64  // counts modifications
	shadow shadow // nil unless the file can change through a mapping; extent then describes the shadow

	users int // calls of open without a Close
	holds int // unsynced changes of names that a power loss would undo by bringing the file back
}

// hostFailure turns an error of the real file system into one that ends the trial. The node must not
// mistake it for an injected fault.
func (b *backing) hostFailure(err error) error {
	return syscalls.Escape("could not use " + b.node.path() + " because the host's file system failed: " + err.Error())
}

func (b *backing) realName() string { return strconv.FormatUint(b.node.number, 10) }

// open registers a user, who must call Close.
func (b *backing) open() *backing {
	b.users++
	return b
}

func (b *backing) Close() error {
	b.users--
	if b.users == 0 {
		b.closeReal()
	}
	b.reap()
	return nil
}

func (b *backing) closeReal() {
	if d := b.node.disk; b.fd >= 0 {
		unix.Close(b.fd)
		b.fd, d.opened = -1, slices.DeleteFunc(d.opened, func(other *backing) bool { return other == b })
	}
}

// maxRealFiles bounds the real descriptors of a disk, apart from those of mapped files. Otherwise the nodes would share the
// host's limit on open files.
const maxRealFiles = 128

// noteOpened records that b has a real descriptor, and closes the oldest if there are too many.
func (d *Disk) noteOpened(b *backing) {
	if len(d.opened) >= maxRealFiles {
		if i := slices.IndexFunc(d.opened, func(old *backing) bool { return old.node.mapped == nil }); i >= 0 {
			d.opened[i].closeReal()
		}
	}
	d.opened = append(d.opened, b)
}

// reap removes the real file if it cannot be reached any more.
func (b *backing) reap() {
	if b.created && b.node.links == 0 && b.users == 0 && b.holds == 0 {
		_ = unix.Unlinkat(b.node.disk.backing, b.realName(), 0) // at worst it stays until Config.Backing is removed
		b.created = false
		b.setStored(0)
	}
}

// descriptor returns the real descriptor, which is valid while the file is mapped, or else until another is opened.
func (b *backing) descriptor() (int, error) {
	if b.fd >= 0 {
		return b.fd, nil
	}
	if b.original != "" {
		if err := b.openOriginal(); err != nil {
			return -1, b.hostFailure(err)
		}
		return b.fd, nil
	}
	fd, err := unix.Openat(b.node.disk.backing, b.realName(), unix.O_RDWR|unix.O_CREAT|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return -1, b.hostFailure(err)
	}
	if !b.created && b.length > 0 {
		if err := unix.Ftruncate(fd, b.length); err != nil {
			unix.Close(fd)
			return -1, b.hostFailure(err)
		}
	}
	b.fd, b.created = fd, true
	b.node.disk.noteOpened(b)
	return fd, nil
}

func (b *backing) openOriginal() error {
	fd, err := unix.Open(b.original, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err == nil {
		b.fd = fd
		b.node.disk.noteOpened(b)
	}
	return err
}

func (b *backing) Status() (length int64, linked bool, err error) {
	return b.length, b.node.links > 0, nil
}

func (b *backing) Extent() int64 { return b.extent }

// ReadAt reads the contents without the stores into mappings that have not been absorbed.
func (b *backing) ReadAt(p []byte, at int64) (int, error) {
	n := int(min(int64(len(p)), max(b.length-at, 0)))
	stored := int(min(int64(n), max(b.extent-at, 0)))
	clear(p[stored:n])
	if b.shadow != nil {
		b.shadow.read(p[:stored], at)
	} else if done, err := b.readReal(p[:stored], at); err != nil {
		return done, err
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// readLatest is like ReadAt, but reads the contents that the process sees.
func (b *backing) readLatest(p []byte, at int64) (int, error) {
	if b.shadow != nil {
		return b.readReal(p, at)
	}
	return b.ReadAt(p, at)
}

func (b *backing) readReal(p []byte, at int64) (int, error) {
	for done := 0; done < len(p); {
		fd, err := b.descriptor()
		if err != nil {
			return done, err
		}
		count, err := unix.Pread(fd, p[done:], at+int64(done))
		if err != nil {
			return done, b.hostFailure(err)
		} else if count == 0 {
			return done, io.EOF
		}
		done += count
	}
	return len(p), nil
}

func (b *backing) WriteAt(p []byte, at int64) (int, error) {
	if err := b.detach(); err != nil {
		return 0, err
	}
	for done := 0; done < len(p); {
		fd, err := b.descriptor()
		if err != nil {
			return done, err
		}
		count, err := unix.Pwrite(fd, p[done:], at+int64(done))
		if err != nil {
			return done, b.hostFailure(err)
		}
		done += count
		b.extent, b.length = max(b.extent, at+int64(done)), max(b.length, at+int64(done))
	}
	if b.shadow != nil {
		b.shadow.write(p, at)
	}
	b.writes++
	return len(p), nil
}

func (b *backing) Truncate(length int64) error {
	if length == b.length {
		return nil
	}
	if err := b.detach(); err != nil {
		return err
	}
	if b.created {
		fd, err := b.descriptor()
		if err != nil {
			return err
		}
		if err := unix.Ftruncate(fd, length); err != nil {
			return b.hostFailure(err)
		}
	}
	if b.shadow != nil && length < b.length {
		b.shadow.cut(length)
	}
	b.length, b.extent = length, min(b.extent, length)
	b.setStored(min(b.stored, length))
	b.writes++
	return nil
}

// copyFrom fills an empty file.
func (b *backing) copyFrom(source *backing) error {
	defer b.open().Close()
	defer source.open().Close()
	if _, err := io.Copy(io.NewOffsetWriter(b, 0), io.NewSectionReader(source, 0, source.extent)); err != nil {
		return err
	}
	return b.Truncate(source.length)
}

// A writable is an open regular file: a *lossy.File, or a plainFile if faults do not apply.
type writable interface {
	Write(p []byte, at int64) (int, error)
	Truncate(length int64) error
	Allocate(lossy.Allocation) error
	Close()
}

type plainFile struct{ *backing }

func (f plainFile) Write(p []byte, at int64) (int, error) { return f.WriteAt(p, at) }

func (f plainFile) Allocate(a lossy.Allocation) error {
	for at, end := a.From, min(a.To, f.extent); a.Zero && at < end; at += blockSize {
		if _, err := f.WriteAt(zeroBlock[:min(end-at, blockSize)], at); err != nil {
			return err
		}
	}
	if a.KeepSize {
		return nil
	}
	return f.Truncate(max(a.To, f.length))
}

func (f plainFile) Close() { f.backing.Close() }
