package description

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// In a listeners, every node but the closed one accepts connections. The forwarded one closes them at once.
type listeners struct {
	storeAndServers
	closed, forwarded cluster.Node
}

func (listeners) Address(node cluster.Node) string { return node }

func (c listeners) Dial(_ context.Context, address string) (net.Conn, error) {
	if address == c.closed {
		return nil, errors.New("refused")
	}
	client, server := net.Pipe()
	if address == c.forwarded {
		return client, server.Close()
	}
	return client, nil
}

func answeredBy(nodes ...cluster.Node) Readiness {
	return Readiness{Request: func(_ context.Context, _ cluster.Cluster, node cluster.Node) error {
		if !slices.Contains(nodes, node) {
			return errors.New(node + " is not ready")
		}
		return nil
	}}
}

func TestReady(t *testing.T) {
	leaderOnly := harness.Target{LeaderOnly: true}
	pass := func(context.Context, cluster.Cluster, []cluster.Node) error { return nil }
	fail := func(context.Context, cluster.Cluster) error { return errors.New("later") }
	for name, c := range map[string]struct {
		system  System
		cluster listeners
		want    string
	}{
		"only serving nodes listen": {cluster: listeners{closed: "n1"}},
		"a closed port":             {cluster: listeners{closed: "n3"}, want: "n3: refused"},
		"a forwarder":               {cluster: listeners{forwarded: "n3"}},
		"a forwarder is noticed": {
			system: System{Readiness: Readiness{MustStayOpen: true}}, cluster: listeners{forwarded: "n3"},
			want: "n3: the connection was closed at once: EOF",
		},
		"requests may use another port": {system: System{Readiness: answeredBy("n2", "n3")}, cluster: listeners{closed: "n2"}},
		"unless they may not connect": {
			system: System{Readiness: Readiness{Request: answeredBy("n2", "n3").Request, MayNotConnect: true}}, cluster: listeners{closed: "n2"},
			want: "n2: refused",
		},
		"no node answers": {system: System{Readiness: answeredBy()}, want: "n2 is not ready"},
		"one node answers": {
			system: System{Dialect: Dialect{LeaderOnlyAdvice: "say so"}, Readiness: answeredBy("n3")},
			want:   "n2 is not ready; only n3 serves requests so far; if the others never do because they are followers, say so",
		},
		"the leader answers": {system: System{Target: leaderOnly, Readiness: answeredBy("n3")}},
		"a follower must listen": {
			system: System{Target: leaderOnly, Readiness: answeredBy("n3")}, cluster: listeners{closed: "n2"}, want: "n2: refused",
		},
		"a broken client ends the search": {
			system: System{Target: leaderOnly, Readiness: Readiness{Request: answeredBy("n3").Request, IsFatal: func(error) bool { return true }}},
			want:   "n2 is not ready",
		},
		"a check replaces the ports": {system: System{Readiness: Readiness{Check: pass, Then: fail}}, cluster: listeners{closed: "n2"}, want: "later"},
	} {
		synctest.Test(t, func(t *testing.T) {
			c.system.Roles = dbAndAPI()
			if err := c.system.ready(t.Context(), c.cluster); (err != nil || c.want != "") && fmt.Sprint(err) != c.want {
				t.Errorf("%s: got %v, want %q", name, err, c.want)
			}
		})
	}
}

func TestLoadDecidesWorkloadAndPorts(t *testing.T) {
	for name, c := range map[string]struct {
		system       System
		workload     string
		mayLackPorts bool
	}{
		"no load":            {System{}, "none", true},
		"a leader command":   {System{Roles: []Role{{}}, Leader: new(LeaderQuery)}, "none", true},
		"a leader's address": {System{Roles: []Role{{}}, Leader: terms(nil)}, "none", false},
		"drivers":            {System{Load: Load{Drivers: true}}, "drivers", false},
		"drivers and client": {System{Load: Load{Drivers: true, Client: true}}, "", false},
		"a scenario":         {System{Load: Load{Steps: true}}, "", false},
	} {
		if workload, lack := c.system.defaultWorkload(), c.system.mayLackPorts(); workload != c.workload || lack != c.mayLackPorts {
			t.Errorf("%s: got %q and %t, want %q and %t", name, workload, lack, c.workload, c.mayLackPorts)
		}
	}
}
