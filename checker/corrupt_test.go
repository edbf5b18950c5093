package checker

import (
	"errors"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/corrupt"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

// withError parses a history and gives err to its operations of unknown outcome.
func withError(t *testing.T, text string, err error) *history.Run {
	t.Helper()
	run := script.Parse(t, strings.ReplaceAll(text, ";", "\n"))
	for i := range run.History.Operations {
		if o := &run.History.Operations[i]; o.Outcome == history.Info {
			o.Error = corrupt.Text(err)
		}
	}
	return run
}

const oneBadRead = "p1 n1 write x 1 [0,1] ok; p1 n1 read x -> 1 [2,3] ok; p2 n2 read x [4,5] info"

func TestCorruptReads(t *testing.T) {
	garbage := &corrupt.Error{Detail: `got "x1"`}
	torn := &corrupt.Error{Detail: `got "x1"`, Damaged: true}
	for _, test := range []struct {
		name    string
		model   Model
		history string
		err     error
		want    Verdict
	}{
		{"garbage among values", Register, oneBadRead, garbage, Invalid},
		{"garbage before the first value", Register, "p1 n1 write x 1 [0,1] ok; p2 n2 read x [2,3] info; p1 n1 read x -> 1 [4,5] ok", garbage, Invalid},
		{"garbage for an absent key", Register, "p1 n1 read x [0,1] ok; p2 n2 read x [2,3] info; p1 n1 write x 1 [4,5] ok; p1 n1 read x -> 1 [6,7] ok", garbage, Invalid},
		{"only absent keys parse", Register, "p1 n1 read x [0,1] ok; p1 n1 write x 1 [2,3] ok; p2 n2 read x [4,5] info", garbage, Unknown},
		{"only present keys parse", Register, "p2 n2 read x [0,1] info; p1 n1 write x 1 [2,3] ok; p1 n1 read x -> 1 [4,5] ok", garbage, Unknown},
		{"refusals never parse", Register, "p1 n1 write x 1 [0,1] ok; p1 n1 read x -> 1 [2,3] ok; p2 n2 cas x 7 8 [4,5] info", garbage, Unknown},
		{"every payload is damaged", Register, "p1 n1 write x 1 [0,1] ok; p2 n2 read x [2,3] info", torn, Invalid},
		{"timeout", Register, oneBadRead, errors.New("timeout"), Valid},
		{"error reply that looks like a marker", Register, oneBadRead, errors.New(corrupt.Text(torn)), Valid},
		{"set", Set, "p1 n1 add s 1 [0,1] ok; p1 n1 read-all s -> 1 [2,3] ok; p2 n2 read-all s [4,5] info", garbage, Invalid},
		{"counter", Counter, "p1 n1 increment c 1 [0,1] ok; p1 n1 read c -> 1 [2,3] ok; p2 n2 read c [4,5] info", garbage, Invalid},
		{"only an unset counter parses", Counter, "p1 n1 read c -> 0 [0,1] ok; p1 n1 increment c 1 [2,3] ok; p2 n2 read c [4,5] info", garbage, Unknown},
		{"queue", Queue, "p1 n1 enqueue q 1 [0,1] ok; p1 n1 dequeue q -> 1 [2,3] ok; p1 n1 dequeue q [4,5] ok; p2 n2 dequeue q [6,7] info", garbage, Invalid},
		{"an empty queue never parses", Queue, "p1 n1 enqueue q 1 [0,1] ok; p1 n1 dequeue q -> 1 [2,3] ok; p2 n2 dequeue q [6,7] info", garbage, Unknown},
	} {
		t.Run(test.name, func(t *testing.T) {
			run := withError(t, test.history, test.err)
			result := Check(t.Context(), run, test.model, Options{})
			if result.Verdict != test.want {
				t.Fatalf("verdict %s, want %s: %s %v", result.Verdict, test.want, result.Reason, result.Violations)
			}
			explanation := result.Reason
			if test.want == Invalid {
				if v := result.Violations[0]; v.Anomaly != anomaly.CorruptRead || result.AsClaimed != NotAsClaimed {
					t.Errorf("%s, %s", v.Anomaly, result.AsClaimed)
				}
				explanation = result.Violations[0].Sentence
			}
			if test.want != Valid && !strings.Contains(explanation, `"x1"`) {
				t.Errorf("the explanation does not show the answer: %s", explanation)
			}
			if test.model.String() != Register.String() {
				return
			}
			stream := NewStream()
			for o := range run.History.Each() { // no two overlap
				stream.Invoke(o)
				stream.Complete(o)
			}
			if alarm := stream.Alarm(); (alarm != nil) != (test.want == Invalid) || alarm != nil && alarm.Anomaly != anomaly.CorruptRead {
				t.Errorf("the stream's alarm is %v", alarm)
			}
		})
	}
}

func TestCorruptReadsBreakWeakerClaims(t *testing.T) {
	for _, test := range []struct {
		claim history.Claim
		want  Conformance
	}{
		{history.Claim{Expect: anomaly.OfLostLog()}, NotAsClaimed},
		{history.Claim{Guarantees: []string{history.MonotonicReads}}, NotAsClaimed},
		{history.Claim{Guarantees: []string{history.ReadUncommitted}}, NotAsClaimed},
		{history.Claim{Expect: []string{string(anomaly.CorruptRead)}}, AsClaimed},
	} {
		run := withError(t, oneBadRead, &corrupt.Error{Detail: "garbage"})
		run.Manifest.Claim = test.claim
		result := Check(t.Context(), run, Register, Options{})
		if result.AsClaimed != test.want {
			t.Errorf("%+v: %s, want %s", test.claim, result.AsClaimed, test.want)
		}
		for _, g := range result.Guarantees {
			if g.Verdict == guarantees.Holds {
				t.Errorf("%s holds", g.Guarantee)
			}
		}
	}
}
