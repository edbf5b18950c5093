package files

import (
	"path"
	"slices"

	"golang.org/x/sys/unix"
)

// Fork returns the table of a child process. It has its own working directory, user, mappings and POSIX locks, but shares the
// descriptors, because a tracer gives each process numbers of its own. Call Unmap for it instead of Release.
func (t *Table) Fork() *Table {
	child := *t
	child.mappings = slices.Clone(t.mappings)
	for _, m := range child.mappings {
		m.file.mappings++
	}
	return &child
}

// Unmap removes all mappings of a remote process, as execve and exit do.
func (t *Table) Unmap() { t.forget(mapping{end: ^uintptr(0)}) }

// Unlock releases the process's POSIX locks on a file, as closing any of its descriptors does.
func (t *Table) Unlock(fd int) {
	if f, err := t.file(fd); err == nil {
		f.node.unlockAll(t)
	}
}

// SetOwner sets the user and group of the process.
func (t *Table) SetOwner(uid, gid uint32) {
	t.uid, t.gid = uid, gid
	if t.self != nil {
		t.self.uid, t.self.gid = uid, gid
	}
}

// SetPID sets the number by which F_GETLK names the process.
func (t *Table) SetPID(pid int) { t.pid = int32(pid) }

// newInode returns a file for a directory, which belongs to the process's user.
func (t *Table) newInode(dir *inode, mode uint32) *inode {
	n := dir.disk.newInode(dir.zone, mode)
	n.uid, n.gid = t.uid, t.gid
	return n
}

// Path returns the present path of a descriptor, or of AT_FDCWD. It returns "" for an invalid descriptor.
func (t *Table) Path(fd int) string {
	if n, err := t.inodeAt(fd); err == nil {
		return t.pathOf(n)
	}
	return ""
}

// A Mappable is a regular file that a process maps or executes.
type Mappable struct {
	Real     int // a real descriptor, which is valid until the next call on the disk
	Path     string
	Inode    uint64
	Size     int64
	Writable bool // it was opened for writing
	// Original is the path of the real file, if the simulation has not changed it.
	Original string
}

// Mappable returns the file of a descriptor.
func (t *Table) Mappable(fd int) (Mappable, error) {
	f, err := t.file(fd)
	if err != nil {
		return Mappable{}, err
	}
	real, err := f.mappable()
	if err != nil {
		return Mappable{}, err
	}
	n := f.node
	return Mappable{real, n.mountedPath(), n.number, n.size(), f.canWrite(), n.backing.original}, nil
}

// OpenExecutable opens a file for execve. The caller must call Close.
func (t *Table) OpenExecutable(name string) (fd int, err error) {
	n, err := t.find(unix.AT_FDCWD, name, 0)
	if err != nil {
		return 0, err
	} else if n.kind() != unix.S_IFREG || n.mode&0o111 == 0 {
		return 0, unix.EACCES
	}
	return t.open(unix.AT_FDCWD, name, unix.O_RDONLY, 0)
}

// Close closes a valid descriptor.
func (t *Table) Close(fd int) { t.assign(fd, nil) }

// WritesSynchronously reports whether a write to a descriptor includes a sync.
func (t *Table) WritesSynchronously(fd int) bool {
	f, err := t.file(fd)
	return err == nil && f.flags&unix.O_DSYNC != 0
}

// WriteUnsynced writes at an offset, without the sync that the file's flags may ask for. It ignores errors, because it is for a
// process that has ended.
func (t *Table) WriteUnsynced(fd int, p []byte, at int64) {
	if f, err := t.file(fd); err == nil && f.contents != nil {
		_, _ = t.writeAs(f, f.flags&^unix.O_SYNC, p, at)
	}
}

// A Stat has the attributes of a file.
type Stat struct {
	unix.Stat_t
	Created unix.Timespec
}

// Stat implements fstatat.
func (t *Table) Stat(dirfd int, name string, flags int) (Stat, error) {
	n, err := t.find(dirfd, name, flags)
	if err != nil {
		return Stat{}, err
	}
	stat := Stat{Created: n.created}
	err = n.stat(&stat.Stat_t)
	return stat, err
}

// Isolate prepares the disk for programs that expect a whole machine. They get /dev/shm, and see no real file in /tmp or /var/tmp
// unless visible accepts the path of its top directory there. A real file keeps the attributes that it had when it was first seen,
// including its modification time, with which interpreters validate their caches. Opened is called with the path of each real file
// when it is first opened.
func (d *Disk) Isolate(visible func(path string) bool, opened func(path string)) {
	if d.visible == nil {
		d.bind(d.hostDir("/dev"), "shm", d.temp)
	}
	d.visible, d.input = visible, opened
}

// bind makes a name in a directory lead to another directory, like a bind mount.
func (d *Disk) bind(dir *inode, name string, target *inode) {
	n := d.newInode(hostZone, unix.S_IFLNK|0o777)
	n.target, n.bound = path.Clean(target.path()), true
	dir.link(name, n)
}
