package docker

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"

	"github.com/rashomon-io/rashomon/internal/base/proc"
)

// startOf returns when a process started, in clock ticks since boot, and
// whether there is such a process. A zombie has ended.
func startOf(pid int) (start string, running bool) {
	stat := proc.StatOf(pid)
	if stat.Name == "" { // It has ended, or may be hidden from this user.
		_, err := os.Stat(fmt.Sprint("/proc/", pid))
		return "unknown", !errors.Is(err, fs.ErrNotExist)
	}
	return strconv.Itoa(stat.Started), !stat.IsDead()
}

func pidNamespace() string {
	namespace, _ := os.Readlink("/proc/self/ns/pid")
	return namespace
}
