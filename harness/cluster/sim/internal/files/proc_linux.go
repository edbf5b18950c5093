package files

import (
	"cmp"
	"hash/fnv"
	"path"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// An Entry is a file in the directory of a traced process in /proc. It has one of Text, List and Link.
type Entry struct {
	Name string
	Text func() string
	Set  func(text string) // receives each write, if the file has Text and is writable
	List func() []Entry
	Link func() Link
}

// A Link is the target of a symbolic link in /proc. It may lead to a file that has no path.
type Link struct {
	Target string
	node   *inode
}

// LinkTo returns the link for a descriptor, or for AT_FDCWD.
func (t *Table) LinkTo(fd int) Link {
	n, err := t.inodeAt(fd)
	switch {
	case err != nil:
		return Link{Target: "(closed)"}
	case n.links == 0:
		return Link{t.pathOf(n) + " (deleted)", n}
	}
	return Link{t.pathOf(n), n}
}

// LinkToForeign returns the link for a pipe, a socket or another file that the tracer keeps. See [Table.Pipe] for the value.
func (t *Table) LinkToForeign(target string, stat unix.Stat_t, value any) Link {
	return Link{target, &inode{disk: t.disk, zone: tempZone, number: stat.Ino, mode: stat.Mode, uid: stat.Uid, gid: stat.Gid, links: 1, pipe: value}}
}

// Pipe returns where the tracer keeps the state of a pipe that was opened by name. It returns nil for any other descriptor.
func (t *Table) Pipe(fd int) *any {
	f, err := t.file(fd)
	if err != nil || !f.isPipe() || f.node.device != noDevice || f.flags&unix.O_PATH != 0 {
		return nil
	}
	return &f.node.pipe
}

// HasInit reports whether the disk has a /proc/1. That is another name for the first process that is published, until it ends.
func (t *Table) HasInit() bool { return t.disk.init != nil }

// PublishProcess creates the directory of a traced process in /proc, which is also its /proc/self.
func (t *Table) PublishProcess(list func() []Entry) {
	proc := t.disk.hostDir("/proc")
	t.self = proc.generate(Entry{Name: strconv.Itoa(int(t.pid)), List: list})
	t.self.uid, t.self.gid = t.uid, t.gid
	proc.link(t.self.name, t.self)
	t.disk.init = cmp.Or(t.disk.init, t.self)
}

// UnpublishProcess undoes PublishProcess.
func (t *Table) UnpublishProcess() {
	if proc := t.self.parent; proc.child(t.self.name) == t.self { // a process of another program may have the same number
		proc.unlink(t.self.name)
	}
	if t.disk.init == t.self {
		t.disk.init = nil
	}
}

// generate returns the file for an entry of the directory n. Its number is the same each time.
func (n *inode) generate(e Entry) *inode {
	hash := fnv.New32a()
	hash.Write([]byte(path.Join(n.path(), e.Name)))
	child := &inode{disk: n.disk, zone: hostZone, number: 1<<32 | uint64(hash.Sum32()), uid: n.uid, gid: n.gid, links: 1, parent: n, name: e.Name}
	switch {
	case e.List != nil:
		child.mode, child.generator = unix.S_IFDIR|0o555, e.List
	case e.Link != nil:
		link := e.Link()
		child.mode, child.target, child.leadsTo = unix.S_IFLNK|0o777, link.Target, link.node
	default:
		child.mode, child.device, child.text = unix.S_IFREG|0o444, generated, e.Text
	}
	if e.Set != nil {
		child.mode |= 0o200
		child.editor = setter(e.Set)
	}
	return child
}

func (n *inode) lookUpGenerated(name string) *inode {
	for _, e := range n.generator() {
		if e.Name == name {
			return n.generate(e)
		}
	}
	return nil
}

func (n *inode) listGenerated() []entry {
	return xslices.Map(n.generator(), func(e Entry) entry { return entry{e.Name, n.generate(e)} })
}

// A view has what makes a path mean different files to different processes.
type view struct {
	root *inode // nil without chroot
	self *inode // the directory in /proc; nil unless the process is traced
}

// lookUp returns the file that one element of a path refers to, or nil.
func (v view) lookUp(dir *inode, name string) (*inode, error) {
	link := func(target string) *inode {
		return dir.generate(Entry{Name: name, Link: func() Link { return Link{Target: target} }})
	}
	switch inProc := v.self != nil && dir == v.self.parent; {
	case dir == v.root && name == "..":
		return dir, nil
	case inProc && name == "self":
		return link(v.self.name), nil
	case inProc && name == v.self.name:
		return v.self, nil
	case inProc && name == "1":
		return dir.disk.init, nil
	}
	child, err := dir.lookUp(name)
	if v.self != nil && child != nil && child.device >= stdin && child.device <= stderr {
		return link("/proc/self/fd/" + strconv.Itoa(int(child.device-stdin))), nil
	}
	return child, err
}

// pathOf returns the path at which the process sees a file.
func (v view) pathOf(n *inode) string {
	name := n.mountedPath()
	if v.root == nil {
		return name
	}
	if rest, inside := strings.CutPrefix(name+"/", v.root.mountedPath()+"/"); inside {
		return path.Join("/", rest)
	}
	return name
}

// Chroot implements chroot, for a process that may have the capability.
func (t *Table) Chroot(name string, capable bool) error {
	n, err := t.find(unix.AT_FDCWD, name, 0)
	switch {
	case err != nil:
		return err
	case !n.isDir():
		return unix.ENOTDIR
	case !capable:
		return unix.EPERM
	}
	t.root = n
	return nil
}
