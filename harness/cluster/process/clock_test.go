//go:build linux || darwin

package process

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/eventually"
)

var skewAtStart = currentSkew()

// currentSkew compares the vDSO's time with the kernel's, to the nearest hour.
func currentSkew() time.Duration {
	var right unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_REALTIME, &right); err != nil {
		panic(err)
	}
	return time.Since(time.Unix(right.Unix())).Round(time.Hour)
}

// skew answers a test node's "skew", "skew start" and "skew child".
func skew(words []string) string {
	switch strings.Join(words, " ") {
	case "start":
		return skewAtStart.String()
	case "child":
		child := exec.Command("sh", "-c", `"$0" test-skew; :`, os.Args[0])
		child.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		output, err := child.Output()
		if err != nil {
			return err.Error()
		}
		return strings.TrimSpace(string(output))
	}
	return currentSkew().String()
}

func needClocks(t *testing.T) {
	t.Helper()
	if err := lackOfClocks(); err != nil {
		t.Skip(err)
	}
}

func wantSkew(t *testing.T, c *loopback, name cluster.Node, question string, want time.Duration) {
	t.Helper()
	if got, err := request(c.Address(name), question, time.Minute); got != want.String() {
		t.Fatalf("%s answers %q with %q, %v; want %v", name, question, got, err, want)
	}
}

// underShell runs the test node as the child of a shell.
func underShell(place cluster.Place) cluster.Program {
	self, _ := os.Executable()
	return cluster.Program{Path: "sh", Args: append([]string{"-c", `"$0" "$@"; exit $?`, self}, testProgram(place).Args...)}
}

func traced(t *testing.T, c *loopback, name cluster.Node) bool {
	t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", c.nodes[name].life.Run().pid))
	must(t, err)
	return !strings.Contains(string(status), "TracerPid:\t0\n")
}

func TestClockFollowsOneNode(t *testing.T) {
	needClocks(t)
	for name, test := range map[string]struct {
		program func(cluster.Place) cluster.Program
		faults  []cluster.Fault
	}{
		"plain":          {testProgram, nil},
		"shell and disk": {underShell, []cluster.Fault{cluster.DiskFault}},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			c, _ := build(t, 2, test.program, test.faults...)
			start(t, c)
			must(t, c.SetClock(ctx, "n1", cluster.Clock{Offset: time.Hour}))
			wantSkew(t, c, "n1", "skew", time.Hour)
			wantSkew(t, c, "n1", "skew child", time.Hour)
			wantSkew(t, c, "n2", "skew", 0)
			if currentSkew() != 0 || traced(t, c, "n2") {
				t.Fatal("the fault reached the harness or another node")
			}

			for _, offset := range []time.Duration{0, -2 * time.Hour} {
				must(t, c.Pause(ctx, "n1"))
				must(t, c.SetClock(ctx, "n1", cluster.Clock{Offset: offset}))
				eventually.Holds(t, "n1 is paused", func() bool { return stopped(c.nodes["n1"].life.Run().pid) })
				must(t, c.Resume(ctx, "n1"))
				wantSkew(t, c, "n1", "skew", offset)
			}

			must(t, c.Pause(ctx, "n1"))
			must(t, c.Kill(ctx, "n1"))
			must(t, c.Start(ctx, "n1"))
			awaitServing(t, c, "n1")
			wantSkew(t, c, "n1", "skew start", -2*time.Hour)

			must(t, c.SetClock(ctx, "n1", cluster.Clock{}))
			wantSkew(t, c, "n1", "skew", 0)
			wantSkew(t, c, "n1", "skew child", 0)
			if traced(t, c, "n1") {
				t.Error("n1 is still traced after healing")
			}
		})
	}
}

func TestExitStatusUnderWrongClock(t *testing.T) {
	needClocks(t)
	exits := make(chan string, 2)
	c, err := World().Build(t.Context(), cluster.Spec{
		Nodes: cluster.Names(1), Program: testProgram, Logs: t.TempDir(),
		Exited: func(_ cluster.Node, status string) { exits <- status },
	})
	must(t, err)
	defer func() { must(t, c.Close()) }()
	l := c.(*loopback)
	must(t, c.SetClock(t.Context(), "n1", cluster.Clock{Offset: time.Hour}))
	for want, end := range map[string]func(){
		"exit status 3":      func() { _, _ = request(c.Address("n1"), "exit 3", time.Minute) },
		"signal: terminated": func() { must(t, l.nodes["n1"].life.Run().send(syscall.SIGTERM)) },
	} {
		start(t, l)
		end()
		if got := <-exits; got != want {
			t.Errorf("the node ended with %q, want %q", got, want)
		}
	}
}

