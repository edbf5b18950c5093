package failedrun_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A checkout is a copy of testdata/project, a module whose server loses acknowledged writes.
type checkout struct {
	dir string
	bin string // the directory of the rashomon command
}

func newCheckout(t *testing.T) checkout {
	root, err := rebuild.Sources(t.Context())
	must(t, err)
	toolchain, err := overlay.Prepare(t.Context(), ".")
	must(t, err)
	c := checkout{t.TempDir(), t.TempDir()}
	if output, err := toolchain.Command(t.Context(), "build", "-ldflags=-s -w", "-o", c.bin, rebuild.Command).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	must(t, os.CopyFS(c.dir, os.DirFS("testdata/project")))
	c.run(t, 0, `cp "`+root+`"/go.mod "`+root+`"/go.sum . && chmod u+w go.* && go mod edit -module example.com/project `+
		`-require `+rebuild.Module+`@v0.0.0 -replace `+rebuild.Module+`="`+root+`"`)
	return c
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (c checkout) copy(t *testing.T) checkout {
	moved := checkout{t.TempDir(), c.bin}
	c.run(t, 0, `cp -a . "`+moved.dir+`"`)
	return moved
}

func (c checkout) command(t *testing.T, line string) *exec.Cmd {
	shell := exec.CommandContext(t.Context(), "sh", "-c", line)
	shell.Dir, shell.Env = c.dir, append(os.Environ(), "PATH="+c.bin+":"+os.Getenv("PATH"), "GOWORK=off")
	return shell
}

// run requires that a shell command exits with the code, unless that is negative, and that its output matches the patterns.
func (c checkout) run(t *testing.T, code int, line string, patterns ...string) string {
	t.Helper()
	shell := c.command(t, line)
	output, err := shell.CombinedOutput()
	if shell.ProcessState == nil || code >= 0 && shell.ProcessState.ExitCode() != code {
		t.Fatalf("%s: %v, want exit code %d\n%s", line, err, code, output)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).Match(output) {
			t.Fatalf("%s: the output does not match %s\n%s", line, pattern, output)
		}
	}
	return string(output)
}

// find returns the relative path of the first match of a pattern that does not contain the word.
func (c checkout) find(t *testing.T, pattern, without string) string {
	t.Helper()
	found, _ := fs.Glob(os.DirFS(c.dir), pattern)
	found = slices.DeleteFunc(found, func(path string) bool { return strings.Contains(path, without) || strings.Contains(path, "latest") })
	if len(found) == 0 {
		t.Fatalf("there is no %s", pattern)
	}
	return found[0]
}

func (c checkout) edit(t *testing.T, name, pattern, replacement string) {
	t.Helper()
	path := filepath.Join(c.dir, name)
	text, err := os.ReadFile(path)
	must(t, err)
	changed := regexp.MustCompile(pattern).ReplaceAll(text, []byte(replacement))
	if string(changed) == string(text) {
		t.Fatalf("%s does not match %s", name, pattern)
	}
	must(t, os.WriteFile(path, changed, 0o600))
}

// downgrade removes from a run what 0.3.0 did not record.
func (c checkout) downgrade(t *testing.T, dir string) {
	path := filepath.Join(c.dir, dir, "trial.json")
	text, err := os.ReadFile(path)
	must(t, err)
	var fields map[string]json.RawMessage
	must(t, json.Unmarshal(text, &fields))
	delete(fields, "source")
	delete(fields, "test")
	delete(fields, "test_flags")
	text, err = json.Marshal(fields)
	must(t, errors.Join(err, os.WriteFile(path, text, 0o600)))
}

const (
	trialFlags = " --world sim --nodes 1 --workload register --nemesis powerloss:all:unsynced:for=50ms:every=2s --seed 1" +
		" --warmup 500ms --duration 3s --recovery 500ms --settle-timeout 500ms"
	confirmed = "the fix is confirmed"
)

// An origin is a way to get a failed run.
type origin struct {
	name    string
	command string // leaves the run in runs/, or in rashomon-runs/ if it is a test
	replay  string // replays the run in $RUN
	shrinks bool   // the command also leaves a shrunk run
	old     bool   // the run is as 0.3.0 would have written it
	nightly bool
}

var origins = []origin{
	{name: "command", command: "rashomon run store.yaml" + trialFlags},
	{name: "hunt", command: "rashomon hunt store.yaml --shrink 1s" + trialFlags, shrinks: true, nightly: true},
	{name: "campaign", command: "rashomon campaign --target store.yaml --seeds 1 --shrink 1s --dir runs" + trialFlags, shrinks: true, nightly: true},
	{name: "compare", command: "rashomon compare store.yaml" + trialFlags, nightly: true},
	{name: "Compare", command: "go test -run ^TestCompare$ -rashomon.seed=1", replay: "RASHOMON_REPLAY=$RUN go test -v -run ^TestCompare$", shrinks: true, nightly: true},
	{name: "Run", command: "go test -run ^TestRun$ -rashomon.seed=1", replay: "RASHOMON_REPLAY=$RUN go test -v -run ^TestRun$", shrinks: true, nightly: true},
	{name: "Hunt", command: "go test -run ^TestHunt$ -rashomon.seed=1", replay: "RASHOMON_REPLAY=$RUN go test -v -run ^TestHunt$", shrinks: true, nightly: true},
	{name: "Play", command: "go test -run ^TestPlay$ -rashomon.seed=1 -rashomon.seeds=1", replay: "RASHOMON_REPLAY=$RUN go test -v -run ^TestPlay$", nightly: true},
	{name: "trial", command: "go test -run ^TestTrial$", replay: "RASHOMON_REPLAY=$RUN go test -v -run ^TestTrial$", shrinks: true, nightly: true},
	{name: "old command", command: "rashomon run store.yaml" + trialFlags, old: true, nightly: true},
	{name: "old Run", command: "go test -run ^TestRun$ -rashomon.seed=1", replay: "RASHOMON_REPLAY=$RUN go test -v -run ^TestRun$", shrinks: true, old: true, nightly: true},
}

