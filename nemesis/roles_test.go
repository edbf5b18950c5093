package nemesis

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// playRoles plays a schedule on a store of three nodes that has a leader, two routers, and a dependency.
func playRoles(t *testing.T, text string) (injected []history.Event) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := newFake(6)
		f.role = func(node cluster.Node) string {
			return map[cluster.Node]string{"n1": "meta", "n2": "data", "n3": "data", "n4": "data", "n5": "router", "n6": "router"}[node]
		}
		f.leader = func() (cluster.Node, error) { return "n3", nil }
		stage := f.stage(time.Minute, 1)
		stage.Roles = []harness.Role{{Name: "meta", Dependency: true}, {Name: "data"}, {Name: "router", Serves: true}}
		stage.Leaders = func(context.Context) ([]cluster.Node, error) { return []cluster.Node{"n3"}, nil }
		if err := parse(t, text, 0).Play(t.Context(), stage); err != nil {
			t.Fatal(err)
		}
		injected = xslices.Filter(f.events, func(e history.Event) bool { return e.Type == history.Inject })
	})
	return injected
}

// outline describes a fault by its victims' role and number, and by the number of its links.
func outline(e history.Event) string { return fmt.Sprint(e.Role, " ", len(e.Nodes), "/", len(e.Links)) }

func TestShapesBelongToRoles(t *testing.T) {
	for text, want := range map[string][]string{
		"pause:majority":                        {"data 2/0", "meta 1/0", "router 2/0"},
		"pause:minority":                        {"data 1/0"},
		"pause:follower":                        {"data 1/0"},
		"kill:all":                              {" 5/0"},
		"kill:all:role=data":                    {"data 3/0"},
		"partition:leader":                      {"data 1/10"},
		"partition:leader-mute":                 {"data 1/5"},
		"partition:role=meta":                   {"meta 1/10"},
		"partition:role=router:to=data":         {"router 1/6"},
		"partition:all:role=router:to=data":     {"router 2/12"},
		"partition:leader:role=data:to=data":    {"data 1/4"},
		"partition:leader-deaf:to=meta":         {"data 1/1"},
		"partition:bridge":                      {" 0/2"},
		"latency:n1,n2:to=n5,n6:delay=80ms":     {" 2/8"},
		"latency:all:role=data:to=meta:for=10s": {"data 3/6"},
	} {
		got := slices.Compact(slices.Sorted(slices.Values(xslices.Map(playRoles(t, text), outline))))
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestPartitionsAreWithinAndBetweenRoles(t *testing.T) {
	var within, between, both bool
	for _, e := range playRoles(t, "partition") {
		inside := xslices.Count(e.Directed(), func(l history.Link) bool { return "n2" <= min(l.From, l.To) && max(l.From, l.To) <= "n4" })
		within, between, both = within || inside == len(e.Links), between || inside == 0, both || 0 < inside && inside < len(e.Links)
	}
	if !within || !between || !both {
		t.Errorf("partitions within the store: %v, between roles: %v, of both: %v", within, between, both)
	}
}

func TestSelectorErrors(t *testing.T) {
	for text, want := range map[string]string{
		"kill:to=db":                 "only to links between nodes",
		"partition:clients:port=a":   "only to links between nodes",
		"kill:n1:role=db":            "role= does not apply",
		"kill:role=a:role=b":         "given twice",
		"partition:to=":              "needs a lower-case name",
		"lostreply:clients:port=a":   "only to links between nodes",
		"lostreply:quiet=1s":         "does not apply to lostreply",
		"rooms:n1/n2:to=db":          "to= does not apply",
		"members:shrink:role=router": "role= does not apply",
	} {
		if _, err := Parse(text, 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
	roles := map[cluster.Node]string{"n1": "db", "n2": "api", "n3": "api"}
	for text, want := range map[string]string{
		"partition:role=api:to=cache": "neither a role nor nodes",
		"kill:minority:role=api":      "at least 3 nodes in the role",
	} {
		f := newFake(3)
		if err := parse(t, text, 0).Possible(t.Context(), fakeWorld{f}, f.nodes, roles); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestPortKeepsTheFaultsOfItsLink(t *testing.T) {
	a, b := cluster.Link{From: "n1", To: "n2"}, cluster.Link{From: "n2", To: "n1"}
	delay := func(d time.Duration, port string, links ...cluster.Link) fault {
		return fault{injection: injection{selector: selector{Port: port}}, hit: Victims{Links: links}, Effect: Effect{Condition: cluster.Condition{Delay: d}}}
	}
	faults := []fault{delay(1, "", a, b), delay(10, "peer", a), delay(100, "main", b)}
	for port, want := range map[string]map[cluster.Link]cluster.Condition{
		"": {a: {Delay: 1}, b: {Delay: 1}}, "peer": {a: {Delay: 11}}, "main": {b: {Delay: 101}},
	} {
		if got := wantedConditions(faults, port); !maps.Equal(got, want) {
			t.Errorf("port %q: got %v, want %v", port, got, want)
		}
	}
}
