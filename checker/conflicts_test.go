package checker

import (
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

func TestUnknownConflictsNameTheirAnswer(t *testing.T) {
	const want = "add to the cas step: answer: '{{if eq .Status 409}}no{{end}}'"
	for text, warns := range map[string]bool{opclass.Conflict + "HTTP status 409": true, "timeout": false} {
		run := script.Parse(t, "p1 n1 write x 1 [1,2] ok\np2 n2 cas x 2 3 [3,4] info")
		run.Manifest.Version, run.History.Operations[1].Error = 2, text
		got := Check(t.Context(), run, Register, Options{}).Notes
		if slices.ContainsFunc(got, func(warning string) bool { return strings.Contains(warning, want) }) != warns {
			t.Errorf("%s: got the warnings %q", text, got)
		}
	}
}
