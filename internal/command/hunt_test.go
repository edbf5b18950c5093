package command

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/hunting"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A shrunk run is printed in place of the command that would shrink it.
func TestMadeSmall(t *testing.T) {
	found := hunting.Result{Findings: []hunting.Finding{{Example: hunting.Example{Dir: "runs/found", Checked: true}}}}
	if text := hunting.Describe(found).Text("rashomon"); !strings.Contains(text, "    shrink         rashomon shrink runs/found\n") {
		t.Error(text)
	}
	found.Findings[0].ShrunkDir = "runs/small"
	if text := hunting.Describe(found).Text("rashomon"); !strings.Contains(text, "shrunk run     runs/small\n") || strings.Contains(text, "rashomon shrink") {
		t.Error(text)
	}
}

func TestAHuntWithoutATrialIsNoPass(t *testing.T) {
	if err := (findings{}).conclude(); !errors.Is(err, ErrUndecided) {
		t.Errorf("got %v", err)
	}
}

// Trials run in processes of another binary, but what is told to be called is what the user has.
func TestHuntNamesTheCommandThatWasCalled(t *testing.T) {
	testtier.Full(t, "runs the command with workers")
	binary, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.Symlink(binary, filepath.Join(dir, "mine")); err != nil {
		t.Fatal(err)
	}
	hunt := exec.CommandContext(t.Context(), "./mine", "hunt", "raft:bug=blind-cas", "--workload", "register", "--nodes", "3", "--nemesis", "none", "--rate", "200", "--duration", "2s", "--seeds", "1", "--seed", "1", "-v")
	hunt.Dir, hunt.Env = dir, append(os.Environ(), "RASHOMON_TEST_COMMAND=unnamed")
	told, err := hunt.Output()
	for _, want := range []string{"reproduce      ./mine run ", "shrink         ./mine shrink "} {
		if !strings.Contains(string(told), want) {
			t.Errorf("%v, %s\nwant %q", err, told, want)
		}
	}
}
