package files

import (
	"iter"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// A zone is a file system. Its value is the device number.
type zone uint64

const (
	hostZone  zone = iota + 1 // everything outside the other zones; read-only
	dataZone                  // Config.Data
	tempZone                  // Config.Temp
	imageZone                 // see Disk.MountImage
)

// An inode is a file of any type.
type inode struct {
	disk     *Disk
	zone     zone
	number   uint64
	mode     uint32 // type and permissions
	uid, gid uint32
	links    int // how many directory entries refer to it

	created, accessed, modified, changed unix.Timespec
	attributes                           []attribute // the extended ones; copies share the array

	// parent and name are those of the latest directory entry.
	parent *inode
	name   string

	entries  []entry       // of a directory, sorted by name
	target   string        // of a symbolic link
	backing  *backing      // of a regular file
	device   device        // of a simulated device or standard stream
	text     func() string // of a generated file
	real     bool          // it mirrors a file of the real file system
	bound    bool          // it is a symbolic link that is always followed; see Disk.bind
	evidence bool          // see worlds.IsEvidence

	generator func() []Entry // of a directory in /proc
	editor    editor         // of a generated file that is writable
	leadsTo   *inode         // what a symbolic link in /proc resolves to, regardless of its target
	pipe      any            // see Table.Pipe
	linkable  bool           // O_TMPFILE has created it, and it may get a name

	locks  []lock
	mapped *mappedFile // nil unless it has mappings
}

type entry struct {
	name string
	node *inode
}

func (d *Disk) newInode(z zone, mode uint32) *inode {
	d.inodes++
	n := &inode{disk: d, zone: z, number: d.inodes, mode: mode, uid: d.uid, gid: d.gid}
	if n.kind() == unix.S_IFREG {
		n.backing = &backing{node: n, fd: -1}
	}
	if z != hostZone {
		n.touch()
		n.created, n.accessed = n.modified, n.modified
	}
	return n
}

func (d *Disk) now() unix.Timespec { return unix.NsecToTimespec(d.config.Now().UnixNano()) }

// touch records a modification of the contents.
func (n *inode) touch() {
	n.modified = n.disk.now()
	n.changed = n.modified
}

// noteChange sets the ctime of a file whose names have changed, if there is one.
func (n *inode) noteChange() {
	if n != nil {
		n.changed = n.disk.now()
	}
}

func (n *inode) kind() uint32 { return n.mode & unix.S_IFMT }

func (n *inode) isDir() bool { return n.kind() == unix.S_IFDIR }

// faulty reports whether the crash model and the faults apply to n.
func (n *inode) faulty() bool { return n.zone == dataZone && !n.evidence }

func (n *inode) size() int64 {
	switch {
	case n.backing != nil:
		return n.backing.length
	case n.isDir():
		return blockSize
	}
	return int64(len(n.target))
}

// path returns the absolute path of the latest directory entry.
func (n *inode) path() string {
	if n.parent == nil || n.parent == n {
		return "/"
	}
	return path.Join(n.parent.path(), n.name)
}

// contains reports whether dir is n or beneath it.
func (n *inode) contains(dir *inode) bool {
	for dir != n && dir != dir.parent {
		dir = dir.parent
	}
	return dir == n
}

func (n *inode) search(name string) (int, bool) {
	return slices.BinarySearchFunc(n.entries, name, func(e entry, name string) int { return strings.Compare(e.name, name) })
}

// child returns the file that a name in the directory refers to, or nil.
func (n *inode) child(name string) *inode {
	if i, found := n.search(name); found {
		return n.entries[i].node
	}
	return nil
}

// link makes a name in the directory refer to child, and removes what it referred to before.
func (n *inode) link(name string, child *inode) {
	child.links++
	n.remove(name)
	child.parent, child.name = n, name
	i, _ := n.search(name)
	n.entries = slices.Insert(n.entries, i, entry{name, child})
}

// unlink deletes a directory entry, if it exists.
func (n *inode) unlink(name string) {
	i, found := n.search(name)
	if !found {
		return
	}
	child := n.entries[i].node
	n.entries = slices.Delete(n.entries, i, i+1)
	child.links--
	if child.backing != nil {
		child.backing.reap()
	}
}

// remove deletes a directory entry, if it exists, and everything beneath it.
func (n *inode) remove(name string) {
	if child := n.child(name); child != nil {
		child.removeChildren(func(string) bool { return true })
		n.unlink(name)
	}
}

func (n *inode) removeChildren(match func(name string) bool) {
	for i := len(n.entries) - 1; i >= 0; i-- {
		if name := n.entries[i].name; match(name) {
			n.remove(name)
		}
	}
}

// move renames a directory entry, if it exists.
func (n *inode) move(name string, to *inode, as string) {
	if child := n.child(name); child != nil {
		to.link(as, child)
		n.unlink(name)
	}
}

// swap exchanges the files of two directory entries, if both exist.
func (n *inode) swap(name string, dir *inode, other string) {
	i, found := n.search(name)
	j, foundOther := dir.search(other)
	if !found || !foundOther {
		return
	}
	a, b := &n.entries[i], &dir.entries[j]
	a.node, b.node = b.node, a.node
	a.node.parent, a.node.name = n, name
	b.node.parent, b.node.name = dir, other
}

// leaves yields everything beneath the directory except directories, in lexical order, with its
// relative path.
func (n *inode) leaves() iter.Seq2[string, *inode] {
	return func(yield func(string, *inode) bool) { n.walk("", yield) }
}

func (n *inode) walk(prefix string, yield func(string, *inode) bool) bool {
	for _, e := range n.entries {
		if e.node.isDir() && !e.node.walk(prefix+e.name+"/", yield) || !e.node.isDir() && !yield(prefix+e.name, e.node) {
			return false
		}
	}
	return true
}
