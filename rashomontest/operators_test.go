package rashomontest_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// A threeOfFour is a running cluster with the spare node n4. It notes which nodes it is asked to start.
type threeOfFour struct {
	namedNodes
	calls *[]string
}

func (threeOfFour) Nodes() []cluster.Node { return cluster.Names(3) }

func (c threeOfFour) Start(_ context.Context, node cluster.Node) error {
	*c.calls = append(*c.calls, "start "+node)
	return nil
}

// placeOf gives each node other addresses for its peers, as local processes have.
func placeOf(node cluster.Node) cluster.Place {
	place := cluster.Place{Node: node, Peers: map[cluster.Node]string{}, Members: cluster.Names(3)}
	for _, peer := range cluster.Names(4) {
		place.Peers[peer] = node + ">" + peer
	}
	return place
}

func startedTarget(t *testing.T, system rashomontest.System) harness.Target {
	t.Helper()
	target, err := system.Target()
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range cluster.Names(3) {
		target.Program(placeOf(node))
	}
	return target
}

func TestOperatorsRequestsReachTheirNodes(t *testing.T) {
	var calls []string
	members := cluster.Names(3)
	note := func(what, address string, peer rashomontest.Peer) {
		calls = append(calls, what+" "+peer.Address+" at "+address)
	}
	system := replicated(false)
	system.Membership = rashomontest.Membership{
		Add: func(_ context.Context, address string, peer rashomontest.Peer) error {
			note("add", address, peer)
			members = append(members, peer.Name)
			return nil
		},
		Remove: func(_ context.Context, address string, peer rashomontest.Peer) error {
			note("remove", address, peer)
			members = slices.DeleteFunc(members, func(name string) bool { return name == peer.Name })
			return nil
		},
		List: func(context.Context, string) ([]string, error) { return members, nil },
	}
	system.Maintenance.Transfer = func(_ context.Context, address string, successor rashomontest.Peer) error {
		note("transfer to", address, successor)
		return nil
	}
	system.Prepare = func(_ context.Context, nodes []rashomontest.Peer) error {
		calls = append(calls, fmt.Sprint("prepare ", len(nodes), " at ", nodes[2].Address))
		return nil
	}
	target := startedTarget(t, system)
	c := threeOfFour{calls: &calls}
	for _, err := range []error{
		target.Prepare(t.Context(), c),
		target.Join(t.Context(), c, "n4"),
		target.Join(t.Context(), c, "n4"), // which is not added twice
		target.Leave(t.Context(), c, "n1"),
		target.Maintenance.Transfer(t.Context(), c, "n2", "n3"),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	want := []string{"prepare 3 at n3", "add n1>n4 at n1", "start n4", "start n4", "remove n2>n1 at n2", "transfer to n2>n3 at n2"}
	if !slices.Equal(calls, want) {
		t.Errorf("got %q, want %q", calls, want)
	}
	if target.Maintenance.Snapshot != nil {
		t.Error("the target has a snapshot operation that the system lacks")
	}
}

// Like etcd, this system knows no name of a member that has not started.
func TestMembersMayBeListedByAddress(t *testing.T) {
	var added bool
	system := replicated(false)
	system.Membership = rashomontest.Membership{
		Add: func(context.Context, string, rashomontest.Peer) error {
			added = true
			return nil
		},
		Remove: func(context.Context, string, rashomontest.Peer) error { return nil },
		List: func(_ context.Context, address string) ([]string, error) {
			if added {
				return []string{"n1", "n2", "n3", "http://" + placeOf(address).Peers["n4"]}, nil
			}
			return cluster.Names(3), nil
		},
	}
	target := startedTarget(t, system)
	target.Program(placeOf("n4"))
	var calls []string
	if err := target.Join(t.Context(), threeOfFour{calls: &calls}, "n4"); err != nil {
		t.Fatal(err)
	}
	if want := []string{"start n4"}; !slices.Equal(calls, want) {
		t.Errorf("got %q, want %q", calls, want)
	}
}

func TestSystemSaysWhatATargetCan(t *testing.T) {
	target := startedTarget(t, rashomontest.System{
		Command: "old", Dial: store.Dial,
		Args:    func(n rashomontest.Node) []string { return []string{fmt.Sprint(len(n.Members), " of ", len(n.Peers))} },
		Upgrade: &rashomontest.Upgrade{From: "1", To: "2", Command: "new"},
		Elected: `term (\d+)`, Moments: []string{"prepared"}, Sometimes: map[string]string{"snapshot": "installed"},
		Concurrency: 7, Warmup: time.Minute,
		Shards: func(_ context.Context, address string) (map[string]uint64, error) {
			return map[string]map[string]uint64{"n2": {"b": 3, "a": 4}}[address], nil
		},
	})
	upgraded := target.Upgrade.Program(placeOf("n1"))
	claims, err := target.Leaderships(t.Context(), namedNodes{})
	got := fmt.Sprintln(upgraded.Path, upgraded.Args, target.Elected, target.Moments, target.Sometimes, target.Defaults.Concurrency, target.Defaults.Quiet, claims, err)
	const want = "new [3 of 4] term (\\d+) [prepared] map[snapshot:installed] 7 1m0s [{n2 a 4} {n2 b 3}] <nil>\n"
	if got != want {
		t.Errorf("got  %swant %s", got, want)
	}
}

func TestIncompleteOperationsAreRefused(t *testing.T) {
	for want, change := range map[string]func(*rashomontest.System){
		"needs Add, Remove and List": func(s *rashomontest.System) { s.Membership.Role = "db" },
		"needs From and To":          func(s *rashomontest.System) { s.Upgrade = &rashomontest.Upgrade{Command: "new"} },
		"that the system has":        func(s *rashomontest.System) { s.Upgrade = &rashomontest.Upgrade{From: "1", To: "2", Image: "new"} },
		"invalid System.Elected":     func(s *rashomontest.System) { s.Elected = "(" },
		"must not be negative":       func(s *rashomontest.System) { s.Warmup = -1 },
	} {
		system := rashomontest.System{Command: "old", Dial: store.Dial}
		change(&system)
		if _, err := system.Target(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
