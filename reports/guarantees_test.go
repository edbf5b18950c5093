package reports

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// Each guarantee has its line, and what broke one comes before what is admitted.
func TestGuarantees(t *testing.T) {
	entry := staleRaft()
	claim := &entry.Run.Manifest.Claim
	claim.Expect, claim.Guarantees = []string{"stale read"}, []string{"sequential", "monotonic reads", "converges"}
	entry.Result.AsClaimed = checker.NotAsClaimed
	entry.Result.Guarantees = []guarantees.Result{
		{Guarantee: "sequential", Verdict: guarantees.Unknown, Reason: "no time\x1b[2J"},
		{Guarantee: "monotonic reads", Verdict: guarantees.Broken, Violation: &anomaly.Violation{
			Anomaly: "broken: monotonic reads", Sentence: "p1 went back.", Witness: entry.Result.Violations[0].Witness}},
		{Guarantee: "converges", Verdict: guarantees.Holds},
	}
	var b bytes.Buffer
	Text(&b, entry.Run, entry.Result)
	text := b.String()
	for _, want := range []string{
		"FAIL (expects stale reads, claims sequential, monotonic reads, converges): ", "sequential is undecided: no time\\x1b[2J",
		"│ unknown: no time\\x1b[2J", "│ BROKEN ", "│ holds ", "\nbroken: monotonic reads: p1 went back.\n    p",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in\n%s", want, text)
		}
	}
	if broken, admitted := strings.Index(text, "\nbroken: "), strings.Index(text, "\nstale read: "); admitted >= 0 && broken > admitted {
		t.Error("what is admitted comes first")
	}
	b.Reset()
	NewComparison("rashomon compare", []Tried{{Name: "raft", Runs: []Entry{entry, entry}}, {Name: "etcd", Runs: others()[:1]}}).Text(&b)
	for _, want := range []string{"Claimed guarantees\n", "│ monotonic reads ", "│ violations in 2 runs ", "│ no violations in 2 runs "} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("%q is missing in\n%s", want, &b)
		}
	}
	page, err := view.NewPage(view.Entry(entry))
	if err != nil {
		t.Fatal(err)
	}
	if v := page.Systems[0].Violations[0]; v.Anomaly != "broken: monotonic reads" || v.Timeline == nil {
		t.Errorf("the page begins with %q", v.Anomaly)
	}
}

// What is claimed of other workloads has no place among the figures of transactions.
func TestFiguresOfTransactions(t *testing.T) {
	run := &history.Run{Manifest: history.Manifest{Claim: history.Claim{Guarantees: []string{history.Linearizable, history.ReadCommitted}}}}
	result := checker.Result{Verdict: checker.Invalid, AsClaimed: checker.AsClaimed, Transactions: &counts.Transactions{}, Guarantees: []guarantees.Result{
		{Guarantee: history.Linearizable, Verdict: guarantees.NotJudged, Reason: "that is of single operations"},
		{Guarantee: history.ReadCommitted, Verdict: guarantees.Holds},
	}}
	table := view.Rows(enter(Entry{Run: run, Result: result}))
	if !slices.Equal(table[0], []string{"claims", "read committed"}) || slices.ContainsFunc(table, func(row []string) bool { return row[0] == history.Linearizable }) {
		t.Errorf("%q", table)
	}
	run.Manifest.Claim, result.Guarantees = history.Claim{}, nil
	if table = view.Rows(enter(Entry{Run: run, Result: result})); !slices.Equal(table[0], []string{"claims", "strict serializable"}) {
		t.Errorf("%q", table)
	}
}
