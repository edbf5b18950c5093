package checker

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// transact reads a transaction a line: "p1 1 2 ok" and its micro-operations. Times are in seconds.
func transact(t testing.TB, text string) *history.Run {
	t.Helper()
	run := &history.Run{}
	for line := range strings.Lines(strings.TrimSpace(text)) {
		head, steps, _ := strings.Cut(strings.TrimSpace(line), "[")
		o := history.Operation{Kind: history.Transact, Node: "n1"}
		var outcome string
		if _, err := fmt.Sscanf(head, "p%d %d %d %s", &o.Process, &o.Invoke, &o.Complete, &outcome); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		o.Invoke, o.Complete = o.Invoke*time.Second, o.Complete*time.Second
		o.Input = history.JSON(json.RawMessage("[" + steps))
		if err := o.Outcome.UnmarshalText([]byte(outcome)); err != nil {
			t.Fatal(err)
		}
		if o.Outcome == history.OK {
			o.Output = o.Input
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	return run
}

var isolations = []struct {
	name, history string
	strongest     string
	want          []anomaly.Name
	sentence      string // of the first
}{
	{"all is well", `
		p1 1 2 ok [["append","x",1],["append","y",1]]
		p2 3 4 ok [["r","x",[1]],["append","x",2],["r","x",[1,2]]]
		p3 3 5 info [["append","x",3],["r","y",null]]
		p1 6 7 ok [["r","x",[1,2,3]],["r","y",[1]],["r","z",null]]`,
		"strict serializable", nil, ""},
	{"registers, all is well", `
		p1 1 2 ok [["w","x",1],["w","x",2]]
		p2 1 4 ok [["r","x",null],["w","y",2]]
		p3 3 5 ok [["r","x",2],["w","x",3]]
		p1 6 7 ok [["r","x",3],["r","y",2]]`,
		"strict serializable", nil, ""},
	{"registers that are read late, and written in another order than they were acknowledged in", `
			p1 1 2 ok [["w","x",1]]
			p2 3 20 ok [["r","x",1]]
			p3 3 5 ok [["w","x",2]]
			p4 6 30 ok [["r","x",2]]
			p5 1 40 ok [["w","z",1]]
			p6 1 3 ok [["r","z",1]]
			p7 1 20 ok [["w","z",2]]
			p8 21 30 ok [["r","z",2]]`,
		"strict serializable", nil, ""},
	{"G0", `
		p1 1 5 ok [["append","x",1],["append","y",1]]
		p2 1 5 ok [["append","x",2],["append","y",2]]
		p3 6 7 ok [["r","x",[1,2]],["r","y",[2,1]]]`,
		"none", []anomaly.Name{anomaly.G0}, "p1 (via n1 at 5.000 s) wrote 1 to y after p2 (via n1 at 5.000 s) had written to it, and p2 wrote 2 to x after p1 had written to it: these dependencies form a cycle; the proof also needs p3 (via n1 at 7.000 s)."},
	{"G0, or a write that was rolled back", `
		p1 1 5 info [["append","x",1],["append","y",1]]
		p2 1 5 ok [["append","x",2],["append","y",2]]
		p3 1 5 ok [["r","x",[1]]]
		p4 1 5 ok [["r","y",[2]]]`,
		"read uncommitted", []anomaly.Name{anomaly.G1c, anomaly.GSingle, anomaly.GNonadjacent}, ""},
	{"G1a", `
		p1 1 2 fail [["append","x",1]]
		p2 1 5 ok [["r","x",[1]]]`,
		"read uncommitted", []anomaly.Name{anomaly.G1a}, "p2 (via n1 at 5.000 s) saw the 1 that p1 (via n1 at 2.000 s) wrote to x, in a transaction that failed."},
	{"G1a that others did not see", `
		p1 1 2 fail [["append","x",1]]
		p2 1 5 ok [["r","x",[1]]]
		p3 3 5 ok [["append","x",2],["append","x",3]]
		p4 6 7 ok [["r","x",[2,3]]]`,
		"read uncommitted", []anomaly.Name{anomaly.G1a}, ""},
	{"G1a of a register", `
		p1 1 2 fail [["w","x",1]]
		p2 1 5 ok [["r","x",1]]`,
		"read uncommitted", []anomaly.Name{anomaly.G1a}, ""},
	{"G1b", `
		p1 1 5 ok [["append","x",1],["append","x",2]]
		p2 1 5 ok [["r","x",[1]]]`,
		"read uncommitted", []anomaly.Name{anomaly.G1b}, "p2 (via n1 at 5.000 s) saw the 1 that p1 (via n1 at 5.000 s) wrote to x, but not that transaction's next write to the same key."},
	{"G1c", `
		p1 1 5 ok [["append","x",1],["r","y",[2]]]
		p2 1 5 ok [["append","y",2],["r","x",[1]]]`,
		"read uncommitted", []anomaly.Name{anomaly.G1c}, "p1 (via n1 at 5.000 s) saw the 2 that p2 (via n1 at 5.000 s) wrote to y, and p2 saw the 1 that p1 wrote to x: these dependencies form a cycle."},
	{"dirty update", `
		p1 1 2 fail [["append","x",1]]
		p2 1 5 ok [["append","x",2]]
		p3 6 7 ok [["r","x",[1,2]]]`,
		"read uncommitted", []anomaly.Name{anomaly.DirtyUpdate}, ""},
	{"incompatible order", `
		p1 1 5 ok [["append","x",1]]
		p2 1 5 ok [["append","x",2]]
		p3 1 5 ok [["r","x",[1,2]]]
		p4 1 5 ok [["r","x",[2,1]]]`,
		"read uncommitted", []anomaly.Name{anomaly.IncompatibleOrder}, "p4 (via n1 at 5.000 s) saw 2 in x where p3 (via n1 at 5.000 s) saw 1."},
	{"incompatible order, so nobody knows the right one", `
			p1 1 5 ok [["append","x",1],["append","y",1]]
			p2 1 5 ok [["append","x",2],["append","y",2]]
			p3 6 7 ok [["r","x",[1,2]]]
			p4 6 7 ok [["r","x",[2,1]]]
			p5 6 7 ok [["r","y",[2,1]]]`,
		"read uncommitted", []anomaly.Name{anomaly.IncompatibleOrder}, ""},
	{"duplicate elements", `
		p1 1 5 ok [["append","x",1]]
		p3 6 7 ok [["r","x",[1,1]]]`,
		"none", []anomaly.Name{anomaly.DuplicateElements}, "p3 (via n1 at 7.000 s) saw 1 twice in x, but p1 (via n1 at 5.000 s) appended it only once."},
	{"written again after a failure that was none", `
		p1 1 2 fail [["append","x",1]]
		p2 3 4 ok [["append","x",1]]
		p3 6 7 ok [["r","x",[1,1]]]`,
		"read uncommitted", []anomaly.Name{anomaly.G1a}, "p3 (via n1 at 7.000 s) saw 1 twice in x: p2 (via n1 at 4.000 s) appended it once, and p1 (via n1 at 2.000 s) appended it in a transaction that failed."},
	{"seen before it was written again", `
		p1 1 2 fail [["append","x",1]]
		p3 3 4 ok [["r","x",[1]]]
		p2 5 6 ok [["append","x",1]]`,
		"read uncommitted", []anomaly.Name{anomaly.G1a}, "p3 (via n1 at 4.000 s) saw the 1 that p1 (via n1 at 2.000 s) wrote to x, in a transaction that failed."},
	{"changed before it was written again", `
		p1 1 2 fail [["append","x",1]]
		p3 3 4 ok [["append","x",2],["r","x",[1,2]]]
		p2 5 6 ok [["append","x",1]]`,
		"read uncommitted", []anomaly.Name{anomaly.DirtyUpdate}, ""},
	{"seen before it was written again, in a register", `
		p1 1 2 fail [["w","x",1]]
		p3 3 4 ok [["r","x",1]]
		p2 5 6 ok [["w","x",1]]`,
		"read uncommitted", []anomaly.Name{anomaly.G1a}, ""},
	{"written again after a failure, all is well", `
		p1 1 2 fail [["append","x",1]]
		p2 3 4 ok [["append","x",1]]
		p1 3 5 fail [["append","x",1]]
		p3 6 7 ok [["r","x",[1]]]`,
		"strict serializable", nil, ""},
	{"more often than it was written", `
		p1 1 2 fail [["append","x",1]]
		p2 3 4 ok [["append","x",1]]
		p3 6 7 ok [["r","x",[1,1,1]]]`,
		"none", []anomaly.Name{anomaly.G1a, anomaly.DuplicateElements}, ""},
	{"phantom read", `p3 6 7 ok [["r","x",[9]]]`, "none", []anomaly.Name{anomaly.PhantomRead}, "p3 (via n1 at 7.000 s) saw 9 in x, but no transaction ever wrote that value."},
	{"internal", `p3 6 7 ok [["append","x",9],["r","x",null]]`, "monotonic atomic view", []anomaly.Name{anomaly.Internal},
		"p3 (via n1 at 7.000 s) read x = [], which contradicts the transaction's own earlier reads or writes of that key."},
	{"no isolation at all", `
		p1 1 5 ok [["append","x",1],["r","x",[1,2]]]
		p2 1 5 ok [["append","x",2]]`,
		"read uncommitted", []anomaly.Name{anomaly.Internal, anomaly.G1c}, ""},
	{"a read from its own future", `p3 6 7 ok [["r","x",9],["w","x",9]]`, "read uncommitted", []anomaly.Name{anomaly.G1c},
		"p3 (via n1 at 7.000 s) saw 9 in x, which the same transaction wrote only afterwards."},
	{"a list from its own future", `
		p1 1 2 ok [["append","y",4]]
		p2 3 4 ok [["r","y",[4,7]],["append","y",7]]`,
		"read uncommitted", []anomaly.Name{anomaly.G1c}, ""},
	{"a read from its own future, then another read", `p3 6 7 ok [["r","x",9],["r","x",null],["w","x",9]]`,
		"read uncommitted", []anomaly.Name{anomaly.Internal, anomaly.G1c}, ""},
	{"a read from its own future that another transaction shares", `
		p1 1 3 ok [["r","y",5],["w","y",5]]
		p2 2 4 ok [["r","y",5],["w","y",6]]`,
		"read uncommitted", []anomaly.Name{anomaly.G1c}, ""},
	{"a stale register that takes three transactions to prove", `
		p1 1 3 ok [["r","y",null],["w","y",4]]
		p2 2 4 ok [["w","y",5]]
		p3 5 6 ok [["r","y",4]]`,
		"strong session serializable", []anomaly.Name{anomaly.GSingle.InRealTime()},
		"no ordering explains what p1 (via n1 at 3.000 s), p2 (via n1 at 4.000 s) and p3 (via n1 at 6.000 s) read and wrote and keeps real-time order, even under snapshot isolation."},
	{"fractured read", `
		p1 1 5 ok [["append","x",1],["append","y",1]]
		p2 1 5 ok [["r","x",[1]],["r","y",null]]`,
		"read committed", []anomaly.Name{anomaly.FracturedRead, anomaly.Vanished}, "p2 (via n1 at 5.000 s) saw the 1 that p1 (via n1 at 5.000 s) wrote to x, but did not see the 1 that p1 wrote to y: these dependencies form a cycle."},
	{"fractured read of registers", `
		p1 1 5 ok [["w","x",1],["w","y",1]]
		p2 1 5 ok [["w","x",2],["w","y",2]]
		p3 1 5 ok [["r","x",1],["r","y",2]]`,
		"monotonic atomic view", []anomaly.Name{anomaly.FracturedRead},
		"p3 (via n1 at 5.000 s) saw the 2 that p2 (via n1 at 5.000 s) wrote to y, but depended on p1 (via n1 at 5.000 s), which had also written to that key, and p3 saw the 1 that p1 wrote to x, but depended on p2, which had also written to that key: these dependencies form a cycle."},
	{"fractured read, long after", `
		p1 1 5 ok [["append","x",1],["append","y",1]]
		p2 1 5 ok [["append","x",2],["append","y",2]]
		p3 1 5 ok [["append","x",3],["append","y",3]]
		p4 1 5 ok [["r","x",null],["r","y",[1,2,3]]]
		p5 6 7 ok [["r","x",[1,2,3]]]`,
		"monotonic atomic view", []anomaly.Name{anomaly.FracturedRead}, "p4 (via n1 at 5.000 s) saw the 3 that p3 (via n1 at 5.000 s) wrote to y, but did not see the 3 that p3 wrote to x: these dependencies form a cycle."},
	{"what a transaction had seen is not there when it looks again", `
		p1 1 5 ok [["append","x",1],["append","y",1]]
		p2 1 5 ok [["r","y",null],["r","x",[1]],["r","y",null]]`,
		"read committed", []anomaly.Name{anomaly.FracturedRead, anomaly.Vanished}, "p2 (via n1 at 5.000 s) saw the 1 that p1 (via n1 at 5.000 s) wrote to x, and then read y without the 1 that p1 wrote to it."},
	{"the same of registers", `
		p1 1 5 ok [["w","x",1],["w","y",1]]
		p2 1 5 ok [["w","x",2],["w","y",2]]
		p3 1 5 ok [["r","x",1],["r","y",2]]
		p4 1 5 ok [["r","x",2],["r","y",1]]`,
		"read committed", []anomaly.Name{anomaly.FracturedRead, anomaly.Vanished},
		"p3 (via n1 at 5.000 s) saw the 2 that p2 (via n1 at 5.000 s) wrote to y, but depended on p1 (via n1 at 5.000 s), which had also written to that key, and p4 (via n1 at 5.000 s) saw the 1 that p1 wrote to y, but depended on p2, which had also written to that key: these dependencies form a cycle."},
	{"causality violation", `
		p1 1 5 ok [["append","x",1]]
		p2 1 5 ok [["r","x",[1]],["append","y",2]]
		p3 1 5 ok [["r","y",[2]],["r","x",null]]`,
		"read atomic", []anomaly.Name{anomaly.CausalityViolation, anomaly.GSingle}, ""}, // neither causal nor of a snapshot
	{"lost update", `
		p1 1 5 ok [["r","x",null],["append","x",1]]
		p2 1 5 ok [["r","x",null],["append","x",2]]
		p3 6 7 ok [["r","x",[1,2]]]`,
		"causal", []anomaly.Name{anomaly.LostUpdate}, "p2 (via n1 at 5.000 s) wrote 2 to x after p1 (via n1 at 5.000 s) had written to it, but did not see the 1 that p1 wrote to x: these dependencies form a cycle."},
	{"lost update of a register", `
		p1 1 5 ok [["r","x",null],["w","x",1]]
		p2 1 5 ok [["r","x",null],["w","x",2]]`,
		"causal", []anomaly.Name{anomaly.LostUpdate}, "p2 (via n1 at 5.000 s) wrote 2 to x, and p1 (via n1 at 5.000 s) wrote 1, after both had read the same version of it: one update ignored the other."},
	{"more lost updates than are told", `
		p1 1 2 ok [["r","x",null],["w","x",1]]
		p2 1 2 ok [["r","x",null],["w","x",2]]
		p1 3 4 ok [["r","x",1],["w","x",3]]
		p2 3 4 ok [["r","x",1],["w","x",4]]
		p1 5 6 ok [["r","x",3],["w","x",5]]
		p2 5 6 ok [["r","x",3],["w","x",6]]
		p1 7 8 ok [["r","x",5],["w","x",7]]
		p2 7 8 ok [["r","x",5],["w","x",8]]`,
		"causal", []anomaly.Name{anomaly.LostUpdate, anomaly.LostUpdate, anomaly.LostUpdate}, ""},
	{"G-single", `
		p1 1 5 ok [["append","x",1],["append","z",1]]
		p2 1 5 ok [["append","z",2],["append","y",2]]
		p3 1 5 ok [["r","y",[2]],["r","x",null]]
		p4 6 7 ok [["r","z",[1,2]]]`,
		"causal", []anomaly.Name{anomaly.GSingle}, ""},
	{"long fork", `
		p1 1 5 ok [["append","x",1]]
		p2 1 5 ok [["append","y",2]]
		p3 1 5 ok [["r","x",[1]],["r","y",null]]
		p4 1 5 ok [["r","x",null],["r","y",[2]]]`,
		"causal", []anomaly.Name{anomaly.GNonadjacent},
		"p3 (via n1 at 5.000 s) saw the 1 that p1 (via n1 at 5.000 s) wrote to x, but did not see the 2 that p2 (via n1 at 5.000 s) wrote to y, and p4 (via n1 at 5.000 s) saw the 2 that p2 wrote to y, but did not see the 1 that p1 wrote to x: these dependencies form a cycle (long fork)."},
	{"write skew", `
		p1 1 5 ok [["r","x",null],["append","y",1]]
		p2 1 5 ok [["r","y",null],["append","x",2]]`,
		"strong snapshot isolation", []anomaly.Name{anomaly.G2Item},
		"p1 (via n1 at 5.000 s) did not see the 2 that p2 (via n1 at 5.000 s) wrote to x, and p2 did not see the 1 that p1 wrote to y: these dependencies form a cycle (write skew)."},
	{"write skew, beside writes that nobody read", `
			p1 1 2 ok [["append","z",1]]
			p2 3 4 ok [["append","z",2]]
			p1 5 9 ok [["r","x",null],["append","y",1]]
			p2 5 9 ok [["r","y",null],["append","x",2]]`,
		"strong snapshot isolation", []anomaly.Name{anomaly.G2Item}, ""},
	{"write skew, and a lost update elsewhere", `
		p1 1 5 ok [["r","x",null],["append","x",1]]
		p2 1 5 ok [["r","x",null],["append","x",2]]
		p3 6 9 ok [["r","y",null],["append","z",3]]
		p4 6 9 ok [["r","z",null],["append","y",4]]`,
		"causal", []anomaly.Name{anomaly.LostUpdate, anomaly.G2Item}, ""},
	{"write skew, and a register that is written twice at once", `
		p1 1 2 ok [["w","z",1],["w","z",2]]
		p2 3 4 ok [["w","z",3]]
		p1 5 6 ok [["r","z",3]]
		p1 7 9 ok [["r","x",null],["w","y",1]]
		p2 7 9 ok [["r","y",null],["w","x",2]]`,
		"strong snapshot isolation", []anomaly.Name{anomaly.G2Item}, ""},
	{"two transactions that are wrong in two ways", `
		p1 1 5 ok [["r","x",null],["append","x",1],["append","y",1],["r","z",[2]]]
		p2 1 5 ok [["r","x",null],["append","x",2],["append","z",2],["r","y",[1]]]`,
		"read uncommitted", []anomaly.Name{anomaly.LostUpdate, anomaly.FracturedRead, anomaly.G1c}, ""},
	{"a session that goes back", `
		p1 1 2 ok [["append","x",1]]
		p1 2 3 ok [["append","y",2]]
		p1 3 4 ok [["append","z",3]]
		p1 4 7 ok [["r","x",null]]`,
		"serializable", []anomaly.Name{anomaly.CausalityViolation},
		"p1 (via n1 at 7.000 s) came after p1 (via n1 at 2.000 s) in the same process, but did not see the 1 that p1 (at 2.000 s) wrote to x: these dependencies form a cycle."},
	{"a stale read", `
		p1 1 2 ok [["append","x",1]]
		p2 3 7 ok [["r","x",null]]`,
		"strong session serializable", []anomaly.Name{anomaly.GSingle.InRealTime()},
		"p2 (via n1 at 7.000 s) began 1.000 s after p1 (via n1 at 2.000 s) had been acknowledged, but did not see the 1 that p1 wrote to x: these dependencies form a cycle."},
}

func TestCheckTransactions(t *testing.T) {
	for _, test := range isolations {
		t.Run(test.name, func(t *testing.T) {
			r := drawn(t, transact(t, test.history), Transactions)
			var got []anomaly.Name
			for _, v := range r.Violations {
				got = append(got, v.Anomaly)
				if test.sentence != "" && !slices.ContainsFunc(r.Violations, func(v anomaly.Violation) bool { return v.Sentence == test.sentence }) {
					t.Errorf("%s", v.Sentence)
				}
				for i, e := range v.Edges {
					if e.To != v.Edges[(i+1)%len(v.Edges)].From || v.Witness[e.From].Invoke == v.Witness[e.To].Invoke && e.Kind == "realtime" {
						t.Errorf("%s: %v is no circle", v.Anomaly, v.Edges)
					}
				}
				if strings.Contains(v.Sentence, "form a cycle") && strings.HasPrefix(string(v.Anomaly), "G") && len(v.Edges) < 2 {
					t.Errorf("%s has the edges %v", v.Anomaly, v.Edges)
				}
				if again := Check(t.Context(), &history.Run{History: history.History{Operations: v.Witness}}, Transactions, Options{}); again.Verdict != Invalid || len(v.Witness) > 4 {
					t.Errorf("the witness alone is %s: %v", again.Verdict, v.Witness)
				}
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("%s %s\n%s", r.Verdict, r.Reason, diff)
			}
			if len(r.Transactions.Open) > 0 {
				t.Errorf("%s are open", r.Transactions.Open)
			}
			if strongest := strings.Join(r.Transactions.Strongest, ", "); strongest != test.strongest && (strongest != "" || test.strongest != "none") {
				t.Errorf("strongest: %s, want %s (open: %s)", strongest, test.strongest, r.Transactions.Open)
			}
		})
	}
}

// A transaction that reads a key twice, and finds a write the second time only, is told so.
func TestReadTwice(t *testing.T) {
	result := Check(t.Context(), transact(t, `
		p1 1 5 ok [["append","x",1]]
		p2 1 5 ok [["r","x",null],["r","x",[1]]]`), Transactions, Options{})
	const want = "p2 (via n1 at 5.000 s) saw the 1 that p1 (via n1 at 5.000 s) wrote to x in one read but not in another: these dependencies form a cycle."
	if !slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool { return v.Sentence == want }) {
		t.Errorf("%+v", result.Violations)
	}
}

// Registers do not tell the order of their versions; what others knew of them does.
func TestSessionsOrderRegisters(t *testing.T) {
	r := Check(t.Context(), transact(t, `
		p1 1 9 ok [["w","x",1]]
		p2 1 9 ok [["w","x",2]]
		p3 1 5 ok [["r","x",1]]
		p4 1 5 ok [["r","x",2]]
		p3 6 9 ok [["r","x",2]]
		p4 6 9 ok [["r","x",1]]`), Transactions, Options{})
	if len(r.Violations) != 1 || r.Violations[0].Anomaly != anomaly.CausalityViolation || len(r.Violations[0].Witness) != 6 || !slices.Equal(r.Transactions.Strongest, []string{"serializable"}) {
		t.Errorf("%s, %v", r.Transactions.Strongest, r.Violations)
	}
}

// Where registers tell of no circle, a search finds that there is no order.
func TestSearchForTransactions(t *testing.T) {
	skew := `
		p0 1 2 ok [["w","x",1]]
		p1 3 9 ok [["w","x",2],["r","y",null]]
		p2 3 9 ok [["r","x",1],["w","y",3]]`
	run := transact(t, skew+`
		p3 10 11 ok [["w","z",4]]`)
	r := Check(t.Context(), run, Transactions, Options{})
	if len(r.Violations) != 1 || r.Violations[0].Anomaly != anomaly.G2Item.InRealTime() || len(r.Violations[0].Witness) != 3 ||
		!strings.HasPrefix(r.Violations[0].Sentence, "no ordering explains what p0 (via n1 at 2.000 s), p1 (via n1 at 9.000 s) and p2 (via n1 at 9.000 s) read and wrote") {
		t.Errorf("%s %s: %v", r.Verdict, r.Reason, r.Violations)
	}
}

// A claim of a level admits what that level allows, and no more.
func TestClaimsOfIsolation(t *testing.T) {
	skew := `
		p1 1 5 ok [["r","x",null],["append","y",1]]
		p2 1 5 ok [["r","y",null],["append","x",2]]`
	for _, test := range []struct {
		history, claim string
		want           Conformance
	}{
		{skew, "snapshot isolation", AsClaimed},
		{skew, "linearizable, snapshot isolation", Undecided}, // transactions do not test its single operations
		{skew, "repeatable read", NotAsClaimed},
		{skew, "", NotAsClaimed},
		{`p1 1 2 fail [["append","x",1]]
		  p2 1 5 ok [["r","x",[1]]]`, "read committed", NotAsClaimed},
		{`p1 1 2 ok [["append","x",1]]
		  p2 3 5 ok [["r","x",null]]`, "strong session serializable", AsClaimed},
		{`p1 1 2 ok [["append","x",1]]`, "strict serializable", Undecided}, // nothing was read
	} {
		run := transact(t, test.history)
		if test.claim != "" {
			run.Manifest.Claim.Guarantees = strings.Split(test.claim, ", ")
		}
		if r := Check(t.Context(), run, Transactions, Options{}); r.AsClaimed != test.want {
			t.Errorf("%s: %s, want %s: %v", test.claim, r.AsClaimed, test.want, r.Guarantees)
		}
	}
}

// No level says that what was committed may go: only a claim that expects it does.
func TestTransactionsThatAreLost(t *testing.T) {
	for _, test := range []struct {
		history string
		expect  []string
		lost    int
		want    Conformance
		says    string
	}{
		{history: `p1 1 2 ok [["append","x",1]]
		           p2 31 32 ok [["r","x",null]]
		           p3 33 34 ok [["r","x",null]]`, lost: 1, want: NotAsClaimed,
			says: "every final read of x lacks 1 acknowledged update: p1 added 1"},
		{history: `p1 1 2 ok [["append","x",1]]
		           p1 3 4 ok [["append","x",2]]
		           p2 31 32 ok [["r","x",[1]]]`, expect: append(anomaly.OfIsolation(), string(anomaly.LostCommit)), lost: 1, want: AsClaimed},
		{history: `p1 1 2 ok [["w","x",1]]
		           p2 31 32 ok [["r","x",null]]`, lost: 1, want: NotAsClaimed},

		{history: `p1 1 2 ok [["append","x",1]]
		           p2 31 32 ok [["r","x",null]]
		           p3 33 34 ok [["r","x",[1]]]`, want: AsClaimed}, // one node has it
		{history: `p1 1 2 ok [["w","x",1]]
		           p1 3 4 ok [["w","x",2]]
		           p2 31 32 ok [["r","x",1]]`, lost: 1, want: NotAsClaimed},
		{history: `p1 1 4 ok [["w","x",1]]
		           p2 3 5 ok [["w","x",2]]
		           p2 31 32 ok [["r","x",1]]`, want: AsClaimed}, // the other was the later one
		{history: `p1 1 2 info [["append","x",1]]
		           p1 3 4 fail [["append","x",2]]
		           p1 5 31 ok [["append","x",3]]
		           p1 5 6 ok [["append","y",3]]
		           p2 30 32 ok [["r","x",null]]`, want: AsClaimed},
		{history: `p1 1 2 ok [["append","x",1]]
		           p2 3 4 ok [["r","x",null]]`, want: AsClaimed}, // stale, before the end
	} {
		run := transact(t, test.history)
		run.Events = []history.Event{{Type: history.PhaseBegins, Phase: history.Final, Time: 30 * time.Second}}
		run.Manifest.Claim = history.Claim{Expect: test.expect, Guarantees: []string{history.ReadCommitted}}
		r := Check(t.Context(), run, Transactions, Options{})
		lost := slices.DeleteFunc(slices.Clone(r.Violations), func(v anomaly.Violation) bool { return v.Anomaly != anomaly.LostCommit })
		if len(lost) != test.lost || r.AsClaimed != test.want {
			t.Errorf("%s\n%s, want %s; %v", test.history, r.AsClaimed, test.want, r.Violations)
		}
		for _, v := range lost {
			if len(v.Witness) > 3 || !strings.Contains(v.Sentence, test.says) {
				t.Errorf("%s: %v", v.Sentence, v.Witness)
			}
		}
	}
}

// What Porcupine has not confirmed is not refuted.
func TestUnconfirmedTransactions(t *testing.T) {
	run := transact(t, `
		p1 1 5 ok [["r","x",null],["append","x",1]]
		p2 1 5 ok [["r","x",null],["append","x",2]]`)
	run.Manifest.Claim.Guarantees = []string{history.SnapshotIsolation}
	r := Check(t.Context(), run, Transactions, Options{Budget: Budget{MemoryBytes: 1}})
	if r.Verdict != Unknown || r.AsClaimed != Undecided || len(r.Transactions.Refuted) > 0 {
		t.Errorf("%s, %s, refuted: %q", r.Verdict, r.AsClaimed, r.Transactions.Refuted)
	}
}

// Without time, nothing is known of any level.
func TestCheckTransactionsWithoutTime(t *testing.T) {
	over, cancel := context.WithCancel(t.Context())
	cancel()
	r := Check(over, transact(t, `p1 1 2 ok [["append","x",1]]`), Transactions, Options{})
	if r.Verdict != Unknown || len(r.Transactions.Open) != len(history.Isolation) {
		t.Errorf("%s: held %q, refuted %q", r.Verdict, r.Transactions.Held, r.Transactions.Refuted)
	}
}

func TestCheckTransactionsRefuses(t *testing.T) {
	for text, want := range map[string]string{
		`p1 1 2 ok [["append","x",1],["append","x",null]]`: "want an integer",
		`p1 1 2 ok [["append","x","a"]]`:                   `writes "a" to x; want an integer`,
		`p1 1 2 ok [["append","x",1],["w","x",2]]`:         "both as a list and as a register",
		`p1 1 2 ok [["r","x",[[1]]]]`:                      "is malformed",
		`p1 1 2 ok [["swap","x",1]]`:                       "is malformed",
		`p1 1 2 ok [["r","x"]]`:                            "is malformed",
		`p1 1 2 ok [1,2]`:                                  "is malformed",
		`p1 1 2 ok [["r","x",["a"]],["append","x",1]]`:     "non-integer element",
		`p1 1 2 ok [["r","x",["a"]],["r","x",[1,2,3]]]`:    "want integers",
		`p1 1 2 ok [["r","x",{"a":1}]]`:                    "want integers",
		`p1 1 2 info []
		 p2 3 4 ok [["r","x",1]]`: "has an unknown outcome and no recorded input",
	} {
		if r := Check(t.Context(), transact(t, text), Transactions, Options{}); r.Verdict != Unknown || !strings.Contains(r.Reason, want) {
			t.Errorf("%s: %s %q, want %q", text, r.Verdict, r.Reason, want)
		}
	}
}

// What nobody committed, or tells, proves nothing.
func TestTransactionsThatProveNothing(t *testing.T) {
	for text, want := range map[string]string{
		`p1 1 2 fail [["append","x",1]]
		 p2 3 4 fail [["r","x",null]]`: "No transaction committed.",
		`p1 1 2 ok []
		 p2 3 4 fail [["r","x",null]]`: "No transaction recorded what it read.",
		`p1 1 2 ok [["append","x",1]]`: "",
	} {
		if r := Check(t.Context(), transact(t, text), Transactions, Options{}); r.Vacuous != want {
			t.Errorf("%s: %q, want %q", text, r.Vacuous, want)
		}
	}
}

// A database that only reads any more has not recovered.
func TestTransactionsWithoutUpdates(t *testing.T) {
	text := `p1 1 2 ok [["append","x",1]]`
	for i := range 20 {
		text += fmt.Sprintf("\np1 %d %d ok [[\"r\",\"x\",[1]]]\np2 %d %d fail [[\"append\",\"x\",%d]]", 2*i+3, 2*i+4, 2*i+3, 2*i+4, i+2)
	}
	run := transact(t, text)
	run.Manifest.Version = history.Version
	for i := range run.History.Operations {
		if o := &run.History.Operations[i]; o.Outcome == history.Fail {
			o.Error = "read-only"
		}
	}
	for phase, at := range map[history.Phase]time.Duration{history.Recovery: 5, history.Final: 38, history.Done: 60} {
		run.Events = append(run.Events, history.Event{Type: history.PhaseBegins, Phase: phase, Time: at * time.Second})
	}
	run.Events = append(run.Events, history.Event{Type: history.Unserved, Time: 35 * time.Second, Took: 30 * time.Second})
	r := Check(t.Context(), run, Transactions, Options{})
	if len(r.Violations) != 1 || r.Violations[0].Anomaly != anomaly.NoRecovery || !strings.Contains(r.Violations[0].Sentence, "no update was acknowledged (19 attempted); example error: read-only") {
		t.Errorf("%s %s: %v", r.Verdict, r.Reason, r.Violations)
	}
}

// An answer that lacks a write leaves open what became of it.
func TestAnswersWithOtherWrites(t *testing.T) {
	for answer, want := range map[string]Verdict{
		`[["r","x",[1]],["append","y",2]]`:                  Unknown,
		`[["append","x",1],["append","y",3]]`:               Unknown,
		`[["append","x",1],["append","y",2],["w","z",3]]`:   Unknown,
		`[["append","x",1],["r","x",[1]],["append","y",2]]`: Valid,
	} {
		run := transact(t, `
			p1 1 2 ok [["append","x",1],["r","x",null],["append","y",2]]
			p2 3 4 ok [["r","x",[1]]]`)
		run.History.Operations[0].Output = history.JSON(json.RawMessage(answer))
		if r := Check(t.Context(), run, Transactions, Options{}); r.Verdict != want || want == Unknown && !strings.Contains(r.Reason, "returned different writes") {
			t.Errorf("%s: %s %q %v", answer, r.Verdict, r.Reason, r.Violations)
		}
	}
}

// A completion must answer the reads that were invoked.
func TestAnswersWithOtherReads(t *testing.T) {
	for _, answer := range []string{
		`[["r","z",null],["w","y",2]]`,
		`[["w","y",2]]`,
		`[["w","y",2],["r","x",null]]`,
		`[["r","x",null],["w","y",2],["r","y",2]]`,
	} {
		run := transact(t, `p1 1 2 ok [["r","x",null],["w","y",2]]`)
		run.History.Operations[0].Output = history.JSON(json.RawMessage(answer))
		if r := Check(t.Context(), run, Transactions, Options{}); r.Verdict != Unknown || !strings.Contains(r.Reason, "returned different reads") {
			t.Errorf("%s: %s %q", answer, r.Verdict, r.Reason)
		}
	}
}

// A stronger level that stays open does not affect a claim that holds.
func TestOpenLevelsBeyondTheClaim(t *testing.T) {
	run := transact(t, `
		p1 1 5 ok [["r","x",null],["w","y",1]]
		p2 1 5 ok [["r","y",null],["w","x",2]]`)
	for claim, want := range map[string]Conformance{history.SnapshotIsolation: AsClaimed, history.Serializable: Undecided} {
		run.Manifest.Claim.Guarantees = []string{claim}
		r := Check(t.Context(), run, Transactions, Options{Budget: Budget{MemoryBytes: 1}}) // too little to confirm the write skew
		if r.AsClaimed != want || !slices.Contains(r.Transactions.Open, history.Serializable) {
			t.Errorf("%s: %s, open: %q", claim, r.Judgement(), r.Transactions.Open)
		}
	}
}

// plant puts a small history into the middle of a long one, in which nobody else uses its keys.
func plant(small, long *history.Run) {
	middle := long.History.Operations[len(long.History.Operations)/2].Invoke
	for _, o := range small.History.Operations {
		o.Process += 1000
		o.Invoke, o.Complete = middle+o.Invoke/1_000_000, middle+o.Complete/1_000_000
		long.History.Operations = append(long.History.Operations, o)
	}
	slices.SortStableFunc(long.History.Operations, func(a, b history.Operation) int { return history.ByInvocation(&a, &b) })
}

// Each anomaly is found in a long history as it is alone, with as few transactions.
func TestPlantedAnomalies(t *testing.T) {
	long := serial(t, 3000, 0)
	for _, test := range isolations {
		run := &history.Run{History: history.History{Operations: slices.Clone(long.History.Operations)}}
		plant(transact(t, test.history), run)
		var got []anomaly.Name
		r := Check(t.Context(), run, Transactions, Options{})
		for _, v := range r.Violations {
			if got = append(got, v.Anomaly); len(v.Witness) > 4 {
				t.Errorf("%s: %d transactions: %s", test.name, len(v.Witness), v.Sentence)
			}
		}
		if diff := cmp.Diff(test.want, got); diff != "" {
			t.Errorf("%s: %s %s\n%s", test.name, r.Verdict, r.Reason, diff)
		}
	}
}

func TestExplanationWithoutTimesNamesTransactionsOnce(t *testing.T) {
	run := &history.Run{History: history.History{Untimed: true, SessionsOnly: true}}
	for process, steps := range []string{`[["w",1,1],["w",2,1]]`, `[["r",1,1],["r",2,null]]`} {
		o := history.Operation{Process: process, Kind: history.Transact, Outcome: history.OK}
		if err := o.Output.UnmarshalJSON([]byte(steps)); err != nil {
			t.Fatal(err)
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	violations := Check(t.Context(), run, Transactions, Options{}).Violations
	if len(violations) == 0 {
		t.Fatal("no violation")
	}
	for _, v := range violations {
		if !strings.Contains(v.Sentence, "p1.1") || strings.Contains(v.Sentence, "also needs") {
			t.Errorf("%s: %s", v.Anomaly, v.Sentence)
		}
	}
}
