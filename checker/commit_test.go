package checker

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

// Each breach has a twin that is none.
func TestCheckAtomicCommit(t *testing.T) {
	for _, test := range []struct {
		name      string
		history   string
		anomalies []anomaly.Name
		says      string
	}{
		{"all commit, or all abort, or are in doubt during a fault",
			`p1 n1 commit b 1 1 2 [0,0.01] ok
			 p1 n1 commit b 2 1 2 -3 [1,1.01] fail
			 p1 n1 commit b 3 1 2 [2,2.2] info
			 partition n1 from 2 to 90
			 p2 n2 decisions b -> 1 1 900 2 -1 900 3 0 800000 [20,20.1] ok
			 p3 n3 decisions b -> 2 -1 0 [20,20.1] ok`, nil, ""},

		{"two participants disagree",
			`p1 n1 commit b 7 1 2 3 [0,0.2] info
			 p2 n2 decisions b -> 7 1 5 [1,2] ok
			 p3 n3 decisions b -> 7 -1 5 [2,3] ok`, []anomaly.Name{anomaly.SplitDecision},
			"n3 reported to p3 at 3.000 s that it had aborted transaction 7, but n2 had reported to p2 at 2.000 s that it had committed it."},
		{"a participant disagrees with the client's answer",
			`p1 n1 commit b 7 1 2 [0,0.2] ok
			 p2 n2 decisions b -> 7 -1 5 [1,2] ok`, []anomaly.Name{anomaly.SplitDecision},
			"n2 reported to p2 at 2.000 s that it had aborted transaction 7, but n1 had reported to p1 at 0.200 s that it was committed."},
		{"different transactions of one number in two batches",
			`p2 n2 decisions b -> 7 1 5 [1,2] ok
			 p3 n3 decisions c -> 7 -1 5 [2,3] ok`, nil, ""},

		{"a decision is reversed",
			`p2 n2 decisions b -> 7 1 5 [1,2] ok
			 p3 n2 decisions b -> 7 -1 5 [3,4] ok`, []anomaly.Name{anomaly.DecisionReversed},
			"n2 reported to p3 at 4.000 s that it had aborted transaction 7, but n2 had reported to p2 at 2.000 s that it had committed it."},
		{"a decision is made",
			`p2 n2 decisions b -> 7 0 5 [1,2] ok
			 p3 n2 decisions b -> 7 -1 5 [3,4] ok`, nil, ""},

		{"committed against a no",
			`p1 n1 commit b 7 1 -2 [0,0.2] ok`, []anomaly.Name{anomaly.ForcedCommit},
			"n1 reported to p1 at 0.200 s that transaction 7 was committed, although n2 was required to vote no."},
		{"aborted for a no",
			`p1 n1 commit b 7 1 -2 [0,0.01] fail`, nil, ""},

		{"aborted for no reason",
			`p1 n1 commit b 7 1 2 [3,3.02] fail`, []anomaly.Name{anomaly.NeedlessAbort},
			"n1 reported to p1 at 3.020 s that transaction 7 was aborted, although n1 and n2 could all commit it: the call returned after 20 ms, before any timeout could expire."},
		{"aborted after a time-out", `p1 n1 commit b 7 1 2 [3,3.12] fail`, nil, ""},
		{"never begun", `p1 n1 commit b 7 1 2 [3,3.02] fail connection refused`, nil, ""},
		{"aborted soon after a fault",
			`p1 n1 commit b 7 1 2 [13,13.02] fail
			 partition n3 from 2 to 9`, nil, ""},
		{"aborted while a fault begins",
			`p1 n1 commit b 7 1 2 [3,3.02] fail
			 partition n3 from 3.5 to 9`, nil, ""},
		{"aborted long after a fault",
			`p1 n1 commit b 7 1 2 [15,15.02] fail
			 partition n3 from 2 to 9`, []anomaly.Name{anomaly.NeedlessAbort}, ""},

		{"not decided long after a fault",
			`p1 n1 commit b 7 1 2 [3,3.2] info
			 partition n1 from 2 to 9
			 p2 n2 decisions b -> 7 0 9 [15,15.1] ok`, []anomaly.Name{anomaly.Undecided},
			"n2 reported to p2 at 15.100 s that it had not decided transaction 7, 11.800 s after the client's call had ended; n1 had been cut off from n2 and n3 from 2.000 s to 9.000 s."},
		{"not decided soon after a fault",
			`p1 n1 commit b 7 1 2 [3,3.2] info
			 partition n1 from 2 to 11
			 p2 n2 decisions b -> 7 0 9 [15,15.1] ok`, nil, ""},
		{"decided at last",
			`p1 n1 commit b 7 1 2 [3,3.2] info
			 p2 n2 decisions b -> 7 0 9 [15,15.1] ok
			 p2 n2 decisions b -> 7 1 9 [16,16.1] ok`, nil, ""},
		{"committed without a vote",
			`p1 n1 commit b 7 1 2 [3,3.2] ok
			 p2 n2 decisions b [4,4.1] ok`, []anomaly.Name{anomaly.ForcedCommit},
			"n2 reported to p2 at 4.100 s that it had no record of transaction 7, so it cannot have voted yes, but n1 had reported to p1 at 3.200 s that it was committed."},
		{"committed after it was asked",
			`p1 n1 commit b 7 1 2 [3,3.2] ok
			 p2 n2 decisions b [3.1,4.1] ok`, nil, ""},
		{"aborted, and unknown to one that never voted",
			`p1 n1 commit b 7 1 2 [3,3.2] fail
			 p2 n2 decisions b [15,15.1] ok`, nil, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			result := drawn(t, script.Parse(t, test.history), AtomicCommit)
			var anomalies []anomaly.Name
			for _, v := range result.Violations {
				anomalies = append(anomalies, v.Anomaly)
			}
			if diff := cmp.Diff(test.anomalies, anomalies); diff != "" || (result.Verdict == Invalid) != (test.anomalies != nil) {
				t.Fatalf("%s %s: %s", result.Verdict, result.Reason, diff)
			}
			if test.says != "" && result.Violations[0].Sentence != test.says {
				t.Errorf("says %s\nwant %s", result.Violations[0].Sentence, test.says)
			}
		})
	}
}

