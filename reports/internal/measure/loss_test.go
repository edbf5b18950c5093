package measure

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
)

// A splitRun records the operations of a store whose node n1 is cut off now and then.
type splitRun struct {
	history.Run
	now   time.Duration
	value int64 // the latest that was written
}

func (r *splitRun) record(o history.Operation) {
	r.now += 10 * time.Millisecond
	o.Process, o.Invoke, o.Complete = int(o.Node[1]-'1'), r.now, r.now+time.Millisecond
	r.History.Operations = append(r.History.Operations, o)
}

func (r *splitRun) write(node, key string) int64 {
	r.value++
	r.record(history.Operation{Node: node, Kind: history.Write, Key: key, Input: history.Ints(r.value), Outcome: history.OK})
	return r.value
}

func (r *splitRun) swap(node, key string, from int64) int64 {
	r.value++
	r.record(history.Operation{Node: node, Kind: history.CompareAndSet, Key: key, Input: history.Ints(from, r.value), Outcome: history.OK})
	return r.value
}

func (r *splitRun) event(e history.Event) {
	r.now += 5 * time.Millisecond
	e.Time = r.now
	r.Events = append(r.Events, e)
}

func (r *splitRun) partition(during func()) {
	e := history.Event{
		Type: history.Inject, Fault: len(r.Events) + 1, Family: "partition", Case: cases.Leader,
		Nodes: []string{"n1"}, Links: []string{"n1>n2", "n2>n1", "n1>n3", "n3>n1"},
	}
	r.event(e)
	during()
	e.Type = history.Heal
	r.event(e)
}

func (r *splitRun) measure(t *testing.T, final map[string]int64) []Fault {
	r.Manifest.Nodes = []string{"n1", "n2", "n3"}
	r.event(history.Event{Type: history.PhaseBegins, Phase: history.Final})
	for key, value := range final {
		r.record(history.Operation{Node: "n2", Kind: history.Read, Key: key, Output: history.Ints(value), Outcome: history.OK})
	}
	return Run(&r.Run, checker.Check(t.Context(), &r.Run, checker.Register, checker.Options{})).Faults
}

func TestConflictsAreNoSpanOfLostWrites(t *testing.T) {
	for name, discards := range map[string]bool{"the last writer wins": false, "n1 discards its writes": true} {
		var r splitRun
		final := map[string]int64{"x": r.write("n2", "x")}
		r.partition(func() {
			r.write("n1", "x")
			final["x"] = r.swap("n2", "x", final["x"])
			for range 20 {
				r.write("n1", "y")
				final["y"] = r.write("n2", "y")
			}
			if discards {
				r.write("n1", "y")
			}
		})
		want := [3]int{1, 1, 0}
		if discards {
			want = [3]int{2, 22, 1}
		}
		loss := r.measure(t, final)[0].Loss
		if got := [3]int{loss.Proven, loss.Discarded, len(loss.Spans)}; got != want {
			t.Errorf("%s: proven losses, discarded writes and spans are %v, want %v", name, got, want)
		}
	}
}

func TestDeposedLeaderLosesAlthoughItMissedMoreWrites(t *testing.T) {
	var r splitRun
	final := map[string]int64{"x": r.write("n1", "x")}
	r.partition(func() {
		r.write("n1", "x")
		for range 10 {
			own := r.write("n1", "y")
			r.write("n2", "y")
			r.swap("n1", "y", own)
		}
		final["y"] = r.write("n2", "y")
	})
	if loss := r.measure(t, final)[0].Loss; len(loss.Spans) != 1 || loss.Discarded != 21 {
		t.Errorf("%d writes were discarded in %v, want the 21 of n1 in one span", loss.Discarded, loss.Spans)
	}
}

func TestEveryLossHasItsOwnWitness(t *testing.T) {
	var r splitRun
	var lost []int64
	final := map[string]int64{}
	for i := range checker.MaxViolations + 3 {
		key := fmt.Sprint("k", i%2)
		r.partition(func() {
			old := r.write("n2", key)
			lost = append(lost, r.write("n1", key))
			final[key] = r.swap("n2", key, old)
		})
		r.now += time.Second
	}
	faults := r.measure(t, final)
	for i, value := range lost {
		v := faults[i].Loss.Witness
		if v == nil || !slices.ContainsFunc(v.Witness, func(o history.Operation) bool { return slices.Contains(o.Input.Ints(), value) }) {
			t.Errorf("fault %d lost the value %d, and has the witness %+v", i, value, v)
		}
	}
}

// The deposed leader's compare-and-set misses its successor's write. That is a violation too, but the write survives.
func TestWitnessIsOfADiscardedWrite(t *testing.T) {
	var r splitRun
	final := map[string]int64{"y": r.write("n1", "y")}
	r.partition(func() {
		own := r.write("n1", "x")
		final["x"] = r.write("n2", "x")
		r.swap("n1", "x", own)
		r.write("n1", "y")
	})
	v := r.measure(t, final)[0].Loss.Witness
	if v == nil || v.Witness[len(v.Witness)-2].Node != "n1" || v.Witness[len(v.Witness)-1].Node != "n2" {
		t.Errorf("got the witness %+v, want a write of n1 that n2 misses", v)
	}
}

func TestASingleDependencyNeedsNoFailover(t *testing.T) {
	for _, test := range []struct {
		roles     map[string]string
		undecided string
	}{
		{map[string]string{"n1": "db", "n2": "api", "n3": "api"}, ""},
		{map[string]string{"n1": "db", "n2": "db", "n3": "db"}, NoFailover},
	} {
		var r splitRun
		r.Manifest.Roles, r.Manifest.DependencyRoles = test.roles, []string{"db"}
		final := map[string]int64{"x": r.write("n2", "x")}
		r.partition(func() {
			for range 100 {
				r.record(history.Operation{Node: "n2", Kind: history.Write, Key: "x", Input: history.Ints(0), Outcome: history.Fail, Error: "no db"})
			}
		})
		if got := r.measure(t, final)[0].Undecided; got != test.undecided {
			t.Errorf("%v: undecided because %q, want %q", test.roles, got, test.undecided)
		}
	}
}
