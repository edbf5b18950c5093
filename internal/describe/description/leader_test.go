package description

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
)

// In a storeAndServers, n1 has the role db, and n2 and n3 the role api.
type storeAndServers struct {
	cluster.Cluster
	paused cluster.Node
}

func (storeAndServers) Nodes() []cluster.Node { return cluster.Names(3) }

func (storeAndServers) Role(node cluster.Node) string {
	if node == "n1" {
		return "db"
	}
	return "api"
}

func (c storeAndServers) State(node cluster.Node) cluster.State {
	if node == c.paused {
		return cluster.Paused
	}
	return cluster.Running
}

func dbAndAPI() []Role { return []Role{{Name: "db", Nodes: 1, Dependency: true}, {Name: "api"}} }

// terms returns a query that the nodes with a term answer with yes.
func terms(of map[cluster.Node]uint64) *LeaderQuery {
	return &LeaderQuery{AtMainPort: true, Ask: func(_ context.Context, _ cluster.Cluster, node cluster.Node) ([]harness.Leadership, error) {
		if of[node] == 0 {
			return nil, nil
		}
		return []harness.Leadership{{Node: node, Term: of[node]}}, nil
	}}
}

func TestWhichNodesAreAsked(t *testing.T) {
	all := terms(map[cluster.Node]uint64{"n1": 1, "n2": 2, "n3": 3})
	for name, c := range map[string]struct {
		ofDB    *LeaderQuery
		command bool
		paused  cluster.Node
		want    string
	}{
		"no dependencies":      {want: "[{n3  3} {n2  2}]"},
		"a role is a shard":    {ofDB: all, want: "[{n3  3} {n2  2} {n1 db 1}]"},
		"only running nodes":   {paused: "n3", want: "[{n2  2}]"},
		"stopped nodes anyway": {paused: "n3", command: true, want: "[{n3  3} {n2  2}]"},
	} {
		s := System{Roles: dbAndAPI(), Leader: &LeaderQuery{Ask: all.Ask, AtMainPort: !c.command}}
		s.Roles[0].Leader = c.ofDB
		if got, err := s.leaderships(t.Context(), storeAndServers{paused: c.paused}); err != nil || fmt.Sprint(got) != c.want {
			t.Errorf("%s: got %v, %v; want %s", name, got, err, c.want)
		}
	}
}

func TestNoLeaderDiffersFromNoAnswer(t *testing.T) {
	s := System{Roles: dbAndAPI(), Leader: terms(nil)}
	if _, err := s.leaderships(t.Context(), storeAndServers{}); !errors.Is(err, leadership.ErrNoLeader) {
		t.Errorf("got %v, want ErrNoLeader", err)
	}
	s.Roles[0].Leader = &LeaderQuery{Ask: func(context.Context, cluster.Cluster, cluster.Node) ([]harness.Leadership, error) {
		return nil, errors.ErrUnsupported
	}}
	if _, err := s.leaderships(t.Context(), storeAndServers{}); errors.Is(err, leadership.ErrNoLeader) || !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("got %v, want the error of n1", err)
	}
}

func TestNodeThatIgnoresItsContextIsAbandoned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := System{Roles: dbAndAPI(), Leader: terms(map[cluster.Node]uint64{"n3": 1})}
		s.Roles[0].Leader = &LeaderQuery{Ask: func(context.Context, cluster.Cluster, cluster.Node) ([]harness.Leadership, error) {
			<-t.Context().Done()
			return nil, nil
		}}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		began := time.Now()
		got, err := s.leaderships(ctx, storeAndServers{})
		if took := time.Since(began); err != nil || fmt.Sprint(got) != "[{n3  1}]" || took != 800*time.Millisecond {
			t.Errorf("got %v, %v after %v; want n3 after 800ms", got, err, took)
		}
	})
}
