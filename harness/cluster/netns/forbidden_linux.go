package netns

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
)

// errUnavailable is wrapped by errors that every cluster on this machine would get.
var errUnavailable = errors.New("the netns world is not available here")

// explain adds the likely cause and the alternative to an error from creating or configuring namespaces.
func explain(err error) error {
	cause := causeOf(err, func(path string) string {
		text, _ := os.ReadFile(path) // a missing setting restricts nothing
		return strings.TrimSpace(string(text))
	})
	if cause == "" {
		return err
	}
	return fmt.Errorf("%w: %s, or use --world docker (%w)", errUnavailable, cause, err)
}

// causeOf returns why the kernel refused and what would help, or "" if err is not a refusal.
func causeOf(err error, read func(path string) string) string {
	switch {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EUSERS):
		for _, kind := range []string{"user", "net", "pid", "mnt", "uts", "ipc"} {
			if name := "max_" + kind + "_namespaces"; read("/proc/sys/user/"+name) == "0" {
				return "the sysctl user." + name + " is 0; raise it"
			}
		}
		return "a limit on namespaces was reached; raise the sysctls user.max_user_namespaces and user.max_net_namespaces"
	case errors.Is(err, syscall.EOPNOTSUPP):
		return "the kernel lacks bridges or veth devices; load the modules bridge and veth"
	case errors.Is(err, syscall.EINVAL), errors.Is(err, syscall.ENOSYS):
		return "the kernel does not support user and network namespaces; use one that does"
	case !errors.Is(err, os.ErrPermission) && !errors.Is(err, syscall.EROFS):
		return ""
	case read("/proc/sys/kernel/unprivileged_userns_clone") == "0":
		return "the sysctl kernel.unprivileged_userns_clone is 0; set it to 1"
	case strings.Contains(read("/proc/self/status"), "Seccomp:\t2"):
		return "a seccomp filter, such as a container's, forbids user namespaces; run the container with --privileged"
	case read("/proc/sys/kernel/apparmor_restrict_unprivileged_userns") == "1":
		return "AppArmor restricts user namespaces; set the sysctl kernel.apparmor_restrict_unprivileged_userns to 0"
	}
	return "a security policy, container or chroot forbids user namespaces or mounting /proc in them; run outside it, or on Ubuntu set the sysctl kernel.apparmor_restrict_unprivileged_userns to 0"
}
