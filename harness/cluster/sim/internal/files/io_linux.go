package files

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"io"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

const (
	// maxLength limits the length of a file.
	maxLength = 1 << 40
	// atOffset, as a position, stands for the offset of the open file, which then advances.
	atOffset = -1
)

func (f *openFile) canRead() bool {
	return f.flags&unix.O_PATH == 0 && f.flags&unix.O_ACCMODE != unix.O_WRONLY
}

func (f *openFile) canWrite() bool { return f.flags&unix.O_ACCMODE != unix.O_RDONLY }

func (f *openFile) isPipe() bool { return f.node.kind() == unix.S_IFIFO }

// misaligned reports whether O_DIRECT rejects a transfer. The offset and the length must be multiples of
// the device's sector (open(2)). The address is not checked, which ext4 in Linux 6.18 does not require
// either, because addresses must not affect a run.
func (f *openFile) misaligned(at int64, length int) bool {
	return f.flags&unix.O_DIRECT != 0 && (at%worlds.Sector != 0 || length%worlds.Sector != 0)
}

func (f *openFile) read(p []byte, at int64) (int, error) {
	n := f.node
	switch {
	case !f.canRead():
		return 0, unix.EBADF
	case n.isDir():
		return 0, unix.EISDIR
	case len(p) == 0:
		return 0, nil
	case n.device == generated:
		return f.readGenerated(p, at), nil
	case n.device != noDevice:
		return f.readDevice(p)
	}
	position := at
	if at == atOffset {
		position = f.offset
	}
	if position < n.size() && f.misaligned(position, len(p)) {
		return 0, unix.EINVAL
	}
	if n.faulty() && position < n.size() {
		if err := n.disk.faults.CheckRead(); err != nil {
			return 0, err
		}
	}
	count, err := n.backing.readLatest(p, position)
	if at == atOffset {
		f.offset += int64(count)
	}
	if err == io.EOF {
		err = nil
	}
	if count > 0 {
		n.notify(unix.IN_ACCESS)
	}
	return count, err
}

func (f *openFile) readDevice(p []byte) (int, error) {
	switch f.node.device {
	case null:
		return 0, nil
	case zero:
		clear(p)
		return len(p), nil
	case random:
		chosen := make([]byte, len(p)) // p may be on the stack, and rand.Reader could retain it
		rand.Read(chosen)
		return copy(p, chosen), nil
	case stdin:
		if f.source != nil {
			return f.readStdin(p)
		}
	}
	for f.flags&unix.O_NONBLOCK == 0 { // an open pipe that stays empty
		time.Sleep(24 * time.Hour)
	}
	return 0, unix.EAGAIN
}

func (t *Table) write(f *openFile, p []byte, at int64) (int, error) {
	return t.writeAs(f, f.flags, p, at)
}

// writeAs writes as if the file had been opened with the given O_APPEND, O_DSYNC and O_SYNC.
func (t *Table) writeAs(f *openFile, flags int, p []byte, at int64) (int, error) {
	switch {
	case !f.canWrite():
		return 0, unix.EBADF
	case len(p) == 0:
		return 0, nil
	case f.node.editor != nil:
		f.node.touch()
		return len(p), f.node.editor.write(string(p))
	case f.node.device != noDevice:
		t.writeDevice(f.node.device, p)
		return len(p), nil
	}
	position := at
	if flags&unix.O_APPEND != 0 {
		position = f.node.size()
	} else if at == atOffset {
		position = f.offset
	}
	if position > maxLength-int64(len(p)) {
		return 0, unix.EFBIG
	} else if f.misaligned(position, len(p)) && !f.hasRoom {
		return 0, unix.EINVAL
	}
	b := f.node.backing
	if promised := f.hasRoom && len(p) <= roomSize; !promised && !f.node.disk.quota.admits(b.growth(position, len(p))) {
		return 0, unix.ENOSPC
	}
	count, err := f.contents.Write(p, position)
	if err != nil {
		return 0, err
	}
	b.setStored(b.stored + b.growth(position, count))
	f.node.touch()
	f.node.notify(unix.IN_MODIFY)
	f.node.trace("%d bytes written at offset %d", count, position)
	if at == atOffset {
		f.offset = position + int64(count)
	}
	if flags&unix.O_DSYNC != 0 { // O_SYNC includes this bit
		err = f.node.sync(position, position+int64(count), flags&unix.O_SYNC != unix.O_SYNC)
	}
	return count, err
}

