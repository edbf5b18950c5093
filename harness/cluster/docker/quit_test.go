package docker

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
)

// Without faults, the agent has the fewest capabilities.
func TestNodePrintsItsStacks(t *testing.T) {
	needEngine(t)
	e, err := connect(t.Context())
	must(t, err)
	defer e.close()
	image, logs := imageOf(t, e, "ENTRYPOINT [\""+theirs+"\"]\n"), t.TempDir()
	c := started(t, cluster.Spec{Nodes: cluster.Names(1), Logs: logs, Program: func(place cluster.Place) cluster.Program {
		program := echo(place)
		program.Container.Image = image
		return program
	}})
	must(t, c.Signal(t.Context(), "n1", "", syscall.SIGQUIT))
	eventually.Holds(t, "the log has a stack trace", func() bool {
		text, _ := os.ReadFile(filepath.Join(logs, "n1", "stderr.log"))
		return strings.Contains(string(text), "\ngoroutine ")
	})
}
