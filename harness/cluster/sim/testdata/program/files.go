package main

import (
	"fmt"
	"io"
	"os"
	"syscall"
	"time"
	"unsafe"
)

// mapped counts its starts in two pages of a mapping, and syncs only the first.
func mapped() {
	const page = 4096
	file := must(os.OpenFile("mapped", os.O_RDWR|os.O_CREATE, 0o600))
	if must(file.Stat()).Size() == 0 {
		check(file.Truncate(1 << 30))
		check(file.Sync())
	}
	memory := must(syscall.Mmap(int(file.Fd()), 0, 1<<30, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED))
	fmt.Println("found", memory[0], memory[100*page])
	memory[0]++
	if _, _, errno := syscall.Syscall(syscall.SYS_MSYNC, uintptr(unsafe.Pointer(&memory[0])), page, syscall.MS_SYNC); errno != 0 {
		panic(errno)
	}
	memory[100*page]++
	for _, b := range []byte{7, 8} {
		must(file.WriteAt([]byte{b}, 200*page))
		if memory[200*page] != b {
			panic("a write does not show in the mapping")
		}
	}
}

// durable appends a synced and an unsynced letter at each start.
func durable() {
	old, _ := os.ReadFile("log")
	fmt.Printf("found %q\n", old)
	file := must(os.OpenFile("log", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600))
	must(file.WriteString("s"))
	check(file.Sync())
	must(file.WriteString("u"))
}

// full reports when the result of writing a sector changes.
func full() {
	file, last := must(os.Create("log")), ""
	for ; ; time.Sleep(100 * time.Millisecond) {
		if _, err := file.Write(make([]byte, 512)); fmt.Sprint(err) != last {
			last = fmt.Sprint(err)
			fmt.Println("result", last)
		}
	}
}

// offsets prints a file's offset after each way of changing it.
func offsets() {
	file := must(os.Create("log"))
	show := func() { fmt.Print(must(file.Seek(0, io.SeekCurrent)), " ") }
	for range 3 {
		must(file.WriteString("ab"))
		show()
	}
	must(file.WriteAt([]byte("c"), 9))
	show()
	must(file.Seek(1, io.SeekStart))
	must(file.Read(make([]byte, 2)))
	show()
	twin := must(syscall.Dup(int(file.Fd())))
	for range 2 {
		must(syscall.Write(twin, []byte("d")))
		show()
	}
}
