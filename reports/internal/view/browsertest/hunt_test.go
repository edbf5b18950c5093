package browsertest

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/results/findings"
	"github.com/rashomon-io/rashomon/internal/testtier/chromium"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

func TestHuntPageInChromium(t *testing.T) {
	const openSeeds = 12 // The page folds the others.
	lines := []string{hostile}
	hunt := findings.Hunt{
		Target: hostile, Subtitle: hostile, Verdict: checker.NotAsClaimed, Reason: hostile, Counts: [][]string{{hostile, hostile}},
		Groups:    []findings.Group{{Title: hostile, Sentence: hostile, Notes: lines, Commands: lines}},
		NotTested: lines, Coverage: lines, Functions: lines, ErrorPaths: lines, Rare: lines,
	}
	for seed := range uint64(findings.MaxSeeds + 7) {
		hunt.Add(findings.Seed{Seed: seed, Verdict: checker.AsClaimed, Outcome: hostile, Workload: hostile, Command: hostile, Faults: map[string]int{hostile: 1}})
	}
	path := filepath.Join(t.TempDir(), "hunt.html")
	if err := view.WriteHunt(path, hunt); err != nil {
		t.Fatal(err)
	}
	browser, seen := browse(t, path)
	act(t, browser, chromedp.EmulateViewport(400, 800))
	if got, want := visible(t, browser, "nav a"), []string{"Summary", "Findings", "Seeds", "Tried", "Not tested", "Coverage"}; !slices.Equal(got, want) {
		t.Errorf("the links are %q, want %q", got, want)
	}
	if rows := visible(t, browser, ".seeds .status"); len(rows) != openSeeds {
		t.Errorf("%d seeds are visible, want %d", len(rows), openSeeds)
	}
	if text := chromium.Evaluate[string](t, browser, `document.body.textContent`); !strings.Contains(text, "leaves out 7.") || strings.ContainsAny(text, "\x1b\u202e") {
		t.Error("the page does not say how many seeds it leaves out, or has a control character")
	}
	if n := chromium.Evaluate[int](t, browser, `document.querySelectorAll("img, script").length`); n > 0 {
		t.Errorf("text from a run has become %d elements", n)
	}
	if extra := chromium.Evaluate[int](t, browser, `document.documentElement.scrollWidth - document.documentElement.clientWidth`); extra > 0 {
		t.Errorf("the page is %d pixels too wide", extra)
	}
	if requests, trouble := seen.All(); len(requests)+len(trouble) > 0 {
		t.Errorf("the page asked for %q and caused %q", requests, trouble)
	}
}
