package checker

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

func guaranteeing(names ...string) history.Claim { return history.Claim{Guarantees: names} }

func checkScript(t *testing.T, m Model, text string, claim history.Claim, events ...history.Event) Result {
	t.Helper()
	run := script.Parse(t, strings.ReplaceAll(text, ";", "\n"))
	run.Manifest.Claim = claim
	run.Events = append(run.Events, events...)
	slices.SortStableFunc(run.Events, func(a, b history.Event) int { return int(a.Time - b.Time) })
	return checkWithWitnesses(t, run, m)
}

func promiseNamed(r Result, name string) Promise {
	return xslices.Find(r.Promises, func(p Promise) bool { return p.Name == name })
}

func TestWhenDivergenceFails(t *testing.T) {
	const (
		gap       = "p1 n1 add s 1 [20,21] ok; final at 90; p1 n1 read-all s -> 1 [91,92] ok; p2 n2 read-all s [91,92] ok;"
		explained = gap + "partition n2 from 19 to 22;"
		shown     = explained + "p2 n2 read-all s -> 1 [30,31] ok"
		// Element 2 shows that an add can take 3 s to reach n2.
		slow = "p1 n1 add s 2 [0,1] ok; p2 n2 read-all s [4,5] ok; p1 n1 add s 1 [20,21] ok; partition n2 from 24 to 26;" +
			"final at 90; p1 n1 read-all s -> 1 2 [91,92] ok; p2 n2 read-all s -> 2 [91,92] ok"
	)
	lagging, lossy := history.Claim{Expect: []string{"stale read"}}, history.Claim{Expect: []string{"stale read", "lost commit"}}
	for name, c := range map[string]struct {
		history string
		claim   history.Claim
		want    Conformance
		warns   bool
	}{
		"no fault":            {gap, lagging, NotAsClaimed, false},
		"a fault explains it": {explained, lagging, AsClaimed, true},
		"a fault long before": {gap + "partition n2 from 1 to 2", lagging, NotAsClaimed, false},
		"a fault after":       {gap + "partition n2 from 24 to 26", lagging, NotAsClaimed, false},
		"slow replication":    {slow, lagging, AsClaimed, true},
		"shown before":        {shown, lagging, NotAsClaimed, false},
		"loss is allowed":     {shown, lossy, AsClaimed, true},
		"loss is bounded":     {gap, guaranteeing("last writer wins"), NotAsClaimed, false},
		"loss is forbidden":   {explained, history.Claim{Expect: lagging.Expect, Forbid: []string{"lost commit"}}, NotAsClaimed, false},
		"convergence":         {explained, guaranteeing("converges"), NotAsClaimed, false},
		"allowed by name":     {shown, history.Claim{Expect: []string{"stale read", "replica diverged"}}, AsClaimed, false},
	} {
		r := checkScript(t, Set, c.history, c.claim)
		if r.AsClaimed != c.want || (len(r.Notes) > 0) != c.warns || !maps.Equal(r.Diverged, map[string]int{"n2": 1}) || r.LostCommits.Possible > 0 {
			t.Errorf("%s: %s, want %s; diverged %v, lost %v, warnings %q", name, r.AsClaimed, c.want, r.Diverged, r.LostCommits, r.Notes)
		}
	}
}

func TestReplicasThatStillDifferHaveNotRecovered(t *testing.T) {
	const common = "p1 n1 write y 5 [0,1] ok; p2 n2 read y -> 5 [2,3] ok; partition n2 from 4 to 9; p1 n1 write x 1 [5,6] ok;" +
		"p1 n1 write z 7 [10,11] ok; p2 n2 write z 8 [12,13] ok; p1 n1 read y -> 5 [12,13] ok; p2 n2 read x [14,15] ok; p2 n2 read y -> 5 [16,17] ok;" +
		"final at 90; p1 n1 read x -> 1 [91,92] ok;"
	for last, recovers := range map[string]bool{"p2 n2 read x -> 1": true, "p2 n2 read x": false} {
		r := checkScript(t, Register, common+last+" [91,92] ok; p2 n2 read y -> 5 [93,94] ok", guaranteeing("converges"))
		if took := r.Statistics.Recovery; (took >= 0) != recovers {
			t.Errorf("%s: the recovery took %v", last, took)
		}
	}
}

