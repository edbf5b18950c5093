package lockstep

import (
	"fmt"
	"iter"
	"os"
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"
)

// UseOneCore confines the harness, and the programs that it starts, to one core until release is called.
// They never run at the same time, and waking a process on another core takes several times as long.
//
// Parallel trials take different cores, by locking the cores' directories in /sys. If none is free,
// UseOneCore does nothing. Each container has its own /sys, so the search begins at the core that the
// kernel has chosen for the caller, which is likely to be idle.
func UseOneCore() (release func()) {
	var allowed, one unix.CPUSet
	var current uint32
	if unix.SchedGetaffinity(0, &allowed) != nil {
		return func() {}
	}
	_, _, _ = unix.RawSyscall(unix.SYS_GETCPU, uintptr(unsafe.Pointer(&current)), 0, 0) // otherwise it begins at 0
	for cpu := range coresFrom(&allowed, int(current)) {
		lock, err := unix.Open(fmt.Sprint("/sys/devices/system/cpu/cpu", cpu), unix.O_RDONLY|unix.O_CLOEXEC, 0)
		if err != nil {
			continue
		}
		if unix.Flock(lock, unix.LOCK_EX|unix.LOCK_NB) == nil {
			one.Set(cpu)
			setAffinity(&one)
			return func() {
				setAffinity(&allowed)
				closeAll([]int{lock})
			}
		}
		closeAll([]int{lock})
	}
	return func() {}
}

// coresFrom yields each core of a set, from first on, and then those before it.
func coresFrom(set *unix.CPUSet, first int) iter.Seq[int] {
	const size = 8 * int(unsafe.Sizeof(*set))
	return func(yield func(int) bool) {
		for i := range size {
			if cpu := (first + i) % size; set.IsSet(cpu) && !yield(cpu) {
				return
			}
		}
	}
}

// setAffinity applies to all threads of this process. A failure costs only speed.
func setAffinity(cpus *unix.CPUSet) {
	threads, _ := os.ReadDir("/proc/self/task")
	for _, thread := range threads {
		if id, err := strconv.Atoi(thread.Name()); err == nil {
			_ = unix.SchedSetaffinity(id, cpus)
		}
	}
}
