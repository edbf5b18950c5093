package lifecycle

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// A fake run ends by SIGKILL, or when somebody ends it.
type fake struct {
	disobeys syscall.Signal
	status   int
	unseen   error // why the status is not known
	log      logs.File
	end      func()
	ended    chan struct{}

	got []syscall.Signal
}

func (f *fake) Signal(_ context.Context, signal syscall.Signal) error {
	f.got = append(f.got, signal)
	if signal == f.disobeys {
		return errors.New("it does not obey")
	}
	if signal == syscall.SIGKILL {
		f.status = 137
		f.end()
	}
	return nil
}

func (f *fake) Terminate(ctx context.Context, _ string, _ time.Duration) (func() string, error) {
	return func() string { return "" }, f.Signal(ctx, syscall.SIGTERM)
}

func (f *fake) Await() { <-f.ended }

func (f *fake) End() Ending { return Exit(f.status, f.unseen) }

func start(t *testing.T, n *Node[*fake]) *fake {
	t.Helper()
	f := &fake{ended: make(chan struct{})}
	f.end = sync.OnceFunc(func() { close(f.ended) })
	if err := n.Start(t.Context(), cluster.Program{}, func(_ cluster.Program, output logs.Output) (*fake, error) {
		f.log = output.Stderr
		return f, nil
	}, nil); err != nil {
		t.Fatal(err)
	}
	return f
}

func expect(t *testing.T, n *Node[*fake], want cluster.State) {
	t.Helper()
	if got := n.State(); got != want {
		t.Errorf("it is %s, want %s", got, want)
	}
}

// A pause that reaches only some processes is undone.
func TestHalfAPause(t *testing.T) {
	n := &Node[*fake]{Name: "n1", Logs: t.TempDir()}
	f := start(t, n)
	f.disobeys = syscall.SIGSTOP
	if n.Pause(t.Context()) == nil {
		t.Error("it was paused")
	}
	expect(t, n, cluster.Running)
	if want := []syscall.Signal{syscall.SIGSTOP, syscall.SIGCONT}; !slices.Equal(f.got, want) {
		t.Errorf("it got %v, want %v", f.got, want)
	}
	if err := n.Kill(t.Context()); err != nil {
		t.Error(err)
	}
	n.Wait()
	expect(t, n, cluster.Down)
}

// Only an end that is the node's own is told.
func TestWhoEndsIt(t *testing.T) {
	var told []string
	n := &Node[*fake]{Name: "n1", Logs: t.TempDir(), Exited: func(_ cluster.Node, status string) { told = append(told, status) }}
	for _, test := range []struct {
		hit    bool
		status int
		want   cluster.State
	}{{false, 3, cluster.Exited}, {false, 137, cluster.Exited}, {true, 137, cluster.Down}, {true, 3, cluster.Exited}, {false, 125, cluster.Exited}} {
		f := start(t, n)
		if test.hit {
			n.Hit()
		}
		f.status = test.status
		f.end()
		n.Wait()
		expect(t, n, test.want)
	}
	if want := []string{"exit status 3", "signal: killed", "exit status 3", "exit status 125"}; !slices.Equal(told, want) {
		t.Errorf("told %q, want %q", told, want)
	}
}

// Who is told that a node ended finds its last words, also if the node is started again at once.
func TestToldBeforeTheNextStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		n := &Node[*fake]{Name: "n1", Logs: dir, Exited: func(cluster.Node, string) {
			time.Sleep(time.Second)
			if said, err := os.ReadFile(filepath.Join(dir, "stderr.log")); err != nil || strings.Contains(string(said), "start 2") {
				t.Errorf("it was started again before: %s%v", said, err)
			}
		}}
		f := start(t, n)
		f.status = 2
		f.end()
		synctest.Wait()
		start(t, n)
		if err := n.Kill(t.Context()); err != nil {
			t.Error(err)
		}
		n.Wait()
	})
}

// Who is not seen any more, or has not begun, has not crashed.
func TestLost(t *testing.T) {
	var lost []string
	n := &Node[*fake]{
		Name: "n1", Logs: t.TempDir(), Lost: func(_, how string) { lost = append(lost, how) },
		Exited: func(_ cluster.Node, status string) { t.Errorf("told that it ended with %s", status) },
	}
	for _, unseen := range []error{errors.New("EOF"), nil} {
		f := start(t, n)
		f.status, f.unseen = 1, unseen
		if unseen == nil {
			f.log.WriteString(NotBegun + "gate: want a command\n")
		}
		f.end()
		n.Wait()
	}
	if want := []string{"could no longer be monitored: EOF", "failed before its program started"}; !slices.Equal(lost, want) {
		t.Errorf("told %q, want %q", lost, want)
	}
}

// A node that could not be killed still runs, and is not started twice.
func TestKillThatFails(t *testing.T) {
	n := &Node[*fake]{Name: "n1", Logs: t.TempDir()}
	f := start(t, n)
	f.disobeys = syscall.SIGKILL
	if n.Kill(t.Context()) == nil {
		t.Error("it was killed")
	}
	expect(t, n, cluster.Running)
	err := n.Start(t.Context(), cluster.Program{}, func(cluster.Program, logs.Output) (*fake, error) { panic("it was started") }, nil)
	if err == nil || !strings.Contains(err.Error(), "it is running; kill it first") {
		t.Errorf("error %v", err)
	}
	f.disobeys = 0
	n.Retire()
	if err := n.Kill(t.Context()); err != nil {
		t.Error(err)
	}
	n.Wait()
	if err := n.Start(t.Context(), cluster.Program{}, nil, nil); !errors.Is(err, ErrClosed) {
		t.Errorf("error %v", err)
	}
}
