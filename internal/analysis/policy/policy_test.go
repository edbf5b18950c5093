package policy

import (
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

func TestAllows(t *testing.T) {
	const stale, lost, heldTwice = anomaly.StaleRead, anomaly.LostCommit, anomaly.HeldTwice
	texts := func(names ...string) []string { return names }
	for _, test := range []struct {
		claim history.Claim
		want  []anomaly.Name
	}{
		{history.Claim{}, nil},
		{history.Claim{Guarantees: texts(history.Linearizable, history.Converges)}, nil},
		{history.Claim{Allow: texts("stale read")}, []anomaly.Name{stale}},
		{history.Claim{Guarantees: texts(history.Converges)}, []anomaly.Name{stale, lost}},
		{history.Claim{Guarantees: texts(history.Converges), Expect: texts("stale read")}, []anomaly.Name{stale}},
		{history.Claim{Guarantees: texts(history.AddWins), Expect: texts("stale read")}, []anomaly.Name{stale, lost}},
		{history.Claim{Guarantees: texts("loses at most 1s"), Forbid: texts("stale read")}, []anomaly.Name{lost, heldTwice}},
	} {
		p := Of(test.claim)
		for _, name := range []anomaly.Name{stale, lost, heldTwice, anomaly.PhantomRead} {
			want := slices.Contains(test.want, name)
			if p.Allows(name) != want || p.AllowsViolation(anomaly.Violation{Anomaly: name}) != want {
				t.Errorf("%+v: allows %s: got %v, want %v", test.claim, name, !want, want)
			}
		}
	}
}

func TestIsolationAllowsNoLoss(t *testing.T) {
	claim := history.Claim{Guarantees: []string{history.Serializable}}
	if Of(claim).AllowsLoss(true) || !Of(Allowing(claim, "lost commit")).AllowsLoss(true) {
		t.Error("transactions may lose commits exactly if the claim says so")
	}
}

// The table cannot use the constants of package history, which imports it.
func TestTableHasTheNamesOfPackageHistory(t *testing.T) {
	want := slices.Concat([]string{
		history.Linearizable, history.Sequential, history.LinearizableWrites,
		history.MonotonicReads, history.ReadYourWrites, history.MonotonicWrites, history.WritesFollowReads,
		history.StaleByTime, history.StaleByVersions, history.Converges, history.CounterBounds,
		history.LastWriterWins, history.AddWins, history.LinearizableWhenHealthy, history.LosesAtMost, history.UnavailableForAtMost,
		"one leader", "at least once", "exactly once", "lock lease",
	}, history.Isolation)
	p := Of(history.Claim{Guarantees: guarantee.Forms()})
	var got []string
	for _, g := range p.Guarantees() {
		got = append(got, g.Name)
	}
	if got = slices.Compact(got); !slices.Equal(got, want) {
		t.Errorf("got the guarantees %q, want %q", got, want)
	}
	if !slices.Equal(p.Levels(), history.Isolation) {
		t.Errorf("got the levels %q, want %q", p.Levels(), history.Isolation)
	}
}