// The tracer shares the harness with os/exec, and races with kills and with the node's own execs.
func TestClockLeavesOtherChildrenAlone(t *testing.T) {
	needClocks(t)
	c, _ := build(t, 1, func(cluster.Place) cluster.Program {
		return cluster.Program{Path: "sh", Args: []string{"-c", "while :; do sleep 0.001; done"}}
	})
	var work sync.WaitGroup
	defer work.Wait()
	for range 4 {
		work.Go(func() {
			for range 20 {
				var exit *exec.ExitError
				child := exec.Command("sh", "-c", "sleep 0.01; exit 7")
				child.SysProcAttr = groupLeader() // dies with the thread that starts it
				if err := child.Run(); !errors.As(err, &exit) || exit.ExitCode() != 7 {
					t.Errorf("another child ended with %v, want status 7", err)
				}
			}
		})
	}
	work.Go(func() {
		for i := range 60 {
			if err := c.SetClock(t.Context(), "n1", cluster.Clock{Offset: time.Duration(i%3) * time.Hour}); err != nil {
				t.Error(err)
			}
		}
	})
	for range 30 {
		must(t, c.Start(t.Context(), "n1"))
		must(t, c.Pause(t.Context(), "n1"))
		must(t, c.Resume(t.Context(), "n1"))
		must(t, c.Kill(t.Context(), "n1"))
	}
}

// write32Bit writes an i386 executable that sleeps forever.
func write32Bit(t *testing.T) string {
	t.Helper()
	const program = "\x7fELF\x01\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00" + // identification
		"\x02\x00\x03\x00\x01\x00\x00\x00\x54\x80\x04\x08\x34\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00" + // i386, entry point
		"\x34\x00\x20\x00\x01\x00\x00\x00\x00\x00\x00\x00" + // one segment
		"\x01\x00\x00\x00\x00\x00\x00\x00\x00\x80\x04\x08\x00\x80\x04\x08" + // loaded at 0x8048000
		"\x5d\x00\x00\x00\x5d\x00\x00\x00\x05\x00\x00\x00\x00\x10\x00\x00" +
		"\xb8\x1d\x00\x00\x00\xcd\x80\xeb\xf7" // for { pause() }
	path := filepath.Join(t.TempDir(), "i386")
	must(t, os.WriteFile(path, []byte(program), 0o700))
	probe := exec.Command(path)
	if err := probe.Start(); errors.Is(err, syscall.ENOEXEC) {
		t.Skip("this kernel runs no 32-bit programs")
	} else {
		must(t, err)
	}
	must(t, probe.Process.Kill())
	_ = probe.Wait() // reports the signal
	return path
}

func TestUnpatchableNodeIsReported(t *testing.T) {
	needClocks(t)
	path := write32Bit(t)
	c, _ := build(t, 1, func(cluster.Place) cluster.Program { return cluster.Program{Path: path} })
	launch := func() {
		must(t, c.Start(t.Context(), "n1"))
		eventually.Holds(t, "the program sleeps", func() bool {
			stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", c.nodes["n1"].life.Run().pid))
			return strings.Contains(string(stat), "(i386) S")
		})
	}
	ahead := cluster.Clock{Offset: time.Hour}
	launch()
	if err := c.SetClock(t.Context(), "n1", ahead); !errors.Is(err, errors.ErrUnsupported) || !strings.Contains(err.Error(), "32-bit") {
		t.Errorf("setting the clock of a running node: %v", err)
	}
	if traced(t, c, "n1") {
		t.Error("the node is still traced")
	}
	must(t, c.Kill(t.Context(), "n1"))
	must(t, c.SetClock(t.Context(), "n1", ahead))
	launch()
	if err := c.SetClock(t.Context(), "n1", cluster.Clock{}); !errors.Is(err, errors.ErrUnsupported) || !strings.Contains(err.Error(), "32-bit") {
		t.Errorf("healing a node that started during the fault: %v", err)
	}
}
