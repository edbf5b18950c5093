package experiment

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

func TestAnErrorIsReportedBeforeTheNextSystemRuns(t *testing.T) {
	failing := func(context.Context, spec.Trial) Outcome { return Outcome{Err: errors.New("no such image")} }
	systems := []System{{Name: "first", Measure: failing}, {Name: "second", Measure: failing}}
	var progress strings.Builder
	Run(t.Context(), systems, Options{Seed: 1, Seeds: 2, Progress: &progress})

	const message = "first could not be run: no such image\n"
	before, after, _ := strings.Cut(progress.String(), "measuring second")
	if !strings.Contains(before, message) || strings.Contains(after, message) {
		t.Errorf("want the error once, before the second system is measured:\n%s", &progress)
	}
}
