package nats

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestLeaderOfLongest(t *testing.T) {
	of := func(stream string, last uint64, leader cluster.Node) (s streamCopy) {
		s.Name, s.State.Last, s.Cluster.Leader = stream, last, leader
		return s
	}
	for want, copies := range map[cluster.Node][]streamCopy{
		"n1": {of("set", 0, "n2"), of("log", 0, "n1")},
		"n2": {of("set", 0, "n3"), of("log", 9, "n1"), of("log", 7, "n2"), of("log", 7, "n2")},
		"":   {of("set", 0, "n3"), of("log", 9, "")},
	} {
		if got, err := leaderOfLongest(copies); got != want || (err == nil) != (want != "") {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}
