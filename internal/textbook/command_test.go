package textbook

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/command"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets"
)

// execute runs the command in a new directory and returns its standard output.
func execute(ctx context.Context, t *testing.T, args ...string) (string, error) {
	t.Chdir(t.TempDir())
	var stdout strings.Builder
	c := Command(targets.All)
	c.SilenceUsage, c.SilenceErrors = true, true
	c.SetArgs(args)
	c.SetOut(&stdout)
	c.SetErr(io.Discard)
	err := c.ExecuteContext(ctx)
	return stdout.String(), err
}

func TestJSONOutputIsTheDataFile(t *testing.T) {
	testtier.RealTime(t, "runs the trials of claims")
	stdout, err := execute(t.Context(), t, "wal-sync", "--json")
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join("runs", "*textbook*", File))
	if err != nil || len(files) != 1 {
		t.Fatalf("data files: %q, %v", files, err)
	}
	if stored, err := os.ReadFile(files[0]); err != nil || string(stored) != stdout {
		t.Errorf("%v; the file has\n%s\nbut the output is\n%s", err, stored, stdout)
	}
}

func TestListAsJSON(t *testing.T) {
	stdout, err := execute(t.Context(), t, "--list", "--json")
	var list []listEntry
	if err := errors.Join(err, json.Unmarshal([]byte(stdout), &list)); err != nil || len(list) != len(Claims) {
		t.Errorf("%v:\n%s", err, stdout)
	}
}

func TestInterruptedCommandIsInconclusive(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	stdout, err := execute(ctx, t, "wal-sync", "--page", "page.md")
	if !errors.Is(err, command.ErrUndecided) || !strings.HasSuffix(stdout, "\nINCONCLUSIVE: interrupted\n") {
		t.Errorf("%v:\n%s", err, stdout)
	}
	if _, err := os.Stat("page.md"); err == nil {
		t.Error("the page was written")
	}
}

func TestPassIsPrintedOnlyOnSuccess(t *testing.T) {
	book := Textbook{Claims: []Judged{{Findings: []Finding{{Verdict: Confirmed, Expected: Confirmed}}}}}
	for page, passes := range map[string]bool{"page.md": true, "missing/page.md": false} {
		var out strings.Builder
		err := flags{page: filepath.Join(t.TempDir(), page)}.print(t.Context(), &out, book, "runs")
		if (err == nil) != passes || strings.HasSuffix(out.String(), "\nPASS: 1 of 1 claim had the expected verdict\n") != passes {
			t.Errorf("%s: %v:\n%s", page, err, &out)
		}
	}
}

func TestPageShowsTheDecidingTrial(t *testing.T) {
	f := Sentence{}.judge([]Exhibit{
		{Of: "a", Evidence: misses("no fault")}, {Of: "a", Evidence: shows(false, "0 lost")}, {Of: "a", Evidence: shows(true, "5 lost")},
		{Of: "b", Evidence: shows(false, "0 lost")},
	})
	if got, want := f.evidence(), "`a`: 5 lost<br>`b`: 0 lost"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
