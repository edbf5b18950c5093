package agent

import (
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/changed"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy/fusedisk"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A disk is the node's volume, as a file system that the target sees and nobody else. It is
// gone with the target's mount namespace.
type disk struct {
	data     string // the directory
	disk     *fusedisk.Disk
	files    *changed.Tracker
	listener net.Listener
	lack     error                    // why there is none
	bound    atomic.Pointer[[]string] // BindRequest.Dirs; nil before there is one
	seeded   atomic.Bool              // they have been copied to the volume
}

// newDisk also begins to answer onDisk, until close.
func newDisk(data string) *disk {
	d := &disk{data: data, disk: fusedisk.New(data), files: changed.NewTracker(data)}
	if _, err := os.Stat(data); err != nil {
		d.lack = errors.New("disk faults were not enabled when the cluster was built")
		return d
	}
	if d.lack = d.mount(os.Getpid(), true); d.lack != nil {
		return d
	}
	if d.listener, d.lack = net.Listen("unix", diskAddress); d.lack == nil {
		go d.answer()
	}
	return d
}

func (d *disk) close() error {
	if d.listener == nil {
		return nil
	}
	return d.listener.Close()
}

func (d *disk) harm(harm cluster.Harm) error {
	if d.lack != nil {
		return d.lack
	}
	if harm == cluster.Wiped {
		d.seeded.Store(false)
	}
	return d.disk.Harm(harm)
}

func (d *disk) bind(dirs []string) { d.bound.Store(&dirs) }

// usage returns nil if there is no disk.
func (d *disk) usage() *worlds.DiskUsage {
	if d.lack != nil {
		return nil
	}
	return &worlds.DiskUsage{DiskActivity: d.disk.Activity(), Changed: d.files.Scan(), Lost: d.disk.Lost()}
}

// answer mounts the disk for each target that starts.
func (d *disk) answer() {
	for {
		conn, err := d.listener.Accept()
		if err != nil {
			return // closed
		}
		answer := diskMounted
		if pid, err := peer(conn); err != nil {
			answer = err.Error()
		} else if err := d.mount(pid, false); err != nil {
			answer = err.Error()
		}
		conn.Write([]byte(answer)) // a target that is not there any more needs none
		conn.Close()
	}
}

// peer returns who is at the other end.
func peer(conn net.Conn) (pid int, err error) {
	raw, err := conn.(*net.UnixConn).SyscallConn()
	if err != nil {
		return 0, err
	}
	var credentials *unix.Ucred
	if failed := raw.Control(func(fd uintptr) {
		credentials, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	}); failed != nil || err != nil {
		return 0, errors.Join(failed, err)
	}
	return int(credentials.Pid), nil
}

// mount mounts the disk in the mount namespace of a process; for a try, in one that ends at
// once.
func (d *disk) mount(pid int, try bool) error {
	const path = "/dev/fuse"
	if err := unix.Mknod(path, unix.S_IFCHR|0o600, int(unix.Mkdev(10, 229))); err != nil && err != unix.EEXIST {
		return fmt.Errorf("create %s: %w; a rootless engine needs that device on its machine", path, err)
	}
	device, err := unix.Open(path, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open %s: %w; load the fuse kernel module on the host, and make the device accessible", path, err)
	}
	at, bound := d.data, d.bound.Load()
	if bound != nil {
		at = DiskRoot
	}
	err = inMounts(pid, try, func() error {
		if bound != nil && !d.seeded.Load() {
			if err := seed(DiskRoot, *bound); err != nil {
				return err
			}
			d.seeded.Store(true)
		}
		return unix.Mount("rashomon", at, "fuse", unix.MS_NOSUID|unix.MS_NODEV, fmt.Sprintf("fd=%d,%s", device, fusedisk.MountOptions))
	})
	if err != nil || try {
		unix.Close(device)
		return err
	}
	if err := d.disk.Serve(device); err != nil || bound == nil {
		return err
	}
	return inMounts(pid, false, func() error {
		for _, dir := range *bound {
			// A rollback may have removed the source, and a new container may lack the target.
			err := errors.Join(os.MkdirAll(DiskRoot+dir, 0o777), os.MkdirAll(dir, 0o777))
			if err == nil {
				err = unix.Mount(DiskRoot+dir, dir, "", unix.MS_BIND, "")
			}
			if err != nil {
				return fmt.Errorf("data directory %s: %w", dir, err)
			}
		}
		return nil
	})
}

// inMounts calls a function in the mount namespace of a process, or in a copy that is gone
// afterwards.
func inMounts(pid int, copied bool, do func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // and never unlock: the thread ends with the goroutine
		done <- func() error {
			own, err := os.Open("/proc/thread-self/ns/mnt")
			if err != nil {
				return err
			}
			defer own.Close()
			theirs, err := os.Open(fmt.Sprintf("/proc/%d/ns/mnt", pid))
			if err != nil {
				return err
			}
			defer theirs.Close()
			if err := unix.Unshare(unix.CLONE_FS); err != nil {
				return os.NewSyscallError("unshare", err)
			}
			defer unix.Setns(int(own.Fd()), unix.CLONE_NEWNS) // as the main thread does not end
			if err := unix.Setns(int(theirs.Fd()), unix.CLONE_NEWNS); err != nil {
				return os.NewSyscallError("setns", err)
			}
			if copied {
				if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
					return os.NewSyscallError("unshare", err)
				}
			}
			return os.NewSyscallError("mount", do())
		}()
	}()
	return <-done
}
