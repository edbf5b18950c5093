package service

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

// A rule gives the requests of a node and a kind another outcome. Empty fields match all.
type rule struct {
	node    string
	kind    history.Kind
	outcome history.Outcome
	err     string
}

// askAll sends each kind to each node 20 times, and returns the time after that.
func askAll(l *Ledger, now time.Duration, rules []rule) time.Duration {
	for range 20 {
		for _, node := range []string{"n1", "n2"} {
			for _, kind := range []history.Kind{history.Read, history.Write, history.CompareAndSet, "reserve"} {
				now += time.Millisecond
				o := history.Operation{Node: node, Kind: kind, Invoke: now, Complete: now + 1, Outcome: history.OK}
				for _, r := range rules {
					if (r.node == "" || r.node == node) && (r.kind == "" || r.kind == kind) {
						o.Outcome, o.Error = r.outcome, r.err
					}
				}
				l.Observe(&o, history.Kinds{"reserve": {Updates: true}}, time.Second)
			}
		}
	}
	return now + 1
}

func TestLapses(t *testing.T) {
	const cas, info, fail = history.CompareAndSet, history.Info, history.Fail
	onlyReads := func(node string, outcome history.Outcome, err string) []rule {
		return []rule{{node, "", outcome, err}, {node, history.Read, history.OK, ""}}
	}
	replica := onlyReads("n2", fail, "read-only")
	for name, c := range map[string]struct {
		before, after []rule
		want          []Scope
	}{
		"all is served":               {},
		"a node fails":                {nil, []rule{{"n2", "", info, "500"}}, []Scope{{"n2", Any, ""}}},
		"no updates":                  {nil, onlyReads("", fail, "full"), []Scope{{"", Updates, ""}}},
		"a kind fails":                {nil, []rule{{"", cas, info, "500"}}, []Scope{{"", Updates, cas}}},
		"a node refuses a kind":       {nil, []rule{{"n1", cas, fail, "503"}}, []Scope{{"n1", Updates, cas}}},
		"comparisons fail":            {nil, []rule{{"", cas, fail, ""}}, nil},
		"a kind was never served":     {[]rule{{"", cas, fail, "501"}}, []rule{{"", cas, fail, "501"}}, nil},
		"a kind follows the leader":   {[]rule{{"n2", cas, info, "500"}}, []rule{{"n1", cas, info, "500"}}, nil},
		"sold out":                    {nil, []rule{{"", "reserve", fail, "sold out"}}, nil},
		"a custom kind fails":         {nil, []rule{{"", "reserve", info, "500"}}, []Scope{{"", Updates, "reserve"}}},
		"a peer refuses updates":      {nil, replica, []Scope{{"n2", Updates, ""}}},
		"a demoted primary conflicts": {replica, onlyReads("n1", info, opclass.Conflict+"409"), nil},
		"a demoted primary fails":     {replica, onlyReads("n1", info, "500"), []Scope{{"n1", Updates, ""}}},
	} {
		l := NewLedger(false)
		healed := askAll(l, 0, c.before)
		l.EndWarmUp(nil)
		askAll(l, healed, c.after)
		var got []Scope
		for _, lapse := range l.Lapses([]string{"n1", "n2"}, healed) {
			got = append(got, lapse.Scope)
			if lapse.State != NotServed {
				t.Errorf("%s: %v has the state %v", name, lapse.Scope, lapse.State)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got the lapses %v, want %v", name, got, c.want)
		}
	}
}

func TestWhatWasNotAskedIsNotObserved(t *testing.T) {
	l := NewLedger(false)
	end := askAll(l, 0, []rule{{"n2", "", history.Info, "500"}})
	for _, node := range []string{"n1", "n2", "n3"} {
		if s := l.Status(Scope{Node: node, Group: Any}, end); s.State != NotObserved || s.ServedBefore != (node == "n1") {
			t.Errorf("%s: got %+v", node, s)
		}
	}
}

func TestLapsesOfAQueue(t *testing.T) {
	enqueue := history.Operation{Kind: history.Enqueue, Outcome: history.OK}
	taken := history.Operation{Kind: history.Dequeue, Outcome: history.OK, Output: history.Ints(1)}
	empty := history.Operation{Kind: history.Dequeue, Outcome: history.OK}
	failed := func(o history.Operation) history.Operation {
		return history.Operation{Kind: o.Kind, Outcome: history.Info, Error: "500"}
	}
	type operations = []history.Operation
	for name, c := range map[string]struct {
		first, repeated operations // after the faults
		want            []Scope
	}{
		"all is served":                 {nil, operations{enqueue, taken, empty}, nil},
		"enqueues fail":                 {nil, operations{failed(enqueue), empty}, []Scope{{"", Updates, ""}, {"", Updates, history.Enqueue}}},
		"enqueues fail after a dequeue": {operations{taken}, operations{failed(enqueue), empty}, []Scope{{"n1", Updates, ""}, {"", Updates, history.Enqueue}}},
		"dequeues fail":                 {nil, operations{enqueue, failed(taken)}, []Scope{{"", Updates, history.Dequeue}}},
		"the queue is drained":          {operations{failed(taken)}, operations{empty}, nil},
	} {
		l, now := NewLedger(false), time.Duration(0)
		send := func(all operations) {
			for _, o := range all {
				now += time.Millisecond
				o.Node, o.Invoke, o.Complete = "n1", now, now+1
				l.Observe(&o, nil, time.Second)
			}
		}
		send(slices.Repeat(operations{enqueue, taken, empty}, 10))
		l.EndWarmUp(nil)
		healed := now + 1
		send(slices.Concat(c.first, slices.Repeat(c.repeated, 10)))
		var got []Scope
		for _, lapse := range l.Lapses([]string{"n1"}, healed) {
			if lapse.State == NotServed {
				got = append(got, lapse.Scope)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got the lapses %v, want %v", name, got, c.want)
		}
	}
}
