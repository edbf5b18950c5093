package files

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

func TestDescriptors(t *testing.T) {
	p := newProcess(t, 1)
	first, second := p.open("file", unix.O_RDWR|unix.O_CREAT), p.open("/dev/null", 0)
	duplicate := p.must(unix.SYS_DUP, first)
	p.must(unix.SYS_WRITE, first, []byte("one "))
	p.must(unix.SYS_CLOSE, first)
	p.fails(unix.EBADF, unix.SYS_CLOSE, first)
	p.fails(unix.EBADF, unix.SYS_READ, syscalls.FirstFile+100, make([]byte, 1))
	p.fails(unix.EBADF, unix.SYS_FSYNC, -1)
	got := []int{first, second, duplicate, p.open(".", 0), p.must(unix.SYS_FCNTL, 1, unix.F_DUPFD_CLOEXEC, syscalls.FirstFile+9)}
	for i := range got {
		got[i] -= syscalls.FirstFile
	}
	if want := []int{0, 1, 2, 0, 9}; !slices.Equal(got, want) {
		t.Errorf("got descriptors %v after FirstFile, want %v", got, want)
	}

	p.fails(unix.EINVAL, unix.SYS_FSYNC, 2)
	p.fails(unix.ESPIPE, unix.SYS_LSEEK, 2, 0, 0)
	p.fails(unix.ENOTTY, unix.SYS_IOCTL, 1, unix.TCGETS, 0)
	p.must(unix.SYS_DUP3, duplicate, 2, 0)
	p.must(unix.SYS_WRITE, 2, []byte("two"))
	p.must(unix.SYS_CLOSE, 1)
	p.fails(unix.EBADF, unix.SYS_WRITE, 1, []byte("closed"))
	p.must(unix.SYS_FCNTL, 0, unix.F_SETFL, unix.O_NONBLOCK)
	p.fails(unix.EAGAIN, unix.SYS_READ, 0, make([]byte, 1))
	p.restart()
	p.must(unix.SYS_WRITE, 2, []byte("logged"))
	p.wantTree(map[string]string{"file": "one two"})
	if p.stdout.String() != "" || p.stderr.String() != "logged" {
		t.Errorf("logged %q and %q", &p.stdout, &p.stderr)
	}
}

func TestVectors(t *testing.T) {
	p := newProcess(t, 1)
	vectors := func(a, b []byte) []unix.Iovec {
		return []unix.Iovec{{Base: &a[0], Len: uint64(len(a))}, {Base: &b[0], Len: uint64(len(b))}}
	}
	fd, a, b := p.open("file", unix.O_RDWR|unix.O_CREAT), make([]byte, 2), make([]byte, 5)
	p.must(unix.SYS_WRITEV, fd, vectors([]byte("abc"), []byte("de")))
	p.must(unix.SYS_PWRITEV, fd, vectors([]byte("E"), []byte("F")), 4)
	if n := p.must(unix.SYS_PREADV, fd, vectors(a, b), 1); string(a)+string(b[:n-2]) != "bcdEF" {
		t.Errorf("preadv returned %d, %q, %q", n, a, b)
	}
	if n := p.must(unix.SYS_READV, fd, vectors(a, b)); n != 1 || a[0] != 'F' {
		t.Errorf("readv returned %d, %q", n, a)
	}
}

func TestWorkingDirectoryAndUmaskBelongToTheProcess(t *testing.T) {
	p := newProcess(t, 1)
	check := func(wantDir, name string, wantMode uint32) {
		t.Helper()
		buffer := make([]byte, 100)
		dir := string(buffer[:p.must(unix.SYS_GETCWD, buffer)-1])
		p.append(name, "")
		if mode := p.stat(cwd, wantDir+"/"+name).Mode &^ unix.S_IFMT; dir != wantDir || mode != wantMode {
			t.Errorf("got %s and mode %o, want %s and %o", dir, mode, wantDir, wantMode)
		}
	}
	p.must(unix.SYS_MKDIRAT, cwd, "old", 0o700)
	p.must(unix.SYS_CHDIR, "old")
	p.must(unix.SYS_RENAMEAT, cwd, "../old", cwd, "../new")
	p.must(unix.SYS_UMASK, 0o077)
	check(dataPath+"/new", "a", 0o600)
	p.restart()
	check(dataPath, "b", 0o644)
}

