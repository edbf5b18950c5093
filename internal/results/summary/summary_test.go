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
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/testtier"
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
	s.Verbose = true
	want := `FAIL: store has an unexpected violation (stale read)

  stale read: word word word word word word word word word word word word word word word word at
  1.5 s; run "rashomon check runs/a" again
    p1  write(x, 2)  ok
    p2  read(x) = 1  ok

needed         power loss of n1
               kill of n2
lost commits   at least 1 acknowledged update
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

func TestAnySummaryKeepsItsVerdictAndRows(t *testing.T) {
	testtier.Full(t, "tries many seeds")
	squeezed := func(text string) string { return strings.Join(strings.Fields(text), "") }
	seeds := uint64(30)
	if testtier.NightlyEnabled() {
		seeds = 150
	}
	for seed := range seeds {
		s := randomSummary(rand.New(rand.NewPCG(seed, 0)))
		s.Verbose = s.Verdict == Fail
		text, columns := s.String(), 100
		if seed%2 == 0 {
			text, columns = s.ForTest(), 92
		}
		whole := squeezed(text)
		ending := "\nreport         " + s.Path.Text + "\nnext           " + s.Next.Text
		if !strings.HasPrefix(whole, squeezed(oneline.Text(s.Verdict+": "+s.Reason))) || !strings.HasSuffix(text, ending) {
			t.Fatalf("seed %d: the verdict or the next step is not whole:\n%s", seed, text)
		}
		for _, row := range append(s.Rows, Row{Label: LostLabel, Text: s.Lost}, Row{Label: "not tested", Text: strings.Join(s.NotTested, "; ")}) {
			if !strings.Contains(whole, squeezed(row.Label+oneline.Text(row.Text))) {
				t.Fatalf("seed %d: the row %q is not whole:\n%s", seed, row.Label, text)
			}
		}
		lines := strings.Split(text, "\n")
		for _, line := range lines[:len(lines)-2] {
			if runewidth.StringWidth(line) > columns || strings.ContainsFunc(line, func(r rune) bool { return !unicode.IsPrint(r) }) {
				t.Fatalf("seed %d: line %q", seed, line)
			}
		}
	}
}

func TestLastLineHasTheWholeVerdict(t *testing.T) {
	s := Summary{Verdict: Inconclusive, Reason: strings.Repeat("word ", 50) + "end"}
	if text := s.ForPipe(); !strings.HasSuffix(text, "\nINCONCLUSIVE: "+s.Reason) {
		t.Error(text)
	}
}

func TestEveryNoteIsShown(t *testing.T) {
	notes := []string{"first", "second", "third", "fourth", "fifth"}
	for _, conformance := range []checker.Conformance{checker.AsClaimed, checker.NotAsClaimed, checker.Undecided} {
		s := Of(&history.Run{}, checker.Result{AsClaimed: conformance, Notes: notes})
		s.Verbose = conformance == checker.NotAsClaimed
		text := s.String()
		for _, note := range notes {
			if !strings.Contains(text, "\nnote           "+note) {
				t.Errorf("the %s note is missing:\n%s", note, text)
			}
		}
	}
}

func TestNoLineIsAWorkflowCommand(t *testing.T) {
	for padding := range maxColumns {
		logged := strings.Repeat("x", padding) + " ::note::from-a-node ##[error]x"
		s := Summary{Verdict: Fail, Reason: logged, Sentence: logged, Witness: []string{logged}, Cause: []Row{{Text: logged}}}
		for line := range strings.Lines(s.ForPipe()) {
			if strings.HasPrefix(strings.TrimSpace(line), "::") || strings.Contains(line, "##[") {
				t.Fatalf("line %q", line)
			}
		}
	}
}

func TestLongWitnessKeepsItsEndAndTheCause(t *testing.T) {
	s := Summary{Verdict: Fail, Sentence: "stale read", Cause: []Row{{Label: "needed", Text: "kill of n2"}}}
	for i := range 100 {
		s.Witness = append(s.Witness, fmt.Sprint("operation ", i))
	}
	if text := s.String(); !strings.Contains(text, "    [… 87 earlier lines]\n    operation 87\n") || !strings.HasSuffix(text, "operation 99\n\nneeded         kill of n2") {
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
			Verdict: checker.Valid, AsClaimed: checker.AsClaimed, Statistics: figures, NotTested: counts.NotTested{counts.Skipped("loss")},
		},
		"PASS: the violations found (lost commit) are expected, because store does not claim to prevent them\n" +
			"lost commits   at least 2 acknowledged updates\n" + tested: {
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

func TestLongDescriptionKeepsItsAdvice(t *testing.T) {
	facts := "It begins here. " + strings.Repeat("Then comes a detail. ", 200)
	for _, advice := range []string{"If it needs longer, wait. If that is intended, add failover: false to store.yaml.", "Start the server with exec."} {
		text := Summary{Verdict: "FAIL", Reason: "why", Sentence: facts + advice}.String()
		if !strings.Contains(text, "It begins here.") || !strings.Contains(text, "[…]\n  "+advice) {
			t.Errorf("want the beginning and %q:\n%s", advice, text)
		}
	}
}
