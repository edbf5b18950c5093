package checker

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

// The nodes' own logs are a part of the verdict, whatever clients saw.
func TestLogsAreAPart(t *testing.T) {
	const whole, other = "append 1 1 a\nappend 1 2 b\n", "append 1 1 a\nappend 1 2 x\n"
	for _, test := range []struct {
		name     string
		n1, n2   string
		expect   []string
		verdict  Verdict
		conforms Conformance
		says     string
	}{
		{"they match", whole, whole, nil, Valid, AsClaimed, "entries: 2"},
		{"they do not", whole, other, nil, Invalid, NotAsClaimed, "BROKEN: log matching"},
		{"that is admitted", whole, other, []string{string(anomaly.LogMatching)}, Invalid, AsClaimed, "BROKEN: log matching"},
		{"one is not whole", whole, "cut 0 0 torn\n", nil, Unknown, Undecided, ""},
		{"and yet they do not match", whole, other + "cut 0 0 torn\n", nil, Invalid, NotAsClaimed, "BROKEN: log matching"},
	} {
		t.Run(test.name, func(t *testing.T) {
			run := script.Parse(t, served()+"p1 n2 read x -> 12 [310,311] ok\n"+"recovery at 100\n final at 300\n done at 400\n")
			run.Manifest.Version, run.Manifest.Nemesis, run.Manifest.Claim.Expect = history.Version, "none", test.expect
			run.Steps = map[string][]history.Step{}
			for node, text := range map[string]string{"n1": test.n1, "n2": test.n2} {
				steps, err := history.ParseSteps(text)
				if err != nil {
					t.Fatal(err)
				}
				run.Steps[node] = steps
			}
			result := Check(t.Context(), run, Register, Options{})
			if result.Verdict != test.verdict || result.AsClaimed != test.conforms || len(result.Parts) != 2 || result.Parts[0].Verdict != Valid ||
				result.Parts[1].Name != LogsPart || result.Parts[1].Verdict != test.verdict || !strings.Contains(result.Parts[1].Reason, test.says) {
				t.Errorf("%s, %s: %+v", result.Verdict, result.Why(), result.Parts)
			}
		})
	}
}

// The logs are read after the final restart, which does not mean that their violation came after it.
func TestViolationInLogsIsNotBlamedOnTheFinalRestart(t *testing.T) {
	run := script.Parse(t, served()+"p1 n2 read x -> 12 [310,311] ok\n"+"recovery at 100\n final at 300\n done at 400\n")
	run.Manifest.Version, run.Manifest.Nemesis = history.Version, "none"
	run.Events = append(run.Events, history.Event{Type: history.Restart, Time: run.PhaseBegins(history.Final), Took: 1})
	steps, err := history.ParseSteps("vote 7 0 n2\nvote 7 0 n1\n")
	if err != nil {
		t.Fatal(err)
	}
	run.Steps = map[string][]history.Step{"n1": steps}
	result := Check(t.Context(), run, Register, Options{})
	const want = "n1 voted in term 7 for n2, and then for n1."
	if len(result.Violations) != 1 || result.Violations[0].Sentence != want {
		t.Errorf("got %+v, want only %q", result.Violations, want)
	}
}
