//go:build amd64 || arm64

package sim

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

const (
	goProgram = "./testdata/program"
	cProgram  = "./testdata/cprogram"
)

// A programRun is what a simulation of Program.Package has left behind.
type programRun struct {
	logs           map[cluster.Node]string
	exits, escapes []string
}

// A programTest describes a simulation of one of the programs in testdata.
type programTest struct {
	plan          *inspect.Plan // makes the run an inspected replay
	pkg, behavior string
	nodes         int    // 0 means 1
	seed          uint64 // 0 means 1
	port          int    // see Services.Port
	dependency    bool   // n1 is one
	// edit changes each node's program. It may be nil.
	edit func(*cluster.Program)
	// act is called when the nodes have run for two seconds. It may be nil.
	act func(ctx context.Context, s *simulation) error
}

func (p programTest) run(t *testing.T) programRun {
	t.Helper()
	wantProcesses(t)
	if p.pkg == cProgram {
		t.Setenv("CGO_ENABLED", "1")
	}
	run, dir := programRun{logs: map[cluster.Node]string{}}, t.TempDir()
	spec := cluster.Spec{
		Nodes: cluster.Names(max(p.nodes, 1)), Logs: dir, SyncTime: time.Millisecond, Services: cluster.Services{Port: p.port},
		Program: func(at cluster.Place) cluster.Program {
			program := cluster.Program{Package: p.pkg, Args: []string{p.behavior, "-id", at.Node}, Env: []string{"NODE=" + at.Node}}
			if p.edit != nil {
				p.edit(&program)
			}
			return program
		},
		Exited: func(node cluster.Node, status string) { run.exits = append(run.exits, node+" "+status) },
		Lost:   func(name, how string) { run.escapes = append(run.escapes, name+" "+how) },
	}
	if p.dependency {
		spec.Roles, spec.Dependencies = map[cluster.Node]string{"n1": "store"}, []string{"store"}
	}
	var err error
	ctx := inspect.Carry(t.Context(), inspect.NewSession(p.plan))
	must(t, World().Live(ctx, max(p.seed, 1), dir, func(ctx context.Context, _ string, _ func(func())) { err = p.simulate(ctx, spec) }))
	for _, node := range spec.Nodes {
		text, _ := os.ReadFile(filepath.Join(dir, node, "stderr.log"))
		run.logs[node] = string(text)
	}
	if err != nil {
		t.Fatalf("%v; exits %q, escapes %q, and n1 logged:\n%s", err, run.exits, run.escapes, run.logs["n1"])
	}
	if pid, _ := syscall.Wait4(-1, nil, syscall.WNOHANG, nil); pid >= 0 {
		t.Error("a process is left")
	}
	return run
}

func (p programTest) simulate(ctx context.Context, spec cluster.Spec) (err error) {
	c, err := World().Build(ctx, spec)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	for _, node := range spec.Nodes {
		if err := c.Start(ctx, node); err != nil {
			return err
		}
	}
	time.Sleep(2 * time.Second)
	if p.act != nil {
		err = p.act(ctx, c.(*simulation))
		time.Sleep(2 * time.Second)
	}
	return err
}

// want checks that nothing ended, and that n1 has logged the texts in this order.
func (r programRun) want(t *testing.T, texts ...string) {
	t.Helper()
	if len(r.exits)+len(r.escapes) > 0 {
		t.Errorf("exits %q and escapes %q; n1 logged:\n%s", r.exits, r.escapes, r.logs["n1"])
	}
	r.wantLog(t, texts...)
}

func (r programRun) wantLog(t *testing.T, texts ...string) {
	t.Helper()
	rest := r.logs["n1"]
	for _, text := range texts {
		var found bool
		_, rest, found = strings.Cut(rest, text)
		if !found {
			t.Fatalf("n1 did not log %q in its place:\n%.3000s", text, r.logs["n1"])
		}
	}
}