// writeDevice passes a copy of p, which may be on the stack, to the log. A failure to write the log is
// no concern of the node.
func (t *Table) writeDevice(to device, p []byte) {
	switch to {
	case stdout:
		_, _ = t.stdout.Write(bytes.Clone(p))
	case stderr:
		_, _ = t.stderr.Write(bytes.Clone(p))
	case antithesis:
		_, _ = t.antithesis.Write(bytes.Clone(p))
	}
}

// vectors returns the buffers of readv, writev and their variants.
func vectors(c *syscalls.Call) []unix.Iovec {
	return unsafe.Slice((*unix.Iovec)(c.Pointer(1)), c.Int(2))
}

func (f *openFile) readVectors(buffers []unix.Iovec, at int64) (int, error) {
	p := make([]byte, syscalls.TotalLength(buffers))
	count, err := f.read(p, at)
	p = p[:count]
	for _, v := range buffers {
		p = p[copy(unsafe.Slice(v.Base, v.Len), p):]
	}
	return count, err
}

// transfer executes the calls that read or write at a position.
func (t *Table) transfer(f *openFile, c *syscalls.Call) (int, error) {
	at, extended := c.Int64(3), c.Trap == unix.SYS_PREADV2 || c.Trap == unix.SYS_PWRITEV2
	switch {
	case extended && at == atOffset:
	case at < 0:
		return 0, unix.EINVAL
	case f.isPipe():
		return 0, unix.ESPIPE
	}
	switch c.Trap {
	case unix.SYS_PREADV2, unix.SYS_PWRITEV2:
		return t.transferWithFlags(f, c)
	case unix.SYS_PREAD64:
		return f.read(c.Bytes(1), at)
	case unix.SYS_PWRITE64:
		return t.write(f, c.Bytes(1), at)
	case unix.SYS_PREADV:
		return f.readVectors(vectors(c), at)
	}
	return t.write(f, syscalls.Gather(vectors(c)), at)
}

// transferWithFlags executes preadv2 or pwritev2. The flags are those of readv(2).
func (t *Table) transferWithFlags(f *openFile, c *syscalls.Call) (int, error) {
	const (
		appending = unix.RWF_APPEND | syscalls.NoAppend
		known     = unix.RWF_HIPRI | unix.RWF_DSYNC | unix.RWF_SYNC | unix.RWF_NOWAIT | appending
	)
	buffers, at, given, reads := vectors, c.Int64(3), c.Int(5), c.Trap == unix.SYS_PREADV2
	if t.remote { // the process has joined its buffers
		buffers = func(c *syscalls.Call) []unix.Iovec {
			joined := unix.Iovec{Base: (*byte)(c.Pointer(1))}
			joined.SetLen(c.Int(2))
			return []unix.Iovec{joined}
		}
	}
	switch {
	case reads && !f.canRead() || !reads && !f.canWrite():
		return 0, unix.EBADF
	case syscalls.TotalLength(buffers(c)) == 0:
		return 0, nil
	case given&^known != 0 || f.node.isDir() && given&^unix.RWF_HIPRI != 0:
		return 0, unix.EOPNOTSUPP
	case given&appending == appending:
		return 0, unix.EINVAL
	case reads: // everything is cached, so RWF_NOWAIT never fails
		return f.readVectors(buffers(c), at)
	case given&unix.RWF_NOWAIT != 0 && f.flags&unix.O_DIRECT == 0: // as in ext4
		return 0, unix.EOPNOTSUPP
	}
	flags := f.flags
	for _, pair := range [][2]int{{unix.RWF_DSYNC, unix.O_DSYNC}, {unix.RWF_SYNC, unix.O_SYNC}, {unix.RWF_APPEND, unix.O_APPEND}} {
		if given&pair[0] != 0 {
			flags |= pair[1]
		}
	}
	if given&syscalls.NoAppend != 0 {
		flags &^= unix.O_APPEND
	}
	return t.writeAs(f, flags, syscalls.Gather(buffers(c)), at)
}

