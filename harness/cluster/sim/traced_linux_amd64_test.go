package sim

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// compile builds the C files that match a pattern.
func compile(t *testing.T, pattern string) string {
	t.Helper()
	wantProcesses(t)
	if _, err := exec.LookPath("gcc"); err != nil {
		testtier.Missing(t, err)
	}
	sources, err := filepath.Glob(pattern)
	must(t, err)
	path := filepath.Join(t.TempDir(), "guest")
	if output, err := exec.CommandContext(t.Context(), "gcc", append([]string{"-O1", "-w", "-pthread", "-o", path}, sources...)...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	return path
}

// traced returns a test of an executable.
func traced(path string, args ...string) programTest {
	return programTest{edit: func(p *cluster.Program) { p.Path, p.Args = path, args }}
}

// output returns n1's log without the harness's own lines.
func (r programRun) output() string {
	return strings.TrimSpace(strings.Join(slices.DeleteFunc(strings.Split(r.logs["n1"], "\n"), func(line string) bool { return strings.HasPrefix(line, "--- n1 ") }), "\n"))
}

func TestTracedCallsAgreeWithLinux(t *testing.T) {
	guest := compile(t, "testdata/calls/*.c")
	names, err := exec.CommandContext(t.Context(), guest).Output()
	must(t, err)
	for name := range strings.FieldsSeq(string(names)) {
		t.Run(name, func(t *testing.T) {
			real := exec.CommandContext(t.Context(), guest, name)
			real.Dir = t.TempDir()
			want, err := real.CombinedOutput()
			if err != nil || len(want) == 0 {
				t.Fatalf("on Linux: %v:\n%s", err, want)
			}
			run := traced(guest, name).run(t)
			got, wanted := strings.Split(run.output(), "\n"), strings.Split(strings.TrimSpace(string(want)), "\n")
			for i, line := range wanted {
				if i >= len(got) || got[i] != line {
					t.Fatalf("line %d is %q on Linux; the simulation printed:\n%s", i+1, line, strings.Join(got[:min(i+2, len(got))], "\n"))
				}
			}
			if len(got) > len(wanted) || !slices.Equal(run.exits, []string{"n1 exit status 0"}) || len(run.escapes) > 0 {
				t.Errorf("exits %q, escapes %q, further lines %q", run.exits, run.escapes, got[len(wanted):])
			}
		})
	}
}

func TestTracedProgramFollowsTheSeed(t *testing.T) {
	guest := compile(t, "testdata/traced.c")
	for _, behavior := range []string{"varying", "threads"} {
		var outputs []string
		for _, seed := range []uint64{1, 1, 2, 3, 4} {
			test := traced(guest, behavior)
			test.seed = seed
			run := test.run(t)
			run.want(t, "done")
			outputs = append(outputs, run.output())
		}
		if outputs[0] != outputs[1] || len(slices.Compact(slices.Clone(outputs))) < 3 {
			t.Errorf("%s printed, for the seeds 1, 1, 2, 3 and 4: %q", behavior, outputs)
		}
	}
}

func TestTracedProgramUnderFaults(t *testing.T) {
	guest := compile(t, "testdata/traced.c")
	signal := func(process string, signal syscall.Signal) func(context.Context, *simulation) error {
		return func(ctx context.Context, s *simulation) error {
			if s.Signal(ctx, "n1", "absent", signal) == nil {
				return errors.New("a process with another name was signaled")
			}
			return s.Signal(ctx, "n1", process, signal)
		}
	}
	for name, test := range map[string]struct {
		behavior string
		act      func(context.Context, *simulation) error
		want     []string
		absent   string
	}{
		"power loss": {"durable", restart(cluster.Unharmed, cluster.Unsynced), []string{`found "" 0`, `found "su" 1`, `found "sus" 1`}, "susu"},
		"clock": {"tick", func(ctx context.Context, s *simulation) error {
			return s.SetClock(ctx, "n1", cluster.Clock{Offset: 400 * 24 * time.Hour})
		}, []string{"child 1 2026", "child 3 2027"}, "1 2027"},
		"pause":            {"tick", func(ctx context.Context, s *simulation) error { return s.Pause(ctx, "n1") }, []string{"parent 1"}, " 3 2026"},
		"pause of a child": {"tick", signal("child", syscall.SIGSTOP), []string{"child 1", "parent 3"}, "child 3"},
		"kill of a child":  {"tick", signal("child", syscall.SIGKILL), []string{"child 1", "parent 3"}, "child 3"},
	} {
		t.Run(name, func(t *testing.T) {
			program := traced(guest, test.behavior)
			program.act = test.act
			run := program.run(t)
			run.want(t, test.want...)
			if strings.Contains(run.output(), test.absent) {
				t.Errorf("n1 logged %q:\n%s", test.absent, run.output())
			}
		})
	}
}

func TestTracedProgramStaysInside(t *testing.T) {
	guest, file := compile(t, "testdata/traced.c"), filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(file, []byte("kept"), 0o600))
	programTest{nodes: 2, edit: func(p *cluster.Program) { p.Path, p.Args, p.Env = guest, []string{"outside"}, []string{"FILE=" + file} }}.run(t).
		want(t, "write EROFS", "unlink EROFS", "connect ENETUNREACH", "n2 is 10.77.0.2")
	if text, err := os.ReadFile(file); string(text) != "kept" {
		t.Errorf("the host's file has %q, %v", text, err)
	}
}