// What went wrong with one fault excuses nobody for the rest of the run, unless the fault
// is never healed.
func TestTroubleIsOver(t *testing.T) {
	trouble := func(seconds int, fault int) history.Event {
		return history.Event{Type: history.Trouble, Fault: fault, Time: time.Duration(seconds) * time.Second, Reason: "the engine did not answer"}
	}
	for name, test := range map[string]struct {
		want   Verdict
		events []history.Event
	}{
		"long ago":          {Invalid, []history.Event{trouble(4, 0)}},
		"just now":          {Valid, []history.Event{trouble(14, 0)}},
		"healed after all":  {Invalid, []history.Event{trouble(4, 1), trouble(5, 1), {Type: history.Heal, Fault: 1, Time: 6 * time.Second}}},
		"not healed at all": {Valid, []history.Event{trouble(4, 1), trouble(5, 1)}},
	} {
		run := script.Parse(t, `p1 n1 commit b 7 1 2 [3,3.2] info
		                        p2 n2 decisions b -> 7 0 9 [15,15.1] ok`)
		run.Events = test.events
		if r := Check(t.Context(), run, AtomicCommit, Options{}); r.Verdict != test.want {
			t.Errorf("%s: %s, want %s", name, r.Verdict, test.want)
		}
	}
}

// A fault hits some of its victims before all are hit, and before it is recorded.
func TestNeedlessAbortWhileAFaultTakesEffect(t *testing.T) {
	for took, want := range map[time.Duration]Verdict{0: Invalid, 4 * time.Second: Valid} {
		run := script.Parse(t, "p1 n1 commit b 7 1 2 [13,13.02] fail")
		run.Events = []history.Event{{Type: history.Inject, Fault: 1, Family: "restart", Own: &history.Family{Instant: true}, Nodes: []string{"n2"}, Time: 16 * time.Second, Took: took}}
		if r := Check(t.Context(), run, AtomicCommit, Options{}); r.Verdict != want {
			t.Errorf("it took %s: %s, want %s", took, r.Verdict, want)
		}
	}
}

