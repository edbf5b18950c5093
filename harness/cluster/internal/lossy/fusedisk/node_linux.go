package fusedisk

import (
	"cmp"
	"context"
	"errors"
	"os"
	"syscall"

	gofs "github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// A node is a file, a directory or the like, as the kernel knows it.
type node struct {
	gofs.Inode
	mount    *mount
	disk     *Disk
	evidence bool // see cluster.EvidenceSuffix
	location      // guarded by mount.mu
}

// tell fills in what the kernel wants to know. Without privileges, who runs the harness is
// root in the node's user namespace, and knows nobody else.
func tell(attributes *fuse.Attr, stat *syscall.Stat_t) {
	attributes.FromStat(stat)
	if os.Geteuid() != 0 {
		attributes.Owner = fuse.Owner{}
	}
}

// child returns the kernel's node of a name. mount.mu is held.
func (n *node) child(ctx context.Context, name string, out *fuse.EntryOut) (*gofs.Inode, syscall.Errno) {
	var stat syscall.Stat_t
	if err := syscall.Lstat(n.path(name), &stat); err != nil {
		return nil, gofs.ToErrno(err)
	}
	tell(&out.Attr, &stat)
	child := n.mount.nodes[stat.Ino]
	if child == nil {
		child = &node{mount: n.mount, disk: n.disk, evidence: n.holdsEvidence(name)}
		n.NewInode(ctx, child, gofs.StableAttr{Mode: stat.Mode, Ino: stat.Ino})
		n.mount.nodes[stat.Ino] = child
	}
	child.moveTo(location{parent: n, name: name})
	return &child.Inode, 0
}

// addName makes a name by a call. The mode has the type of the new file, or is 0 for a hard link.
// mount.mu is held.
func (n *node) addName(name string, mode uint32, call func(path string) error) syscall.Errno {
	if n.holdsEvidence(name) { // only Create makes evidence files
		return syscall.EPERM
	}
	path := n.path(name)
	return gofs.ToErrno(n.disk.create(n.entry(name), mode, func() error { return call(path) }))
}

// create makes a new file of any type by a call.
func (n *node) create(ctx context.Context, name string, mode uint32, out *fuse.EntryOut, call func(path string) error) (*gofs.Inode, syscall.Errno) {
	n.mount.mu.Lock()
	defer n.mount.mu.Unlock()
	if errno := n.addName(name, mode, call); errno != 0 {
		return nil, errno
	}
	return n.adopt(ctx, name, mode, out)
}

// adopt gives a new file the caller as its owner, and the permissions that the caller asked for
// regardless of this process's umask. mount.mu is held.
func (n *node) adopt(ctx context.Context, name string, mode uint32, out *fuse.EntryOut) (*gofs.Inode, syscall.Errno) {
	if caller, known := fuse.FromContext(ctx); known && os.Geteuid() == 0 {
		if err := os.Lchown(n.path(name), int(caller.Uid), int(caller.Gid)); err != nil {
			return nil, gofs.ToErrno(err)
		}
	}
	inode, errno := n.child(ctx, name, out)
	if errno == 0 && out.Mode&0o777 != mode&0o777 {
		out.Mode = out.Mode&^0o777 | mode&0o777
		errno = gofs.ToErrno(syscall.Chmod(n.path(name), out.Mode&0o7777))
	}
	return inode, errno
}

func (n *node) Lookup(ctx context.Context, name string, out *fuse.EntryOut) (*gofs.Inode, syscall.Errno) {
	n.mount.mu.Lock()
	defer n.mount.mu.Unlock()
	return n.child(ctx, name, out)
}

func (n *node) Getattr(_ context.Context, _ gofs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	var stat syscall.Stat_t
	errno := n.use(func(fd int, _ string) error { return syscall.Fstat(fd, &stat) })
	tell(&out.Attr, &stat)
	return errno
}

func (n *node) Setattr(ctx context.Context, opened gofs.FileHandle, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	if !n.evidence {
		if err := n.disk.faults.ChangeAttributes(n.StableAttr().Ino); err != nil {
			return gofs.ToErrno(err)
		}
	}
	if length, set := in.GetSize(); set {
		if errno := n.resize(ctx, int64(length)); errno != 0 {
			return errno
		}
	}
	if errno := n.use(func(_ int, path string) error { return setDetails(path, in) }); errno != 0 {
		return errno
	}
	return n.Getattr(ctx, opened, out)
}

func (n *node) resize(ctx context.Context, length int64) syscall.Errno {
	if n.evidence {
		return n.use(func(_ int, path string) error { return syscall.Truncate(path, length) })
	}
	h, errno := n.open()
	if errno != 0 {
		return errno
	}
	defer h.Release(ctx)
	return gofs.ToErrno(h.file.Truncate(length))
}

// setDetails sets what is durable at once.
func setDetails(path string, in *fuse.SetAttrIn) error {
	var errs []error
	if mode, set := in.GetMode(); set {
		errs = append(errs, syscall.Chmod(path, mode))
	}
	user, setUser := in.GetUID()
	group, setGroup := in.GetGID()
	if (setUser || setGroup) && os.Geteuid() == 0 {
		owner := [2]int{-1, -1}
		if setUser {
			owner[0] = int(user)
		}
		if setGroup {
			owner[1] = int(group)
		}
		errs = append(errs, unix.Fchownat(unix.AT_FDCWD, path, owner[0], owner[1], 0))
	}
	times := []unix.Timespec{{Nsec: unix.UTIME_OMIT}, {Nsec: unix.UTIME_OMIT}}
	if at, set := in.GetATime(); set {
		times[0] = unix.NsecToTimespec(at.UnixNano())
	}
	if at, set := in.GetMTime(); set {
		times[1] = unix.NsecToTimespec(at.UnixNano())
	}
	return errors.Join(append(errs, unix.UtimesNanoAt(unix.AT_FDCWD, path, times, 0))...)
}

func (n *node) open() (h *handle, errno syscall.Errno) {
	errno = n.use(func(_ int, path string) (err error) {
		h, err = n.disk.open(n.StableAttr().Ino, path)
		return err
	})
	return h, errno
}

func (n *node) Open(context.Context, uint32) (gofs.FileHandle, uint32, syscall.Errno) {
	if !n.evidence {
		h, errno := n.open()
		return h, fuse.FOPEN_KEEP_CACHE, errno
	}
	var h evidenceHandle
	errno := n.use(func(_ int, path string) (err error) {
		h.store, err = os.OpenFile(path, os.O_RDWR, 0)
		return err
	})
	return h, fuse.FOPEN_KEEP_CACHE, errno
}

func (n *node) Create(ctx context.Context, name string, _, mode uint32, out *fuse.EntryOut) (*gofs.Inode, gofs.FileHandle, uint32, syscall.Errno) {
	const flags = os.O_RDWR | os.O_CREATE | os.O_EXCL
	n.mount.mu.Lock()
	defer n.mount.mu.Unlock()
	var opened gofs.FileReleaser
	var errno syscall.Errno
	if n.holdsEvidence(name) {
		store, err := os.OpenFile(n.path(name), flags, 0o600)
		opened, errno = evidenceHandle{store}, gofs.ToErrno(err)
	} else {
		var store *os.File
		errno = n.addName(name, syscall.S_IFREG, func(path string) (err error) {
			store, err = os.OpenFile(path, flags, os.FileMode(mode&0o777))
			return err
		})
		if errno == 0 {
			h, err := n.disk.openNew(store)
			opened, errno = h, gofs.ToErrno(err)
		}
	}
	if errno != 0 {
		return nil, nil, 0, errno
	}
	inode, errno := n.adopt(ctx, name, mode, out)
	if errno != 0 {
		opened.Release(ctx)
		return nil, nil, 0, errno
	}
	return inode, opened, fuse.FOPEN_KEEP_CACHE, 0
}

func (n *node) Mkdir(ctx context.Context, name string, mode uint32, out *fuse.EntryOut) (*gofs.Inode, syscall.Errno) {
	return n.create(ctx, name, mode|syscall.S_IFDIR, out, func(path string) error { return syscall.Mkdir(path, mode) })
}

func (n *node) Mknod(ctx context.Context, name string, mode, device uint32, out *fuse.EntryOut) (*gofs.Inode, syscall.Errno) {
	return n.create(ctx, name, mode, out, func(path string) error { return syscall.Mknod(path, mode, int(device)) })
}

func (n *node) Symlink(ctx context.Context, target, name string, out *fuse.EntryOut) (*gofs.Inode, syscall.Errno) {
	return n.create(ctx, name, syscall.S_IFLNK|0o777, out, func(path string) error { return syscall.Symlink(target, path) })
}

func (n *node) Link(ctx context.Context, target gofs.InodeEmbedder, name string, out *fuse.EntryOut) (*gofs.Inode, syscall.Errno) {
	linked := target.(*node)
	if linked.evidence || n.holdsEvidence(name) {
		return nil, syscall.EXDEV
	}
	var inode *gofs.Inode
	var errno syscall.Errno
	failed := linked.use(func(_ int, source string) error {
		n.mount.mu.Lock()
		defer n.mount.mu.Unlock()
		errno = n.addName(name, 0, func(path string) error { return link(source, path) })
		if errno == 0 {
			inode, errno = n.child(ctx, name, out)
		}
		return nil
	})
	return inode, cmp.Or(failed, errno)
}

// link gives the file at a descriptorPath another name. It fails if the file has no name left.
func link(source, path string) error {
	return unix.Linkat(unix.AT_FDCWD, source, unix.AT_FDCWD, path, unix.AT_SYMLINK_FOLLOW)
}

func (n *node) Readlink(context.Context) ([]byte, syscall.Errno) {
	target := make([]byte, unix.PathMax)
	errno := n.use(func(fd int, _ string) error {
		length, err := unix.Readlinkat(fd, "", target)
		target = target[:max(length, 0)]
		return err
	})
	return target, errno
}

func (n *node) Readdir(context.Context) (gofs.DirStream, syscall.Errno) {
	n.mount.mu.Lock()
	defer n.mount.mu.Unlock()
	return gofs.NewLoopbackDirStream(n.path("."))
}

func (n *node) Unlink(_ context.Context, name string) syscall.Errno {
	return n.remove(name, syscall.Unlink)
}

func (n *node) Rmdir(_ context.Context, name string) syscall.Errno {
	return n.remove(name, syscall.Rmdir)
}

func (n *node) remove(name string, call func(path string) error) syscall.Errno {
	n.mount.mu.Lock()
	defer n.mount.mu.Unlock()
	path := n.path(name)
	if n.holdsEvidence(name) {
		return n.unlinking(name, func() error { return call(path) })
	}
	return n.unlinking(name, func() error { return n.disk.remove(n.entry(name), func() error { return call(path) }) })
}

func (n *node) Rename(_ context.Context, name string, into gofs.InodeEmbedder, as string, flags uint32) syscall.Errno {
	if flags&^unix.RENAME_NOREPLACE != 0 && flags != unix.RENAME_EXCHANGE {
		return syscall.EINVAL
	}
	dir := into.(*node)
	if n.holdsEvidence(name) || dir.holdsEvidence(as) {
		return syscall.EXDEV
	}
	n.mount.mu.Lock()
	defer n.mount.mu.Unlock()
	if flags == unix.RENAME_EXCHANGE {
		return n.exchange(name, dir, as)
	}
	moved := n.located(name)
	errno := dir.unlinking(as, func() error { return n.disk.rename(n.entry(name), dir.entry(as), uint(flags)) })
	if errno == 0 && moved != nil {
		moved.moveTo(location{parent: dir, name: as})
	}
	return errno
}

// exchange swaps two names. mount.mu is held.
func (n *node) exchange(name string, dir *node, other string) syscall.Errno {
	first, second := n.located(name), dir.located(other)
	if err := n.disk.exchange(n.entry(name), dir.entry(other)); err != nil {
		return gofs.ToErrno(err)
	}
	if first != nil {
		first.moveTo(location{parent: dir, name: other})
	}
	if second != nil {
		second.moveTo(location{parent: n, name: name})
	}
	return 0
}

func (n *node) Statfs(_ context.Context, out *fuse.StatfsOut) syscall.Errno {
	var stat syscall.Statfs_t
	err := syscall.Statfs(n.disk.tree.dir, &stat)
	if free, limited := n.disk.faults.FreeBlocks(); limited && stat.Bsize > 0 {
		stat.Bfree = uint64(free) * 4096 / uint64(stat.Bsize)
		stat.Bavail = stat.Bfree
	}
	out.FromStatfsT(&stat)
	return gofs.ToErrno(err)
}
