package driving

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/record/topology"
)

func TestFrontStore(t *testing.T) {
	overStore := topology.Topology{Roles: map[string]string{"n1": "api", "n2": "api", "n3": "db"}, Serving: []string{"api"}}
	unlike := topology.Topology{Roles: map[string]string{"n1": "primary", "n2": "replica", "n3": "db"}, Serving: []string{"primary", "replica"}}
	for name, c := range map[string]struct {
		roles      topology.Topology
		used, idle string // links
		companions bool
		want       bool
	}{
		"servers over a store":        {roles: overStore, used: "n1>n3 n3>n1", idle: "n1>n2 n2>n1", want: true},
		"servers over a companion":    {idle: "n1>n2 n2>n1", companions: true, want: true},
		"replicas with a coordinator": {roles: overStore, used: "n1>n3 n1>n2"},
		"replicas with a companion":   {used: "n2>n1", companions: true},
		"independent nodes":           {idle: "n1>n2 n2>n1"},
		"an unused helper":            {roles: overStore, idle: "n1>n2 n1>n3"},
		"servers of two roles":        {roles: unlike, used: "n1>n3", idle: "n1>n2"},
		"packets are not counted":     {roles: overStore, companions: true},
	} {
		links := map[cluster.Link]cluster.Usage{{From: "n1", To: cluster.Clients}: {Total: 1}}
		for total, names := range []string{c.idle, c.used} {
			for link := range strings.FieldsSeq(names) {
				from, to, _ := strings.Cut(link, ">")
				links[cluster.Link{From: from, To: to}] = cluster.Usage{Total: int64(total)}
			}
		}
		if got := frontStore(c.roles, []cluster.Node{"n1", "n2"}, links, c.companions); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
