package overlay

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// One seed has one history, in whatever directory and environment, also after garbage was
// collected. Another seed has another.
func TestRepeats(t *testing.T) {
	testtier.Full(t, "builds a program with the overlay")
	checkRepeats(t)
}

// checkRepeats builds testdata/trial with the selected toolchain, checks that its seeds repeat,
// and returns its path.
func checkRepeats(t *testing.T) string {
	binary, err := Binary(t.Context(), rebuild.Module+"/internal/build/overlay/testdata/trial", func(step string) { t.Log(step) })
	if err != nil {
		t.Fatal(err)
	}
	var dir string // of the last run
	run := func(seed, environment string, replayed ...string) (said string) {
		dir = filepath.Join(t.TempDir(), environment)
		trial := exec.CommandContext(t.Context(), binary, append([]string{"paxos", seed, "9s", dir}, replayed...)...)
		trial.Env = append(append(os.Environ(), Environment...), "ANYTHING="+environment)
		output, err := trial.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, output)
		}
		for _, name := range []string{"history.jsonl", "nemesis.jsonl"} {
			text, err := os.ReadFile(filepath.Join(dir, name))
			if err != nil || len(text) < 1000 {
				t.Fatalf("%s has %d bytes, %v", name, len(text), err)
			}
			said += string(text)
		}
		return string(output) + said
	}
	first := run("1", "short")
	if second := run("1", strings.Repeat("long", 50)); first != second {
		t.Errorf("one seed has two histories: %s", difference(first, second))
	}
	if replay := run("2", "short", dir); first != replay {
		t.Errorf("a replay has another history: %s", difference(first, replay))
	}
	if run("2", "short") == first {
		t.Error("two seeds have one history")
	}
	if !strings.Contains(first, `"pause"`) || strings.Contains(first, "skipped") {
		t.Error("nodes were not paused")
	}
	return binary
}

// The tests of package sim that need the patched runtime run from here.
func TestSimWithPatchedRuntime(t *testing.T) {
	testtier.Full(t, "builds the tests of package sim with the overlay")
	checkSimTests(t)
}

func TestSlowSimWithPatchedRuntime(t *testing.T) {
	testtier.Nightly(t, "runs the slow tests of package sim with the overlay")
	runSimTests(t, true, "TestPositionIndependentProgramRepeats")
}

func checkSimTests(t *testing.T) {
	runSimTests(t, false, "TestMainKill")
}

// runSimTests runs those of the nightly tier, or the others. On Linux, they must include the given one.
func runSimTests(t *testing.T, nightly bool, example string) {
	toolchain, err := Prepare(t.Context(), ".")
	if err != nil {
		t.Fatal(err)
	}
	var marked []string
	for _, dir := range []string{"../../../harness/cluster/sim", "../../../harness/cluster/sim/internal/simtest"} {
		slow := testsThatReach(t, dir, "Nightly")
		otherTier := func(name string) bool { return slices.Contains(slow, name) != nightly }
		marked = append(marked, slices.DeleteFunc(testsThatReach(t, dir, "NeedsPatchedRuntime"), otherTier)...)
	}
	test := toolchain.Command(t.Context(), "test", "-vet=off", "-run=^("+strings.Join(marked, "|")+")$", "-count=1", "-v", "-timeout=20m",
		"-exec=env "+strings.Join(Environment, " "), rebuild.Module+"/harness/cluster/sim", rebuild.Module+"/harness/cluster/sim/internal/simtest")
	test.Env = append(test.Env, "CGO_ENABLED=0")
	output, err := test.CombinedOutput()
	if text := string(output); err != nil || strings.Contains(text, "--- SKIP") || !nightly && !strings.Contains(text, "--- PASS: TestPauseInTrials") ||
		runtime.GOOS == "linux" && !strings.Contains(text, "--- PASS: "+example) {
		t.Errorf("%v:\n%s", err, text)
	}
}

// testsThatReach returns the tests in dir that mention a name, directly or through functions of the test files.
func testsThatReach(t *testing.T, dir, mark string) (tests []string) {
	files, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
	must(t, err)
	mentionedBy := map[string][]string{}
	for _, path := range files {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		must(t, err)
		for _, declaration := range file.Decls {
			if function, ok := declaration.(*ast.FuncDecl); ok {
				user := function.Name.Name
				if function.Recv != nil { // Names of methods are ambiguous, so their type stands for them.
					user = strings.TrimPrefix(types.ExprString(function.Recv.List[0].Type), "*")
				}
				for node := range ast.Preorder(function) {
					if name, ok := node.(*ast.Ident); ok {
						mentionedBy[name.Name] = append(mentionedBy[name.Name], user)
					}
				}
			}
		}
	}
	reached := []string{mark}
	for i := 0; i < len(reached); i++ {
		for _, function := range mentionedBy[reached[i]] {
			if !slices.Contains(reached, function) {
				reached = append(reached, function)
			}
		}
	}
	return slices.DeleteFunc(reached, func(name string) bool { return !strings.HasPrefix(name, "Test") })
}

func difference(a, b string) string {
	of, in := strings.Split(a, "\n"), strings.Split(b, "\n")
	for i := range min(len(of), len(in)) {
		if of[i] != in[i] {
			return of[i] + "\n" + in[i]
		}
	}
	return "one goes on"
}