func sleep(d time.Duration) func(context.Context, *simulation) error {
	return func(context.Context, *simulation) error {
		time.Sleep(d)
		return nil
	}
}

// restart kills n1, harms its disk and starts it again.
func restart(harms ...cluster.Harm) func(context.Context, *simulation) error {
	return func(ctx context.Context, s *simulation) (err error) {
		for _, harm := range harms {
			err = errors.Join(err, s.Kill(ctx, "n1"), s.HarmDisk(ctx, "n1", harm), s.Start(ctx, "n1"))
			time.Sleep(time.Second)
		}
		return err
	}
}

func TestProgramIsItsOwnProcess(t *testing.T) {
	t.Setenv("HARNESS_ONLY", "leaked")
	run := programTest{pkg: goProgram, behavior: "process", nodes: 2, act: restart(cluster.Unharmed)}.run(t)
	const line = "program program id n1 env n1  starts 1 host n1 dir /proc/rashomon/n1/data\nsame pid true"
	run.want(t, line, line)
	if !strings.Contains(run.logs["n2"], "id n2 env n2  starts 1 host n2") {
		t.Errorf("n2 logged:\n%s", run.logs["n2"])
	}
	if born := regexp.MustCompile(`born \d+`); born.FindString(run.logs["n1"]) == born.FindString(run.logs["n2"]) {
		t.Error("two nodes started at the same time")
	}
}

func TestProgramBehaviors(t *testing.T) {
	for _, test := range []struct {
		programTest
		want []string
	}{
		{programTest{pkg: goProgram, behavior: "poll"}, []string{"done"}},
		{programTest{pkg: goProgram, behavior: "yield"}, []string{"done"}},
		{programTest{pkg: goProgram, behavior: "unix"}, []string{"done"}},
		{programTest{pkg: goProgram, behavior: "bulk", nodes: 2}, []string{"timeout true", "datagram ping 7000 <nil>", "own address 10.77.0.1", "unknown host true"}},
		{programTest{pkg: goProgram, behavior: "durable", act: restart(cluster.Unharmed, cluster.Unsynced)}, []string{`found ""`, `found "su"`, `found "sus"`}},
		{programTest{pkg: cProgram, behavior: "durable", act: restart(cluster.Unharmed, cluster.Unsynced)}, []string{`found ""`, `found "su"`, `found "sus"`}},
		{programTest{pkg: goProgram, behavior: "mapped", act: restart(cluster.Unharmed, cluster.Unsynced)}, []string{"found 0 0", "found 1 1", "found 2 0", "done"}},
		{programTest{pkg: goProgram, behavior: "stamps", act: func(ctx context.Context, s *simulation) error {
			return s.SetClock(ctx, "n1", cluster.Clock{Offset: -time.Hour})
		}}, []string{"0 0 1 done"}},
		{programTest{pkg: goProgram, behavior: "offsets"}, []string{"2 4 6 6 3 4 5 done"}},
		{programTest{pkg: cProgram, behavior: "compute"}, []string{"results [0 3 6 9]"}},
		{programTest{pkg: cProgram, behavior: "observe"}, []string{"clocks 1767225600 1767225600 1767225600 1767225600", "done"}},
		{programTest{pkg: goProgram, behavior: "full", act: func(ctx context.Context, s *simulation) error {
			return s.HarmDisk(ctx, "n1", cluster.Full)
		}}, []string{"result <nil>", "no space left"}},
		{programTest{pkg: goProgram, behavior: "clock", act: func(ctx context.Context, s *simulation) error {
			return s.SetClock(ctx, "n1", cluster.Clock{Offset: 400 * 24 * time.Hour})
		}}, []string{"year 2026 2026 after 1s", "year 2027 2027 after 3s"}},
		{programTest{pkg: goProgram, behavior: "clock", act: func(ctx context.Context, s *simulation) error {
			err := s.Pause(ctx, "n1")
			time.Sleep(5 * time.Second)
			return errors.Join(err, s.Resume(ctx, "n1"))
		}}, []string{"after 1s\nyear 2026 2026 after 7s"}},
	} {
		t.Run(filepath.Base(test.pkg)+" "+test.behavior, func(t *testing.T) { test.run(t).want(t, test.want...) })
	}
}

