package checker

import (
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// transactionDefects has, for each anomaly of transactions, a history that shows it and nothing else. Each is the
// anomaly's definition, written as the fewest transactions. Process 9 is used twice where session order matters.
var transactionDefects = map[anomaly.Name]string{
	anomaly.G0: `p1 1 9 ok [["append","x",1],["append","y",1]]
		p2 1 9 ok [["append","x",2],["append","y",2]]
		p3 10 11 ok [["r","x",[1,2]],["r","y",[2,1]]]`,
	anomaly.G1a: `p1 1 9 fail [["append","x",1]]
		p2 1 9 ok [["r","x",[1]]]`,
	anomaly.G1b: `p1 1 9 ok [["w","x",1],["w","x",2]]
		p2 1 9 ok [["r","x",1]]`,
	anomaly.G1c: `p1 1 9 ok [["w","x",1],["r","y",1]]
		p2 1 9 ok [["w","y",1],["r","x",1]]`,
	anomaly.LostUpdate: `p1 1 9 ok [["r","x",null],["w","x",1]]
		p2 1 9 ok [["r","x",null],["w","x",2]]`,
	anomaly.FracturedRead: `p1 1 9 ok [["append","x",1],["append","y",1]]
		p2 1 9 ok [["r","x",[]],["r","y",[1]]]`,
	anomaly.GSingle: `p1 1 9 ok [["append","x",1],["append","y",1]]
		p2 1 9 ok [["r","x",[]],["append","y",2]]
		p3 10 11 ok [["r","x",[1]],["r","y",[1,2]]]`,
	anomaly.GNonadjacent: `p1 1 9 ok [["append","x",1]]
		p2 1 9 ok [["append","y",1]]
		p3 1 9 ok [["r","x",[1]],["r","y",[]]]
		p4 1 9 ok [["r","x",[]],["r","y",[1]]]`,
	anomaly.G2Item: `p1 1 9 ok [["r","x",[]],["append","y",1]]
		p2 1 9 ok [["r","y",[]],["append","x",1]]`,
	anomaly.Internal:          `p1 1 9 ok [["append","x",1],["r","x",[]]]`,
	anomaly.PhantomRead:       `p1 1 9 ok [["r","x",7]]`,
	anomaly.DuplicateElements: "p1 1 9 ok [[\"append\",\"x\",1]]\n p2 1 9 ok [[\"r\",\"x\",[1,1]]]",
	anomaly.IncompatibleOrder: `p1 1 9 ok [["append","x",1]]
		p2 1 9 ok [["append","x",2]]
		p3 1 9 ok [["r","x",[1,2]]]
		p4 1 9 ok [["r","x",[2,1]]]`,
	anomaly.G0.InRealTime(): `p1 1 2 ok [["append","x",1]]
		p2 3 4 ok [["append","x",2]]
		p3 5 6 ok [["r","x",[2,1]]]`,
	anomaly.G1c.InRealTime(): `p1 1 2 ok [["r","x",[1]]]
		p2 3 4 ok [["append","x",1]]`,
	anomaly.GSingle.InRealTime(): `p1 1 2 ok [["append","x",1]]
		p2 3 4 ok [["r","x",[]]]`,
	anomaly.G2Item.InRealTime(): `p1 1 9 ok [["r","x",[]],["append","y",1]]
		p2 2 3 ok [["append","x",1]]
		p3 4 5 ok [["r","y",[]]]`,
	anomaly.G1c.InSessions(): `p9 1 2 ok [["r","x",[1]]]
		p9 3 4 ok [["append","x",1]]`,
	anomaly.G2Item.InSessions(): `p1 1 9 ok [["r","x",[]],["append","y",1]]
		p9 2 3 ok [["append","x",1]]
		p9 4 5 ok [["r","y",[]]]`,
}

// withDefects returns a correct history in which each of the anomalies happens once, on keys of its own.
func withDefects(t *testing.T, seed uint64, names ...anomaly.Name) *history.Run {
	run := busy{operations: 40, clients: 4, timeouts: 0.1}.run(seed, storeObject(4, math.MaxInt64))
	for i, name := range names {
		keys := strings.NewReplacer(`"x"`, `"x`+string(name)+`"`, `"y"`, `"y`+string(name)+`"`)
		start := time.Duration(seed+uint64(i)) % 8 * time.Millisecond
		for _, o := range transact(t, keys.Replace(transactionDefects[name])).History.Operations {
			o.Process, o.Invoke, o.Complete = o.Process+1000*(i+1), start+o.Invoke/1000, start+o.Complete/1000
			run.History.Operations = append(run.History.Operations, o)
		}
	}
	return run
}

func TestAllowedTransactionDefectPassesAndHidesNoOther(t *testing.T) {
	names := slices.Sorted(maps.Keys(transactionDefects))
	for i, allowed := range names {
		claim := history.Claim{Allow: []string{string(allowed)}}
		check := func(run *history.Run, claim history.Claim, want Conformance, about string) {
			run.Manifest.Claim = claim
			if r := Check(t.Context(), run, Transactions, Options{}); r.AsClaimed != want {
				var found []anomaly.Name
				for _, v := range r.Violations {
					found = append(found, v.Anomaly)
				}
				t.Errorf("%s %s: %s, with %q %s", allowed, about, r.AsClaimed, found, r.Reason)
			}
		}
		check(withDefects(t, uint64(i), allowed), claim, AsClaimed, "when allowed")
		check(withDefects(t, uint64(i), allowed), history.Claim{}, NotAsClaimed, "when not allowed")
		for k, other := range names {
			if !policy.Includes(allowed, other) {
				check(withDefects(t, uint64(i*len(names)+k), allowed, other), claim, NotAsClaimed, "allowed beside "+string(other))
			}
		}
	}
}

func TestAllowedAnomalyWithRepeatedValuesIsNoPass(t *testing.T) {
	run := transact(t, `p1 1 2 ok [["w","x",1],["w","y",1]]
		p2 3 4 ok [["w","x",1]]
		p3 5 6 ok [["r","y",null]]`)
	for _, test := range []struct {
		claim history.Claim
		want  Conformance
	}{
		{history.Claim{}, NotAsClaimed},
		{history.Claim{Guarantees: []string{history.Serializable}}, AsClaimed},
		{history.Claim{Allow: []string{string(anomaly.GSingle.InRealTime())}}, Undecided},
	} {
		run.Manifest.Claim = test.claim
		if r := checkWithWitnesses(t, run, Transactions); r.AsClaimed != test.want {
			t.Errorf("%+v: %s (%s), want %s", test.claim, r.AsClaimed, r.Reason, test.want)
		}
	}
}