// A stale follower returns 55 before the write of 43 is applied for the second time, and replaces 47.
func TestLossByARepeatedWriteHasAWitnessThatTheClaimForbids(t *testing.T) {
	const repeated = "p1 n2 write x 55 [0,1] ok; p2 n1 write x 43 [2,20] ok; p3 n1 read x -> 43 [3,4] ok; p4 n3 write x 47 [5,6] ok;" +
		"p1 n2 read x -> 55 [7,8] ok; final at 90; p1 n2 read x -> 43 [91,92] ok; p3 n1 read x -> 43 [91,92] ok"
	r := checkScript(t, Register, repeated, history.Claim{Expect: []string{"stale read"}})
	lost := xslices.Filter(r.Violations, func(v anomaly.Violation) bool { return v.Anomaly == anomaly.LostCommit })
	if len(lost) != 1 || !strings.Contains(lost[0].Sentence, "read x = 43") || !strings.Contains(lost[0].Sentence, "was applied twice") {
		t.Errorf("the lost commits are %+v", lost)
	}
}

func TestDeletedDataReturnsOnOneReplica(t *testing.T) {
	const missed = "p1 n1 write x 1 [0,1] ok; p2 n2 read x -> 1 [2,3] ok; p1 n1 delete x [5,6] ok; partition n2 from 4 to 9;" +
		"final at 90; p1 n1 read x [91,92] ok; p2 n2 read x -> 1 [91,92] ok;"
	forbidding := history.Claim{Expect: []string{"stale read", "lost commit"}, Forbid: []string{"value resurrected"}}
	// No write has won while the replicas differ, so that guarantee is not tested.
	for ifMissed, claim := range map[Conformance]history.Claim{AsClaimed: forbidding, Undecided: guaranteeing("last writer wins")} {
		for text, want := range map[string]Conformance{missed: ifMissed, missed + "p2 n2 read x [12,13] ok": NotAsClaimed} {
			if r := checkScript(t, Register, text, claim); r.AsClaimed != want {
				t.Errorf("%s under %+v: %s, want %s", text, claim, r.AsClaimed, want)
			}
		}
	}
}

func TestWarningOfNearlyTotalLoss(t *testing.T) {
	increments := strings.Repeat("p1 n1 increment c 1 [1,1] ok;", 20) + "partition n1 from 10 to 30; p1 n1 increment c 1 [40,41] ok; final at 90;"
	for left, want := range map[string]string{"1": "the system lost 19 of the 20 updates that it held at 30.000 s", "15": ""} {
		r := checkScript(t, Counter, increments+"p1 n1 read c -> "+left+" [91,92] ok", history.Claim{Expect: []string{"lost commit"}})
		if got := strings.Join(r.Notes, ""); r.AsClaimed != AsClaimed || !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s left: %s, %q", left, r.AsClaimed, r.Notes)
		}
	}
}

func TestReplicasMustAgreeOnOneWinner(t *testing.T) {
	const reads = "p1 n1 write x 1 [0,2] ok; final at 90; p1 n1 read x -> 1 [91,92] ok; p3 n2 read x -> 2 [91,92] ok;"
	waited := history.Event{Time: 50 * time.Second, Type: history.PhaseBegins, Phase: history.Settling, Detail: "nodes disagreed"}
	if r := checkScript(t, Register, reads+"p2 n2 write x 2 [0,2] ok", guaranteeing("converges")); r.AsClaimed != NotAsClaimed {
		t.Errorf("concurrent writes: %+v", r.Promises)
	}
	unknown := reads + "p2 n2 write x 2 [0,2] info; p3 n2 read x -> 2 [51,52] ok"
	if r := checkScript(t, Register, unknown, guaranteeing("converges"), waited); r.AsClaimed != NotAsClaimed {
		t.Errorf("an unknown write: %+v", r.Promises)
	}
	r := checkScript(t, Register, unknown, history.Claim{Expect: []string{"stale read"}}, waited)
	if r.AsClaimed != AsClaimed || !strings.Contains(promiseNamed(r, claims.Replicated).Detail, "disagree about x after a wait of 40.0 s") {
		t.Errorf("without the guarantee: %+v", r.Promises)
	}
}

