package view

import (
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	statement "github.com/rashomon-io/rashomon/internal/trial/cause"
	"github.com/rashomon-io/rashomon/reports/internal/fixture"
)

func bugReportOf(t *testing.T, e Entry) string {
	t.Helper()
	page, err := NewPage(e)
	if err != nil {
		t.Fatal(err)
	}
	return page.Systems[0].BugReport
}

func TestBugReport(t *testing.T) {
	e := fixture.Crowded()
	e.Run.Manifest.Options = strings.Repeat("a=b,", 30) + "last=option"
	report := bugReportOf(t, e)
	for _, want := range []string{
		"## FAIL: `raft a=b,", "- **Target:** `raft`\n", ",last=option`\n", "- **Seed:** `42`\n", "FAIL",
		"#### `stale read` (5 listed)\n\n`p0 read k1 = 1007", "```text\np1048579 on n4  write(k1, -7)", "… and 3 more in result.json.",
		"#1  partition majority-minority n1 n2", "- **Rashomon:** ", runtime.Version(), "```sh\nrashomon run raft reads=local --seed 42\n```\n",
	} {
		if !strings.Contains(report, want) {
			t.Errorf("%q is missing in\n%s", want, report)
		}
	}
	if strings.Contains(report, e.Run.Dir) {
		t.Error("the report contains a local path")
	}
}

func TestBugReportQuotesUserText(t *testing.T) {
	const text, cleaned = "`a|b\n```\n<i>@c", "`a|b\\n```\\n<i>@c"
	e := staleRaft()
	m, v := &e.Run.Manifest, &e.Result.Violations[0]
	m.Target, m.Options, m.Command, v.Sentence, v.Witness[0].Error = text, text, text, text, text
	e.Run.Events[2].Reason, e.Result.Notes = text, []string{text}
	report := bugReportOf(t, e)
	for _, want := range []string{"- **Target:** ```` " + cleaned + " ````\n", "\n\n```` " + cleaned + " ````\n\n", "\n\n````text\np3 on n4", "````sh\n" + cleaned + "\n````\n"} {
		if !strings.Contains(report, want) {
			t.Errorf("%q is missing in\n%s", want, report)
		}
	}
	fenced := false
	for line := range strings.Lines(report) {
		if line == "````text\n" || line == "````sh\n" || line == "````\n" {
			fenced = !fenced
		}
		before, _, _ := strings.Cut(line, "```` ")
		if !fenced && strings.Contains(line, "@c") && (strings.Contains(before, "a|b") || !strings.HasSuffix(line, " ````\n")) {
			t.Errorf("user text outside code: %s", line)
		}
	}
}

func TestVersion(t *testing.T) {
	const module = "github.com/rashomon-io/rashomon"
	for want, build := range map[string]*debug.BuildInfo{
		"unknown version":    {Main: debug.Module{Path: "example.com/store", Version: "v9.0.0"}},
		"v0.2.0, commit abc": {Main: debug.Module{Path: module, Version: "v0.2.0"}, Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: "abc"}}},
		"v0.2.0":             {Main: debug.Module{Path: "example.com/store", Version: "v9.0.0"}, Deps: []*debug.Module{{Path: module, Version: "v0.2.0"}}},
		"v0.0.0 (replaced)":  {Deps: []*debug.Module{{Path: module, Version: "v0.0.0", Replace: &debug.Module{Path: "/home/me/rashomon"}}}},
	} {
		if got := version(build); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestConclusion(t *testing.T) {
	changed := func(conformance checker.Conformance, change func(*Entry)) Entry {
		e := staleRaft()
		e.Result.AsClaimed = conformance
		change(&e)
		return e
	}
	others := fixture.Others()
	for want, e := range map[string]Entry{
		"PASS: no violations found in 3,000 operations":                              others[0],
		"PASS: the violations found (stale read and lost commit) are expected":       staleRaft(),
		"INCONCLUSIVE: the run tested too little":                                    others[1],
		"INCONCLUSIVE: the checker reached no verdict":                               changed(checker.Undecided, func(e *Entry) { e.Result.Verdict, e.Result.Violations = checker.Unknown, nil }),
		"INCONCLUSIVE: k2 is too hard":                                               changed(checker.Undecided, func(e *Entry) { e.Result.Reason = "k2 is too hard" }),
		"FAIL: raft reads=local has unexpected violations (stale read, lost commit)": changed(checker.NotAsClaimed, func(e *Entry) { e.Run.Manifest.Claim = history.Claim{} }),
		"FAIL: raft reads=local has an unexpected violation (lost commit)":           changed(checker.NotAsClaimed, func(e *Entry) { e.Run.Manifest.Claim.Expect = []string{"stale read"} }),
		`FAIL: raft reads=local has an unexpected violation (the guarantee "monotonic reads" is broken)`: changed(checker.NotAsClaimed, func(e *Entry) {
			e.Result.Guarantees = []guarantees.Result{{Guarantee: "converges", Verdict: guarantees.Holds}, {Guarantee: "monotonic reads", Verdict: guarantees.Broken}}
		}),
	} {
		if got := conclude(Enter(e)); !strings.HasPrefix(got.Status+": "+got.Reason, want) {
			t.Errorf("got %v, want %q", got, want)
		}
	}
}

func TestCauseIsShownAndEscaped(t *testing.T) {
	e := Enter(staleRaft())
	violations, _ := e.Violations(1)
	s := NewSystem(e, 1)
	s.Violations[0] = newViolation(violations[0], statement.Statement{Sentence: "a read\x1b", Rows: []statement.Row{
		{Label: "needed", Text: "power loss of <n1>"}, {Text: "a delay\n"},
	}}, nil)
	var page strings.Builder
	if err := (Page{Systems: []System{s}}).Render(&page); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`</b> a read\x1b</summary>`, `<dt>needed</dt><dd>power loss of &lt;n1&gt;</dd><dd>a delay\n</dd>`, "✕ impossible"} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if report, want := bugReport(e, s), "```text\nneeded  power loss of <n1>\n        a delay\\n\n```"; !strings.Contains(report, want) {
		t.Errorf("the bug report lacks %q:\n%s", want, report)
	}
}
