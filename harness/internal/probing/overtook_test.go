package probing

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestOvertook(t *testing.T) {
	samples := []history.Sample{
		{Time: 1, Node: "n1", NodeState: history.NodeState{Applied: 10}}, // before its wipe
		{Time: 2, Node: "n2", NodeState: history.NodeState{Applied: 10}},
		{Time: 2, Node: "n3", NodeState: history.NodeState{Applied: 99, Group: "other"}},
		{Time: 4, Node: "n1", NodeState: history.NodeState{Applied: 9}},
		{Time: 5, Node: "n2", NodeState: history.NodeState{Applied: 20}},
		{Time: 6, Node: "n1", NodeState: history.NodeState{Applied: 10}},
	}
	for n := range len(samples) + 1 {
		if got := Overtook(samples[:n], "n1", 3); got != (n == len(samples)) {
			t.Errorf("with %d samples: got %t", n, got)
		}
	}
}
