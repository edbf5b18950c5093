package reports

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// crashed is a run whose node n2 panicked, and which then never served again.
func crashed() Entry {
	e := staleRaft()
	e.Run.Events = slices.Insert(e.Run.Events, 3, history.Event{Time: 4 * s, Type: history.Crash, Nodes: []string{"n2"}, Detail: "exit status 2", Reason: "panic: no such row\n\ngoroutine 7 [running]:"})
	e.Run.Events = append(e.Run.Events,
		history.Event{Time: 20 * s, Type: history.Logged, Nodes: []string{"n2"}, Detail: "stderr.log", Reason: "panic: no such row"},
		history.Event{Time: 20 * s, Type: history.Unserved, Nodes: []string{"n1", "n2"}, Took: 15 * s})
	e.Result.AsClaimed, e.Result.FirstViolation = checker.NotAsClaimed, 0
	e.Result.Violations = []anomaly.Violation{
		{Anomaly: anomaly.NoRecovery, Sentence: "The cluster did not serve again."},
		{Anomaly: anomaly.NodeCrashed, Sentence: "n2 ended by itself at 4.000 s with exit status 2."},
	}
	e.Result.Notes = []string{"Faults of 1.5 s were too short."}
	e.Result.Statistics.Troubles = []string{"at 7.000 s: kill leader n4: the engine did not answer"}
	return e
}

// What no operation proves is told by its sentence alone, in text, on a page and in
// a comparison.
func TestViolationsWithoutAWitness(t *testing.T) {
	e := crashed()
	var text, compare bytes.Buffer
	Text(&text, e.Run, e.Result)
	c := compared(e, staleRaft())
	c.Text(&compare)
	for _, got := range []string{text.String(), compare.String()} {
		for _, want := range []string{"\nno recovery: The cluster did not serve again.\n", "\nnode crashed: n2 ended by itself at 4.000 s with exit status 2.\n", "FAIL"} {
			if !strings.Contains(got, want) {
				t.Errorf("%q is missing in\n%s", want, got)
			}
		}
	}
	page := pageOf(t, e)
	for _, want := range []string{
		`<div class="violation"><b>no recovery</b> The cluster did not serve again.</div>`,
		`<div class="violation"><b>node crashed</b> n2 ended by itself at 4.000 s with exit status 2.</div>`,
	} {
		if !strings.Contains(page, want) {
			t.Errorf("%q is missing on the page", want)
		}
	}
	if strings.Contains(page, `<details class="violation"`) || strings.Contains(page, `<svg class="timeline"`) {
		t.Error("the page has something to open, or a drawing, where there is nothing to show")
	}
}

// What went wrong beside operations is told: faults that failed, warnings, nodes that
// ended or did not serve, and what clients were told.
func TestWhatWentWrongIsTold(t *testing.T) {
	e := crashed()
	var text bytes.Buffer
	Text(&text, e.Run, e.Result)
	page := pageOf(t, e)
	for _, want := range []string{"Note: Faults of 1.5 s were too short.", "Fault error: at 7.000 s: kill leader n4: the engine did not answer"} {
		if !strings.Contains(text.String(), want) || !strings.Contains(page, want) {
			t.Errorf("%q is missing in the text, or on the page:\n%s", want, &text)
		}
	}
	if want := "time-out (via n1)"; !strings.Contains(text.String(), want) || !strings.Contains(page, "<td>240</td><td>read</td><td>unknown</td><td>"+want) {
		t.Errorf("%q is missing in the text, or on the page:\n%s", want, &text)
	}
	for _, want := range []string{
		`<tr class="crash"><td>4.000 s</td><td>crash</td><td></td><td>crash of n2 (exit status 2): panic: no such row / goroutine 7 [running]:</td>`,
		`<td>log</td><td></td><td>n2 (stderr.log): panic: no such row</td>`,
		`<td>unserved</td><td></td><td>n1 n2 did not serve requests</td><td>15.0 s</td>`,
	} {
		if !strings.Contains(page, want) {
			t.Errorf("%q is missing on the page:\n%s", want, page)
		}
	}
	if got := view.Faults(e.Run.Events, 20*s); !slices.Contains(got, view.Fault{Hue: "crash", Lane: "crash", Name: incident.Title{Kind: "crash", Rest: "of n2"}, Label: "crash of n2 (exit status 2)", From: 4 * s, To: 4 * s, Nodes: "n2"}) {
		t.Errorf("no crash among the faults %v", got)
	}
}

func pageOf(t *testing.T, entries ...Entry) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "page.html")
	writePage(t, path, entries)
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}
