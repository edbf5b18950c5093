package files

import (
	"os"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// overlapping returns the parts of the mappings that are within a range.
func (t *Table) overlapping(area mapping) []mapping {
	var parts []mapping
	for _, m := range t.mappings {
		if m.overlap(area) > 0 {
			parts = append(parts, m.part(max(m.start, area.start), min(m.end, area.end)))
		}
	}
	return parts
}

// changeMapping executes munmap, mprotect or madvise. Memory that the process has not mapped itself
// belongs to the Go runtime or to other nodes, and stays as it is.
func (t *Table) changeMapping(c *syscalls.Call) error {
	area := pages(c.Args[0], c.Args[1])
	switch {
	case !isPageAligned(area.start):
		return unix.EINVAL
	case c.Trap == unix.SYS_MADVISE && c.Int(2) == unix.MADV_REMOVE:
		return syscalls.Imitation("MADV_REMOVE")
	case c.Trap == unix.SYS_MADVISE && c.Int(2) != unix.MADV_DONTNEED: // no other advice changes what a process sees
		return nil
	case c.Trap == unix.SYS_MPROTECT && !t.remote && !t.owns(area):
		return unix.ENOMEM
	}
	for _, m := range t.overlapping(area) {
		if c.Trap == unix.SYS_MPROTECT {
			if err := m.protect(c.Int(2)); err != nil {
				return err
			}
		}
		if t.remote {
			continue
		}
		if _, _, errno := unix.Syscall(c.Trap, m.start, m.end-m.start, c.Args[2]); errno != 0 {
			return errno
		}
	}
	if c.Trap == unix.SYS_MUNMAP {
		t.forget(area)
	}
	return nil
}

// msync calls sync for the part of each file that is mapped in the range.
func (t *Table) msync(area mapping, flags int, sync func(n *inode, from, to int64) error) error {
	const both = unix.MS_SYNC | unix.MS_ASYNC
	if !isPageAligned(area.start) || flags&^(both|unix.MS_INVALIDATE) != 0 || flags&both == both {
		return unix.EINVAL
	}
	for _, m := range t.overlapping(area) {
		if flags&unix.MS_SYNC == 0 || !m.shared || m.readOnly {
			continue
		}
		if err := sync(m.file.node, m.offset, m.offset+int64(m.end-m.start)); err != nil {
			return err
		}
	}
	return nil
}

func (t *Table) mremap(c *syscalls.Call) (uintptr, error) {
	old, flags, address := pages(c.Args[0], c.Args[1]), c.Int(3), c.Args[4]
	if !isPageAligned(old.start) || c.Args[1] == 0 || c.Args[2] == 0 || flags&^(unix.MREMAP_MAYMOVE|unix.MREMAP_FIXED) != 0 {
		return 0, unix.EINVAL
	}
	parts := t.overlapping(old)
	first := slices.IndexFunc(parts, func(m mapping) bool { return m.start == old.start })
	switch {
	case t.remote && len(parts) == 0: // anonymous memory
		t.forget(pages(address, c.Args[2]))
		return address, nil
	case !t.owns(old) || slices.ContainsFunc(parts, func(m mapping) bool { return m.file != parts[first].file }):
		return 0, unix.EFAULT
	case !t.remote:
		var err error
		if address, err = t.remapHere(old, pages(address, c.Args[2]), flags); err != nil {
			return 0, err
		}
	}
	moved := parts[first]
	moved.start, moved.end = address, pages(address, c.Args[2]).end
	if moved.file != nil {
		moved.file.mappings++
	}
	t.forget(old)
	t.forget(moved)
	t.mappings = append(t.mappings, moved)
	return address, nil
}

// remapHere executes mremap in the harness's own address space. A mapping that grows always moves if it
// may, so that its address does not depend on what else is mapped.
func (t *Table) remapHere(old, to mapping, flags int) (uintptr, error) {
	length, reserve := to.end-to.start, flags == unix.MREMAP_MAYMOVE && to.end-to.start > old.end-old.start
	if flags&unix.MREMAP_FIXED != 0 && !t.owns(to) {
		return 0, errFixedAddress
	}
	if reserve {
		address, _, errno := unix.Syscall6(unix.SYS_MMAP, nextAddress(length), length, unix.PROT_NONE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS, ^uintptr(0), 0)
		if errno != 0 {
			return 0, errno
		}
		to.start, flags = address, flags|unix.MREMAP_FIXED
	}
	address, _, errno := unix.Syscall6(unix.SYS_MREMAP, old.start, old.end-old.start, length, uintptr(flags), to.start, 0)
	if errno == 0 {
		return address, nil
	}
	if reserve {
		_, _, _ = unix.Syscall(unix.SYS_MUNMAP, to.start, length, 0) // cannot fail for a whole mapping
	}
	return 0, errno
}

// markResident implements mincore. All pages count as resident.
func markResident(c *syscalls.Call) error {
	area := pages(c.Args[0], c.Args[1])
	if !isPageAligned(area.start) {
		return unix.EINVAL
	}
	vector := unsafe.Slice((*byte)(c.Pointer(2)), (area.end-area.start)/uintptr(os.Getpagesize()))
	for i := range vector {
		vector[i] = 1
	}
	return nil
}
