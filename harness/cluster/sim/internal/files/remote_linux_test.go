package files

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

const remoteAddress = 0x6000_0000_0000

func TestRemoteMappingKeepsTheRealFileOpen(t *testing.T) {
	p := newProcess(t, 1)
	p.table.SetRemote()
	fd := p.append("db", "contents")
	path := fmt.Sprint("/proc/self/fd/", p.must(unix.SYS_MMAP, remoteAddress, 8, unix.PROT_READ, unix.MAP_SHARED, fd, 0))
	p.must(unix.SYS_FSYNC, fd)
	p.must(unix.SYS_CLOSE, fd)
	if got, err := os.ReadFile(path); string(got) != "contents" || isMapped(remoteAddress) {
		t.Errorf("got %q, %v; mapped in the harness: %t", got, err, isMapped(remoteAddress))
	}
	p.must(unix.SYS_MPROTECT, 0x1000, 1, unix.PROT_WRITE)
	p.must(unix.SYS_MUNMAP, remoteAddress, 8)
	if _, err := os.Stat(path); err == nil {
		t.Error("the real file is still open after munmap")
	}
}

func TestRoom(t *testing.T) {
	p := newProcess(t, 1)
	plain, mapped, far := p.append("plain", "x"), p.append("mapped", "x"), p.append("far", "x")
	p.must(unix.SYS_MMAP, 0, 1, unix.PROT_READ, unix.MAP_SHARED, mapped, 0)
	p.must(unix.SYS_LSEEK, far, roomOffset, unix.SEEK_SET)
	for fd, want := range map[int]int{
		0: 0, 1: roomSize, 2: roomSize, 3: 0, plain: roomSize, mapped: 0, far: 0,
		p.open("/dev/null", unix.O_WRONLY): roomSize, p.open("plain", unix.O_RDONLY): 0, p.open("plain", unix.O_WRONLY|unix.O_SYNC): 0,
	} {
		if got := p.table.Room(fd); got != want {
			t.Errorf("Room(%d) = %d, want %d", fd, got, want)
		}
	}
	for _, fault := range []cluster.Harm{cluster.Full, cluster.WriteErrors} {
		p.check(p.disk.Harm(fault))
		if room, failed := p.table.Room(plain), p.disk.faults.Activity().Failed; room != 0 || failed != 0 {
			t.Errorf("%s: got room for %d bytes and %d failures", fault, room, failed)
		}
	}
}

func TestStdinAndChdir(t *testing.T) {
	p := newProcess(t, 1)
	p.table.SetStdin(strings.NewReader("input"))
	if got := p.readFile(cwd, "/dev/stdin"); got != "input" {
		t.Errorf("read %q", got)
	}
	p.check(p.table.Chdir(tempPath))
	p.append("file", "text")
	if got := p.readFile(cwd, tempPath+"/file"); got != "text" {
		t.Errorf("read %q", got)
	}
	if err := p.table.Chdir("file"); err != unix.ENOTDIR {
		t.Errorf("Chdir to a file returned %v", err)
	}
}

func TestRoomHoldsUntilItIsAskedAgain(t *testing.T) {
	p := newProcess(t, 1)
	fd := p.append("file", "")
	p.table.Room(fd)
	p.must(unix.SYS_FCNTL, fd, unix.F_SETFL, unix.O_DIRECT)
	p.must(unix.SYS_WRITE, fd, []byte("deferred"))
	if room := p.table.Room(fd); room != 0 {
		t.Errorf("got room for %d bytes with O_DIRECT", room)
	}
	p.fails(unix.EINVAL, unix.SYS_WRITE, fd, []byte("later"))
}

func TestRemoteProcessJoinsTheBuffersOfPwritev2(t *testing.T) {
	p := newProcess(t, 1)
	p.table.SetRemote()
	fd, read := p.append("file", "old "), make([]byte, 7)
	p.must(unix.SYS_PWRITEV2, fd, []byte("new"), 0, 0, unix.RWF_DSYNC)
	p.must(unix.SYS_PREADV2, fd, read, 0, 0, 0)
	if string(read) != "old new" {
		t.Errorf("read %q", read)
	}
}
