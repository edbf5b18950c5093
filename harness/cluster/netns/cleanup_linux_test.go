package netns

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// runHarness starts a cluster with a paused node and a running one, and waits to be killed.
func runHarness(logs string) error {
	ctx := context.Background()
	c, err := World().Build(ctx, testSpec(logs, 2, worlds.Faults...))
	if err != nil {
		return err
	}
	if err := errors.Join(c.Start(ctx, "n1"), c.Start(ctx, "n2")); err != nil {
		return err
	}
	for _, node := range c.Nodes() {
		for !serves(c, node) {
		}
	}
	if err := c.Pause(ctx, "n1"); err != nil {
		return err
	}
	fmt.Println("ready")
	_, err = io.Copy(io.Discard, os.Stdin)
	return errors.Join(err, c.Close())
}

func serves(c cluster.Cluster, node cluster.Node) bool {
	_, err := exchange(fixture{Cluster: c}.dial, "tcp", c.Address(node), "sh echo data >file", longWait)
	return err == nil || c.State(node) != cluster.Running
}

// processesWith counts the processes whose environment has the variable.
func processesWith(variable string) (count int) {
	paths, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, path := range paths {
		if environment, _ := os.ReadFile(path); bytes.Contains(environment, []byte(variable+"\x00")) {
			count++
		}
	}
	return count
}

func TestKilledHarnessLeavesNothing(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	build(t, testSpec(t.TempDir(), 1)) // skips where the world is forbidden
	temp := t.TempDir()
	variable := "TMPDIR=" + temp
	harness := exec.Command(self, "test-harness", t.TempDir())
	harness.Env, harness.Stderr = append(os.Environ(), variable), os.Stderr
	harness.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	_, err := harness.StdinPipe()
	check(t, err)
	output, err := harness.StdoutPipe()
	check(t, err)
	check(t, harness.Start())
	_, err = bufio.NewReader(output).ReadString('\n')
	processes := processesWith(variable)
	files, _ := filepath.Glob(filepath.Join(temp, "*", "n*", "file"))
	mounts, _ := os.ReadFile("/proc/self/mountinfo")
	check(t, errors.Join(err, syscall.Kill(-harness.Process.Pid, syscall.SIGKILL)))
	_ = harness.Wait() // it was killed

	if processes < 8 || len(files) != 2 || bytes.Contains(mounts, []byte(temp)) {
		t.Errorf("the running cluster had %d processes and the files %q, and the machine's mounts were:\n%s", processes, files, mounts)
	}
	await(t, "all processes to exit", func() bool { return processesWith(variable) == 0 })
	if left, err := os.ReadDir(temp); len(left) > 0 || err != nil {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// The limit is lowered only inside a user namespace of the test's own.
func TestForbiddenNamespaces(t *testing.T) {
	build(t, testSpec(t.TempDir(), 1))
	for _, limit := range []string{"max_user_namespaces", "max_net_namespaces"} {
		cmd := exec.Command(self, "test-forbidden", limit)
		cmd.SysProcAttr = &syscall.SysProcAttr{
			Cloneflags:  syscall.CLONE_NEWUSER,
			UidMappings: []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}},
			GidMappings: []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}},
		}
		output, err := cmd.CombinedOutput()
		if want := "user." + limit + " is 0; raise it, or use --world docker"; err != nil || !strings.Contains(string(output), want) {
			t.Errorf("got %q, %v; want %q", output, err, want)
		}
	}
}

func TestCauseOfRefusal(t *testing.T) {
	for _, test := range []struct {
		err                 error
		path, content, want string
	}{
		{syscall.EPERM, "/proc/sys/kernel/unprivileged_userns_clone", "0", "unprivileged_userns_clone"},
		{syscall.EACCES, "/proc/sys/kernel/apparmor_restrict_unprivileged_userns", "1", "AppArmor"},
		{syscall.EPERM, "/proc/self/status", "Name:\tx\nSeccomp:\t2", "seccomp"},
		{syscall.EPERM, "", "", "security policy"},
		{syscall.EOPNOTSUPP, "", "", "veth"},
		{syscall.ENOENT, "", "", ""},
	} {
		read := func(path string) string { return map[string]string{test.path: test.content}[path] }
		if got := causeOf(test.err, read); !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%v with %s: got %q, want %q", test.err, test.path, got, test.want)
		}
	}
}
