package hunting

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
)

// writeTestPage writes the page of the runs, as a hunt with that profileDir does.
func writeTestPage(t *testing.T, profileDir string, runs ...trialloop.Run) (Result, string) {
	t.Helper()
	s := search{options: Options{Dir: t.TempDir(), Report: func(string) error { return nil }}, profileDir: profileDir}
	s.config.Trial.World = sim.World()
	totals := newTally("store", 1, s.options)
	for _, run := range runs {
		if _, err := totals.add(run); err != nil {
			t.Fatal(err)
		}
	}
	result := totals.result()
	path, err := s.writePage(result, totals.seeds)
	if err != nil {
		t.Fatal(err)
	}
	return result, path
}

func TestPageListsEverySeed(t *testing.T) {
	failing := violating(time.Second, anomaly.StaleRead)
	failing.Statistics.Faults = map[string]int{"kill": 2}
	result, path := writeTestPage(t, "",
		recorded(t, 1, "kill", pass, nil),
		recorded(t, 2, "kill", checker.Result{Verdict: checker.Valid, AsClaimed: checker.Undecided, Vacuous: "nothing succeeded"}, nil),
		recorded(t, 3, "kill", checker.Result{}, errors.New("no <disk>\x1b")),
		recorded(t, 4, "kill", failing, nil),
	)
	if want := filepath.Join(result.Findings[0].Dir, "hunt.html"); path != want {
		t.Errorf("the page of a test is %s, want %s", path, want)
	}
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text := strings.Join(strings.Fields(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(string(page), " ")), " ")
	for _, want := range []string{
		"FAIL: store has an unexpected violation (stale read) seeds 4 failed 1", "Finding: stale read, unexpected: 1 of 3 seeds",
		"4 FAIL stale read – – kill 2 2 INCONCLUSIVE nothing succeeded", `3 INCONCLUSIVE could not be run: no &lt;disk&gt;\x1b`, "1 PASS no violations",
		"kill 1 seed, 1 failed", "tested too little (1 trial): nothing succeeded", "could not be run is saved in " + result.NotRunDir, "faults that no seed injected: partition, pause,",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q:\n%s", want, text[strings.LastIndex(text, "Hunt of"):])
		}
	}
}

func TestPassingHuntHasAPageOnlyInItsOwnDirectory(t *testing.T) {
	if _, path := writeTestPage(t, "", recorded(t, 1, "kill", pass, nil)); path != "" {
		t.Errorf("a passing test left %s", path)
	}
	dir := filepath.Join(t.TempDir(), "runs")
	writeTestPage(t, dir, recorded(t, 1, "kill", pass, nil))
	if page, err := os.ReadFile(filepath.Join(dir, "hunt.html")); !strings.Contains(string(page), "<b>PASS:</b> no violations found in 1 trial") {
		t.Errorf("the page does not pass: %v", err)
	}
}
