package main

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"runtime"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

func call(trap uintptr, a uintptr, b unsafe.Pointer) uintptr {
	result, _, errno := syscall.Syscall(trap, a, uintptr(b), 0)
	if errno != 0 {
		panic(fmt.Sprint("call ", trap, ": ", errno))
	}
	return result
}

// machine asks what libraries for metrics and gossip ask.
func machine() {
	var name [16]byte
	call(syscall.SYS_PRCTL, syscall.PR_GET_NAME, unsafe.Pointer(&name))
	fmt.Printf("name %s\n", bytes.TrimRight(name[:], "\x00"))
	call(syscall.SYS_PRCTL, syscall.PR_SET_NAME, unsafe.Pointer(must(syscall.BytePtrFromString("other"))))
	fmt.Println("stat", strings.Fields(string(must(os.ReadFile(fmt.Sprint("/proc/", os.Getpid(), "/stat")))))[:3])
	fmt.Printf("%.19s\n", must(os.ReadFile("/proc/meminfo")))

	pages, resident := must(syscall.Mmap(-1, 0, 2*os.Getpagesize(), syscall.PROT_READ, syscall.MAP_ANON|syscall.MAP_PRIVATE)), [3]byte{}
	_, _, errno := syscall.Syscall(syscall.SYS_MINCORE, uintptr(unsafe.Pointer(&pages[0])), uintptr(len(pages)), uintptr(unsafe.Pointer(&resident)))
	fmt.Println("resident", resident, int(errno))

	var cpus [16]uint64
	size, _, _ := syscall.Syscall(syscall.SYS_SCHED_GETAFFINITY, 0, unsafe.Sizeof(cpus), uintptr(unsafe.Pointer(&cpus)))
	fmt.Println("cpus", size, cpus[0], "clock state", must(syscall.Adjtimex(&syscall.Timex{})))

	device := must(net.InterfaceByName("eth0"))
	fmt.Println(device.Flags, device.MTU, device.HardwareAddr, must(device.Addrs()))
	batches()
}

// batches sends a datagram to itself with sendmmsg and recvmmsg.
func batches() {
	const recvmmsg = syscall.SYS_RECVMMSG
	sendmmsg := map[string]uintptr{"amd64": 307, "arm64": 269}[runtime.GOARCH]
	pair := must(syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_DGRAM, 0))
	for i, buffer := range [][]byte{[]byte("ping"), make([]byte, 9)} {
		messages := [2]struct {
			syscall.Msghdr
			length uint32
		}{{Msghdr: syscall.Msghdr{Iov: &syscall.Iovec{Base: &buffer[0], Len: uint64(len(buffer))}, Iovlen: 1}}}
		count, _, _ := syscall.Syscall6([]uintptr{sendmmsg, recvmmsg}[i], uintptr(pair[i]), uintptr(unsafe.Pointer(&messages)), uintptr(1+i), 0, 0, 0)
		fmt.Printf("batch %d %s\n", count, buffer[:messages[0].length])
	}
}

// watch waits for a change of a file, as package fsnotify does.
func watch() {
	fd := must(syscall.InotifyInit1(syscall.IN_CLOEXEC | syscall.IN_NONBLOCK))
	must(syscall.InotifyAddWatch(fd, ".", syscall.IN_MODIFY))
	time.AfterFunc(time.Second, func() { check(os.WriteFile("config", []byte("new"), 0o600)) })
	began, event := time.Now(), make([]byte, 4096)
	length := must(os.NewFile(uintptr(fd), "").Read(event))
	fmt.Printf("changed %s after %v\n", bytes.TrimRight(event[syscall.SizeofInotifyEvent:length], "\x00"), time.Since(began).Round(time.Second))
}

func secrets() { fmt.Println(rand.Text(), rand.Text()) }

func addresses() { fmt.Printf("a global is at %p\n", &starts) }

var hoarded [][]byte

func hoard() {
	for i := 1; ; i++ {
		hoarded = append(hoarded, bytes.Repeat([]byte{1}, 4<<20))
		fmt.Println("chunk", i)
		time.Sleep(time.Millisecond)
	}
}

// hoardMapped takes up to 2 GiB that the Go heap does not know of, and touches all of it.
func hoardMapped() {
	for range 512 {
		chunk := must(syscall.Mmap(-1, 0, 4<<20, syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE))
		copy(chunk, bytes.Repeat([]byte{1}, len(chunk)))
	}
}

// ballast reserves memory that it never touches.
func ballast() { hoarded = append(hoarded, make([]byte, 1<<30)) }

// fill reserves much space, fills the disk, and frees it again.
func fill() {
	check(must(os.Create("reserved")).Truncate(1 << 35))
	file, written := must(os.Create("huge")), 0
	var err error
	for block := make([]byte, 1<<16); err == nil; time.Sleep(time.Microsecond) {
		var n int
		n, err = file.Write(block)
		written += n
	}
	fmt.Println("wrote", written>>20, err)
	check(file.Close())
	check(os.Remove("huge"))
	check(must(os.Open(".")).Sync())
	check(os.WriteFile("small", make([]byte, 4<<20), 0o600))
}

// picky exits without a word if it cannot read a file that only real machines have.
func picky() {
	if _, err := os.ReadFile("/sys/class/dmi/id/product_uuid"); err != nil {
		os.Exit(1)
	}
}
