package hunting

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A user of Check must not need the dependencies of the command line, of containers or of campaigns.
func TestDependencies(t *testing.T) {
	list, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "github.com/rashomon-io/rashomon/rashomontest").Output()
	if err != nil {
		t.Fatal(err)
	}
	heavy := regexp.MustCompile(`(?m)^.*(cobra|cluster/docker$|nftables|moby|testcontainers|k8s\.io|sqlite|prometheus|rashomon/targets).*$`)
	if found := heavy.FindAll(list, 5); found != nil {
		t.Errorf("package rashomontest depends on %s", found)
	}
}

// userModule copies testdata/store into a module of its own, and returns a function that runs a shell
// command there.
func userModule(t *testing.T) (dir string, run func(command string, wantPass bool, want ...string) string) {
	testtier.Full(t, "builds a module with the patched runtime")
	root, err := rebuild.Sources(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	dir = t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/store")); err != nil {
		t.Fatal(err)
	}
	run = func(command string, wantPass bool, want ...string) string {
		t.Helper()
		shell := exec.CommandContext(t.Context(), "sh", "-c", command)
		shell.Dir, shell.Env = dir, append(os.Environ(), "ROOT="+root, "GOFLAGS=-mod=mod", "GOWORK=off")
		output, err := shell.CombinedOutput()
		if (err == nil) != wantPass {
			t.Fatalf("%s: %v\n%s", command, err, output)
		}
		for _, text := range want {
			if !strings.Contains(string(output), text) && !strings.Contains(strings.Join(strings.Fields(string(output)), " "), text) {
				t.Fatalf("%s: want %q in\n%s", command, text, output)
			}
		}
		return string(output)
	}
	run(`cp "$ROOT/go.mod" "$ROOT/go.sum" . && chmod u+w go.mod go.sum && go mod edit -module example.com/store `+
		`-require `+rebuild.Module+`@v0.0.0 -replace `+rebuild.Module+`="$ROOT"`, true)
	return dir, run
}

func TestCheckSavesAFailureAndReplaysItUntilTheBugIsFixed(t *testing.T) {
	dir, run := userModule(t)
	output := run("STORE_BUG=nosync go test -run TestStore", false, "FAIL: store has ", "-shrunk", " s  ok\n")
	head := output[strings.Index(output, "FAIL: store has "):strings.Index(output, "--- FAIL: TestStore ")]
	rest := output[strings.LastIndex(output, " store_test.go:"):strings.Index(output, "\nFAIL\n")]
	if failure := head + rest; strings.Count(failure, "\n") >= 20 || strings.Count(output, "FAIL: store") > 1 {
		t.Errorf("the failure is too long, or repeats itself:\n%s", output)
	}
	saved, _ := filepath.Glob(filepath.Join(dir, "testdata/rashomon/TestStore/*/*", seedFile))
	if len(saved) == 0 {
		t.Fatalf("no failure was saved:\n%s", output)
	}
	reproduce := regexp.MustCompile(`(?m)^ +reproduce +(.*)$`).FindStringSubmatch(output)[1]
	if strings.Contains(reproduce, "-ldflags") {
		t.Errorf("the reproduce command has the linker flags of the rebuilt worker: %s", reproduce)
	}
	run("STORE_BUG=nosync "+reproduce+" -v", false, "FAIL: store has ", "found in 1 of 1 trial")
	if len(reproduce) > 80 {
		t.Errorf("the reproduce command does not fit on a line: %s", reproduce)
	}
	run("go test -run TestStore -rashomon.trial=0", false, "has no saved failure with the ID")
	if strings.Index(output, " s  ok\n") > strings.Index(output, "examining 1 finding") {
		t.Fatalf("the witness was not printed before shrinking:\n%s", output)
	}
	found, _ := filepath.Glob(filepath.Join(dir, "rashomon-runs", "store-register-2*"))
	manifest, err := history.ReadManifest(found[0])
	if err != nil {
		t.Fatal(err)
	}
	reproduce = manifest.Command
	run("STORE_BUG=nosync "+strings.Replace(reproduce, "{", `{"shrink":"1ms",`, 1)+" -v", false, "found in 1 of 1 trial", "shrunk ", "saved in")
	run("STORE_BUG=nosync "+strings.Replace(reproduce, "{", `{"shrink":"soon",`, 1), false, "must be a duration")
	run("STORE_BUG=nosync go test -run TestStore", false, "store still has a saved failure")
	run("go test -v -run TestStore", true, "did not recur", "similar runs failed", "fixed.json (commit it", "PASS: no violations found in 20 trials")
	if again := run("go test -v -run TestStore -rashomon.seeds 2", true, "did not recur"); strings.Contains(again, "similar runs") {
		t.Errorf("the fix was confirmed again:\n%s", again)
	}
	page := filepath.Join(dir, "summary.md")
	run("GITHUB_ACTIONS=true GITHUB_STEP_SUMMARY="+page+" STORE_BUG=nosync go test -run TestStore", false, "\n::error title=TestStore/one_node_(default)%3A FAIL::FAIL: store still has")
	run("cat "+page, true, "### TestStore/one", "    FAIL: store still has a saved failure")
	if _, err := os.Stat(filepath.Join(filepath.Dir(saved[0]), "fixed.json")); err == nil {
		t.Error("a failure that has recurred still counts as fixed")
	}

	if err := os.WriteFile(saved[0], []byte("{"), 0o666); err != nil {
		t.Fatal(err)
	}
	run("go test -run TestStore", false, "is damaged")
	run("rm -r testdata && STORE_BUG=panic go test -run TestStore", false, "node crashed", "cannot recover from a log", "store_test.go:")
	run("STORE_BUG=panic go test -run TestStore", false, "still has a saved failure (node crashed")
}

func TestCheckExplainsItsFinding(t *testing.T) {
	testtier.Nightly(t, "hunts, shrinks and explains")
	dir, run := userModule(t)
	run("STORE_BUG=nosync go test -run TestExplained", false, "FAIL: store has ", " explanation  ")
	if found, _ := filepath.Glob(filepath.Join(dir, "rashomon-runs/*/explanation.json")); len(found) == 0 {
		t.Error("no run has an explanation")
	}
}

func TestCheckRunsProcessesWithoutTestMain(t *testing.T) {
	testtier.RealTime(t, "runs trials among processes")
	_, run := userModule(t)
	run("go test -run TestProcesses", true)
	run("STORE_BUG=forget go test -run TestProcesses", false, "FAIL: store has ")
	run("rm -r testdata && go test -run TestProcesses -timeout 16s -duration 1m", false, "INCONCLUSIVE: ", "-timeout")
}

func TestCheckPassesTheTestsFlagsToWorkersAndNodes(t *testing.T) {
	testtier.Nightly(t, "is a second hunt among processes")
	testtier.RealTime(t, "runs trials among processes")
	_, run := userModule(t)
	output := run("go test -run TestProcesses -args -bug forget operand", false, "FAIL: store has ")
	reproduce := regexp.MustCompile(`(?m)^ +reproduce +(.*)$`).FindStringSubmatch(output)[1]
	if !strings.HasSuffix(reproduce, " -args -bug=forget operand") {
		t.Errorf("the reproduce command lacks the test's arguments: %s", reproduce)
	}
}
