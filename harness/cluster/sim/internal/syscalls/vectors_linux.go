package syscalls

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// TotalLength returns the number of bytes in the buffers of a vectored call.
func TotalLength(vectors []unix.Iovec) (total int) {
	for _, v := range vectors {
		total += int(v.Len)
	}
	return total
}

// Gather returns a copy of the buffers' contents.
func Gather(vectors []unix.Iovec) []byte {
	p := make([]byte, 0, TotalLength(vectors))
	for _, v := range vectors {
		p = append(p, unsafe.Slice(v.Base, v.Len)...)
	}
	return p
}
