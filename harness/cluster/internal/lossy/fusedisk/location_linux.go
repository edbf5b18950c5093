package fusedisk

import (
	"os"
	"strconv"
	"syscall"

	gofs "github.com/hanwen/go-fuse/v2/fs"
	"golang.org/x/sys/unix"
)

// A location says how to reach a node's underlying file. The kernel addresses files by inode, and
// a request can arrive after the name that led to the file was moved, removed or given to another
// file. So a location changes under the same lock as the name does, and a file that loses its name
// is held by a descriptor until the kernel forgets it. (Holding every file that the kernel knows
// would exhaust the descriptors of the process.)
//
// The zero location is the root's.
type location struct {
	parent *node
	name   string
	held   *os.File // an O_PATH descriptor, instead of parent and name
}

// moveTo sets the location. mount.mu is held.
func (n *node) moveTo(to location) {
	if n.held != nil {
		n.held.Close()
	}
	n.location = to
}

// descriptorPath is a path to the file that fd refers to, even if that has no name.
func descriptorPath(fd int) string { return "/proc/self/fd/" + strconv.Itoa(fd) }

// path returns the underlying path of a name in the directory n. It is valid while mount.mu is
// held.
func (n *node) path(name string) string {
	switch {
	case n.held != nil:
		return descriptorPath(int(n.held.Fd())) + "/" + name
	case n.parent != nil:
		return n.parent.path(n.name) + "/" + name
	}
	return n.disk.tree.dir + "/" + name
}

// descriptor returns a new O_PATH descriptor of the underlying file. mount.mu is held.
func (n *node) descriptor() (int, error) {
	const flags = unix.O_PATH | unix.O_NOFOLLOW | unix.O_CLOEXEC
	switch {
	case n.held != nil:
		return unix.FcntlInt(n.held.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	case n.parent != nil:
		return unix.Open(n.parent.path(n.name), flags, 0)
	}
	return unix.Open(n.path("."), flags, 0)
}

// use calls do with an O_PATH descriptor of the underlying file and its descriptorPath. mount.mu
// must not be held.
func (n *node) use(do func(fd int, path string) error) syscall.Errno {
	n.mount.mu.Lock()
	fd, err := n.descriptor()
	n.mount.mu.Unlock()
	if err != nil {
		return gofs.ToErrno(err)
	}
	defer unix.Close(fd)
	return gofs.ToErrno(do(fd, descriptorPath(fd)))
}

// located returns the node whose location is that name in the directory n, or nil. mount.mu is
// held.
func (n *node) located(name string) *node {
	var stat syscall.Stat_t
	if syscall.Lstat(n.path(name), &stat) != nil {
		return nil
	}
	if child := n.mount.nodes[stat.Ino]; child != nil && child.parent == n && child.name == name {
		return child
	}
	return nil
}

// unlinking runs a call that removes or replaces a name in the directory n, and keeps the file that
// had the name reachable. mount.mu is held.
func (n *node) unlinking(name string, call func() error) syscall.Errno {
	child := n.located(name)
	if child == nil {
		return gofs.ToErrno(call())
	}
	fd, err := child.descriptor()
	if err != nil {
		return gofs.ToErrno(err)
	}
	if err := call(); err != nil {
		unix.Close(fd)
		return gofs.ToErrno(err)
	}
	child.moveTo(location{held: os.NewFile(uintptr(fd), name)})
	return 0
}

// OnForget releases a node that the kernel no longer knows.
func (n *node) OnForget() {
	n.mount.mu.Lock()
	defer n.mount.mu.Unlock()
	if inode := n.StableAttr().Ino; n.mount.nodes[inode] == n {
		delete(n.mount.nodes, inode)
		if n.held != nil {
			n.held.Close()
		}
	}
}
