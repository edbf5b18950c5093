package history_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	. "github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

func TestSteps(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a run [1]")
	want := []Step{
		{Type: Started, Term: 1}, {Type: Voted, Term: 2, Index: 17, Text: "n2"}, {Type: Led, Term: 2, Index: 17},
		{Type: Appended, Term: 2, Index: 18, Text: CommandText("set x\n1")}, {Type: Truncated, Term: 3, Index: 18},
		{Type: Committed, Term: 3, Index: 17}, {Type: Compacted, Term: 2, Index: 17}, {Type: Cut, Text: "the disk was full"},
	}
	if err := runfiles.WriteSteps(dir, "n1", want); err != nil {
		t.Fatal(err)
	}
	got, err := ReadSteps(dir)
	if diff := cmp.Diff(map[string][]Step{"n1": want}, got); diff != "" || err != nil {
		t.Error(diff, err)
	}
}

func TestParseSteps(t *testing.T) {
	if steps, err := ParseSteps("commit 3 17\ncommit 3 1"); len(steps) != 1 || err != nil {
		t.Errorf("a last line that was cut off: %v %v", steps, err)
	}
	for _, text := range []string{"\n", "commit\n", "commit 3\n", "commit 3 -1\n", "forget 3 17\n"} {
		if _, err := ParseSteps("commit 3 17\n" + text); err == nil || !strings.Contains(err.Error(), "line 2") {
			t.Errorf("%q: %v", text, err)
		}
	}
	steps, err := ParseSteps(strings.Repeat("commit 1 1\n", MaxSteps+2))
	if err != nil || len(steps) != MaxSteps+1 || steps[MaxSteps].Type != Cut {
		t.Errorf("%d steps, %v", len(steps), err)
	}
}

func TestCommandText(t *testing.T) {
	if got := CommandText("set x 1"); got != "set x 1" {
		t.Errorf("%q", got)
	}
	if a, b := CommandText("a\nb"), CommandText("a\xffb"); a == b || !strings.HasPrefix(a, "a·b (crc ") || !strings.HasPrefix(b, "a·b (crc ") {
		t.Errorf("%q and %q", a, b)
	}
	long := strings.Repeat("x", 1000)
	if a, b := CommandText(long+"1"), CommandText(long+"2"); a == b || len(a) > MaxCommand+30 {
		t.Errorf("%q and %q", a, b)
	}
}
