package pool

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// This binary is the one that serves, too.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == Word {
		if err := Receive(context.Background(), os.Stdin, os.Stdout, tryAsTold); err != nil {
			panic(err)
		}
		return
	}
	if len(os.Args) == 2 && os.Args[1] == "pool" {
		haveAPool()
	}
	os.Exit(m.Run())
}

// haveAPool has a trial under way, and the directory of another, until it is killed.
func haveAPool() {
	p, err := New(context.Background(), Binary{Path: os.Args[0]}, 1, time.Minute)
	if err != nil {
		panic(err)
	}
	p.Send("invalid")
	fmt.Println(p.room.Path)
	p.Send("hang")
}

func TestNothingIsLeftOfAKilledPool(t *testing.T) {
	owner := exec.CommandContext(t.Context(), os.Args[0], "pool")
	stdout, err := owner.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := owner.Start(); err != nil {
		t.Fatal(err)
	}
	room, err := bufio.NewReader(stdout).ReadString('\n')
	owner.Process.Kill()
	owner.Wait()
	if err != nil {
		t.Fatal(err)
	}
	awaitGone(t, strings.TrimSpace(room))
}

// awaitGone waits until nothing has the path.
func awaitGone(t *testing.T, path string) {
	t.Helper()
	poll := time.NewTicker(10 * time.Millisecond)
	defer poll.Stop()
	for late := time.After(time.Minute); ; {
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			return
		}
		select {
		case <-poll.C:
		case <-late:
			t.Fatalf("%s is left", path)
		}
	}
}

func tryAsTold(ctx context.Context, order Order) (result checker.Result, err error) {
	var told string
	if err := json.Unmarshal(order.Trial, &told); err != nil {
		return result, err
	}
	if err := os.WriteFile(filepath.Join(order.Dir, "history.jsonl"), []byte("an operation\n"), 0o666); err != nil {
		return result, err
	}
	switch told {
	case "invalid":
		result.Verdict = checker.Invalid
		return result, nil
	case "panic":
		go panic("the node's log has a hole")
	case "fail":
		return result, errors.New("no such target")
	}
	<-ctx.Done()
	return result, ctx.Err()
}

func newPool(t *testing.T, ctx context.Context, limit time.Duration) *Pool {
	p, err := New(ctx, Binary{Path: os.Args[0]}, 2, limit)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := p.Close(); err != nil {
			t.Error(err)
		}
		if _, err := os.Stat(p.room.Path); err == nil {
			t.Errorf("%s is left", p.room.Path)
		}
	})
	return p
}

func TestTrialsHaveProcessesOfTheirOwn(t *testing.T) {
	p := newPool(t, t.Context(), time.Minute)
	var trials sync.WaitGroup
	for range 3 {
		trials.Go(func() {
			if out := p.Send("invalid"); out.Err != nil || out.Result.Verdict != checker.Invalid {
				t.Errorf("got %v, %v", out.Result.Verdict, out.Err)
			}
		})
		trials.Go(func() {
			if out := p.Send("fail"); out.Err == nil || out.Err.Error() != "no such target" {
				t.Errorf("got %v", out.Err)
			}
		})
	}
	trials.Wait()
}

func TestADeathIsAnOutcomeAndItsHistoryIsKept(t *testing.T) {
	p := newPool(t, t.Context(), time.Minute)
	out := p.Send("panic")
	death, ok := errors.AsType[*Death](out.Err)
	if !ok || death.Words != "panic: the node's log has a hole" || death.Status != "exit status 2" {
		t.Fatalf("got %#v", out.Err)
	}
	kept := filepath.Join(t.TempDir(), "run")
	if err := out.Keep(kept); err != nil {
		t.Fatal(err)
	}
	trace, err := os.ReadFile(filepath.Join(kept, CrashFile))
	if err != nil || !strings.Contains(string(trace), "goroutine") {
		t.Errorf("the trace is %q, %v", trace, err)
	}
	if recorded, err := os.ReadFile(filepath.Join(kept, "history.jsonl")); err != nil || len(recorded) == 0 {
		t.Errorf("the history is %q, %v", recorded, err)
	}
}

func TestATrialThatDoesNotEndIsGivenUp(t *testing.T) {
	testtier.RealTime(t, "waits for a time limit")
	t.Parallel()
	for limit := time.Second; ; limit *= 2 {
		out := newPool(t, t.Context(), limit).Send("hang")
		death, ok := errors.AsType[*Death](out.Err)
		if ok && death.Words == "" && limit < time.Minute {
			continue // it had not begun yet, and so its runtime told nothing
		}
		if !ok || !strings.HasPrefix(death.Words, "SIGQUIT") {
			t.Errorf("got %v", out.Err)
		}
		return
	}
}

func TestWhatRunsEndsWithThePool(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	p := newPool(t, ctx, time.Minute)
	go func() {
		for found := []string{}; len(found) == 0; { // until it is under way
			found, _ = filepath.Glob(filepath.Join(p.room.Path, "*", "history.jsonl"))
		}
		cancel()
	}()
	if out := p.Send("hang"); !errors.Is(out.Err, context.Canceled) {
		t.Errorf("got %v", out.Err)
	}
	if out := p.Send("invalid"); !errors.Is(out.Err, context.Canceled) {
		t.Errorf("afterwards, got %v", out.Err)
	}
}

func TestABinaryThatIsNotThereIsTold(t *testing.T) {
	p, err := New(t.Context(), Binary{Path: "/nowhere"}, 1, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if out := p.Send("invalid"); out.Err == nil || !strings.Contains(out.Err.Error(), "/nowhere") {
		t.Errorf("got %v", out.Err)
	}
}

func TestWhoPanicked(t *testing.T) {
	const trace = "\n\ngoroutine 7 [running, synctest bubble 1]%s:\nmain.main()\n\t/main.go:1\n%s\n\ngoroutine 8 [select] {node: n1}:\n"
	for _, c := range []struct {
		words, labels, creator string
		ofNode                 bool
	}{
		{"panic: no log", " {node: n1}", "", true},
		{"fatal error: concurrent map writes", " {node: n1}", "", true},
		{"panic: no log", "", "created by time.goFunc in goroutine 1", true},
		{"panic: no log", "", "created by harness.Run in goroutine 1", false},
		{"runtime: goroutine stack exceeds 1000000000-byte limit\nfatal error: stack overflow", " {node: n1}", "", true},
		{"fatal error: out of memory", " {node: n1}", "", false},
		{"SIGQUIT: quit", " {node: n1}", "", false},
	} {
		if got := nodePanicked(c.words + fmt.Sprintf(trace, c.labels, c.creator)); got != c.ofNode {
			t.Errorf("%+v: %t", c, got)
		}
	}
}
