package files

import (
	"cmp"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// checkFree returns an error unless a file can be created at the location.
func (l location) checkFree() error {
	switch {
	case l.node != nil:
		return unix.EEXIST
	case l.dir.links == 0:
		return unix.ENOENT
	case l.dir.zone == hostZone && isHidden(l.path()) && !l.dir.contains(l.dir.disk.data): // as in a container; servers that tune the kernel go on
		return unix.EROFS
	case l.dir.zone == hostZone:
		return l.dir.disk.outside(l.path())
	}
	return nil
}

func (l location) entry() lossy.Name { return lossy.Name{Dir: l.dir.number, Name: l.name} }

// add gives n the name of a free location.
func (l location) add(n *inode) error {
	add := func() (lossy.Change, error) {
		l.dir.link(l.name, n)
		n.linkable = false
		l.dir.touch()
		if n.links > 1 {
			n.noteChange()
			n.announce(unix.IN_ATTRIB, 0, "")
		}
		l.dir.announce(n.withKind(unix.IN_CREATE), 0, l.name)
		return lossy.Change{
			Names: []lossy.Name{l.entry()}, File: n.number, Creates: n.links == 1, Text: l.describe("created"),
			Undo: func() error { l.dir.remove(l.name); return nil },
		}, nil
	}
	if n.faulty() {
		return n.disk.faults.AddName(n.isDir(), add)
	}
	_, err := add()
	return err
}

// replace removes the name at the location. If from is not nil, its file takes the name.
func (l location) replace(from *location) error {
	return l.change(func() lossy.Change {
		c := lossy.Change{Names: []lossy.Name{l.entry()}, Release: l.node.hold()}
		if l.node != nil {
			c.Removed, c.MovesDir = l.node.number, l.node.isDir()
			if l.node.backing != nil && l.node.links == 1 {
				c.Freed = l.node.size()
			}
		}
		if from == nil {
			c.Text = l.describe("removed")
			l.dir.unlink(l.name)
		} else {
			c.Names, c.File, c.MovesDir = append(c.Names, from.entry()), from.node.number, from.node.isDir()
			c.Text = from.describe("renamed to " + l.dir.disk.relative(l.path()))
			from.dir.move(from.name, l.dir, l.name)
			from.dir.touch()
			from.node.noteChange()
		}
		l.node.noteChange()
		l.notifyReplaced(from)
		c.Undo = func() error {
			if from != nil {
				l.dir.move(l.name, from.dir, from.name)
			}
			if l.node != nil {
				l.dir.link(l.name, l.node)
			}
			return nil
		}
		return c
	})
}

// exchange swaps the files at two locations, as RENAME_EXCHANGE in rename(2).
func (l location) exchange(other location) error {
	swap := func() error {
		l.dir.swap(l.name, other.dir, other.name)
		return nil
	}
	return l.change(func() lossy.Change {
		l.dir.swap(l.name, other.dir, other.name)
		other.dir.touch()
		l.node.noteChange()
		other.node.noteChange()
		other.notifyMoved(l)
		l.notifyMoved(other)
		return lossy.Change{
			Names: []lossy.Name{l.entry(), other.entry()}, File: l.node.number, Removed: other.node.number,
			MovesDir: l.node.isDir() || other.node.isDir(), Undo: swap, Text: l.describe("exchanged with " + l.dir.disk.relative(other.path())),
		}
	})
}

// change calls do, which removes or replaces the name at the location, unless a fault prevents it.
func (l location) change(do func() lossy.Change) error {
	change := func() (lossy.Change, error) {
		defer l.dir.touch()
		return do(), nil
	}
	if l.dir.zone == dataZone && !l.isEvidence() {
		return l.dir.disk.faults.ChangeName(change)
	}
	c, err := change()
	c.Discard()
	return err
}

// vacancy resolves the path of a new directory or link.
func (t *Table) vacancy(dirfd int, name string, isDir bool) (location, error) {
	at, err := t.resolve(dirfd, name, never)
	if err != nil {
		return at, err
	}
	if at.node == nil && at.slash && !isDir {
		return at, unix.ENOENT
	}
	return at, at.checkFree()
}

// create makes a file without opening it.
func (t *Table) create(dirfd int, name string, mode uint32, target string) error {
	at, err := t.vacancy(dirfd, name, mode&unix.S_IFMT == unix.S_IFDIR)
	if err != nil {
		return err
	}
	if at.isEvidence() { // only open creates evidence files
		return unix.EPERM
	}
	n := t.newInode(at.dir, mode)
	n.target = target
	return at.add(n)
}

func (t *Table) mkdir(dirfd int, name string, mode uint32) error {
	return t.create(dirfd, name, unix.S_IFDIR|mode&0o1777&^t.umask, "")
}

func (t *Table) symlink(target string, dirfd int, name string) error {
	if target == "" {
		return unix.ENOENT
	}
	return t.create(dirfd, name, unix.S_IFLNK|0o777, target)
}

// mknod creates no devices, and named pipes only for a traced process.
func (t *Table) mknod(dirfd int, name string, mode uint32) error {
	kind := cmp.Or(mode&unix.S_IFMT, unix.S_IFREG)
	if kind == unix.S_IFREG || kind == unix.S_IFSOCK || kind == unix.S_IFIFO && t.self != nil {
		return t.create(dirfd, name, kind|mode&0o7777&^t.umask, "")
	}
	at, err := t.vacancy(dirfd, name, false)
	if err != nil {
		return err
	}
	return syscalls.Escape("tried to create the named pipe or device " + at.path())
}

func (t *Table) link(fromDir int, from string, toDir int, to string, flags int) error {
	lookup := flags & unix.AT_EMPTY_PATH
	if flags&unix.AT_SYMLINK_FOLLOW == 0 {
		lookup |= unix.AT_SYMLINK_NOFOLLOW
	}
	n, err := t.find(fromDir, from, lookup)
	if err != nil {
		return err
	}
	at, err := t.vacancy(toDir, to, false)
	switch {
	case err != nil:
		return err
	case n.disk != at.dir.disk || n.zone != at.dir.zone || n.evidence || at.isEvidence():
		return unix.EXDEV
	case n.isDir():
		return unix.EPERM
	case n.links == 0 && !n.linkable:
		return unix.ENOENT
	}
	return at.add(n)
}

func (t *Table) unlink(dirfd int, name string, flags int) error {
	at, err := t.resolve(dirfd, name, never)
	wantDir := flags&unix.AT_REMOVEDIR != 0
	switch {
	case err != nil:
		return err
	case at.node == nil:
		return unix.ENOENT
	case !wantDir && at.node.isDir():
		return unix.EISDIR
	case (wantDir || at.slash) && !at.node.isDir():
		return unix.ENOTDIR
	case at.name == ".":
		return unix.EINVAL
	case at.name == "..":
		return unix.ENOTEMPTY
	case at.isMountPoint():
		return unix.EBUSY
	case at.dir.zone == hostZone:
		return at.dir.disk.outside(at.path())
	case len(at.node.entries) > 0:
		return unix.ENOTEMPTY
	}
	return at.replace(nil)
}

func (t *Table) rename(fromDir int, fromName string, toDir int, toName string, flags int) error {
	if flags&^unix.RENAME_NOREPLACE != 0 && flags != unix.RENAME_EXCHANGE {
		return unix.EINVAL
	}
	from, err := t.resolve(fromDir, fromName, never)
	if err != nil {
		return err
	}
	to, err := t.resolve(toDir, toName, never)
	if err != nil {
		return err
	}
	if err := checkRename(from, to, flags); err != nil || from.node == to.node {
		return err
	}
	if flags == unix.RENAME_EXCHANGE {
		return to.exchange(from)
	}
	return to.replace(&from)
}

// checkRename returns the error of a renaming, with Linux's order of precedence.
func checkRename(from, to location, flags int) error {
	switch {
	case !from.isDots() && to.isDots() && flags == unix.RENAME_NOREPLACE:
		return unix.EEXIST
	case from.isDots() || to.isDots() || from.isMountPoint() || to.isMountPoint():
		return unix.EBUSY
	case from.node == nil || to.dir.links == 0:
		return unix.ENOENT
	case from.dir.zone == hostZone:
		return from.dir.disk.outside(from.path())
	case to.dir.zone == hostZone:
		return to.dir.disk.outside(to.path())
	case from.dir.disk != to.dir.disk || from.dir.zone != to.dir.zone || from.isEvidence() || to.isEvidence():
		return unix.EXDEV
	case to.node != nil && flags == unix.RENAME_NOREPLACE:
		return unix.EEXIST
	case flags == unix.RENAME_EXCHANGE:
		return checkExchange(from, to)
	case !from.node.isDir() && (from.slash || to.slash):
		return unix.ENOTDIR
	case from.node.contains(to.dir):
		return unix.EINVAL
	case to.node == nil || to.node == from.node:
		return nil
	}
	return checkReplace(from, to.node)
}

func checkExchange(a, b location) error {
	switch {
	case b.node == nil:
		return unix.ENOENT
	case a.slash && !a.node.isDir() || b.slash && !b.node.isDir():
		return unix.ENOTDIR
	case a.node.contains(b.dir) || b.node.contains(a.dir):
		return unix.EINVAL
	}
	return nil
}

func checkReplace(from location, old *inode) error {
	switch {
	case old.contains(from.dir):
		return unix.ENOTEMPTY
	case from.node.isDir() && !old.isDir():
		return unix.ENOTDIR
	case !from.node.isDir() && old.isDir():
		return unix.EISDIR
	case len(old.entries) > 0:
		return unix.ENOTEMPTY
	}
	return nil
}

func (t *Table) readlink(dirfd int, name string, buffer []byte) (int, error) {
	n, err := t.find(dirfd, name, unix.AT_SYMLINK_NOFOLLOW)
	if err != nil {
		return 0, err
	}
	if n.kind() != unix.S_IFLNK {
		return 0, unix.EINVAL
	}
	return copy(buffer, n.target), nil
}

func (t *Table) chdir(n *inode) error {
	if !n.isDir() {
		return unix.ENOTDIR
	}
	t.cwd = n
	return nil
}

func (t *Table) getcwd(buffer []byte) (int, error) {
	name := t.pathOf(t.cwd) + "\x00"
	switch {
	case t.cwd.links == 0:
		return 0, unix.ENOENT
	case len(name) > len(buffer):
		return 0, unix.ERANGE
	}
	return copy(buffer, name), nil
}