func TestLastWriterWins(t *testing.T) {
	const (
		older = "final at 90; p9 n1 read x -> 1 [91,92] ok;"
		// The writes of y are in the right order, and far enough apart to test it.
		ordered   = "p3 n1 write y 1 [0,0.5] ok; p3 n1 write y 2 [8,9] ok; p3 n1 read y -> 2 [91,92] ok;"
		reordered = older + ordered + "p1 n1 write x 1 [10,11] ok; p2 n2 write x 2 [13,14] ok"
	)
	clock := func(at time.Duration, c history.Clock) []history.Event {
		return []history.Event{
			{Time: at * time.Second, Type: history.Inject, Fault: 1, Family: "clock", Nodes: []string{"n1"}, Clock: &c},
			{Time: (at + 5) * time.Second, Type: history.Heal, Fault: 1, Family: "clock"},
		}
	}
	for name, c := range map[string]struct {
		history, within string
		events          []history.Event
		want            PromiseStatus
		says            string
	}{
		"an earlier write wins": {history: reordered, want: Broken},
		"within the tolerance":  {history: reordered, within: " within 2s", want: Held, says: "tolerance excuses 1 lost update"},
		"a healed jump":         {history: reordered, events: clock(1, history.Clock{Offset: -2 * time.Second}), want: Held, says: "clock errors excuse 1 lost"},
		"a healed drift":        {history: reordered, events: clock(1, history.Clock{Drift: 0.4}), want: Held},
		"too little drift":      {history: reordered, events: clock(1, history.Clock{Drift: 0.3}), want: Broken},
		"a later jump":          {history: reordered, events: clock(20, history.Clock{Offset: time.Hour}), want: Broken},
		"a huge jump":           {history: reordered, events: clock(10, history.Clock{Offset: time.Hour}), want: Held, says: "too large to test"},
		"an unknown write":      {history: older + "p1 n1 write x 1 [1,2] info; p2 n1 write x 2 [13,14] ok; " + ordered, want: Held},
		"that was read":         {history: older + "p1 n1 write x 1 [1,2] info; p2 n1 read x -> 1 [3,4] ok; p2 n1 write x 2 [13,14] ok", want: Broken},
		"a key returns":         {history: older + "p1 n1 write x 1 [1,2] ok; p1 n1 delete x [5,6] ok", want: Broken},
		"a key vanishes":        {history: "p1 n1 write x 1 [8,9] ok; final at 90; p1 n1 read x [91,92] ok", events: clock(1, history.Clock{Offset: time.Hour}), want: Broken},
		"no final reads":        {history: "p1 n1 write x 1 [8,9] ok; p1 n1 read x [91,92] ok", want: NotChecked},
	} {
		r := checkScript(t, Register, c.history, guaranteeing(history.LastWriterWins+c.within), c.events...)
		if p := r.Promises[0]; p.Status != c.want || !strings.Contains(p.Detail, c.says) || (r.AsClaimed == AsClaimed) != (c.want == Held) {
			t.Errorf("%s: %s, %+v", name, r.AsClaimed, p)
		}
	}
}

func TestLosesAtMost(t *testing.T) {
	const (
		faults     = "partition n1 from 10 to 30; final at 90;"
		adds       = faults + "p1 n1 add s 1 [1,2] ok; p1 n1 add s 2 [12,13] ok; p1 n1 add s 3 [19,20] ok;"
		increments = faults + "p1 n1 increment c 1 [1,2] ok; p1 n1 increment c 1 [12,13] ok; p1 n1 increment c 1 [19,20] ok;"
	)
	for name, c := range map[string]struct {
		model   Model
		history string
		want    Conformance
		says    string
	}{
		"near the fault":      {Set, adds + "p1 n1 read-all s -> 1 3 [91,92] ok", AsClaimed, "kept is 2.000 s"},
		"deep in the fault":   {Set, adds + "p1 n1 read-all s -> 1 [91,92] ok", NotAsClaimed, "a bound of 9.000 s"},
		"old data":            {Set, adds + "p1 n1 read-all s -> 2 3 [91,92] ok", NotAsClaimed, "a bound of 8.000 s"},
		"any one increment":   {Counter, increments + "p1 n1 read c -> 2 [91,92] ok", AsClaimed, "kept is 2.000 s"},
		"any two increments":  {Counter, increments + "p1 n1 read c -> 1 [91,92] ok", NotAsClaimed, "a bound of 8.000 s"},
		"no fault":            {Queue, "p1 n1 enqueue q 1 [1,2] ok; final at 9; p1 n1 dequeue q [10,11] ok", NotAsClaimed, "without any fault"},
		"nothing is far away": {Set, faults + "p1 n1 add s 1 [8,9] ok; p1 n1 read-all s [91,92] ok", Undecided, "none could have broken it"},
	} {
		r := checkScript(t, c.model, c.history, guaranteeing("loses at most 3s"))
		said := r.Promises[0].Detail
		if v := r.Guarantees[0].Violation; v != nil {
			said = v.Sentence
		}
		if r.AsClaimed != c.want || !strings.Contains(said, c.says) {
			t.Errorf("%s: %s: %s", name, r.AsClaimed, said)
		}
	}
}

