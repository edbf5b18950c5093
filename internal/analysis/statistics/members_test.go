package statistics

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// Two of three nodes are a majority, and two of the five that these have become are none. Who is asked
// to leave is on no side. When those whom a partition cuts off have left, there is none.
func TestSidesFollowTheMembers(t *testing.T) {
	at := func(seconds int) time.Duration { return time.Duration(seconds) * time.Second }
	read := func(node string, invoke time.Duration, outcome history.Outcome) history.Operation {
		return history.Operation{Node: node, Kind: history.Read, Key: "k", Invoke: invoke, Complete: invoke + time.Millisecond, Outcome: outcome}
	}
	run := &history.Run{
		Manifest: history.Manifest{Nodes: []string{"n1", "n2", "n3"}},
		Events: []history.Event{
			{Type: history.Members, Time: at(3), Took: at(1), Nodes: []string{"n1", "n2", "n3", "n4", "n5"}, Detail: "n5 has joined"},
			{Type: history.Inject, Time: at(4), Fault: 1, Family: family.Partition.Name, Links: []string{"n1>n3", "n2>n3", "n1>n4", "n2>n4", "n1>n5", "n2>n5"}},
			{Type: history.Members, Time: at(7), Took: at(1), Nodes: []string{"n1", "n2"}, Detail: "n3 has left"},
			{Type: history.Heal, Time: at(8), Fault: 1, Family: family.Partition.Name},
		},
		History: history.History{Operations: []history.Operation{
			read("n1", at(1), history.OK), read("n1", at(2), history.OK), read("n2", at(3), history.Info),
			read("n1", at(5), history.OK), read("n2", at(5), history.OK), read("n5", at(5), history.OK),
			read("n3", at(6)+time.Millisecond, history.Info), read("n1", at(7)+time.Millisecond, history.OK),
		}},
	}
	s := Measure(run)
	if s.Majority.Operations != 1 || s.Minority.Operations != 2 {
		t.Errorf("%d operations on a majority side, and %d on a minority side; want 1 and 2", s.Majority.Operations, s.Minority.Operations)
	}
	want := []MemberChange{{What: "n5 has joined", At: at(3), Took: at(1), Operations: 2, Unanswered: 1}, {What: "n3 has left", At: at(7), Took: at(1), Operations: 1, Unanswered: 1}}
	if diff := cmp.Diff(want, s.MemberChanges); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]string{"n1", "n2", "n3"}, run.Members(at(2))); diff != "" {
		t.Error(diff)
	}
}
