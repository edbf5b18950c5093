package tracer

import (
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/build/gobuild"
)

// scansDir is where the workers of one invocation share what they have found in the code of files. It may be empty.
var scansDir = gobuild.Inherited()

// scanPath returns the path, without a suffix, of the scans of a real file, or "" if they are not shared.
func scanPath(real int) string {
	var stat unix.Stat_t
	if scansDir == "" || unix.Fstat(real, &stat) != nil {
		return ""
	}
	path := scansDir + "/scan"
	for _, part := range [...]int64{int64(stat.Dev), int64(stat.Ino), stat.Size, stat.Ctim.Nano()} {
		path += "-" + strconv.FormatInt(part, 36)
	}
	return path
}

// scanned returns the offsets that scan finds, which it calls only if no other worker has. It uses bare system calls, because
// whether it finds a result must not change the random numbers that the simulation draws.
func (o *object) scanned(kind string, scan func() []uint64) []uint64 {
	const size = int64(unsafe.Sizeof(uint64(0)))
	if o.scans == "" {
		return scan()
	}
	path := o.scans + "." + kind
	if fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0); err == nil {
		defer unix.Close(fd)
		length, _ := unix.Seek(fd, 0, unix.SEEK_END)
		offsets := make([]uint64, max(length/size, 0))
		if length == 0 {
			return offsets
		} else if n, _ := unix.Pread(fd, bytesOf(offsets...), 0); int64(n) == length {
			return offsets
		}
	}
	offsets, partial := scan(), path+"."+strconv.Itoa(unix.Getpid())
	fd, err := unix.Open(partial, unix.O_WRONLY|unix.O_CREAT|unix.O_TRUNC|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return offsets
	}
	defer unix.Close(fd)
	if n, _ := unix.Write(fd, bytesOf(offsets...)); int64(n) == int64(len(offsets))*size {
		_ = unix.Rename(partial, path) // At worst, the next worker scans again.
	}
	return offsets
}
