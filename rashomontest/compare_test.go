package rashomontest_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/rashomontest"
)

func wantMatches(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			t.Errorf("no match for %q in:\n%s", pattern, text)
		}
	}
}

func TestComparePassesSystemsThatKeepTheirClaims(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	setFlag(t, "rashomon.seed", "3")
	setFlag(t, "rashomon.seeds", "2")
	r, strict, weak := record(t), replicated(false), replicated(true)
	weak.Allow, weak.Nodes, weak.Faults = []string{"stale read", "lost commit", "replica diverged"}, 0, ""
	weak.Rate, strict.Duration = 300, 12*time.Second
	rashomontest.Compare(r, strict, weak)
	if r.failures.Len() > 0 {
		t.Fatal(r.failures.String())
	}
	t.Log(r.logs.String())
	wantMatches(t, r.logs.String(), `PASS: system #1 `, `PASS: system #2 `, `whole faults phase\s+system #\d +\d`, `timing +2 runs, `)
	runs, _ := filepath.Glob(filepath.Join(filepath.Dir(report(t, r.logs.String())), "system-*"))
	if len(runs) != 4 {
		t.Errorf("runs: %q, want 4", runs)
	}
	for _, run := range runs {
		if m, err := history.ReadManifest(run); err != nil || len(m.Nodes) != 3 || !strings.HasPrefix(m.Nemesis, "partition,cases:") || m.RatePerSecond != 300 || m.Faults != 12*time.Second {
			t.Errorf("%+v, %v", m, err)
		}
	}
}

func TestCompareFailsOnlyTheSystemsAtFault(t *testing.T) {
	testtier.Nightly(t, "compares three systems, and shrinks and explains a failure")
	setFlag(t, "rashomon.seed", "3")
	r, correct, buggy, broken := record(t), replicated(false), replicated(true), replicated(false)
	correct.Name, buggy.Name, broken.Name = "correct", "buggy", "broken"
	broken.Main = func(rashomontest.Node) error { return errStarting }
	rashomontest.Compare(r, correct, buggy, broken)
	t.Log(r.logs.String(), r.failures.String())
	wantMatches(t, r.failures.String(), `FAIL: buggy has `, `@2/stale-read-`, `-rashomon.trial=\w+`, `(?s)broken could not be tested.*still\s+starting`)
	report(t, r.logs.String())
	if strings.Contains(r.failures.String(), "correct") {
		t.Error(r.failures.String())
	}
}

func TestCompareRefusesConflicts(t *testing.T) {
	for want, change := range map[string]func(*rashomontest.System){
		`same Nodes, but system #1 has 3 and system #2 has 5`: func(s *rashomontest.System) { s.Nodes = 5 },
		`same Faults, but .*"partition" and .*"kill"`:         func(s *rashomontest.System) { s.Faults = "kill" },
		`system #1 does not support the set.*System.Workload`: func(s *rashomontest.System) { s.Workload = "set" },
		`invalid System.Rate -2`:                              func(s *rashomontest.System) { s.Rate = -2 },
		`invalid System.Duration -1s`:                         func(s *rashomontest.System) { s.Duration = -time.Second },
		`needs Dial`:                                          func(s *rashomontest.System) { s.Dial = nil },
	} {
		r, other := record(t), replicated(false)
		change(&other)
		r.until(func() { rashomontest.Compare(r, replicated(false), other) })
		wantMatches(t, r.failures.String(), want)
	}
	r := record(t)
	r.until(func() { rashomontest.Compare(r, store) })
	wantMatches(t, r.failures.String(), "at least two")
}
