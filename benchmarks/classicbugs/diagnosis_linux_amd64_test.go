package classicbugs

import (
	"fmt"
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

// expectInReport requires that a run's report matches each pattern, in which a space also stands for tags between cells.
func expectInReport(t *testing.T, dir string, patterns ...string) {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(dir, history.ReportFile))
	if err != nil {
		t.Fatal(err)
	}
	text := html.UnescapeString(regexp.MustCompile(`(<[^>]*>)+`).ReplaceAllString(string(page), " "))
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			t.Errorf("the report does not match %s", pattern)
		}
	}
}

// testHang requires that the report of a deadlock names its line, and has the log on the harness's clock.
func testHang(t *testing.T, binary, world, blocked string) {
	file, err := filepath.Abs("testdata/deadlock/deadlock.yaml")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	output, verdict := execute(t, binary, dir, "run", file, "--world", world, "--nemesis=kill:n1", "--interval=1s", "--timeout=1s", "--recovery-timeout=3s", "--settle-timeout=1s", "--seed=1", "--dir=run")
	if strings.HasPrefix(verdict, "PASS") || strings.Contains(verdict, "crashed") {
		t.Fatal(output)
	}
	expectInReport(t, filepath.Join(dir, "run"), `sync.Mutex.Lock `+blocked+` main.serve \(main.go:21\)`, ` \d{1,3}\.\d+ s n1 log 20\S+ recovering <b>`)
}

// testLostWrites follows a store that acknowledges writes too early from its report to the debugger and the fix.
func testLostWrites(t *testing.T, binary string) {
	dir := t.TempDir()
	run := filepath.Join(dir, "run")
	if output, verdict := execute(t, binary, dir, "run", target(t, "bug=group-commit"), "--world=sim", "--workload=set", "--nemesis=powerloss:all:unsynced:for=70ms:every=300ms",
		"--nodes=1", "--rate=200", "--warmup=200ms", "--duration=1s", "--recovery=200ms", "--settle-timeout=1s", "--sync-time=20ms", "--seed=1", "--dir=run"); !strings.HasPrefix(verdict, "FAIL") {
		t.Fatal(output)
	}
	expectInReport(t, run, `n1 log: [\d,]+ bytes written by main.\(\*logStore\).append \(log.go:\d+\), never synced, lost`)
	text, err := os.ReadFile(filepath.Join(run, "report.txt"))
	if err != nil || !regexp.MustCompile(`power loss of n1 .* file "log": [\d,]+ bytes written by main.\(\*logStore\).append`).Match(text) {
		t.Errorf("report.txt does not say where the element was lost: %v\n%s", err, text)
	}

	debug := exec.CommandContext(t.Context(), binary, "debug", run, "--at=100ms")
	debug.Stdin = strings.NewReader("break main.(*logStore).append\ncontinue\nnext\nprint s.written > 0\nclearall\ncontinue\nquit\n")
	if output, err := debug.CombinedOutput(); err != nil || !strings.Contains(string(output), "true") || !strings.Contains(string(output), "has had the recorded history") {
		t.Errorf("debug: %v\n%s", err, output)
	}

	if output, verdict := execute(t, binary, dir, "explain", run); !strings.HasPrefix(verdict, "FAIL: the violation") {
		t.Fatal(output)
	}
	expectInReport(t, run, `The decisive window is`, `n1 disk log: sync begins by main.\(\*logStore\).sync`, `### Cause`, `clients → n1: HTTP POST /add/set`)
	if output, verdict := execute(t, binary, dir, "run", target(t, "bug=none"), "--replay", run); !strings.HasPrefix(verdict, "PASS: the fix is confirmed") {
		t.Error(output)
	}
	missTheBug(t, run)
	if output, verdict := execute(t, binary, dir, "run", "--replay", run); !strings.HasPrefix(verdict, "FAIL: the recorded violation did not recur, but it is not fixed") {
		t.Error(output)
	}
}

// missTheBug has the effect of an edit that only changes the schedule: the run's replay passes, and its redrawn neighbours still fail.
func missTheBug(t *testing.T, run string) {
	t.Helper()
	for name, edit := range map[string][2]string{
		history.NemesisFile: {`(?m)^.*"type":"(inject|heal)".*\n`, ""},
		"neighbours.json":   {`"replayed": \{[^}]*\}`, `"replayed": {}`},
	} {
		path := filepath.Join(run, name)
		text, err := os.ReadFile(path)
		if err == nil {
			err = os.WriteFile(path, regexp.MustCompile(edit[0]).ReplaceAll(text, []byte(edit[1])), 0o600)
		}
		if err != nil {
			t.Fatal(fmt.Errorf("edit the run: %w", err))
		}
	}
}
