package topology

import "testing"

func TestQuorum(t *testing.T) {
	nodes := []string{"n1", "n2", "n3", "n4", "n5", "n6", "n7"}
	roles := map[string]string{"n1": "db", "n2": "founder", "n3": "member", "n4": "member", "n5": "meta", "n6": "meta", "n7": "meta"}
	layered := Topology{Roles: roles, Serving: []string{"founder", "member"}, Dependencies: []string{"db"}}
	for _, c := range []struct {
		topology Topology
		absent   []string
		want     bool
	}{
		{Topology{}, nodes[:3], true},
		{Topology{}, nodes[:4], false},
		{Topology{Roles: roles}, nodes[:3], true}, // All roles serve, so they are one group.
		{layered, []string{"n1"}, false},
		{layered, []string{"n2", "n5"}, true},
		{layered, []string{"n2", "n3"}, false},
		{layered, []string{"n5", "n6"}, false},
	} {
		if got := c.topology.HasQuorum(nodes, c.absent); got != c.want {
			t.Errorf("%v without %q has a quorum: %v, want %v", c.topology, c.absent, got, c.want)
		}
	}
}
