package syscalls

import (
	"fmt"
	"strings"

	"golang.org/x/sys/unix"
)

// Unsupported returns the Escape for a system call that is not simulated.
func Unsupported(trap uintptr) Escape { return Escape("made the system call " + Name(trap)) }

// Name returns the name of a system call, or else its number.
func Name(trap uintptr) string {
	for first, text := range names {
		if run := strings.Fields(text); trap >= first && trap-first < uintptr(len(run)) {
			return run[trap-first]
		}
	}
	return fmt.Sprint("number ", trap)
}

// Absent are the calls that fail with ENOSYS, whatever their arguments. Old kernels lack them or container runtimes forbid
// them, so callers have a fallback.
var Absent = [...]uintptr{
	unix.SYS_STATX, unix.SYS_OPENAT2, unix.SYS_PIDFD_OPEN, unix.SYS_CLOSE_RANGE, unix.SYS_MEMFD_CREATE, unix.SYS_NAME_TO_HANDLE_AT,
	unix.SYS_IO_URING_SETUP, unix.SYS_IO_SETUP, unix.SYS_FANOTIFY_INIT, unix.SYS_QUOTACTL, unix.SYS_USERFAULTFD,
	unix.SYS_MEMBARRIER, unix.SYS_RSEQ, unix.SYS_GET_MEMPOLICY, unix.SYS_SET_MEMPOLICY, unix.SYS_MBIND, unix.SYS_SCHED_GETATTR,
	unix.SYS_PERF_EVENT_OPEN, unix.SYS_BPF, unix.SYS_KEYCTL, unix.SYS_SECCOMP, unix.SYS_LANDLOCK_CREATE_RULESET,
}

// sharedNames are the calls from 424 on, whose numbers are the same on all architectures.
const sharedNames = `pidfd_send_signal io_uring_setup io_uring_enter io_uring_register open_tree move_mount fsopen fsconfig fsmount
	fspick pidfd_open clone3 close_range openat2 pidfd_getfd faccessat2 process_madvise epoll_pwait2 mount_setattr
	quotactl_fd landlock_create_ruleset landlock_add_rule landlock_restrict_self memfd_secret process_mrelease
	futex_waitv set_mempolicy_home_node cachestat fchmodat2 map_shadow_stack futex_wake futex_wait futex_requeue
	statmount listmount lsm_get_self_attr lsm_set_self_attr lsm_list_modules mseal setxattrat getxattrat listxattrat
	removexattrat open_tree_attr file_getattr file_setattr listns rseq_slice_yield`