func TestTracedProgramsShareLoopback(t *testing.T) {
	test := traced(compile(t, "testdata/traced.c"), "serve")
	test.nodes, test.act = 2, func(ctx context.Context, s *simulation) error {
		err := s.SetLinks(ctx, []cluster.Link{{From: "n2", To: "n1"}}, cluster.Condition{Cut: cluster.Silent})
		for _, address := range []string{s.Address("n1"), s.ClientAddress("n1", "")} {
			_, refused := s.Dial(ctx, address)
			err = errors.Join(err, refused)
		}
		return err
	}
	run := test.run(t)
	if want := strings.Repeat("from 127.0.0.1\n", 4); run.output()+"\n" != want { // n2 twice before the cut, and two clients
		t.Errorf("n1 logged:\n%s", run.output())
	}
	if log := run.logs["n2"]; !strings.Contains(log, "bind EADDRINUSE") || strings.Count(log, "connect allowed") != 2 {
		t.Errorf("n2 logged:\n%s", log)
	}

	test.port, test.act = 7000, nil
	if log := test.run(t).logs["n2"]; !strings.Contains(log, "bind allowed\nconnect ECONNREFUSED") {
		t.Errorf("with an address of its own, n2 logged:\n%s", log)
	}
}

func TestTracedProgramEscapes(t *testing.T) {
	guest := compile(t, "testdata/traced.c")
	for behavior, want := range map[string]string{"unknown": "swapoff in main (guest)", "spin": "without a system call in main (guest)"} {
		if run := traced(guest, behavior).run(t); len(run.escapes) != 1 || !strings.Contains(run.escapes[0], want) || len(run.exits) > 0 {
			t.Errorf("%s: escapes %q and exits %q; want an escape with %q", behavior, run.escapes, run.exits, want)
		}
	}
}

func TestTracedProgramSaysWhatWentWrong(t *testing.T) {
	guest := compile(t, "testdata/traced.c")
	run := traced(guest, "crash").run(t)
	run.wantLog(t, "guest died of SIGSEGV in main (guest)")
	if !slices.Equal(run.exits, []string{"n1 signal: segmentation fault"}) {
		t.Errorf("exits %q", run.exits)
	}
	test := traced(guest, "uring")
	test.act = func(_ context.Context, s *simulation) error {
		if untested := s.Untested(); len(untested) != 1 || !strings.Contains(untested[0], "io_uring") {
			t.Errorf("not tested: %q", untested)
		}
		return nil
	}
	test.run(t).want(t, "done")
}

// The go command is an ordinary Go program, which looks for a version in the vDSO.
func TestTracedGoProgram(t *testing.T) {
	wantProcesses(t)
	test := traced("go", "version")
	if run := test.run(t); !strings.HasPrefix(run.output(), "go version go1.") || !slices.Equal(run.exits, []string{"n1 exit status 0"}) {
		t.Errorf("exits %q, escapes %q, and output:\n%s", run.exits, run.escapes, run.output())
	}
}

func TestTracedInitAndStop(t *testing.T) {
	wantProcesses(t)
	var status string
	test := programTest{
		edit: func(p *cluster.Program) {
			p.Path, p.Args = "sh", []string{"-c", `cat made; trap 'echo stopping; exit 0' TERM; sleep 100 & wait`}
			p.Init.Args = []string{"-c", "echo once | tr a-z A-Z >>made"}
		},
		act: func(ctx context.Context, s *simulation) (err error) {
			status, err = s.Stop(ctx, "n1", time.Second)
			return errors.Join(err, s.Start(ctx, "n1"))
		},
	}
	if run := test.run(t); status != "exit status 0" || run.output() != "ONCE\nstopping\nONCE" {
		t.Errorf("it ended with %q, and logged:\n%s", status, run.output())
	}
}
