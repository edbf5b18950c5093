package runtime

import (
	"internal/strconv"
	"unsafe"
)

// The program's own mappings get consecutive addresses in this range, so that they are the same in every
// run. Nothing else is mapped there.
const (
	simFirstMapping = 0x1000_0000_0000
	simMappingRange = 0x4000_0000_0000
)

const simMapNoReplace = 0x100000 // MAP_FIXED_NOREPLACE

var simMapped uintptr

func simNextAddress(length uintptr) uintptr {
	size := alignUp(length, 64<<10)
	if simMapped+size > simMappingRange {
		simMapped = 0
	}
	simMapped += size
	return simFirstMapping + simMapped - size
}

// changeMemory executes mmap, munmap, mprotect, madvise or mremap. The harness records mappings of files,
// and the program then makes the real call.
func (c *simCall) changeMemory() int {
	const (
		populate, locked = 0x8000, 0x2000 // MAP_POPULATE and MAP_LOCKED
		mayMove, fixed   = 1, 2           // MREMAP_MAYMOVE and MREMAP_FIXED
		dontNeed         = 4              // MADV_DONTNEED
	)
	a := &c.args
	switch c.trap {
	case simMmap:
		a[3] &^= populate | locked
		if a[3]&(_MAP_FIXED|simMapNoReplace) == 0 {
			a[0] = simNextAddress(a[1])
		}
		if a[3]&_MAP_ANON == 0 {
			return c.mapFile()
		}
	case simMadvise:
		if a[2] != dontNeed { // of all advice, only this changes what a program sees
			return 0
		}
	case simMremap:
		if a[3] == mayMove {
			a[3], a[4] = mayMove|fixed, simNextAddress(a[2])
		} else if a[3] == 0 {
			a[4] = a[0]
		}
		fallthrough
	default:
		if simMapsFiles {
			if result := c.forward(); result < 0 {
				return result
			}
		}
	}
	return simHostCall(c.trap, a[0], a[1], a[2], a[3], a[4], a[5])
}

// simMapsFiles is set once the program has mapped a file.
var simMapsFiles bool

// mapFile maps the real file in which the harness keeps the contents of a simulated one.
func (c *simCall) mapFile() int {
	simMapsFiles = true
	theirs := c.forward()
	if theirs < 0 {
		return theirs
	}
	var path [64]byte
	name := strconv.AppendInt(append(path[:0], "/proc/"...), simHeader().HarnessPID, 10)
	_ = strconv.AppendInt(append(name, "/fd/"...), int64(theirs), 10)
	fd := simHostOpen(unsafe.String(&path[0], len(path)), simReadWrite)
	if fd < 0 { // a file of the host, which the harness does not let the program write to
		fd = simHostOpen(unsafe.String(&path[0], len(path)), _O_RDONLY)
	}
	if fd < 0 {
		simFail("tried to map a file, but /proc does not show the harness's descriptors", c.context)
	}
	a := &c.args
	address := simHostCall(simMmap, a[0], a[1], a[2], a[3], uintptr(fd), a[5])
	simHostCall(simClose, uintptr(fd), 0, 0, 0, 0, 0)
	if address >= 0 && uintptr(address) != a[0] {
		simFail("mapped more memory than the simulation has addresses for", c.context)
	}
	return address
}

// residentPages executes mincore. All pages count as resident.
func (c *simCall) residentPages() int {
	const invalid = 22 // EINVAL
	if c.args[0]%physPageSize != 0 {
		return -invalid
	}
	for i := range divRoundUp(c.args[1], physPageSize) {
		*(*byte)(c.pointer(c.args[2] + i)) = 1
	}
	return 0
}

// The limit on memory concerns resident pages, because programs may reserve much more than they use. Their number
// varies a little between runs. So that a seed repeats, a program is normally ended when its heap grows past the limit,
// if it has used most of that. Ticks of processor time catch the rest, such as the memory of C code.

// simHeapGrew is called when the heap has been given more addresses.
func simHeapGrew() {
	if limit := simHeader().MemoryLimit; gcController.mappedReady.Load()+gcController.heapReleased.load() > limit {
		simLimitMemory(limit - limit/8)
	}
}

// simLimitMemory ends the program if it uses more than the given number of bytes. Mapped files may take as much again as
// the disk has room for.
func simLimitMemory(most uint64) {
	var text [128]byte
	fd := uintptr(simHostOpen("/proc/self/statm\x00", _O_RDONLY))
	length := simHostCall(simRead, fd, uintptr(noescape(unsafe.Pointer(&text))), uintptr(len(text)), 0, 0, 0)
	simHostCall(simClose, fd, 0, 0, 0, 0, 0)
	var sizes [3]uint64 // the whole address space, the resident part, and the part of that which belongs to files
	for i, field := 0, 0; i < length && field < len(sizes); i++ {
		if text[i] == ' ' {
			field++
		} else {
			sizes[field] = sizes[field]*10 + uint64(text[i]-'0')*uint64(physPageSize)
		}
	}
	if h := simHeader(); sizes[1]-sizes[2] > most || sizes[1] > most+h.DiskLimit {
		h.OutOfMemory = true
		simDie(_SIGKILL)
	}
}

// simDieFirst makes the kernel kill the program before other processes, if the machine runs out of memory.
func simDieFirst() {
	fd := uintptr(simHostOpen("/proc/self/oom_score_adj\x00", simReadWrite))
	simHostCall(simWrite, fd, uintptr(unsafe.Pointer(unsafe.StringData("1000"))), 4, 0, 0, 0)
	simHostCall(simClose, fd, 0, 0, 0, 0, 0)
}
