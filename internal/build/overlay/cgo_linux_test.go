package overlay

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestCgoIsAnEscape(t *testing.T) {
	testtier.Nightly(t, "builds a program with the overlay and cgo")
	toolchain, err := Prepare(t.Context(), ".")
	must(t, err)
	run := toolchain.Command(t.Context(), "run", "-exec=env "+strings.Join(Environment, " "), "./testdata/cgo", t.TempDir())
	run.Env = append(run.Env, "CGO_ENABLED=1")
	output, err := run.CombinedOutput()
	if text := string(output); err != nil || !strings.HasPrefix(text, "n1 called C code (cgo") || !strings.Contains(text, " in main.serve (main.go:") || strings.Contains(text, "C code ran") {
		t.Errorf("%v:\n%s", err, text)
	}
}
