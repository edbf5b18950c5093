package files

import (
	"os"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// Mappings get consecutive addresses in a range that is far from the Go heap, the executable and the
// kernel's own choices. Package syscall keys a global map by their addresses, and a killed process
// leaves its entries there, so addresses are not reused before the range is exhausted.
const (
	firstAddress = 0x1000_0000_0000
	addressRange = 0x4000_0000_0000
	alignment    = 2 << 20
)

const errFixedAddress = syscalls.Escape("tried to map memory at a fixed address that it had not reserved")

var addressesUsed atomic.Uint64

func nextAddress(length uintptr) uintptr {
	size := (uint64(length)/alignment + 1) * alignment
	return uintptr(firstAddress + (addressesUsed.Add(size)-size)%addressRange)
}

// A mapping is a range of whole pages.
type mapping struct {
	start, end uintptr
	file       *mappedFile // nil if the mapping is anonymous
	offset     int64       // of start in the file
	shared     bool        // the file is mapped with MAP_SHARED
	readOnly   bool        // the file was not opened for writing
}

func isPageAligned(n uintptr) bool { return n%uintptr(os.Getpagesize()) == 0 }

func pages(start, length uintptr) mapping {
	mask := uintptr(os.Getpagesize() - 1)
	return mapping{start: start, end: start + (length+mask)&^mask}
}

func (m mapping) overlap(other mapping) uintptr {
	start, end := max(m.start, other.start), min(m.end, other.end)
	return max(start, end) - start
}

// part returns the part of m from start up to end.
func (m mapping) part(start, end uintptr) mapping {
	m.offset += int64(start - m.start)
	m.start, m.end = start, end
	return m
}

// protect checks that the mapping may have a protection, and prepares the file for it.
func (m mapping) protect(protection int) error {
	switch {
	case !m.shared || protection&unix.PROT_WRITE == 0:
		return nil
	case m.readOnly:
		return unix.EACCES
	}
	return m.file.allowStores()
}

// owns reports whether the process has mapped all of the range.
func (t *Table) owns(area mapping) bool {
	var covered uintptr
	for _, m := range t.mappings {
		covered += m.overlap(area)
	}
	return covered == area.end-area.start
}

// forget removes a range from the list of mappings.
func (t *Table) forget(area mapping) {
	var kept []mapping
	keep := func(m mapping) {
		if m.file != nil {
			m.file.mappings++
		}
		kept = append(kept, m)
	}
	for _, m := range t.mappings {
		if m.start < area.start {
			keep(m.part(m.start, min(m.end, area.start)))
		}
		if m.end > area.end {
			keep(m.part(max(m.start, area.end), m.end))
		}
		if m.file != nil {
			m.file.release()
		}
	}
	t.mappings = kept
}

func (t *Table) mmap(c *syscalls.Call) (uintptr, error) {
	m, fd := pages(c.Args[0], c.Args[1]), -1
	if m.end <= m.start || !isPageAligned(c.Args[5]) || c.Int64(5) < 0 || c.Int(3)&(unix.MAP_SHARED|unix.MAP_PRIVATE) == 0 {
		return 0, unix.EINVAL
	}
	if c.Int(3)&unix.MAP_ANONYMOUS == 0 {
		f, err := t.file(c.Int(4))
		if err != nil {
			return 0, err
		}
		m.offset, m.shared = c.Int64(5), c.Int(3)&unix.MAP_SHARED != 0 // MAP_SHARED_VALIDATE includes this bit
		m.readOnly = !f.canWrite()
		if fd, err = f.mappable(); err != nil {
			return 0, err
		}
		if m.file, err = f.node.addMapping(); err != nil {
			return 0, err
		}
	}
	value, err := uintptr(fd), m.protect(c.Int(2))
	if err == nil && !t.remote {
		value, err = t.mapHere(c, fd)
		m.start, m.end = value, value+(m.end-m.start)
	}
	if err != nil {
		if m.file != nil {
			m.file.release()
		}
		return 0, err
	}
	t.forget(m)
	t.mappings = append(t.mappings, m)
	return value, nil
}

// mapHere executes mmap in the harness's own address space.
func (t *Table) mapHere(c *syscalls.Call, fd int) (uintptr, error) {
	address, length, flags := c.Args[0], c.Args[1], c.Int(3)&^(unix.MAP_POPULATE|unix.MAP_LOCKED)
	if flags&(unix.MAP_FIXED|unix.MAP_FIXED_NOREPLACE) == 0 {
		address = nextAddress(length)
	} else if flags&unix.MAP_FIXED != 0 && !t.owns(pages(address, length)) {
		return 0, errFixedAddress
	}
	address, _, errno := unix.Syscall6(unix.SYS_MMAP, address, length, c.Args[2], uintptr(flags), uintptr(fd), c.Args[5])
	if errno != 0 {
		return 0, errno
	}
	return address, nil
}

// mappable returns the real descriptor through which the file can be mapped.
func (f *openFile) mappable() (int, error) {
	switch {
	case !f.canRead():
		return 0, unix.EACCES
	case f.contents == nil:
		return 0, unix.ENODEV
	case f.canWrite() || f.node.zone == dataZone: // The mapping must show later writes.
		if err := f.node.backing.detach(); err != nil {
			return 0, err
		}
	}
	return f.node.backing.descriptor()
}
