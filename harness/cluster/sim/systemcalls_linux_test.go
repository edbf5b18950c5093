package sim

import (
	"fmt"
	"os"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestMainIdentity(t *testing.T) {
	onNode(t, func() error {
		if err := os.WriteFile("file", nil, 0o600); err != nil {
			return err
		}
		var file unix.Stat_t
		if err := unix.Stat("file", &file); err != nil {
			return err
		}
		pid := os.Getpid()
		for trap, want := range map[uintptr]int{
			unix.SYS_GETUID: int(file.Uid), unix.SYS_GETEUID: int(file.Uid), unix.SYS_GETGID: int(file.Gid), unix.SYS_GETEGID: int(file.Gid),
			unix.SYS_GETTID: pid, unix.SYS_GETPGID: pid, unix.SYS_SETSID: pid, unix.SYS_GETPPID: 2,
		} {
			if got, _, errno := unix.Syscall(trap, 0, 0, 0); int(got) != want {
				t.Errorf("call %d returned %d, %v, want %d", trap, got, errno, want)
			}
		}
		var limit unix.Rlimit
		if _, _, errno := unix.Syscall(unix.SYS_GETRLIMIT, unix.RLIMIT_NOFILE, uintptr(unsafe.Pointer(&limit)), 0); limit.Cur != 1<<20 {
			t.Errorf("the limit of open files is %d, %v", limit.Cur, errno)
		}
		if _, err := unix.MemfdCreate("", 0); err != unix.ENOSYS {
			t.Errorf("memfd_create returned %v", err)
		}
		return unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0)
	})
}

func TestMainClockNanosleep(t *testing.T) {
	onNode(t, func() error {
		const pause = 100 * time.Millisecond
		before, err := unix.Times(new(unix.Tms))
		if err != nil {
			return err
		}
		var now unix.Timespec
		if err := unix.ClockGettime(unix.CLOCK_REALTIME, &now); err != nil {
			return err
		}
		relative, absolute := unix.NsecToTimespec(int64(pause)), unix.NsecToTimespec(now.Nano()+int64(3*pause))
		for i, sleep := range []struct {
			flags   int
			request *unix.Timespec
			ticks   uintptr
		}{{0, &relative, 10}, {unix.TIMER_ABSTIME, &absolute, 30}, {unix.TIMER_ABSTIME, &now, 30}} {
			err := unix.ClockNanosleep(unix.CLOCK_REALTIME, sleep.flags, sleep.request, nil)
			if after, _ := unix.Times(new(unix.Tms)); err != nil || after-before != sleep.ticks {
				t.Errorf("sleep %d ended after %d ticks with %v", i, after-before, err)
			}
		}
		if err := unix.ClockNanosleep(unix.CLOCK_REALTIME, 0, &unix.Timespec{Nsec: -1}, nil); err != unix.EINVAL {
			t.Errorf("an invalid sleep returned %v", err)
		}
		return nil
	})
}

// Nodes that keep many files open must not use up the descriptors of the harness.
func TestMainOpensManyFiles(t *testing.T) {
	var files []*os.File
	before := len(orPanic(os.ReadDir("/proc/self/fd")))
	simulateMain(t, 1, func(cluster.Place) error {
		for i := range 1000 {
			files = append(files, orPanic(os.Create(fmt.Sprint(i))))
			orPanic(fmt.Fprintf(files[i], "%04d", i))
		}
		for i, file := range files {
			if text := make([]byte, 4); orPanic(file.ReadAt(text, 0)) != 4 || string(text) != fmt.Sprintf("%04d", i) {
				return fmt.Errorf("file %d has %q", i, text)
			}
		}
		select {}
	}, func(t *testing.T, _ *mainCluster) {
		if added := len(orPanic(os.ReadDir("/proc/self/fd"))) - before; len(files) != 1000 || added > 150 {
			t.Errorf("%d files take %d real descriptors", len(files), added)
		}
	})
}
