package gotest

import (
	"os"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/base/github"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
)

// ShowInActions adds the result of a test to the job's summary, if it runs under GitHub Actions. Unless the level is empty,
// it also shows it as an annotation. The text must already be escaped for a terminal.
func ShowInActions(t testing.TB, level github.Level, verdict, text string) {
	t.Helper()
	if !github.Running() {
		return
	}
	title := oneline.Text(t.Name() + ": " + verdict)
	if level != "" {
		github.Annotate(os.Stdout, level, title, text)
	}
	const code = "    "
	if err := github.AddToSummary("### " + github.Plain(title) + "\n\n" + code + strings.ReplaceAll(text, "\n", "\n"+code) + "\n\n"); err != nil {
		t.Logf("cannot write the job's summary: %v", err)
	}
}
