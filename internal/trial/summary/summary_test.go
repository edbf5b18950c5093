package summary

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/google/go-cmp/cmp"
	"github.com/mattn/go-runewidth"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/checker/statistics"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestLayout(t *testing.T) {
	s := Summary{
		Verdict: Fail, Reason: "store has an unexpected violation (stale read)",
		Sentence: "stale read: " + strings.Repeat("word ", 16) + `at 1.5 s; run "rashomon check runs/a" again`,
		Witness:  []string{"p1  write(x, 2)  ok", "p2  read(x) = 1  ok"},
		Cause:    []Row{{Label: "needed", Text: "power loss of n1"}, {Text: "kill of n2"}},
		Lost:     Lost(1), NotTested: []string{"this", "that"},
		Path: Row{Label: "report", Text: "runs/a  b/report.html"}, Next: Row{Label: "next", Text: "rashomon shrink 'runs/a  b'"},
	}
	s.Add("empty", "")
	want := `FAIL: store has an unexpected violation (stale read)

  stale read: word word word word word word word word word word word word word word word word at
  1.5 s; run "rashomon check runs/a" again
    p1  write(x, 2)  ok
    p2  read(x) = 1  ok

needed         power loss of n1
               kill of n2
data loss      at least 1 acknowledged update
not tested     this; that
report         runs/a  b/report.html
next           rashomon shrink 'runs/a  b'`
	if diff := cmp.Diff(want, s.String()); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func randomText(r *rand.Rand) string {
	words := []string{"a", "word", "1.5 s", `"a quoted command"`, `"`, "日本語", "\x1b[2J", "\n", "\xff", "\u202e", strings.Repeat("x", 150), strings.Repeat("語", 70)}
	var b strings.Builder
	for range r.IntN(1 << r.IntN(8)) {
		b.WriteString(words[r.IntN(len(words))] + " "[:min(r.IntN(8), 1)])
	}
	return b.String()
}

func randomSummary(r *rand.Rand) Summary {
	s := Summary{
		Verdict: []string{Pass, Fail, Inconclusive}[r.IntN(3)], Reason: randomText(r), Sentence: randomText(r),
		Lost: "lost " + randomText(r), NotTested: []string{"this", randomText(r)},
		Path: Row{Label: "report", Text: strings.Repeat("dir/", r.IntN(50)) + "report.html"},
		Next: Row{Label: "next", Text: "rashomon" + strings.Repeat(" --flag", r.IntN(50))},
	}
	for range r.IntN(1 << r.IntN(6)) {
		s.Witness = append(s.Witness, randomText(r))
	}
	for range r.IntN(6) {
		s.Cause = append(s.Cause, Row{Label: "needed", Text: randomText(r)})
	}
	for i := range r.IntN(1 << r.IntN(6)) {
		s.Add(fmt.Sprint("row ", i), "text "+randomText(r))
	}
	return s
}

func TestAnySummaryIsBoundedAndKeepsWhatMatters(t *testing.T) {
	for seed := range uint64(150) {
		s := randomSummary(rand.New(rand.NewPCG(seed, 0)))
		text, columns, limit := s.String(), 100, 20
		if seed%2 == 0 {
			text, columns = s.ForTest(), 92
		}
		if s.Verdict == Pass {
			limit = 8
		}
		lines := strings.Split(text, "\n")
		ending := "\nreport         " + s.Path.Text + "\nnext           " + s.Next.Text
		if len(lines) > limit || !strings.HasPrefix(text, s.Verdict+":") || !strings.HasSuffix(text, ending) ||
			!strings.Contains(text, "\ndata loss      lost") || !strings.Contains(text, "\nnot tested     this") {
			t.Fatalf("seed %d: %d lines:\n%s", seed, len(lines), text)
		}
		for _, line := range lines[:len(lines)-2] {
			if runewidth.StringWidth(line) > columns || strings.ContainsFunc(line, func(r rune) bool { return !unicode.IsPrint(r) }) {
				t.Fatalf("seed %d: line %q", seed, line)
			}
		}
		if n := len(s.Rows); n > 0 && !strings.Contains(text, "\n"+pad(s.Rows[n-1].Label)) && !strings.Contains(text, "\nnot shown ") {
			t.Fatalf("seed %d: a row is left out silently:\n%s", seed, text)
		}
	}
}

