package files

import (
	"io"

	"golang.org/x/sys/unix"
)

// The limits of Room's guarantee.
const (
	roomSize   = 1 << 20
	roomOffset = 1 << 39
)

// SetRemote declares that the process has its own address space. The calls that concern mappings then
// only validate and record what the process does itself, and anonymous mappings are not passed to Do.
//
// The first argument of mmap is the address that the process will use. The result is a real descriptor
// of the file, which stays open until the mapping is gone. The fifth argument of mremap is the new
// address.
func (t *Table) SetRemote() { t.remote = true }

// SetStdin makes reads of standard input read from r, which may block.
func (t *Table) SetStdin(r io.Reader) { t.stdin, t.standard[0].source = r, r }

// Chdir sets the working directory.
func (t *Table) Chdir(path string) error {
	n, err := t.find(unix.AT_FDCWD, path, 0)
	if err != nil {
		return err
	}
	return t.chdir(n)
}

// Room returns how many bytes write, or pwrite at an offset below 1<<39, can write to fd without failing,
// blocking or being short. Such a call may be deferred within a virtual instant, because its effect shows only in
// later system calls. The guarantee holds until the next call of Room, even if fcntl sets O_DIRECT.
func (t *Table) Room(fd int) int {
	slot := t.slot(fd)
	if slot == nil || *slot == nil || !(*slot).canWrite() {
		return 0
	}
	room := (*slot).room()
	(*slot).hasRoom = room > 0
	return room
}

func (f *openFile) room() int {
	switch n := f.node; {
	case n.device == stdout || n.device == stderr || n.device == null:
	case f.contents == nil || f.flags&(unix.O_DSYNC|unix.O_DIRECT) != 0 || n.mapped != nil:
		return 0
	case f.offset >= roomOffset || n.size() >= roomOffset: // O_APPEND writes at the end
		return 0
	case n.faulty() && !n.disk.faults.Writable(), n.disk.quota.free() < roomSize:
		return 0
	}
	return roomSize
}

// Offset returns the offset of a regular file, if only calls on fd can change it and each write advances it
// by its length.
func (t *Table) Offset(fd int) (offset int64, ok bool) {
	slot := t.slot(fd)
	if slot == nil || *slot == nil {
		return 0, false
	}
	f := *slot
	return f.offset, f.contents != nil && f.descriptors == 1 && f.flags&unix.O_APPEND == 0
}

// readStdin reads through a buffer, because p may be on the stack and the reader could retain it.
func (f *openFile) readStdin(p []byte) (int, error) {
	buffer := make([]byte, min(len(p), 1<<16))
	count, err := io.ReadAtLeast(f.source, buffer, 1)
	if err != nil && err != io.EOF {
		return 0, unix.EIO
	}
	return copy(p, buffer[:count]), nil
}
