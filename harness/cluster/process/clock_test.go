//go:build linux || darwin

package process

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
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
	testtier.RealTime(t, "injects faults into processes")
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
	testtier.RealTime(t, "injects faults into processes")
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

// A 32-bit program, which not every kernel runs, also has an unexpected vDSO.
func TestUnpatchableNodeIsRefused(t *testing.T) {
	needClocks(t)
	c, _ := build(t, 1, testProgram)
	start(t, c)
	proc := fmt.Sprintf("/proc/%d/", c.nodes["n1"].life.Run().pid)
	maps, err := os.ReadFile(proc + "maps")
	must(t, err)
	var vdso int64
	for line := range strings.Lines(string(maps)) {
		if strings.HasSuffix(line, "[vdso]\n") {
			_, err = fmt.Sscanf(line, "%x-", &vdso)
			must(t, err)
		}
	}
	memory, err := os.OpenFile(proc+"mem", os.O_WRONLY, 0)
	must(t, err)
	_, err = memory.WriteAt([]byte{1}, vdso+15) // padding in the ELF header
	must(t, errors.Join(err, memory.Close()))

	err = c.SetClock(t.Context(), "n1", cluster.Clock{Offset: time.Hour})
	if !errors.Is(err, errors.ErrUnsupported) || !strings.Contains(err.Error(), "unexpected vDSO") {
		t.Errorf("got %v, want a refusal", err)
	}
	wantSkew(t, c, "n1", "skew", 0)
	if traced(t, c, "n1") {
		t.Error("the node is still traced")
	}
}

func TestSetuidProgramIsReported(t *testing.T) {
	needClocks(t)
	if os.Geteuid() == 0 {
		t.Skip("programs that root traces keep their privileges")
	}
	binary, err := os.ReadFile(shell)
	must(t, err)
	c, _ := build(t, 1, func(cluster.Place) cluster.Program {
		return cluster.Program{
			Path: "sh", Args: []string{"-c", "chmod u+s sh && ./sh -c :"},
			Files: map[string][]byte{"sh": binary},
		}
	})
	must(t, c.SetClock(t.Context(), "n1", cluster.Clock{Offset: time.Hour}))
	must(t, c.Start(t.Context(), "n1"))
	eventually.Holds(t, "n1 exits", func() bool { return c.State("n1") == cluster.Exited })
	if err := c.SetClock(t.Context(), "n1", cluster.Clock{}); !errors.Is(err, errors.ErrUnsupported) || !strings.Contains(err.Error(), "setuid") {
		t.Errorf("got %v, want the reason", err)
	}
}
