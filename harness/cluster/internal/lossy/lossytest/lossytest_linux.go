// Package lossytest runs functions of a test binary in child processes that have a fusedisk.Disk
// mounted.
package lossytest

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy/fusedisk"
)

const (
	programVariable = "LOSSYTEST_PROGRAM"
	socket          = 3 // in the child, which sends the FUSE device through it
)

// A Program runs in a child process whose working directory is the mounted disk.
type Program func(args []string) error

// Main implements TestMain. In a child process it runs one of the programs instead of the tests.
func Main(m *testing.M, programs map[string]Program) {
	name := os.Getenv(programVariable)
	if name == "" {
		os.Exit(m.Run())
	}
	if err := mount(); err != nil {
		fmt.Fprintln(os.Stderr, "mount:", err)
		os.Exit(1)
	}
	if err := programs[name](os.Args[1:]); err != nil {
		fmt.Println("error:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

func mount() error {
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	device, err := unix.Open("/dev/fuse", unix.O_RDWR, 0)
	if err != nil {
		return err
	}
	if err := unix.Mount("lossytest", dir, "fuse", 0, fmt.Sprintf("fd=%d,%s", device, fusedisk.MountOptions)); err != nil {
		return err
	}
	if err := unix.Sendmsg(socket, []byte{0}, unix.UnixRights(device), nil, 0); err != nil {
		return err
	}
	unix.Close(device)
	return os.Chdir(dir)
}

// A Child is a running Program.
type Child struct {
	// Output scans the lines of its standard output.
	Output *bufio.Scanner
	cmd    *exec.Cmd
}

// Start runs the named program in a mount namespace of its own, with disk mounted over dir, which
// is the directory of disk. It skips the test if this machine cannot mount FUSE file systems.
func Start(t testing.TB, disk *fusedisk.Disk, dir, program string, args ...string) *Child {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	self, err := os.Executable()
	check(err)
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	check(err)
	defer unix.Close(pair[0])
	theirs := os.NewFile(uintptr(pair[1]), "socket")

	cmd := exec.Command(self, args...)
	cmd.Dir, cmd.Stderr, cmd.ExtraFiles = dir, os.Stderr, []*os.File{theirs}
	cmd.Env = append(os.Environ(), programVariable+"="+program)
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	if os.Geteuid() != 0 {
		cmd.SysProcAttr.Cloneflags = syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
	}
	output, err := cmd.StdoutPipe()
	check(err)
	err = cmd.Start()
	theirs.Close()
	if err != nil {
		t.Skipf("cannot create a mount namespace: %v", err)
	}
	child := &Child{Output: bufio.NewScanner(output), cmd: cmd}
	t.Cleanup(func() {
		child.Kill()
		cmd.Wait()
	})

	control := make([]byte, unix.CmsgSpace(4))
	length := 0
	for err = unix.EINTR; err == unix.EINTR; {
		_, length, _, _, err = unix.Recvmsg(pair[0], make([]byte, 1), control, unix.MSG_CMSG_CLOEXEC)
	}
	check(err)
	if length == 0 {
		t.Skip("cannot mount a FUSE file system")
	}
	messages, err := unix.ParseSocketControlMessage(control[:length])
	check(err)
	devices, err := unix.ParseUnixRights(&messages[0])
	check(err)
	check(disk.Serve(devices[0]))
	return child
}

// Kill kills the child. What it has printed can still be read.
func (c *Child) Kill() { c.cmd.Process.Kill() }

// Wait waits for the child to end, and returns the lines that were not read from Output.
func (c *Child) Wait() (lines []string, err error) {
	for c.Output.Scan() {
		lines = append(lines, c.Output.Text())
	}
	return lines, c.cmd.Wait()
}
