package checker

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// checkCrash checks a trial with a stale read, in which n3 crashes after it has logged the lines.
func checkCrash(t *testing.T, claim history.Claim, lines string) Result {
	t.Helper()
	run := script.Parse(t, served()+`p2 n2 read x -> 3 [60,61] ok
		crash n3 at 70: exit status 1
		recovery at 100
		final at 300
		p1 n2 read x -> 12 [310,311] ok
		done at 400`)
	run.Manifest.Version, run.Manifest.Claim = history.Version, claim
	run.Events[0].Reason = lines
	return Check(t.Context(), run, Register, Options{})
}

func TestCrashBreaksOnlyItsOwnPromise(t *testing.T) {
	claim := history.Claim{Guarantees: []string{history.Linearizable}, Allow: []string{string(anomaly.StaleRead)}}
	r := checkCrash(t, claim, "")
	if p := promiseNamed(r, claims.Healthy); p.Status != Broken || r.AsClaimed != NotAsClaimed {
		t.Errorf("%s, with %+v", r.AsClaimed, p)
	}
	if p := promiseNamed(r, history.Linearizable); p.Status != Held {
		t.Errorf("the only wrong answer is allowed, but %+v", p)
	}
	if p := promiseNamed(r, claims.Serves); p.Evidence != 2 || p.Detail != "apart from n3, which crashed" {
		t.Errorf("two nodes served, but %+v", p)
	}
}

func TestAllowedCrashLeavesLinearizabilityToTheAnswers(t *testing.T) {
	crash, stale := string(anomaly.NodeCrashed), string(anomaly.StaleRead)
	for want, allowed := range map[Conformance][]string{NotAsClaimed: {crash}, AsClaimed: {crash, stale}} {
		r := checkCrash(t, history.Claim{Guarantees: []string{history.Linearizable}, Allow: allowed}, "")
		if r.AsClaimed != want {
			t.Errorf("allowing %q: %s, with %+v", allowed, r.AsClaimed, r.Promises)
		}
	}
}

func TestCrashQuotesItsCauseFirst(t *testing.T) {
	chatter := strings.Repeat("I> loading a segment\n", 12)
	for log, want := range map[string]string{
		"I> starting\nF> bad checksum":                    "I> starting | F> bad checksum",
		chatter + "F> bad checksum":                       "F> bad checksum; before that: I> loading",
		"IOException: bad checksum\n\tat a.B\n" + chatter: "IOException: bad checksum | at a.B | I> loading",
	} {
		r := checkCrash(t, history.Claim{}, log)
		crash := xslices.Find(r.Violations, isEvent)
		if !strings.Contains(crash.Sentence, "its log ends with: "+want) {
			t.Errorf("got %q, want %q", crash.Sentence, want)
		}
	}
}
