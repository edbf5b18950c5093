package command

import (
	"errors"

	"golang.org/x/sys/unix"
)

// lacksSeccomp asks for a filter at address 0, which only a kernel that has filters tries to read.
func lacksSeccomp() bool {
	return !errors.Is(unix.Prctl(unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, 0, 0, 0), unix.EFAULT)
}
