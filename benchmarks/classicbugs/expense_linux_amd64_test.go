package classicbugs

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// The server passes only if its state file is written once.
func TestExpensiveServerGetsALowerRate(t *testing.T) {
	testtier.Nightly(t, "builds the command and a server for the simulation")
	binary, dir := buildCommand(t), t.TempDir()
	file, err := filepath.Abs("testdata/costly/costly.yaml")
	if err != nil {
		t.Fatal(err)
	}
	run := func(name string, lowers bool, args ...string) []byte {
		output, verdict := execute(t, binary, dir, append([]string{"run", "--dir=" + name}, args...)...)
		if !strings.HasPrefix(verdict, "PASS") || strings.Contains(output, "expensive to simulate") != lowers {
			t.Fatalf("%s:\n%s", name, output)
		}
		recorded, err := os.ReadFile(filepath.Join(dir, name, history.HistoryFile))
		if err != nil {
			t.Fatal(err)
		}
		return recorded
	}
	if !bytes.Equal(run("first", true, file, "--seed=1"), run("again", true, "--replay=first")) {
		t.Error("the replay has another history")
	}
	run("chosen", false, file, "--seed=1", "--rate=600", "--duration=2s")
}
