package runreport

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// modules lists the third-party modules that provide the dependencies of packages.
func modules(t *testing.T, packages ...string) []string {
	t.Helper()
	list := exec.CommandContext(t.Context(), "go", append([]string{"list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}{{end}}{{end}}"}, packages...)...)
	list.Dir, list.Stderr = "../..", t.Output()
	output, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	return slices.Compact(slices.Sorted(strings.FieldsSeq(string(output))))
}

func TestAddsNoRequirement(t *testing.T) {
	testtier.Full(t, "runs the go command")
	const limit = 20
	trial := []string{"./harness", "./harness/cluster/process", "./harness/cluster/sim", "./workloads", "./nemesis"}
	without, with := modules(t, trial...), modules(t, append(trial, "./reports/runreport")...)
	if !slices.Equal(with, without) {
		t.Errorf("a test with a report requires %q, one without only %q", with, without)
	}
	if len(with) == 0 || len(with) > limit {
		t.Errorf("a test with a report requires %d modules, want 1 to %d: %q", len(with), limit, with)
	}
}