func TestWarningOfLossBeforeAnyFault(t *testing.T) {
	const lost = "p1 n1 add s 1 [1,2] ok; partition n1 from 10 to 30; final at 90; p1 n1 read-all s [91,92] ok;"
	for early, warns := range map[string]bool{"p1 n1 read-all s [5,6] ok": true, "p1 n1 read-all s -> 1 [5,6] ok": false} {
		r := checkScript(t, Set, lost+early, history.Claim{Expect: []string{"lost commit"}})
		if r.AsClaimed != AsClaimed || strings.Contains(strings.Join(r.Notes, ""), "before any fault") != warns {
			t.Errorf("%s: %s, %q", early, r.AsClaimed, r.Notes)
		}
	}
}

func TestGuaranteesOfSetsAndCounters(t *testing.T) {
	const (
		add       = "p1 n1 add s 1 [1,2] ok;"
		increment = "p1 n1 increment c 1 [1,2] ok;"
	)
	for _, c := range []struct {
		guarantee, history, good, bad string
		model                         Model
	}{
		{"read your writes", add + "p2 n2 read-all s [3,4] ok; p1 n1 read-all s", "-> 1", "", Set},
		{"monotonic reads", add + "p2 n2 read-all s -> 1 [3,4] ok; p2 n2 read-all s", "-> 1", "", Set},
		{"monotonic writes", add + "p1 n1 add s 2 [3,4] ok; p2 n2 read-all s", "-> 1 2", "-> 2", Set},
		{"writes follow reads", add + "p2 n2 read-all s -> 1 [3,4] ok; p2 n2 add s 2 [5,6] ok; p3 n3 read-all s", "-> 1 2", "-> 2", Set},
		{"stale by at most 3s", add + "p1 n1 add s 2 [5,6] ok; p2 n2 read-all s", "-> 1", "-> 2", Set},
		{"stale by at most 1 version", add + "p1 n1 add s 2 [5,6] ok; p2 n2 read-all s", "-> 1", "", Set},
		{"read your writes", increment + "p2 n2 increment c 1 [1,2] ok; p1 n1 read c", "-> 1", "-> 0", Counter},
		{"monotonic reads", increment + "p2 n2 read c -> 1 [3,4] ok; p2 n2 read c", "-> 1", "-> 0", Counter},
		{"stale by at most 3s", increment + "p1 n1 increment c 1 [5,6] ok; p2 n2 read c", "-> 1", "-> 0", Counter},
	} {
		for output, want := range map[string]PromiseStatus{c.good: Held, c.bad: Broken} {
			if p := checkScript(t, c.model, c.history+" "+output+" [8,9] ok", guaranteeing(c.guarantee)).Promises[0]; p.Status != want {
				t.Errorf("%s %s: %+v, want %s", c.history, output, p, want)
			}
		}
	}
}

func TestUncheckedPromisesAreReported(t *testing.T) {
	r := checkScript(t, Lock, "p1 n1 acquire l [0,1] ok; p1 n1 release l [2,3] ok", guaranteeing("linearizable", "read your writes"))
	if r.AsClaimed != Undecided || !strings.Contains(r.Why(), "read your writes") {
		t.Errorf("a guarantee of another workload: %s, %q", r.AsClaimed, r.Why())
	}
	const missed = "p1 n1 write x 1 [0,1] ok; p2 n2 read x [2,3] ok;"
	claim := history.Claim{Allow: []string{"stale read"}, Forbid: []string{"lost commit"}}
	if r := checkScript(t, Register, missed, claim); r.AsClaimed != Undecided || !strings.Contains(r.Why(), "late or lost") {
		t.Errorf("a write that never shows: %s, %s", r.AsClaimed, r.Why())
	}
	r = checkScript(t, Register, missed+"final at 5; p2 n2 read x -> 1 [6,7] ok", claim)
	if p := promiseNamed(r, claims.Kept); r.AsClaimed != AsClaimed || p.Status != Held || p.Evidence != 1 {
		t.Errorf("a write that shows in the end: %+v", r.Promises)
	}
}
