package reports

import (
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// Wide cells share what narrow ones leave.
func TestCellWidth(t *testing.T) {
	word := func(n int) string { return strings.Repeat("x", n) }
	for _, test := range []struct {
		columns int
		rows    [][]string
		want    int
	}{
		{120, [][]string{{"name", "value"}, {word(10), word(200)}}, 120 - 3 - 12}, // three rules, and the name with its padding
		{80, [][]string{{"name", "value"}, {word(10), word(200)}}, 80 - 3 - 12},
		{80, [][]string{{word(10), word(100), "two\nlines"}, {"", word(10), word(200)}}, (80 - 4 - 12) / 2},
		{80, [][]string{{"all", "fits"}}, 80},
		{20, [][]string{{word(50), word(50), word(50)}}, 10},
	} {
		if got := cellWidth(test.columns, test.rows); got != test.want {
			t.Errorf("in %d columns, cells of %q are %d wide, want %d", test.columns, test.rows, got, test.want)
		}
	}
}

// A run without faults has no figures before, during and after them, and no phase of that name.
func TestFaultlessRun(t *testing.T) {
	run := staleRaft()
	run.Run.Manifest.Nemesis = "none"
	shown := enter(run)
	for _, row := range view.Rows(shown) {
		if strings.HasSuffix(row[0], " faults") {
			t.Errorf("there is %q", row)
		}
	}
	if i := slices.IndexFunc(view.Rows(shown), func(row []string) bool { return row[0] == "availability" }); i < 0 {
		t.Error("nothing tells how available it was")
	}
	if phases := view.Phases(shown.Run.Events); len(phases) != 4 || phases[1].Name != "load" {
		t.Errorf("the phases are %v", phases)
	}
}

// Transactions are judged together, and not key by key.
func TestWholeHistoryIsNoKey(t *testing.T) {
	run := staleRaft()
	run.Result.Keys = 1
	run.Result.Decisions = []checker.Decision{{Engine: "polynomial", Why: "a fixture", Keys: []string{""}}}
	if got := view.Decisions(run.Result); got != "Checked the whole history with polynomial (a fixture)." {
		t.Error(got)
	}
	for _, row := range view.Rows(enter(run)) {
		if row[0] == "checked" && !strings.HasPrefix(row[1], "the whole history with polynomial in ") {
			t.Errorf("%q", row)
		}
	}
}