func TestAtomicCommitCounts(t *testing.T) {
	r := Check(t.Context(), script.Parse(t, `p1 n1 commit b 7 1 2 [1,1.2] info
		p2 n2 decisions b -> 7 0 50000 [1.05,1.06] ok
		p2 n2 decisions b -> 7 0 900000 [1.9,1.91] ok`), AtomicCommit, Options{})
	if c := r.AtomicCommit; c.InDoubt != 1 || c.Undecided != 1 || c.HeldMax != 900*time.Millisecond {
		t.Errorf("%+v", c)
	}
}

func TestAtomicCommitRefuses(t *testing.T) {
	for text, want := range map[string]string{
		"p1 n1 commit b 7 [0,1] ok":                                    "b: the input of a commit must be the transaction number followed by its participants",
		"p1 n1 commit b 7 1 9 [0,1] ok":                                "b: a participant is not a node of the cluster",
		"p1 n1 commit b 7 1 2 [0,1] ok\np1 n1 commit b 7 1 2 [2,3] ok": "b: two transactions have the same number",
		"p1 n1 decisions b -> 7 1 [0,1] ok":                            "b: the output of a decisions operation must consist of triples: transaction, decision, microseconds",
	} {
		r := Check(t.Context(), script.Parse(t, text), AtomicCommit, Options{})
		if got := fmt.Sprintf("transactions %q", "b") + want[1:]; r.Verdict != Unknown || r.Reason != got {
			t.Errorf("%s: %s %s", text, r.Verdict, r.Reason)
		}
	}
}

func TestAtomicCommitAgreesWithPorcupine(t *testing.T) {
	t.Parallel()
	verdicts := map[Verdict]int{}
	for seed := range uint64(script.Histories(t) / 10) {
		r := rand.New(rand.NewPCG(seed, 23))
		run := &history.Run{}
		run.Manifest.Nodes = []string{"n1", "n2", "n3"}
		var entries []porcupine.Operation
		for i := range 1 + r.IntN(6) {
			call := time.Duration(r.IntN(10))
			number, decision := r.Int64N(4), r.Int64N(3)-1
			o := history.Operation{Process: i, Node: run.Manifest.Nodes[r.IntN(3)], Kind: history.Decisions, Output: history.Ints(number, decision, 0),
				Invoke: call, Complete: call + time.Duration(r.IntN(5)), Outcome: history.OK}
			run.History.Operations = append(run.History.Operations, o)
			if decision != history.NotDecided {
				entries = append(entries, porcupine.Operation{Input: number, Output: decision, Call: int64(o.Invoke), Return: int64(o.Complete)})
			}
		}
		want := Valid
		if !porcupine.CheckOperations(porcupine.Model{
			Init: func() any { return [4]int64{} },
			Step: func(state, number, decision any) (bool, any) {
				decided := state.([4]int64)
				before := decided[number.(int64)]
				decided[number.(int64)] = decision.(int64)
				return before == history.NotDecided || before == decision.(int64), decided
			},
		}, entries) {
			want = Invalid
		}
		verdicts[want]++
		if got := Check(t.Context(), run, AtomicCommit, Options{}); got.Verdict != want {
			t.Fatalf("seed %d: %s, but Porcupine says %s, of\n%s", seed, got.Verdict, want, script.List(run.History.Operations))
		}
	}
	if len(verdicts) != 2 {
		t.Error("the histories are all alike")
	}
}