func TestAttributesAreDeterministic(t *testing.T) {
	run := func() (stats []unix.Stat_t) {
		synctest.Test(t, func(t *testing.T) {
			p, start := newProcess(t, 1), time.Now()
			for _, name := range []string{"m", "z", "a", "k"} {
				time.Sleep(time.Second)
				p.append(name, name)
			}
			p.must(unix.SYS_UTIMENSAT, cwd, "k", &[2]unix.Timespec{{Nsec: unix.UTIME_OMIT}, {Sec: 7}}, 0)
			p.must(unix.SYS_FCHOWNAT, cwd, "k", 5, -1, 0)
			p.restart(cluster.Saved, cluster.RolledBack)
			names := p.list(cwd, ".")
			if !slices.Equal(names, []string{"a", "k", "m", "z"}) {
				t.Fatalf("got the names %v", names)
			}
			for _, name := range append(names, ".", "/", hostDir(p)+"/file") {
				stats = append(stats, p.stat(cwd, name))
			}
			if a, k := stats[0], stats[1]; a.Mtim.Sec != start.Unix()+3 || k.Mtim.Sec != 7 || k.Uid != 5 || a.Ino == k.Ino {
				t.Errorf("got %+v and %+v", a, k)
			}
		})
		return stats
	}
	if first, second := run(), run(); !slices.Equal(first, second) {
		t.Errorf("two runs got\n%+v\n%+v", first, second)
	}
}

func TestLocksWaitAndAreReleased(t *testing.T) {
	for name, lock := range map[string]func(p *process, fd int, wait bool) error{
		"flock": func(p *process, fd int, wait bool) error {
			_, err := p.call(unix.SYS_FLOCK, fd, map[bool]int{true: unix.LOCK_EX, false: unix.LOCK_EX | unix.LOCK_NB}[wait])
			return err
		},
		"fcntl": func(p *process, fd int, wait bool) error {
			_, err := p.call(unix.SYS_FCNTL, fd, map[bool]int{true: unix.F_OFD_SETLKW, false: unix.F_OFD_SETLK}[wait], &unix.Flock_t{Type: unix.F_WRLCK})
			return err
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			const held = 10*lockInterval + lockInterval/2
			p, start := newProcess(t, 1), time.Now()
			first, second := p.append("lock", ""), p.append("lock", "")
			p.check(lock(p, first, false))
			if err := lock(p, second, false); err != unix.EAGAIN {
				t.Errorf("%s: a second lock returned %v, want EAGAIN", name, err)
			}
			time.AfterFunc(held, func() { p.must(unix.SYS_CLOSE, first) })
			p.check(lock(p, second, true))
			if waited := time.Since(start); waited < held || waited > held+lockInterval {
				t.Errorf("%s: waited %v for a lock that was held for %v", name, waited, held)
			}
			p.restart()
			p.check(lock(p, p.append("lock", ""), false))
		})
	}
}

func TestGetLock(t *testing.T) {
	p := newProcess(t, 1)
	held := unix.Flock_t{Type: unix.F_RDLCK, Start: 10, Len: 5}
	p.must(unix.SYS_FCNTL, p.append("lock", ""), unix.F_SETLK, &held)
	for command, want := range map[int]int16{unix.F_GETLK: unix.F_UNLCK, unix.F_OFD_GETLK: unix.F_RDLCK} {
		got := unix.Flock_t{Type: unix.F_WRLCK}
		p.must(unix.SYS_FCNTL, p.append("lock", ""), command, &got)
		if got.Type != want || want == unix.F_RDLCK && (got.Start != held.Start || got.Len != held.Len) {
			t.Errorf("command %d returned %+v", command, got)
		}
	}
}
