package main

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// fileCalls makes the file calls that only Linux has.
func fileCalls() {
	check(os.WriteFile("b", []byte("b"), 0o600))
	file := must(os.Create("a"))
	must(file.WriteString("012345"))
	fd := int(file.Fd())
	check(unix.Fallocate(fd, unix.FALLOC_FL_ZERO_RANGE, 1, 2))
	check(unix.Fallocate(fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 4, 1))
	check(unix.Renameat2(unix.AT_FDCWD, "a", unix.AT_FDCWD, "b", unix.RENAME_EXCHANGE))
	fmt.Printf("exchanged %q %q\n", must(os.ReadFile("a")), must(os.ReadFile("b")))

	must(unix.Pwritev2(fd, [][]byte{[]byte("6"), []byte("7")}, 0, unix.RWF_APPEND|unix.RWF_DSYNC))
	first, second := make([]byte, 1), make([]byte, 2)
	must(unix.Preadv2(fd, [][]byte{first, second}, 5, 0))
	fmt.Printf("vectors %s %s\n", first, second)

	must(unix.FcntlInt(file.Fd(), unix.F_SETFL, unix.O_DIRECT))
	n := must(unix.Pwrite(fd, make([]byte, 512), 0))
	_, err := unix.Pwrite(fd, []byte("abc"), 0)
	fmt.Println("direct", n, err)
}