func TestProgramRunsFinalizers(t *testing.T) {
	run := programTest{pkg: goProgram, behavior: "finalizer", act: sleep(10 * time.Second)}.run(t)
	run.want(t, "finalized")
	run.want(t, "cleaned up")
}

func TestProgramSignals(t *testing.T) {
	run := programTest{pkg: goProgram, behavior: "signals", act: func(ctx context.Context, s *simulation) (err error) {
		if s.Signal(ctx, "n1", "other", syscall.SIGHUP) == nil {
			return errors.New("a process with another name was signaled")
		}
		for _, signal := range []syscall.Signal{syscall.SIGUSR1, syscall.SIGHUP, syscall.SIGTERM, syscall.SIGTERM} {
			err = errors.Join(err, s.Signal(ctx, "n1", "program", signal))
			time.Sleep(time.Second)
		}
		return err
	}}.run(t)
	run.wantLog(t, "got hangup\ngot hangup\ngot terminated\n")
	if !slices.Equal(run.exits, []string{"n1 signal: terminated"}) || len(run.escapes) > 0 {
		t.Errorf("exits %q, escapes %q", run.exits, run.escapes)
	}
}

func TestProgramEnds(t *testing.T) {
	for _, test := range []struct{ pkg, behavior, exit, log string }{
		{goProgram, "exit", "n1 exit status 3", ""},
		{goProgram, "panic", "n1 exit status 2", "panic: planted"},
		{cProgram, "abort", "n1 signal: aborted", ""},
	} {
		run := programTest{pkg: test.pkg, behavior: test.behavior}.run(t)
		run.wantLog(t, test.log)
		if !slices.Equal(run.exits, []string{test.exit}) || len(run.escapes) > 0 {
			t.Errorf("%s: exits %q, escapes %q", test.behavior, run.exits, run.escapes)
		}
	}
}

func TestProgramEscapes(t *testing.T) {
	for _, test := range []struct{ pkg, behavior, want string }{
		{goProgram, "child", `started the child process /bin/true in main.child \(process.go:\d+\)`},
		{goProgram, "epoll", `system call epoll_create1 in main.epoll`},
		{goProgram, "outside", `modify /etc/rashomon-test.* in main.outside`},
		{cProgram, "thread", `system call clone3? in the C function startThread, called from main.main`},
		{cProgram, "constructor", `started a thread in a constructor`},
		{cProgram, "wait", `system call read in C code, which blocked`},
		{goProgram, "spin", `without blocking .* in main.spin \(process.go:[1-9]`},
	} {
		t.Run(test.behavior, func(t *testing.T) {
			run := programTest{pkg: test.pkg, behavior: test.behavior, act: sleep(10 * time.Second)}.run(t)
			if len(run.escapes) != 1 || !regexp.MustCompile(test.want).MatchString(run.escapes[0]) || len(run.exits) > 0 {
				t.Errorf("escapes %q and exits %q, want only an escape like %q", run.escapes, run.exits, test.want)
			}
		})
	}
}

func TestProgramSpinsOnCallsThatSucceed(t *testing.T) {
	wantProcesses(t)
	testtier.Nightly(t, "makes a million system calls")
	run := programTest{pkg: goProgram, behavior: "callspin", act: sleep(10 * time.Second)}.run(t)
	if len(run.escapes) != 1 || !regexp.MustCompile(`without blocking .* in main.callSpin`).MatchString(run.escapes[0]) {
		t.Errorf("escapes %q", run.escapes)
	}
}