// Every action works on the run of every origin. They all take place in a copy of the checkout. Only that gets the fix,
// so a replay of the other checkout's code would not confirm it.
func TestEveryOriginAndAction(t *testing.T) {
	testtier.Full(t, "builds the command, a server and a test for the simulation")
	project := newCheckout(t)
	for _, o := range origins {
		t.Run(o.name, func(t *testing.T) {
			if o.nightly {
				testtier.Nightly(t, "repeats the steps of another origin")
			}
			t.Parallel()
			original := project.copy(t)
			original.run(t, 1, o.command)
			o.act(t, original.copy(t))
		})
	}
}

func (o origin) act(t *testing.T, c checkout) {
	runs := "runs/*"
	if o.replay != "" {
		runs = "rashomon-runs/*"
	}
	if o.name == "campaign" || strings.EqualFold(o.name, "compare") {
		runs += "/*"
	}
	run := filepath.Dir(c.find(t, runs+"/result.json", "shrunk"))
	if o.old {
		c.downgrade(t, run)
	}
	replay := func(dir string, code int, pattern string) {
		t.Helper()
		line := o.replay
		if line == "" {
			line = "rashomon run --replay $RUN"
		}
		c.run(t, code, "RUN='"+dir+"'; "+line, pattern)
	}
	if o.name == "Play" {
		o.actOnScenario(t, c, run, replay)
		return
	}
	replay(run, 1, "stale read|lost commit")

	shrunk := ""
	if o.shrinks {
		shrunk = filepath.Dir(c.find(t, runs+"-shrunk-*/trace.json", "none"))
	}
	again := regexp.MustCompile(`(?m)^report +(.*)/report.html`).FindStringSubmatch(c.run(t, 0, "rashomon shrink --for 1s --test "+run, `similar runs +\d+ of \d+ fail`))[1]
	c.find(t, again+"/trace.json", "none")

	// Only an explanation that has time to finish is certain to complete a count that was interrupted after two failures.
	limit, failed := "2s", 5
	if o.nightly {
		limit, failed = "1h", 2
	}
	counts := fmt.Appendf(nil, `{"version": 1, "seed": 1, "replayed": {"failed": %d, "runs": 5}}`, failed)
	must(t, os.WriteFile(filepath.Join(c.dir, run, "neighbours.json"), counts, 0o600))
	c.run(t, -1, "rashomon explain --for "+limit+" "+run, `similar runs +([4-9]|\d\d+) of \d+ fail`)
	c.find(t, run+"/explanation.json", "none")
	c.run(t, 0, `printf 'continue\nquit\n' | rashomon debug `+again, "has had the recorded history")

	if o.name == "Run" {
		o.actOnSavedFailure(t, c.copy(t), again)
	}
	c.edit(t, "server/main.go", "syncs = false", "syncs = true")
	for _, dir := range []string{run, shrunk, again} {
		if dir != "" {
			replay(dir, 0, confirmed)
		}
	}
}

// actOnScenario tests that each action runs the function again. No timed schedule would have its assertion.
func (o origin) actOnScenario(t *testing.T, c checkout, run string, replay func(dir string, code int, pattern string)) {
	const test, failure = "go test -v -run ^TestPlay$", `_test.go:\d+: x is gone`
	replay(run, 1, failure)
	c.run(t, 1, "rashomon check "+run, failure)
	c.run(t, -1, "rashomon shrink "+run, "remove steps")
	c.run(t, -1, "rashomon explain --for 2s "+run, `similar runs +\d+ of \d+ fail`)
	c.run(t, 1, test, "still has a saved failure")
	c.edit(t, "server/main.go", "syncs = false", "syncs = true")
	replay(run, 0, confirmed)
	c.run(t, 0, test+" -rashomon.seeds=1", confirmed)
}

// actOnSavedFailure tests the failures in testdata: the test's own, and the one that shrink --test has written for a run.
func (o origin) actOnSavedFailure(t *testing.T, c checkout, shrunk string) {
	const test = "go test -v -run ^TestRun$"
	saved := filepath.Dir(c.find(t, "testdata/rashomon/TestRun/*/seed.json", "none"))
	c.run(t, 1, "rm "+saved+"/neighbours.json; "+test, "still has a saved failure") // as an older release saved it
	c.find(t, saved+"/neighbours.json", "none")

	// Now the bug shows in one start of four, as after an edit that changes the timing.
	c.edit(t, "server/main.go", "const syncs = false", "var syncs = rand.IntN(4) > 0")
	c.edit(t, "server/main.go", `"net/http"`, `"math/rand/v2"; "net/http"`)
	for seed, output := 1001, ""; !strings.Contains(strings.Join(strings.Fields(output), " "), "did not recur, but it is not fixed"); seed++ {
		if seed > 1010 {
			t.Fatalf("no replay has missed the bug:\n%s", output)
		}
		c.edit(t, saved+"/trial.json", `"seed": \d+`, fmt.Sprint(`"seed": `, seed))
		output = c.run(t, 1, "rm -f "+saved+"/neighbours.json "+saved+"/seed.json rashomon-runs/*/cause.json; "+test, "FAIL: .*saved failure")
	}
	c.find(t, "rashomon-runs/*/cause.json", "none") // of the similar run that has failed

	c.edit(t, "server/main.go", `rand.IntN\(4\) > 0`, "rand.IntN(4) >= 0")
	c.run(t, 0, "rm -r testdata; cp -r "+shrunk+"/test/* .; "+test, confirmed)
}
