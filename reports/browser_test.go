package reports

import (
	"context"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/testtier/chromium"
	"github.com/rashomon-io/rashomon/internal/testtier/speed"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// A visit is what Chromium saw and did when it opened a page.
type visit struct {
	Title, Text string
	// Violations and Bars count the drawings of witnesses; Intruders are
	// elements that the template does not have.
	Violations, Bars, Intruders int
	// Overflow is how many pixels the page is wider than the window.
	Overflow int
	// Askew are the words of charts that are cut off, or lie upon others.
	Askew []string

	requests []string // of anything but the page itself
	trouble  []string // errors, breaches of the policy, dialogs
}

const look = `({
	Title:      document.title,
	Text:       document.body.innerText,
	Violations: document.querySelectorAll("details.violation").length,
	Bars:       document.querySelectorAll("svg.timeline .bar.witness").length,
	Intruders:  document.querySelectorAll("script:not(#whole-run-data, #whole-run-words, #whole-run-script, #page-script),img,iframe,object,embed,link,form:not(#whole-run form),[onerror]").length,
	Overflow:   document.documentElement.scrollWidth - document.documentElement.clientWidth,
	Askew: [...document.querySelectorAll("svg.chart, svg.timeline")].flatMap(chart => {
		const slack = 1 // of a line's height, which is more than its letters
		const frame = chart.getBoundingClientRect()
		const words = [...chart.querySelectorAll("text")].map(e => ({text: e.textContent, box: e.getBoundingClientRect()}))
		const cut = words.filter(({box}) => box.left + slack < frame.left || box.right > frame.right + slack)
		const upon = words.filter((a, i) => words.some((b, j) => i < j && a.box.left + slack < b.box.right && b.box.left + slack < a.box.right &&
			a.box.top + slack < b.box.bottom && b.box.top + slack < a.box.bottom))
		return [...cut, ...upon].map(({text}) => text)
	}),
})`

func TestMain(m *testing.M) {
	speed.Up()
	chromium.Main(m)
}

// browse opens the file in a Chromium, which ends with the test.
func browse(t testing.TB, path string) (context.Context, *chromium.Traffic) {
	t.Helper()
	return chromium.Open(t, (&url.URL{Scheme: "file", Path: path}).String())
}

// open returns what a Chromium sees that opens the file.
func open(t *testing.T, path string) visit {
	t.Helper()
	browser, traffic := browse(t, path)
	seen := chromium.Evaluate[visit](t, browser, look)
	seen.requests, seen.trouble = traffic.All()
	return seen
}

func TestPageInChromium(t *testing.T) {
	stale, spoilt := staleRaft(), hostileEntry(hostile)
	tight := staleRaft() // where words have little space
	last := len(tight.Run.Events) - 1
	tight.Run.Events[last-1].Time, tight.Run.Events[last].Time = 20250*ms, 20300*ms // final, done
	tight.Result.Staleness.Ages = []int{0, 0, 1, 0, 0, 0, 0, 1, 11, 2, 1}
	witness := tight.Result.Violations[0].Witness
	for i := range witness { // of one client, with long values
		witness[i].Process, witness[i].Node, witness[i].Input = 3, "a-node-of-a-long-name", history.JSON(strings.Repeat("long text ", 20))
	}
	tight.Run.Events[2].Detail = strings.Repeat("long text ", 20)
	tests := []struct {
		name       string
		entries    []Entry
		title      string
		verdicts   []string
		violations int
	}{
		{"run", []Entry{stale}, "raft reads=local: PASS, with expected violations – Rashomon", []string{view.VerdictLine(enter(stale))}, 2},
		{"comparison", append([]Entry{stale}, others()...), "Comparison – Rashomon",
			[]string{view.VerdictLine(enter(stale)), "raft: PASS", "lww: INCONCLUSIVE", "async: INCONCLUSIVE"}, 3},
		{"tight", []Entry{tight}, "raft reads=local: PASS, with expected violations – Rashomon", []string{view.VerdictLine(enter(tight))}, 2},
		{"hostile", []Entry{spoilt}, enter(spoilt).Name() + ": " + summary.Judgement(enter(spoilt).Result) + " – Rashomon", []string{view.VerdictLine(enter(spoilt))}, 2},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "page.html")
			writePage(t, path, test.entries)
			seen := open(t, path)
			if len(seen.requests) > 0 || len(seen.trouble) > 0 {
				t.Errorf("the page asked for %q and caused %q", seen.requests, seen.trouble)
			}
			if seen.Title != test.title {
				t.Errorf("title %q, want %q", seen.Title, test.title)
			}
			for _, verdict := range test.verdicts {
				if !strings.Contains(seen.Text, verdict) {
					t.Errorf("%q is not to be seen in\n%s", verdict, seen.Text)
				}
			}
			if seen.Violations != test.violations || seen.Bars != 3*test.violations {
				t.Errorf("%d violations with %d operations, want %d with 3 each", seen.Violations, seen.Bars, test.violations)
			}
			if seen.Intruders > 0 || seen.Overflow > 0 {
				t.Errorf("%d elements that the template does not have; %d pixels too wide", seen.Intruders, seen.Overflow)
			}
			if len(seen.Askew) > 0 {
				t.Errorf("words of charts are cut off, or upon others: %q", seen.Askew)
			}
		})
	}
}

// TestVisitSeesTrouble plants what TestPageInChromium must notice.
func TestVisitSeesTrouble(t *testing.T) {
	path := filepath.Join(t.TempDir(), "page.html")
	planted := `<body><img src="other.png"><script>console.error("planted")</script><script>undefined.planted</script>`
	if err := os.WriteFile(path, []byte(planted), 0o644); err != nil {
		t.Fatal(err)
	}
	seen := open(t, path)
	if len(seen.requests) != 1 || seen.Intruders != 3 || !slices.Contains(seen.trouble, "console error") || !slices.Contains(seen.trouble, "exception Uncaught") {
		t.Errorf("noticed the requests %q, the trouble %q and %d intruders", seen.requests, seen.trouble, seen.Intruders)
	}
}

// Porcupine's own page of a hostile history draws it, and runs nothing else.
func TestPorcupineInChromium(t *testing.T) {
	path := filepath.Join(t.TempDir(), history.PorcupineFile)
	run := hostileEntry(hostile).Run
	run.History.Operations = []history.Operation{
		{Process: 1, Node: hostile, Kind: history.Write, Key: hostile, Input: history.Ints(1), Complete: 1, Outcome: history.OK},
		{Process: 2, Node: hostile, Kind: history.Read, Key: hostile, Output: history.Ints(2), Invoke: 2, Complete: 3, Outcome: history.OK},
	}
	if result := checker.Check(t.Context(), run, checker.Register, checker.Options{Drawing: path}); result.Verdict != checker.Invalid {
		t.Fatalf("%s: %s", result.Verdict, result.Reason)
	}
	browser, traffic := browse(t, path)
	drawn := chromium.Evaluate[int](t, browser, `(() => {
		const boxes = [...document.querySelectorAll("#canvas rect")]
		for (const box of boxes) for (const type of ["mouseover", "mousemove", "click"]) box.dispatchEvent(new MouseEvent(type, {bubbles: true}))
		return document.querySelector("img, iframe") ? -1 : boxes.length
	})()`)
	if requests, trouble := traffic.All(); drawn < 2 || len(requests)+len(trouble) > 0 {
		t.Errorf("%d boxes; the page asked for %q and caused %q", drawn, requests, trouble)
	}
}