func (f *openFile) seek(offset int64, whence int) (int64, error) {
	if f.isPipe() {
		return 0, unix.ESPIPE
	}
	switch size := f.node.size(); whence {
	case unix.SEEK_SET:
	case unix.SEEK_CUR:
		offset += f.offset
	case unix.SEEK_END:
		offset += size
	case unix.SEEK_DATA, unix.SEEK_HOLE: // as in a file system without holes
		if offset < 0 || offset >= size {
			return 0, unix.ENXIO
		} else if whence == unix.SEEK_HOLE {
			offset = size
		}
	default:
		return 0, unix.EINVAL
	}
	if offset < 0 {
		return 0, unix.EINVAL
	}
	f.offset = offset
	return offset, nil
}

func (f *openFile) resize(length int64) error {
	switch {
	case f.node.device == antithesis: // some SDKs give up if they cannot truncate it
		return nil
	case f.node.editor != nil && length == 0:
		f.node.editor.clear()
		return nil
	case length < 0 || f.contents == nil:
		return unix.EINVAL
	case length > maxLength:
		return unix.EFBIG
	}
	err := f.contents.Truncate(length)
	if err == nil {
		f.node.trace("length set to %d", length)
		f.node.touch()
		f.node.notify(unix.IN_MODIFY)
	}
	return err
}

func (n *inode) truncate(length int64) error {
	f := &openFile{node: n, flags: unix.O_WRONLY}
	if err := f.prepare(false); err != nil {
		return err
	}
	if f.contents != nil {
		defer f.contents.Close()
	}
	return f.resize(length)
}

func (f *openFile) allocate(mode int, at, length int64) error {
	if mode == unix.FALLOC_FL_COLLAPSE_RANGE {
		return f.collapse(at, length)
	}
	allocation, err := lossy.ParseAllocation(mode, at, length)
	switch {
	case at < 0 || length <= 0:
		return unix.EINVAL
	case err != nil:
		return err
	case !f.canWrite():
		return unix.EBADF
	case f.contents == nil:
		return unix.ENODEV
	case at > maxLength-length:
		return unix.EFBIG
	case !allocation.Zero:
		return f.contents.Allocate(allocation)
	}
	if err := f.node.absorb(0, maxLength); err != nil {
		return err
	}
	if err = f.contents.Allocate(allocation); err == nil {
		f.node.touch()
	}
	return err
}

// The offsets of the fields of a record of getdents64.
const (
	direntInode  = 0
	direntNext   = 8
	direntLength = 16
	direntType   = 18
	direntName   = 19
)

// readDir implements getdents64. The offset of a directory is an index into its listing.
func (f *openFile) readDir(p []byte) (int, error) {
	if f.offset == 0 || f.listing == nil {
		entries, err := f.node.list()
		if err != nil {
			return 0, err
		}
		f.listing = slices.Concat([]entry{{".", f.node}, {"..", f.node.parent}}, entries)
	}
	filled := 0
	for ; f.offset < int64(len(f.listing)); f.offset++ {
		e := f.listing[f.offset]
		length := (direntName + len(e.name) + 1 + 7) &^ 7
		if length > len(p)-filled {
			if filled == 0 {
				return 0, unix.EINVAL
			}
			break
		}
		record := p[filled : filled+length]
		clear(record)
		binary.NativeEndian.PutUint64(record[direntInode:], e.node.number)
		binary.NativeEndian.PutUint64(record[direntNext:], uint64(f.offset+1))
		binary.NativeEndian.PutUint16(record[direntLength:], uint16(length))
		record[direntType] = byte(e.node.kind() >> 12)
		copy(record[direntName:], e.name)
		filled += length
	}
	return filled, nil
}

// list returns the entries of a directory. The ancestors of the zones show only simulated entries,
// because real directories such as /tmp vary between runs.
func (n *inode) list() ([]entry, error) {
	switch {
	case !n.isDir():
		return nil, unix.ENOTDIR
	case n.links == 0:
		return nil, unix.ENOENT
	case n.generator != nil:
		return n.listGenerated(), nil
	case n.isSharedTemp():
		return n.disk.temp.list()
	case n.real:
		return n.listReal()
	}
	return slices.DeleteFunc(slices.Clone(n.entries), func(e entry) bool {
		return e.node.real || n == n.disk.data && e.name == volumesDir
	}), nil
}
