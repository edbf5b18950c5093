package view

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
)

func TestFormat(t *testing.T) {
	for _, test := range []struct{ got, want string }{
		{Percent(-1), "–"}, {Percent(0), "0 %"}, {Percent(1), "100 %"},
		{Percent(0.99999), "99.9 %"}, {Percent(0.00001), "< 0.1 %"}, {Percent(0.29), "29.0 %"},
		{Duration(-1), "–"}, {Duration(850 * time.Microsecond), "850 µs"}, {Duration(2100 * time.Microsecond), "2.1 ms"},
		{Duration(187 * ms), "187 ms"}, {Duration(1234 * ms), "1.23 s"}, {Duration(61 * s), "61.0 s"}, {Duration(125 * s), "2 min 5 s"},
		{Count(7), "7"}, {Count(1234), "1,234"}, {Count(1234567), "1,234,567"},
		{Counted(1, "key"), "1 key"}, {Counted(1000, "key"), "1,000 keys"},
		{Clean("n1 é →", 10), "n1 é →"}, {Clean("a\x1b[31m\n\u202e\xff", 100), `a\x1b[31m\n\u202e\xff`}, {Clean("12345", 3), "123…"},
		{atLeast(checker.Result{Verdict: checker.Invalid}, counts.Bounds{Certain: 7, Possible: 1009}), "7–1,009"},
		{atLeast(checker.Result{Verdict: checker.Valid}, counts.Bounds{}), "0"},
		{atLeast(checker.Result{Verdict: checker.Valid}, counts.Bounds{Possible: 29}), "0"},
		{atLeast(checker.Result{Verdict: checker.Invalid}, counts.Bounds{Possible: 29}), "none certain, at most 29"},
		{atLeast(checker.Result{Verdict: checker.Invalid, KeysUnknown: 1}, counts.Bounds{Certain: 7, Possible: 9}), "≥ 7"},
		{tally(nil), "none"}, {tally(map[string]int{"pause": 0, "kill": 2}), "kill 2"},
		{Call(history.Operation{Kind: history.Read, Key: "k", Outcome: history.OK}, nil), "read(k) = nothing"},
		{Call(history.Operation{Kind: history.Read, Key: "k"}, nil), "read(k)"},
		{Call(history.Operation{Kind: history.CompareAndSet, Key: "k", Input: history.Ints(1, 2), Output: history.Ints(3), Outcome: history.Fail}, nil), "cas(k, 1, 2) saw 3"},
		{Call(history.Operation{Kind: history.ReadAll, Outcome: history.OK, Output: history.Ints(slices.Repeat([]int64{1}, 1010)...)}, nil), "read-all() = {1, 1, 1, 1, 1, 1, 1, 1, … 1,002 more}"},
		{Call(history.Operation{Kind: history.ReadAll, Outcome: history.OK, Output: history.Ints(5, 9)}, []int64{7, 5}), "read-all() with 5 without 7"},
		{Call(history.Operation{Kind: history.ReadAll, Outcome: history.OK}, []int64{7}), "read-all() without 7"},
		{Span(history.Operation{Invoke: s, Complete: 2 * s}), "1.000000 s – ?"},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
}

// However many leader changes there were, the slowest and those not seen are told.
func TestNewLeader(t *testing.T) {
	var changes []statistics.LeaderChange
	for i := range 10 {
		changes = append(changes, statistics.LeaderChange{Took: time.Duration(10-i) * 100 * ms})
	}
	lost := statistics.LeaderChange{Took: -1}
	for want, some := range map[string][]statistics.LeaderChange{
		"–":                           nil,
		"no new leader after 1 fault": {lost},
		"600 ms, 700 ms, 1.00 s, no new leader after 1 fault":                                          {changes[0], changes[3], lost, changes[4]},
		"100 ms, 200 ms, 300 ms, 400 ms, 500 ms, 600 ms, 700 ms, 800 ms, no new leader after 2 faults": append(slices.Clone(changes[2:]), lost, lost),
		"10 changes: median 600 ms, max 1.00 s":                                                        changes,
		"10 changes: median 600 ms, max 1.00 s, no new leader after 2 faults":                          append(slices.Clone(changes), lost, lost),
	} {
		if got := newLeader(some); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLink(t *testing.T) {
	for _, test := range []struct{ path, dir, want string }{
		{"runs/compare.html", "runs/raft-1", "./raft-1/report.html"},
		{"compare.html", "", ""},
		{"runs/compare.html", "runs/a:b?c#d", "./a:b%3Fc%23d/report.html"},
	} {
		if got := Link(test.path, test.dir); got != test.want {
			t.Errorf("link(%q, %q) = %q, want %q", test.path, test.dir, got, test.want)
		}
	}
}

func TestFaults(t *testing.T) {
	events := []history.Event{
		{Time: 1, Type: history.Inject, Fault: 1, Family: "kill"},
		{Time: 2, Type: history.Inject, Fault: 2, Family: "volcano"},
		{Time: 3, Type: history.Skip, Fault: 3, Family: "pause"},
		{Time: 4, Type: history.Heal, Fault: 1, Family: "kill"},
		{Time: 5, Type: history.Heal, Fault: 9, Family: "kill"},
		{Time: 6, Type: history.Inject, Fault: 10, Family: "flush", Own: &history.Family{Instant: true}},
		{Time: 8, Type: history.Heal, Fault: 10, Family: "flush"},
	}
	want := []Fault{
		{"kill", "kill", incident.Title{Kind: "kill"}, "kill", "", 1, 4},
		{"other", "volcano", incident.Title{Kind: "volcano"}, "volcano", "", 2, 99},
		{"other", "flush", incident.Title{Kind: "flush"}, "flush", "", 6, 6},
	}
	if diff := cmp.Diff(want, Faults(events, 99)); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(events[:6], happened(events)); diff != "" {
		t.Error(diff)
	}
}

// Families of a user's own have lanes of their own, up to a limit, and are told by name.
func TestOwnFamiliesAreDrawn(t *testing.T) {
	e := staleRaft()
	for i := range maxLanes + 2 {
		e.Run.Events = append(e.Run.Events, history.Event{
			Time: 7 * s, Type: history.Inject, Fault: 100 + i, Family: fmt.Sprintf("flush%d", i), Shape: "leader", Nodes: []string{"n1"}, Leader: "n1", Own: &history.Family{Did: "been flushed"}})
	}
	drawn := Faults(e.Run.Events, 20*s)
	want := []string{"partition", "kill", "pause", "other", "flush0", "flush1", "flush2", "flush3", "flush4", "flush5"}
	if diff := cmp.Diff(want, Lanes(drawn)); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(want, newPackedRun(Enter(e), 0).Families); diff != "" {
		t.Error(diff)
	}
	page := pageOf(t, e)
	for _, text := range []string{`<tr class="other"><td>7.000 s</td><td>inject</td><td>#107</td><td>flush7 leader n1</td>`} {
		if !strings.Contains(page, text) {
			t.Errorf("%q is missing on the page", text)
		}
	}
}

// What is in force when there are more faults than are drawn is drawn until it was
// healed.
func TestMoreFaultsThanAreDrawn(t *testing.T) {
	var events []history.Event
	for i := range maxFaults + 1 {
		events = append(events, history.Event{Time: time.Duration(i), Type: history.Inject, Fault: i + 1})
	}
	events = append(events, history.Event{Time: 1000, Type: history.Heal, Fault: 1})
	if drawn := Faults(events, 9999); len(drawn) != maxFaults || drawn[0].To != 1000 {
		t.Errorf("%d faults, the first until %d", len(drawn), drawn[0].To)
	}
}

// Each family has its colours, in the light and in the dark.
func TestFamiliesHaveColours(t *testing.T) {
	for _, family := range hues {
		if found := strings.Count(string(Style), "--"+family+": #"); found != 2 {
			t.Errorf("%q is defined %d times", family, found)
		}
	}
}

// A crash during a violation is on its timeline, and one long before is not.
func TestCrashOnATimeline(t *testing.T) {
	e := staleRaft()
	v := e.Result.Violations[0]
	for at, want := range map[Fault]int{
		{Hue: "crash", From: 3300 * ms, To: 3300 * ms}: 1,
		{Hue: "crash", From: 300 * ms, To: 300 * ms}:   0,
	} {
		if drawn := newTimeline(v.Witness, nil, nil, nil, []Fault{at}).Faults; len(drawn) != want || want == 1 && drawn[0].Width < 1 {
			t.Errorf("at %v: %+v, want %d", at.From, drawn, want)
		}
	}
}

// Errors that nobody else has are the others.
func TestErrorRows(t *testing.T) {
	rows := ErrorRows(CleanAll([]statistics.ErrorClass{
		{Kind: history.Write, Outcome: history.Fail, Count: 8911, Example: "no\nleader"},
		{Count: 3, Example: "i/o timeout", Node: "n2"},
	}))
	want := [][]string{{"8,911", "write", "failed", `no\nleader`}, {"3", "other", "–", "i/o timeout (via n2)"}}
	if !slices.EqualFunc(rows, want, slices.Equal) {
		t.Errorf("got %q, want %q", rows, want)
	}
}

// Words keep the contrast of WCAG's level AA, and what is drawn that of graphics, in both schemes.
func TestContrast(t *testing.T) {
	luminance := func(colour string) (l float64) {
		for i, weight := range []float64{.2126, .7152, .0722} {
			value, err := strconv.ParseUint(colour[2*i:2*i+2], 16, 8)
			if err != nil {
				t.Fatal(err)
			}
			if v := float64(value) / 255; v <= .04045 {
				l += weight * v / 12.92
			} else {
				l += weight * math.Pow((v+.055)/1.055, 2.4)
			}
		}
		return l
	}
	light, dark := themes()
	dark, _, _ = strings.Cut(dark, "\nbody")
	for scheme, css := range map[string]string{"light": light, "dark": dark} {
		colours := map[string]string{}
		for _, found := range regexp.MustCompile(`--([a-z0-9-]+): #([0-9a-f]+);`).FindAllStringSubmatch(css, -1) {
			colours[found[1]] = found[2]
		}
		expect := func(one, other string, least float64) {
			a, b := luminance(colours[one]), luminance(colours[other])
			if contrast := (max(a, b) + .05) / (min(a, b) + .05); contrast < least {
				t.Errorf("%s: %s on %s has a contrast of %.2f, want %g", scheme, one, other, contrast, least)
			}
		}
		for _, ground := range []string{"paper", "panel", "good", "bad", "expected", "undecided", "unknown-pale"} {
			expect("ink", ground, 4.5)
		}
		for _, words := range []string{"faint", "link", "bad-edge"} {
			expect(words, "paper", 4.5)
		}
		expect("faint", "panel", 4.5)
		expect("paper", "ok", 4.5)
		for _, drawn := range append([]string{"ok", "failed", "unknown", "p50", "p99", "max"}, hues...) {
			expect(drawn, "paper", 3)
		}
	}
}
