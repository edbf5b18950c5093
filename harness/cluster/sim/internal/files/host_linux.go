package files

import (
	"bytes"
	"encoding/binary"
	"path"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// A device is a special file that the simulation provides.
type device int

const (
	noDevice device = iota
	stdin
	stdout
	stderr
	null
	zero
	random
	antithesis
	generated // see Table.Publish
)

// AntithesisDevice is where a program's Antithesis SDK writes. Unlike a file, it is not affected by faults.
const AntithesisDevice = "/dev/antithesis"

// LinkAntithesis gives [AntithesisDevice] another absolute path, below /dev.
func (d *Disk) LinkAntithesis(name string) {
	d.hostDir(path.Dir(name)).link(path.Base(name), d.root.child("dev").child(path.Base(AntithesisDevice)))
}

// mountRoot creates the root directory and the devices.
func (d *Disk) mountRoot() {
	d.root = d.newInode(hostZone, unix.S_IFDIR|0o755)
	d.root.parent, d.root.links = d.root, 1
	dev := d.mount("/dev", hostZone)
	for _, file := range []struct {
		name string
		device
	}{{"stdin", stdin}, {"stdout", stdout}, {"stderr", stderr}, {"null", null}, {"zero", zero}, {"random", random}, {"urandom", random}, {path.Base(AntithesisDevice), antithesis}} {
		mode := uint32(unix.S_IFCHR | 0o666)
		if file.device <= stderr {
			mode = unix.S_IFIFO | 0o600
		}
		n := d.newInode(hostZone, mode)
		n.device = file.device
		dev.link(file.name, n)
	}
}

// mount creates the top directory of a zone, and its ancestors.
func (d *Disk) mount(at string, z zone) *inode {
	top := d.newInode(z, unix.S_IFDIR|0o700)
	d.hostDir(path.Dir(path.Clean(at))).link(path.Base(at), top)
	return top
}

// isSharedTemp reports whether n is /tmp or /var/tmp. Names that the host does not have there are in
// the node's temporary directory, which is also what a listing shows.
func (n *inode) isSharedTemp() bool {
	root := n.disk.root
	return n.zone == hostZone && n.name == "tmp" && n.isDir() && (n.parent == root || n.parent.name == "var" && n.parent.parent == root)
}

// outside returns the error for an attempt to modify a path in the host zone. After Isolate, the process may go on, because
// interpreters try to write caches beside their sources.
func (d *Disk) outside(path string) error {
	if d.visible != nil {
		return ReadOnlyError(path)
	}
	return syscalls.Escape("tried to modify " + path + ", which is outside the simulated disk; keep files under Place.Data or Node.Data")
}

// A ReadOnlyError is the path of a file of the host that a process could not modify.
type ReadOnlyError string

func (e ReadOnlyError) Error() string { return string(e) + " is outside the simulated disk" }

func (ReadOnlyError) Unwrap() error { return unix.EROFS }

// lookUpReal returns the file that a name in a directory of the host zone refers to, or nil. Only the
// type, permissions and contents of a real file are visible.
func (n *inode) lookUpReal(name string) (*inode, error) {
	child, isolated := n.child(name), n.disk.visible != nil
	if child != nil && (!child.real || isolated) || n.disk.root.zone == imageZone {
		return child, nil
	}
	realPath := path.Join(n.path(), name)
	if isHidden(realPath) || isolated && (n.path() == "/dev" || n.isSharedTemp() && !n.disk.visible(realPath)) {
		return nil, nil
	}
	var stat unix.Stat_t
	if err := unix.Lstat(realPath, &stat); err == unix.ENOENT {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	if child == nil || child.mode != stat.Mode {
		child = n.disk.newInode(hostZone, stat.Mode)
		child.real = true
		n.link(name, child)
	}
	switch child.kind() {
	case unix.S_IFREG:
		child.backing.length, child.backing.extent = stat.Size, stat.Size
		if isolated {
			child.modified = stat.Mtim
		}
	case unix.S_IFLNK:
		var target [unix.PathMax]byte
		length, err := unix.Readlink(realPath, target[:])
		if err != nil {
			return nil, err
		}
		child.target = string(target[:length])
	}
	return child, nil
}

// openReal opens a regular file of the real file system for reading.
func (n *inode) openReal() error {
	if n.backing.fd >= 0 {
		return nil
	}
	if n.backing.original == "" {
		n.backing.original = n.path()
		if n.disk.input != nil {
			n.disk.input(n.backing.original)
		}
	}
	return n.backing.openOriginal()
}

// listReal returns the entries of a real directory, sorted by name. Its allocations do not depend on
// the real order.
func (n *inode) listReal() ([]entry, error) {
	fd, err := unix.Open(n.path(), unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd)
	records, err := readRecords(fd)
	if err != nil {
		return nil, err
	}
	var names [][]byte
	for len(records) > 0 {
		length := binary.NativeEndian.Uint16(records[direntLength:])
		name, _, _ := bytes.Cut(records[direntName:length], []byte{0})
		names, records = append(names, name), records[length:]
	}
	slices.SortFunc(names, bytes.Compare)
	var entries []entry
	for _, name := range names {
		if string(name) == "." || string(name) == ".." {
			continue
		}
		child, err := n.lookUpReal(string(name))
		if err != nil {
			return nil, err
		} else if child != nil {
			entries = append(entries, entry{child.name, child})
		}
	}
	return entries, nil
}

// readRecords returns all records of getdents64. It starts again with a larger buffer until they fit
// with room to spare, so that the size of the buffer depends only on their total length.
func readRecords(fd int) ([]byte, error) {
	const spare = 512 // more than the longest record
	for size := 1 << 14; ; size *= 4 {
		records, length := make([]byte, size+spare), 0
		for length <= size {
			count, err := unix.Getdents(fd, records[length:])
			if err != nil || count == 0 {
				return records[:length], err
			}
			length += count
		}
		if _, err := unix.Seek(fd, 0, 0); err != nil {
			return nil, err
		}
	}
}

// callReal executes a call on a descriptor that was opened before the simulation.
func callReal(c *syscalls.Call) (uintptr, error) {
	fd := c.Int(0)
	switch c.Trap {
	case unix.SYS_CLOSE: // other nodes share it
		return 0, nil
	case unix.SYS_READ:
		return result(unix.Read(fd, c.Bytes(1)))
	case unix.SYS_PREAD64:
		return result(unix.Pread(fd, c.Bytes(1), c.Int64(3)))
	case unix.SYS_WRITE:
		return result(unix.Write(fd, c.Bytes(1)))
	case unix.SYS_WRITEV:
		return result(unix.Write(fd, syscalls.Gather(vectors(c))))
	case unix.SYS_LSEEK:
		return result(unix.Seek(fd, c.Int64(1), c.Int(2)))
	case unix.SYS_FSTAT:
		return 0, unix.Fstat(fd, (*unix.Stat_t)(c.Pointer(1)))
	case unix.SYS_IOCTL:
		return 0, unix.ENOTTY
	case unix.SYS_FCNTL:
		if command := c.Int(1); command == unix.F_GETFL || command == unix.F_GETFD {
			return result(unix.FcntlInt(uintptr(fd), command, 0))
		}
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_SYNCFS:
		return 0, syscalls.Escape("synced a file that was opened before the simulation; open files in Main, under Place.Data or Node.Data")
	}
	return 0, errRealDescriptor
}

const errRealDescriptor = syscalls.Escape("used a file that was opened before the simulation for more than reading and writing; open files in Main, under Place.Data or Node.Data")
