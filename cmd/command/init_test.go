package command

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

// initHere runs init in a new current directory, and returns the command that it suggests.
func initHere(t *testing.T) []string {
	t.Chdir(t.TempDir())
	code, stdout, stderr := Execute("init")
	if code != exitAsClaimed {
		t.Fatalf("init: exit code %d: %s", code, stderr)
	}
	lines := strings.Split(strings.TrimSpace(stdout), "\n")
	return strings.Fields(lines[len(lines)-1])
}

func TestInitWritesAValidTargetOnce(t *testing.T) {
	next := initHere(t)
	if _, err := fromfile.Target(next[len(next)-1]); err != nil {
		t.Errorf("%q: %v", next, err)
	}
	if code, _, stderr := Execute("init"); code != exitCrash || !strings.Contains(stderr, "not empty") {
		t.Errorf("second init: exit code %d: %s", code, stderr)
	}
	if code, _, stderr := Execute("init", "other", "--rashomon", "nowhere"); code != exitUsage || !strings.Contains(stderr, "--rashomon") {
		t.Errorf("init with a bad --rashomon: exit code %d: %s", code, stderr)
	}
}

func TestInitUsesTheVersionOfAReleaseArchive(t *testing.T) {
	defer func(before string) { releaseVersion = before }(releaseVersion)
	releaseVersion = "v1.2.3"
	initHere(t)
	workflow, err := os.ReadFile(".github/workflows/rashomon-faulttest.yml")
	if err != nil || !strings.Contains(string(workflow), "cmd/rashomon@v1.2.3") {
		t.Errorf("%v\n%s", err, workflow)
	}
}

func TestInitTargetPasses(t *testing.T) {
	testtier.Full(t, "runs servers in Python")
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip(err)
	}
	args := append(initHere(t)[1:], "--nodes=3", "--rate=100", "--warmup=1s", "--duration=2s", "--interval=500ms", "--recovery=1s", "--timeout=1s", "--seed=1")
	if code, stdout, stderr := Execute(args...); code != exitAsClaimed {
		t.Errorf("%q: exit code %d\n%s%s", args, code, stdout, stderr)
	}
}

func TestCustomInitCommandTakesPrecedence(t *testing.T) {
	custom := &cobra.Command{Use: "init", Run: func(*cobra.Command, []string) {}}
	root := Command{Name: "mine", Commands: []*cobra.Command{custom}}.rootCommand()
	for _, command := range root.Commands() {
		if command.Name() == "init" && command != custom {
			t.Error("the built-in init was added beside the custom one")
		}
	}
}
