package files

import (
	"strconv"

	"golang.org/x/sys/unix"
)

// createUnnamed creates the file for O_TMPFILE.
func (t *Table) createUnnamed(dirfd int, name string, flags int, mode uint32) (*inode, error) {
	dir, err := t.find(dirfd, name, 0)
	switch {
	case flags&unix.O_ACCMODE == unix.O_RDONLY || flags&unix.O_CREAT != 0:
		return nil, unix.EINVAL
	case err != nil:
		return nil, err
	case !dir.isDir():
		return nil, unix.ENOTDIR
	case dir.isSharedTemp():
		dir = t.disk.temp
	case dir.zone == hostZone:
		return nil, dir.disk.outside(dir.path())
	}
	n := t.newInode(dir, unix.S_IFREG|mode&0o7777&^t.umask)
	n.parent, n.name = dir, "#"+strconv.FormatUint(n.number, 10)
	n.linkable = flags&unix.O_EXCL == 0
	return n, nil
}

// CreateInMemory implements memfd_create.
func (t *Table) CreateInMemory(name string) (fd int, err error) {
	n := t.newInode(t.disk.temp, unix.S_IFREG|0o777)
	n.parent, n.name = t.disk.root, "memfd:"+name
	return t.dup(&openFile{node: n, flags: unix.O_RDWR, contents: plainFile{n.backing.open()}}, 0)
}
