package files

import (
	"golang.org/x/sys/unix"
)

const (
	blockSize  = 4096
	diskBlocks = maxLength / blockSize
	diskInodes = 1 << 24
)

// set assigns to a field whose type depends on the architecture.
func set[T int32 | int64 | uint32 | uint64](field *T, value int64) { *field = T(value) }

func (n *inode) stat(out *unix.Stat_t) error {
	if out == nil {
		return unix.EFAULT
	}
	*out = unix.Stat_t{
		Ino: n.number, Mode: n.mode, Uid: n.uid, Gid: n.gid,
		Size: n.size(), Blksize: blockSize, Blocks: (n.size() + blockSize - 1) / blockSize * (blockSize / 512),
		Atim: n.accessed, Mtim: n.modified, Ctim: n.changed,
	}
	set(&out.Dev, int64(n.zone))
	set(&out.Nlink, int64(n.links)) // 1 for a directory, as in btrfs
	return nil
}

func (n *inode) statfs(out *unix.Statfs_t) error {
	if out == nil {
		return unix.EFAULT
	}
	*out = unix.Statfs_t{
		Type: unix.EXT4_SUPER_MAGIC, Bsize: blockSize, Frsize: blockSize, Namelen: unix.NAME_MAX,
		Blocks: diskBlocks, Bfree: diskBlocks, Bavail: diskBlocks, Files: diskInodes, Ffree: diskInodes,
	}
	if free, limited := n.disk.faults.FreeBlocks(); limited && n.zone == dataZone {
		out.Bfree, out.Bavail = uint64(free), uint64(free)
	} else if n.disk.quota.reached && n.disk.quota.free() < roomSize && n.zone != hostZone {
		out.Bfree, out.Bavail = 0, 0
	}
	return nil
}

func (n *inode) access(mode uint32) error {
	switch {
	case n.isSharedTemp():
	case mode&unix.W_OK != 0 && n.zone == hostZone && n.device == noDevice:
		return unix.EROFS
	case n.real && n.kind() != unix.S_IFLNK:
		return unix.Access(n.path(), mode)
	case mode&unix.X_OK != 0 && !n.isDir() && n.mode&0o111 == 0:
		return unix.EACCES
	}
	return nil
}

// beginChange is called before an attribute changes. Attributes are durable at once.
func (n *inode) beginChange() error {
	if n.zone == hostZone {
		return n.disk.outside(n.path())
	}
	if n.faulty() {
		if err := n.disk.faults.ChangeAttributes(n.number); err != nil {
			return err
		}
	}
	n.changed = n.disk.now()
	n.notify(unix.IN_ATTRIB)
	return nil
}

func (n *inode) chmod(mode uint32) error {
	if n.kind() == unix.S_IFLNK {
		return unix.EOPNOTSUPP
	}
	err := n.beginChange()
	if err == nil {
		n.mode = n.kind() | mode&0o7777
	}
	return err
}

func (n *inode) chown(uid, gid int) error {
	if err := n.beginChange(); err != nil {
		return err
	}
	if uid != -1 {
		n.uid = uint32(uid)
	}
	if gid != -1 {
		n.gid = uint32(gid)
	}
	return nil
}

// setTimes sets the access and modification times. Nil means the present.
func (n *inode) setTimes(times *[2]unix.Timespec) error {
	if err := n.beginChange(); err != nil {
		return err
	}
	for i, field := range []*unix.Timespec{&n.accessed, &n.modified} {
		if times == nil || times[i].Nsec == unix.UTIME_NOW {
			*field = n.changed
		} else if times[i].Nsec != unix.UTIME_OMIT {
			*field = times[i]
		}
	}
	return nil
}