func TestLongWitnessKeepsItsEndAndTheCause(t *testing.T) {
	s := Summary{Verdict: Fail, Sentence: "stale read", Cause: []Row{{Label: "needed", Text: "kill of n2"}}}
	for i := range 100 {
		s.Witness = append(s.Witness, fmt.Sprint("operation ", i))
	}
	if text := s.String(); !strings.Contains(text, "    [… 86 earlier lines]\n    operation 86\n") || !strings.HasSuffix(text, "operation 99\n\nneeded         kill of n2") {
		t.Error(text)
	}
}

func TestPathInProseIsNotSplit(t *testing.T) {
	path := strings.Repeat("/directory", 20)
	if text := (Summary{Verdict: Inconclusive, Reason: "see " + path + " for more"}).String(); !strings.Contains(text, "\n  "+path+"\n") {
		t.Error(text)
	}
}

func TestOf(t *testing.T) {
	figures := statistics.Statistics{Operations: 12, OK: 10, Faults: map[string]int{"partition": 4, "kill": 3}}
	const tested = "tested         12 operations (10 answered), 7 faults (kill 3, partition 4), seed 7"
	refused := figures
	refused.Errors = []statistics.ErrorClass{{Kind: history.Read, Outcome: history.Fail, Count: 2, Example: "refused\x1b"}}
	for want, result := range map[string]checker.Result{
		"PASS: no violations found in 12 operations\n" + tested +
			"\nnot tested     some fault families were skipped (loss); whether the data survives a restart of all\n               nodes": {
			Verdict: checker.Valid, AsClaimed: checker.AsClaimed, Statistics: figures, Caveats: counts.Caveats{counts.Skipped("loss")},
		},
		"PASS: the violations found (lost commit) are expected, because store does not claim to prevent them\n" +
			"data loss      at least 2 acknowledged updates\n" + tested: {
			Verdict: checker.Invalid, AsClaimed: checker.AsClaimed, Statistics: figures,
			Violations: []anomaly.Violation{{Anomaly: anomaly.LostCommit}}, LostCommits: counts.Bounds{Certain: 2, Possible: 3},
		},
		"INCONCLUSIVE: the run tested too little: No read succeeded\n" + tested + "\nerrors         2 × read, failed: refused\\x1b": {
			Verdict: checker.Valid, AsClaimed: checker.Undecided, Vacuous: "No read succeeded.", Statistics: refused,
		},
	} {
		run := &history.Run{Manifest: history.Manifest{Version: 1, Target: "store", Seed: 7}}
		if diff := cmp.Diff(want, Of(run, result).String()); diff != "" {
			t.Errorf("(-want +got)\n%s", diff)
		}
	}
}

func TestFailureShowsTheUnexpectedViolation(t *testing.T) {
	run := &history.Run{Manifest: history.Manifest{Target: "store", Claim: history.Claim{Expect: []string{"stale read"}}}}
	read := history.Operation{Process: 2, Node: "n1", Kind: history.Read, Key: "x", Outcome: history.OK, Invoke: time.Second, Complete: 2 * time.Second}
	text := Of(run, checker.Result{Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed, Violations: []anomaly.Violation{
		{Anomaly: anomaly.StaleRead, Sentence: "allowed"}, {Anomaly: anomaly.LostCommit, Sentence: "x is gone", Witness: []history.Operation{read}},
	}}).String()
	const want = "FAIL: store has an unexpected violation (lost commit)\n\n  lost commit: x is gone\n    p2 on n1  read(x) = nothing  1.000000 s – 2.000000 s  ok"
	if !strings.HasPrefix(text, want) || strings.HasSuffix(text, "\n") {
		t.Errorf("got %q", text)
	}
}

func TestEnumerate(t *testing.T) {
	for items, want := range map[string]string{"": "", "a a": "a", "a b a": "a and b", "a b c": "a, b and c", "a b c d e": "a, b, c and 2 more"} {
		if got := enumerate(strings.Fields(items)); got != want {
			t.Errorf("%q: got %q, want %q", items, got, want)
		}
	}
}

func TestJudgement(t *testing.T) {
	for want, result := range map[string]checker.Result{
		"PASS":                                   {Verdict: checker.Valid, AsClaimed: checker.AsClaimed},
		"PASS, with expected violations":         {Verdict: checker.Invalid, AsClaimed: checker.AsClaimed},
		"FAIL":                                   {Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed},
		"INCONCLUSIVE":                           {Verdict: checker.Valid, AsClaimed: checker.AsClaimed, Vacuous: "No read succeeded."},
		"INCONCLUSIVE, with expected violations": {Verdict: checker.Invalid, AsClaimed: checker.Undecided},
	} {
		if got := Judgement(result); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
