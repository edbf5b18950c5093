package process

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy/fusedisk"
	"github.com/rashomon-io/rashomon/internal/base/claimed"
)

// mountScript mounts a FUSE file system over the working directory, and goes there. Only who
// is in the user namespace that has opened its device, 4, may mount it. The harness takes that
// over, and says so by a line. Nobody else may have it when the file system is used: who waits
// for an answer of a harness that is killed is set free when the last one closes the device.
const mountScript = `exec 4<>/dev/fuse && data=$(pwd) && mount -i -t fuse -o fd=4,` + fusedisk.MountOptions + ` rashomon "$data" && read -r taken && exec 4>&- && cd "$data" && `

// ownMounts gives a process a mount namespace of its own.
func ownMounts(process *syscall.SysProcAttr) {
	process.Unshareflags = syscall.CLONE_NEWNS
	if os.Geteuid() != 0 {
		process.Cloneflags = syscall.CLONE_NEWUSER
		process.UidMappings = []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}}
		process.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
	}
}

// lackOfDisks returns why nodes cannot have disks of their own, by giving one to a process.
var lackOfDisks = sync.OnceValue(func() error {
	data, err := claimed.Temp("", "rashomon-look-")
	if err != nil {
		return err
	}
	defer data.Remove()
	var said bytes.Buffer
	probe := exec.Command(shell, "-c", mountScript+"true")
	probe.Dir, probe.Stderr, probe.SysProcAttr = data.Path, &said, groupLeader()
	ownMounts(probe.SysProcAttr)
	stdin, err := probe.StdinPipe()
	if err != nil {
		return err
	}
	if err = probe.Start(); err == nil {
		err = newDisk(data.Path).serve(context.Background(), probe.Process.Pid, stdin)
		if err != nil {
			probe.Process.Kill()
		}
		probe.Wait()
	}
	if err != nil {
		return fmt.Errorf("cannot mount a file system for disk faults, which needs /dev/fuse and root or user namespaces "+
			"(on Ubuntu, set the sysctl kernel.apparmor_restrict_unprivileged_userns to 0; in a container, use --privileged): %w %s",
			err, strings.Join(strings.Fields(said.String()), " "))
	}
	return nil
})

// A disk is a node's data directory, as a file system.
type disk struct{ *fusedisk.Disk }

func newDisk(data string) *disk { return &disk{fusedisk.New(data)} }

// serve waits until the leader of a group has mounted the disk, and serves it from then on.
func (d *disk) serve(ctx context.Context, leader int, stdin io.Writer) error {
	process, err := unix.PidfdOpen(leader, 0)
	if err != nil {
		return os.NewSyscallError("pidfd_open", err)
	}
	defer unix.Close(process)
	again := time.NewTicker(time.Millisecond)
	defer again.Stop()
	for ; ctx.Err() == nil; <-again.C {
		device, err := unix.PidfdGetfd(process, 4, 0)
		if err == nil && mounted(device) {
			if err := d.Serve(device); err != nil {
				return err
			}
			_, err := io.WriteString(stdin, "taken\n")
			return err
		}
		if err == nil {
			unix.Close(device)
		}
		if !groupRuns(leader) {
			return errors.New("the process has exited")
		}
		if err != nil && err != unix.EBADF { // which it is until the script gets there
			return os.NewSyscallError("pidfd_getfd", err)
		}
	}
	return ctx.Err()
}

// mounted reports whether it is /dev/fuse, and has a file system. The dynamic loader of the
// shell uses the same number before.
func mounted(device int) bool {
	var stat unix.Stat_t
	if err := unix.Fstat(device, &stat); err != nil || stat.Rdev != unix.Mkdev(10, 229) {
		return false
	}
	poll := []unix.PollFd{{Fd: int32(device), Events: unix.POLLIN}}
	n, err := unix.Poll(poll, 0)
	return err == nil && n > 0 && poll[0].Revents&unix.POLLERR == 0
}