// A loop that retries at once must let the cause of its failures go away, however long that takes.
func TestProgramRetries(t *testing.T) {
	programTest{pkg: goProgram, behavior: "retry", seed: seedWith(delayLevels[0]), act: sleep(5 * time.Second)}.run(t).want(t, "done")
}

func TestProgramRepeats(t *testing.T) {
	marks := regexp.MustCompile(`(?m)^---.*$`)
	for _, test := range []programTest{
		{pkg: goProgram, behavior: "gossip", nodes: 3, act: restart(cluster.Unharmed, cluster.Unharmed)},
		{pkg: cProgram, behavior: "observe"},
		{pkg: goProgram, behavior: "secrets", edit: func(p *cluster.Program) { p.Env = []string{"GODEBUG=fips140=on"} }},
	} {
		logs := func(seed uint64) string {
			test.seed = seed
			run := test.run(t)
			run.want(t)
			return marks.ReplaceAllString(run.logs["n1"]+run.logs["n3"], "")
		}
		for seed := uint64(1); seed <= 2; seed++ {
			if first, second := logs(seed), logs(seed); first != second || len(first) < 50 {
				t.Errorf("%s: seed %d logged\n%.2000s\nand then\n%.2000s", test.behavior, seed, first, second)
			}
		}
		if logs(1) == logs(2) {
			t.Errorf("%s: two seeds logged the same", test.behavior)
		}
	}
}

func TestProgramAsClient(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "greeting"), []byte("hello"), 0o600))
	var stdout, stderr strings.Builder
	var exit, killed error
	programTest{pkg: goProgram, behavior: "echo", act: func(_ context.Context, s *simulation) error {
		address, direct := s.LaunchedAddress(s.Address("n1"))
		client := cluster.Program{Package: goProgram, Args: []string{"client", address}}
		_, wait, err := s.Launch(client, dir, direct, strings.NewReader("a\nb\n"), &stdout, &stderr)
		if err != nil {
			return err
		}
		open, _ := io.Pipe()
		kill, waitForSecond, err := s.Launch(client, dir, direct, open, io.Discard, io.Discard)
		if err != nil {
			return err
		}
		time.AfterFunc(time.Second, kill)
		exit, killed = wait(), waitForSecond()
		_, _, err = s.Launch(client, dir, direct, open, io.Discard, io.Discard) // for Close to end
		return err
	}}.run(t).want(t)
	if stdout.String() != "a\nb\n" || stderr.String() != "hello" || exit.Error() != "exit status 4" || killed.Error() != "signal: killed" {
		t.Errorf("got the output %q and %q, and the ends %v and %v", &stdout, &stderr, exit, killed)
	}
	if status := killed.(interface{ ExitCode() int }).ExitCode(); status != 137 {
		t.Errorf("a killed program has the status %d, want that of a shell", status)
	}
}

func TestMainSuspectsSharedGlobals(t *testing.T) {
	mux := http.NewServeMux()
	simulateMain(t, 2, func(cluster.Place) error {
		mux.Handle("/", http.NotFoundHandler())
		select {}
	}, func(t *testing.T, c *mainCluster) {
		if len(c.exits) != 1 || !strings.Contains(c.exits[0], "a Package gives") {
			t.Errorf("exits %q", c.exits)
		}
		c.exits = nil
	})
}

func TestMainRefusesArgsAndEnv(t *testing.T) {
	main := func(cluster.Place) error { return nil }
	for _, program := range []cluster.Program{{Main: main, Args: []string{"-v"}}, {Main: main, Env: []string{"A=b"}}} {
		_, err := build(cluster.Spec{Nodes: cluster.Names(1), Logs: t.TempDir(), Program: func(cluster.Place) cluster.Program { return program }}, 1, nil, nil)
		if err == nil || !strings.Contains(err.Error(), "use Program.Package") {
			t.Errorf("got %v", err)
		}
	}
}
