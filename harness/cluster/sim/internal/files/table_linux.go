package files

import (
	"io"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// maxFiles limits the descriptors of a process.
const maxFiles = 1 << 16

// A Table holds the open files, locks and mappings of one process.
type Table struct {
	disk           *Disk
	stdin          io.Reader // nil if it stays empty
	stdout, stderr io.Writer
	antithesis     io.Writer
	cwd            *inode
	umask          uint32
	uid, gid       uint32
	pid            int32
	mappings       []mapping
	remote         bool // see SetRemote
	view
	*descriptors
}

// descriptors are shared by a table and those from its Fork.
type descriptors struct {
	standard  [3]*openFile // descriptors 0 to 2
	files     []*openFile  // descriptors from syscalls.FirstFile; nil if free
	lastWatch int32
}

// An openFile is an open file description, which duplicated descriptors share.
type openFile struct {
	node        *inode
	flags       int
	descriptors int
	offset      int64
	hasRoom     bool      // the last call of Room has guaranteed that writes succeed
	contents    writable  // of a regular file, unless it was opened with O_PATH
	source      io.Reader // the process's standard input, which only that device reads
	listing     []entry   // of a directory, as of the first read
	text        string    // of a generated file, likewise
}

// SetAntithesis sets the destination of what is written to [AntithesisDevice].
func (t *Table) SetAntithesis(w io.Writer) { t.antithesis = w }

func newTable(d *Disk, stdout, stderr io.Writer) *Table {
	t := &Table{disk: d, stdout: stdout, stderr: stderr, antithesis: io.Discard, cwd: d.data, umask: 0o022, uid: d.uid, gid: d.gid, pid: -1, descriptors: new(descriptors)}
	dev := d.root.child("dev")
	t.standard = [3]*openFile{
		{node: dev.child("stdin"), flags: unix.O_RDONLY, descriptors: 1},
		{node: dev.child("stdout"), flags: unix.O_WRONLY, descriptors: 1},
		{node: dev.child("stderr"), flags: unix.O_WRONLY, descriptors: 1},
	}
	return t
}

// Release closes everything, as the kernel does when a process dies. Goroutines that were sleeping in
// Do never resume.
func (t *Table) Release() {
	for _, m := range t.mappings {
		if m.file == nil { // a global allocator may still hand out anonymous memory
			continue
		}
		if !t.remote {
			_, _, _ = unix.Syscall(unix.SYS_MUNMAP, m.start, m.end-m.start, 0) // cannot fail for a whole mapping
		}
		m.file.release()
	}
	for _, f := range slices.Concat(t.standard[:], t.files) {
		t.drop(f)
	}
	t.standard, t.files, t.mappings = [3]*openFile{}, nil, nil
}

// isReal reports whether fd was opened before the simulation.
func isReal(fd int) bool { return fd > 2 && fd < syscalls.FirstFile }

// slot returns the place of a descriptor in the table, or nil.
func (t *Table) slot(fd int) **openFile {
	if fd >= 0 && fd < len(t.standard) {
		return &t.standard[fd]
	}
	if i := fd - syscalls.FirstFile; i >= 0 && i < len(t.files) {
		return &t.files[i]
	}
	return nil
}

func (t *Table) file(fd int) (*openFile, error) {
	if slot := t.slot(fd); slot != nil && *slot != nil {
		return *slot, nil
	}
	if isReal(fd) && !t.remote {
		return nil, errRealDescriptor
	}
	return nil, unix.EBADF
}

// freeDescriptor returns the lowest free descriptor that is not below lowest.
func (t *Table) freeDescriptor(lowest int) (int, error) {
	i := max(lowest-syscalls.FirstFile, 0)
	for i < len(t.files) && t.files[i] != nil {
		i++
	}
	if i >= maxFiles {
		return 0, unix.EMFILE
	}
	return syscalls.FirstFile + i, nil
}

// assign makes a valid descriptor refer to f, and closes what it referred to before.
func (t *Table) assign(fd int, f *openFile) {
	for t.slot(fd) == nil {
		t.files = append(t.files, nil)
	}
	slot := t.slot(fd)
	if f != nil {
		f.descriptors++
	}
	t.drop(*slot)
	*slot = f
}

// drop accounts for the closing of one descriptor of f, which may be nil.
func (t *Table) drop(f *openFile) {
	if f == nil {
		return
	}
	f.node.unlockAll(t)
	f.descriptors--
	if f.descriptors > 0 {
		return
	}
	f.node.unlockAll(f)
	if f.canWrite() {
		f.node.notify(unix.IN_CLOSE_WRITE)
	} else if f.canRead() {
		f.node.notify(unix.IN_CLOSE_NOWRITE)
	}
	if f.contents != nil {
		f.contents.Close()
	}
}

func (t *Table) dup(f *openFile, lowest int) (int, error) {
	fd, err := t.freeDescriptor(lowest)
	if err == nil {
		t.assign(fd, f)
	}
	return fd, err
}

func (t *Table) dupOnto(f *openFile, fd int) (int, error) {
	switch {
	case isReal(fd):
		return 0, errRealDescriptor
	case fd < 0 || fd >= syscalls.FirstFile+maxFiles:
		return 0, unix.EBADF
	}
	t.assign(fd, f)
	return fd, nil
}

func (t *Table) fcntl(f *openFile, c *syscalls.Call) (int, error) {
	const settable = unix.O_APPEND | unix.O_NONBLOCK | unix.O_DIRECT | unix.O_NOATIME
	switch command := c.Int(1); command {
	case unix.F_DUPFD, unix.F_DUPFD_CLOEXEC:
		return t.dup(f, c.Int(2))
	case unix.F_GETFD: // there are no child processes to inherit descriptors
		return unix.FD_CLOEXEC, nil
	case unix.F_SETFD:
		return 0, nil
	case unix.F_GETFL:
		return f.flags, nil
	case unix.F_SETFL:
		f.flags = f.flags&^settable | c.Int(2)&settable
		return 0, nil
	case unix.F_GETLK, unix.F_SETLK, unix.F_SETLKW, unix.F_OFD_GETLK, unix.F_OFD_SETLK, unix.F_OFD_SETLKW:
		return 0, f.lockRange(t, command, (*unix.Flock_t)(c.Pointer(2)))
	case unix.F_SET_RW_HINT:
		return 0, nil
	case unix.F_SETOWN, unix.F_SETSIG, unix.F_SETLEASE, unix.F_GETLEASE, unix.F_NOTIFY:
		return 0, syscalls.Refusal{What: "the fcntl command " + strconv.Itoa(command), Err: unix.EINVAL}
	}
	return 0, unix.EINVAL
}

func (t *Table) open(dirfd int, name string, flags int, mode uint32) (int, error) {
	if flags&unix.O_PATH != 0 {
		flags &= unix.O_PATH | unix.O_DIRECTORY | unix.O_NOFOLLOW
	}
	fd, err := t.freeDescriptor(0)
	if err != nil {
		return 0, err
	}
	n, created, err := t.findOrCreate(dirfd, name, flags, mode)
	if err != nil {
		return 0, err
	}
	if n.kind() == unix.S_IFIFO && n.device == noDevice && !n.real && t.self == nil {
		return 0, syscalls.Escape("tried to open the named pipe " + n.path())
	}
	if created {
		flags &^= unix.O_TMPFILE
	}
	f := &openFile{node: n, source: t.stdin, flags: flags &^ (unix.O_CREAT | unix.O_EXCL | unix.O_TRUNC | unix.O_NOCTTY | unix.O_CLOEXEC)}
	if flags&unix.O_PATH == 0 {
		n.notify(unix.IN_OPEN)
	}
	if err := f.prepare(flags&unix.O_TRUNC != 0 && !created); err != nil {
		return 0, err
	}
	t.adopt(f)
	t.assign(fd, f)
	return fd, nil
}

func (t *Table) findOrCreate(dirfd int, name string, flags int, mode uint32) (n *inode, created bool, err error) {
	if flags&unix.O_TMPFILE == unix.O_TMPFILE {
		n, err = t.createUnnamed(dirfd, name, flags, mode)
		return n, true, err
	}
	if flags&unix.O_CREAT == 0 {
		lookup := 0
		if flags&unix.O_NOFOLLOW != 0 {
			lookup = unix.AT_SYMLINK_NOFOLLOW
		}
		n, err = t.find(dirfd, name, lookup)
		return n, false, err
	}
	follow := withoutSlash
	if flags&(unix.O_NOFOLLOW|unix.O_EXCL) != 0 {
		follow = never
	}
	at, err := t.resolve(dirfd, name, follow)
	switch {
	case flags&unix.O_DIRECTORY != 0:
		return nil, false, unix.EINVAL
	case err != nil:
		return nil, false, err
	case at.slash, at.node != nil && flags&unix.O_EXCL == 0 && at.node.isDir():
		return nil, false, unix.EISDIR
	case at.node != nil && flags&unix.O_EXCL == 0:
		return at.node, false, nil
	}
	if err := at.checkFree(); err != nil {
		return nil, false, err
	}
	n = t.newInode(at.dir, unix.S_IFREG|mode&0o7777&^t.umask)
	n.evidence = at.isEvidence()
	return n, true, at.add(n)
}

// prepare checks that the file can be opened with its flags, and opens its contents.
func (f *openFile) prepare(truncate bool) (err error) {
	n, modifies := f.node, truncate || f.flags&unix.O_ACCMODE != unix.O_RDONLY
	switch {
	case f.flags&unix.O_DIRECTORY != 0 && !n.isDir():
		return unix.ENOTDIR
	case n.isDir() && modifies:
		return unix.EISDIR
	case n.editor != nil && truncate:
		return f.resize(0)
	case n.device == generated && n.editor == nil && modifies:
		return unix.EROFS
	case f.flags&unix.O_PATH != 0 || n.isDir() || n.device != noDevice:
		return nil
	case n.kind() == unix.S_IFLNK:
		return unix.ELOOP
	case n.kind() == unix.S_IFIFO && !n.real:
		return nil
	case n.backing == nil && !n.real:
		return unix.ENXIO
	case n.backing == nil:
		return syscalls.Escape("tried to open the real device, pipe or socket " + n.path())
	case n.zone == hostZone && modifies:
		return n.disk.outside(n.path())
	}
	f.contents, err = n.openRegular()
	if err != nil || !truncate {
		return err
	}
	if err = f.resize(0); err != nil {
		f.contents.Close()
	}
	return err
}
