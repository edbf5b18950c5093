package command_test

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/command"
)

// checkInPlace checks the run in the current directory, and returns the output as one line. No file may change.
func checkInPlace(t *testing.T, wantCode int, flags ...string) string {
	t.Helper()
	before := contents(t)
	code, stdout, stderr := command.Execute(append([]string{"check", "."}, flags...)...)
	if code != wantCode {
		t.Fatalf("exit code %d, want %d:\n%s%s", code, wantCode, stdout, stderr)
	}
	if !maps.Equal(before, contents(t)) {
		t.Fatal("check changed the run")
	}
	return strings.Join(strings.Fields(stdout), " ")
}

// checkedCopy returns a run whose stored result is that of this release.
func checkedCopy(t *testing.T) string {
	t.Helper()
	copied := filepath.Join(t.TempDir(), "copy")
	t.Chdir(copyOf(t, "bef4e7d/register"))
	checkInPlace(t, 0, "--dir", copied)
	return copied
}

func TestCheckNamesDifferencesFromTheStoredResult(t *testing.T) {
	for want, change := range map[string][2]string{
		"the verdict was FAIL and is PASS":      {`"as claimed"`, `"not as claimed"`},
		"keys was 9999 and is":                  {`"keys": \d+`, `"keys": 9999`},
		"stale read is gone":                    {`"model"`, `"violations": [{"anomaly": "stale read"}], "model"`},
		"guarantees[gone].evidence was 22 and ": {`"model"`, `"guarantees": [{"guarantee": "gone", "evidence": 22}], "model"`},
		"result.json cannot be read":            {`"model"`, `"model`},
	} {
		t.Run(want, func(t *testing.T) {
			t.Chdir(checkedCopy(t))
			if output := checkInPlace(t, 0); strings.Contains(output, "differs") {
				t.Fatalf("an equal result has differences: %s", output)
			}
			edit(t, "result.json", change[0], change[1])
			if output := checkInPlace(t, 0); !strings.Contains(output, want) {
				t.Errorf("got %s", output)
			}
		})
	}
}

func TestCheckNamesDifferencesUnderAnotherClaim(t *testing.T) {
	t.Chdir(checkedCopy(t))
	edit(t, "result.json", `"as claimed"`, `"not as claimed"`)
	if output := checkInPlace(t, 0, "--allow", "stale read"); !strings.Contains(output, "the verdict was FAIL and is PASS") {
		t.Errorf("got %s", output)
	}
}

func TestCheckWritesOnlyWhereItIsAsked(t *testing.T) {
	copied := checkedCopy(t)
	for _, name := range []string{"trial.json", "history.jsonl", "result.json", "report.html"} {
		if _, err := os.Stat(filepath.Join(copied, name)); err != nil {
			t.Error(err)
		}
	}
	if info, err := os.Stat(copied); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the copy is not private: %v, %v", info, err)
	}
	requireRefused(t, "is not empty", "check . --dir "+copied)
	requireRefused(t, "inside the run", "check . --dir again", "check . --dir .")
	requireRefused(t, "only one path", "check . . --dir "+copied)

	if err := os.Remove("result.json"); err != nil {
		t.Fatal(err)
	}
	if output := checkInPlace(t, 0); !strings.Contains(output, "--dir") {
		t.Errorf("without a stored result: %s", output)
	}
}
