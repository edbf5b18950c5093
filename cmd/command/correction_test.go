package command

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/execution/summary"
)

func TestCorrectionOfAStoredVerdict(t *testing.T) {
	dir := t.TempDir()
	pass, fail := checker.Result{AsClaimed: checker.AsClaimed}, checker.Result{AsClaimed: checker.NotAsClaimed}
	if got := correction(dir, fail); got != "" {
		t.Errorf("without a stored result: %s", got)
	}
	if err := history.WriteJSON(filepath.Join(dir, history.ResultFile), pass); err != nil {
		t.Fatal(err)
	}
	if got := correction(dir, pass); got != "" {
		t.Errorf("with the same verdict: %s", got)
	}
	if got := correction(dir, fail); !strings.Contains(got, "from PASS to FAIL") {
		t.Errorf("with another verdict: %q", got)
	}
	changed := summary.Summary{Verdict: summary.Fail, Rows: []summary.Row{{Label: correctedLabel}}}
	rows := withCorrections(changed.Rows, []string{"a", "b"}, []summary.Summary{{}, changed})
	if len(rows) != 1 || rows[0].Text != "1 stored verdict changed: b (now FAIL)" {
		t.Errorf("for several runs: %q", rows)
	}
}
