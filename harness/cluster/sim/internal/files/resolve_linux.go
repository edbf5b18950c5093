package files

import (
	"path"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/worlds"
)

const maxSymlinks = 40

// A location is the result of resolving a path.
type location struct {
	dir   *inode
	name  string // the last element, which may be "." or ".."
	node  *inode // nil if the name does not exist
	slash bool   // the path ends with a slash
}

func (l location) path() string { return path.Join(l.dir.path(), l.name) }

func (l location) isDots() bool { return l.name == "." || l.name == ".." }

func (l location) isEvidence() bool { return l.dir == l.dir.disk.data && worlds.IsEvidence(l.name) }

// isMountPoint reports whether the location is the top directory of a zone.
func (l location) isMountPoint() bool { return l.node != nil && l.node.zone != l.dir.zone }

// following says when a symbolic link at the end of a path is followed.
type following int

const (
	never following = iota
	withSlash
	withoutSlash
	always
)

func (f following) applies(slash bool) bool {
	return f == always || f == withSlash && slash || f == withoutSlash && !slash
}

// resolve resolves a path relative to the directory descriptor dirfd. All elements except the last
// must exist.
func (t *Table) resolve(dirfd int, name string, follow following) (location, error) {
	switch {
	case name == "":
		return location{}, unix.ENOENT
	case len(name) >= unix.PathMax:
		return location{}, unix.ENAMETOOLONG
	case name[0] == '/':
		return t.walk(t.disk.root, name, follow)
	}
	dir, err := t.inodeAt(dirfd)
	if err != nil {
		return location{}, err
	}
	return t.walk(dir, name, follow)
}

// inodeAt returns the file that a descriptor or AT_FDCWD refers to.
func (t *Table) inodeAt(fd int) (*inode, error) {
	if fd == unix.AT_FDCWD {
		return t.cwd, nil
	}
	f, err := t.file(fd)
	if err != nil {
		return nil, err
	}
	return f.node, nil
}

// find returns an existing file. It understands the flags AT_SYMLINK_NOFOLLOW and AT_EMPTY_PATH.
func (t *Table) find(dirfd int, name string, flags int) (*inode, error) {
	if name == "" && flags&unix.AT_EMPTY_PATH != 0 {
		return t.inodeAt(dirfd)
	}
	follow := always
	if flags&unix.AT_SYMLINK_NOFOLLOW != 0 {
		follow = withSlash
	}
	at, err := t.resolve(dirfd, name, follow)
	switch {
	case err != nil:
		return nil, err
	case at.node == nil:
		return nil, unix.ENOENT
	case at.slash && !at.node.isDir():
		return nil, unix.ENOTDIR
	}
	return at.node, nil
}

// resolve resolves a path relative to n, independently of any process.
func (n *inode) resolve(name string, follow following) (location, error) {
	return view{}.walk(n, name, follow)
}

// walk resolves a path relative to n.
func (v view) walk(n *inode, rest string, follow following) (location, error) {
	bound := false // the target of such a link is not relative to the process's root
	for dir, symlinks := n, 0; ; {
		if rest[0] == '/' {
			dir = n.disk.root
			if v.root != nil && !bound {
				dir = v.root
			}
			rest = strings.TrimLeft(rest, "/")
			if rest == "" {
				rest = "."
			}
		}
		name, after, slash := strings.Cut(rest, "/")
		after = strings.TrimLeft(after, "/")
		child, err := v.lookUp(dir, name)
		if child != nil && child.leadsTo != nil && (after != "" || follow.applies(slash)) {
			child = child.leadsTo
		}
		if temp := n.disk.temp; dir.isSharedTemp() && (child == nil && err == nil || temp.child(name) != nil) {
			dir, child, err = temp, temp.child(name), nil
		}
		switch {
		case err != nil:
			return location{}, err
		case child != nil && child.kind() == unix.S_IFLNK && (after != "" || child.bound || follow.applies(slash)):
			symlinks++
			if symlinks > maxSymlinks {
				return location{}, unix.ELOOP
			}
			rest, bound = child.target+rest[len(name):], child.bound
		case after == "":
			return location{dir, name, child, slash}, nil
		case child == nil:
			return location{}, unix.ENOENT
		default:
			dir, rest = child, after
		}
	}
}

// lookUp returns the file that one element of a path refers to, or nil.
func (n *inode) lookUp(name string) (*inode, error) {
	switch {
	case !n.isDir():
		return nil, unix.ENOTDIR
	case name == ".":
		return n, nil
	case name == "..":
		return n.mountedParent(), nil
	case len(name) > unix.NAME_MAX:
		return nil, unix.ENAMETOOLONG
	case n.generator != nil:
		return n.lookUpGenerated(name), nil
	case n.zone == hostZone:
		return n.lookUpReal(name)
	case n.zone == imageZone:
		return n.lookUpInImage(name), nil
	}
	return n.child(name), nil
}
