package checker

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// withHealthyPhase gives a run a fault from 10 s to 20 s and a healthy phase from 30 s.
func withHealthyPhase(run *history.Run, guarantees ...string) *history.Run {
	run.Manifest.Claim.Guarantees = append([]string{history.LinearizableWhenHealthy}, guarantees...)
	run.Events = append(run.Events,
		history.Event{Type: history.Inject, Fault: 1, Family: "kill", Nodes: []string{"n1"}, Time: 12 * time.Second, Took: 2 * time.Second},
		history.Event{Type: history.Heal, Fault: 1, Family: "kill", Nodes: []string{"n1"}, Time: 20 * time.Second},
		history.Event{Type: history.PhaseBegins, Phase: history.Healthy, Time: 30 * time.Second})
	slices.SortFunc(run.Events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	return run
}

func TestLinearizableWhenHealthy(t *testing.T) {
	const (
		first   = "p1 n1 write x 1 [1,2] ok; p2 n2 read x -> 1 [3,4] ok;"
		second  = "p1 n1 write y 2 [31,32] ok; p2 n2 read y -> 2 [33,34] ok;"
		set     = "p1 n1 add s 1 [1,2] ok; p2 n2 read-all s -> 1 [3,4] ok; p1 n1 add s 2 [13,14] ok; p1 n1 add s 3 [31,32] ok;"
		counter = "p1 n1 increment c 1 [1,2] ok; p2 n2 read c -> 1 [3,4] ok;"
	)
	for name, c := range map[string]struct {
		history string
		model   Model
		want    Conformance
		says    string // in the witness or a caveat
	}{
		"stale before the fault": {first + second + "p3 n3 read x [5,6] ok", Register, NotAsClaimed, "before any fault"},
		"open at the fault":      {first + second + "p3 n3 read x [9,11] ok", Register, AsClaimed, ""},
		"an open write is seen":  {first + second + "p1 n1 write x 5 [5,15] ok; p3 n3 read x -> 5 [6,7] ok", Register, AsClaimed, ""},
		"an old key":             {first + second + "p3 n3 read x [35,36] ok", Register, AsClaimed, ""},
		"a fresh key":            {first + second + "p3 n3 read y [35,36] ok", Register, NotAsClaimed, "on fresh keys"},
		"a phantom in the fault": {first + second + "p3 n3 read x -> 9 [15,16] ok", Register, NotAsClaimed, ""},
		"no fresh key":           {first, Register, AsClaimed, "only before the first fault"},
		"never healthy":          {"p1 n1 write x 1 [13,14] ok; p2 n2 read x -> 1 [15,16] ok", Register, Undecided, "only before"},
		"an old element":         {set + "p2 n2 read-all s -> 1 3 [33,34] ok", Set, AsClaimed, ""},
		"a fresh element":        {set + "p2 n2 read-all s -> 1 2 [33,34] ok", Set, NotAsClaimed, "on fresh keys"},
		"a counter falls later":  {counter + "p2 n2 read c -> 0 [33,34] ok", Counter, AsClaimed, "has no fresh keys"},
		"a counter falls early":  {counter + "p2 n2 read c -> 0 [5,6] ok", Counter, NotAsClaimed, "before any fault"},
		"a queue is not drained": {"p1 n1 enqueue q 1 [1,2] ok; p1 n1 enqueue q 2 [3,4] ok; p1 n1 dequeue q -> 1 [5,6] ok", TotalQueue, AsClaimed, "only before"},
	} {
		t.Run(name, func(t *testing.T) {
			result := checkWithWitnesses(t, withHealthyPhase(bare(t, c.history)), c.model)
			says := result.NotTested.String()
			if v := result.Guarantees[0].Violation; v != nil {
				says = v.Sentence
			}
			if result.AsClaimed != c.want || !strings.Contains(says, c.says) || c.says == "" && says != "" {
				t.Errorf("%s, %q: %s %s", result.AsClaimed, says, result.Why(), explanation(result))
			}
		})
	}
}

func TestIsolationWhenHealthy(t *testing.T) {
	for _, c := range []struct {
		skewAt time.Duration
		level  string
		want   Conformance
	}{
		{5, history.Serializable, NotAsClaimed},
		{15, history.Serializable, AsClaimed},
		{35, history.Serializable, NotAsClaimed},
		{35, "snapshot isolation", AsClaimed},
	} {
		run := &history.Run{}
		for i, text := range []string{`[["r","z",null],["w","z",1]]`, `[["r","z",1],["r","x",null],["w","y",1]]`, `[["r","y",null],["w","x",1]]`} {
			o := history.Operation{Process: i, Kind: history.Transact, Outcome: history.OK, Invoke: time.Duration(min(i, 1)) * c.skewAt * time.Second}
			if err := o.Input.UnmarshalJSON([]byte(text)); err != nil {
				t.Fatal(err)
			}
			o.Output, o.Complete = o.Input, o.Invoke+time.Second
			run.History.Operations = append(run.History.Operations, o)
		}
		if result := Check(t.Context(), withHealthyPhase(run, c.level), Transactions, Options{}); result.AsClaimed != c.want {
			t.Errorf("%+v: %s: %+v", c, result.AsClaimed, result.Promises)
		}
	}
}
