package nemesis

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// changing is the stage of a cluster whose members change, each in a tenth of a second.
func (f *fake) changing(duration time.Duration, seed uint64, spares int) harness.Stage {
	stage := f.stage(duration, seed)
	stage.Spares = cluster.Names(len(f.nodes) + spares)[len(f.nodes):]
	left := slices.Clone(stage.Spares)
	change := func(node cluster.Node, to cluster.State, nodes []cluster.Node) {
		f.mu.Lock()
		f.nodes, f.state[node] = nodes, to
		f.mu.Unlock()
		stage.Record(history.Event{Type: history.Members, Nodes: nodes})
	}
	stage.Join = func(context.Context) (node cluster.Node, err error) {
		time.Sleep(100 * time.Millisecond)
		if len(left) == 0 {
			return "", errors.ErrUnsupported
		}
		node, left = left[0], left[1:]
		change(node, cluster.Running, append(f.Nodes(), node))
		return node, nil
	}
	stage.Leave = func(_ context.Context, node cluster.Node) error {
		time.Sleep(100 * time.Millisecond)
		change(node, cluster.Down, slices.DeleteFunc(f.Nodes(), func(n cluster.Node) bool { return n == node }))
		return nil
	}
	stage.Change = func(ctx context.Context, joins int, leaving []cluster.Node) (joining []cluster.Node, err error) {
		for range joins {
			node, _ := stage.Join(ctx)
			joining = append(joining, node)
		}
		for _, node := range leaving {
			err = errors.Join(err, stage.Leave(ctx, node))
		}
		return joining, err
	}
	stage.Attempt = func(ctx context.Context, leaving cluster.Node) (cluster.Node, bool, error) {
		if leaving == "" {
			node, err := stage.Join(ctx)
			return node, true, err
		}
		return leaving, true, stage.Leave(ctx, leaving)
	}
	return stage
}

// sizes are how many members there were, at least, at most and in the end.
func sizes(events []history.Event, first int) (least, most, last int) {
	least, most, last = first, first, first
	for _, e := range events {
		if e.Type == history.Members {
			last = len(e.Nodes)
			least, most = min(least, last), max(most, last)
		}
	}
	return least, most, last
}

func TestMembers(t *testing.T) {
	for word, want := range map[string][3]int{
		"members:grow":       {5, 7, 7},
		"members:shrink":     {3, 5, 3},
		"members:leader":     {4, 5, 5},
		"members:replace":    {4, 5, 5},
		"members:renew":      {5, 6, 5},
		"members:grow-two":   {5, 7, 7},
		"members:shrink-two": {3, 5, 3},
		"members:swap":       {5, 6, 5},
		"members:try-grow":   {5, 7, 7},
		"members:try-shrink": {2, 5, 2},
		"members:n3":         {4, 5, 5},
	} {
		t.Run(word, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFake(5)
				f.leader = func() (cluster.Node, error) { return f.Nodes()[0], nil }
				if err := parse(t, word, 2*time.Second).Play(t.Context(), f.changing(12*time.Second, 1, 7)); err != nil {
					t.Fatal(err)
				}
				least, most, last := sizes(f.events, 5)
				if diff := cmp.Diff(want, [3]int{least, most, last}); diff != "" || len(f.unhealed()) > 0 {
					t.Errorf("%s\nnot healed: %v\n%s", diff, f.unhealed(), strings.Join(f.told(), "\n"))
				}
				again, err := Replay(f.events)
				if err != nil {
					t.Fatal(err)
				}
				g := newFake(5)
				if err := again.Play(t.Context(), g.changing(12*time.Second, 2, 7)); err != nil {
					t.Fatal(err)
				}
				if diff := cmp.Diff(f.Nodes(), g.Nodes()); diff != "" {
					t.Errorf("replayed: %s", diff)
				}
			})
		})
	}
}

// Other faults hit who has joined, and nobody who has left, also while members change.
func TestFaultsFollowTheMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(5)
		f.leader = func() (cluster.Node, error) { return f.Nodes()[0], nil }
		f.after = func(e history.Event) {
			if e.Type != history.Inject || e.Family != family.Kill.Name {
				return
			}
			for _, node := range e.Nodes {
				if !slices.Contains(f.Nodes(), node) {
					t.Errorf("%s was killed, and the members are %v", node, f.Nodes())
				}
			}
		}
		if err := parse(t, "members:renew,kill,partition,overlap", time.Second).Play(t.Context(), f.changing(30*time.Second, 1, 7)); err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(f.events, func(e history.Event) bool {
			return e.Family == family.Kill.Name && slices.Contains(e.Nodes, "n7")
		}) {
			t.Errorf("n7 was never killed:\n%s", strings.Join(f.told(), "\n"))
		}
		if left := f.unhealed(); len(left) > 0 {
			t.Errorf("not healed: %v", left)
		}
	})
}

// When nobody is left who could join, a cluster does not wither away.
func TestNobodyLeftToJoin(t *testing.T) {
	for _, word := range []string{"members:leader", "members:replace", "members:n1,n2,n3"} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(5)
			f.leader = func() (cluster.Node, error) { return f.Nodes()[0], nil }
			if err := parse(t, word, time.Second).Play(t.Context(), f.changing(12*time.Second, 1, 3)); err != nil {
				t.Fatal(err)
			}
			if least, _, last := sizes(f.events, 5); least != 4 || last != 5 {
				t.Errorf("%s: there were %d members at least, and %d in the end:\n%s", word, least, last, strings.Join(f.told(), "\n"))
			}
		})
	}
}

// The last member does not leave, but may be replaced by one that has joined.
func TestTheOnlyMember(t *testing.T) {
	for _, word := range []string{"members:n1", "members:renew"} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(1)
			if err := parse(t, word, time.Second).Play(t.Context(), f.changing(5*time.Second, 1, 3)); err != nil {
				t.Fatal(err)
			}
			if least, _, _ := sizes(f.events, 1); least < 1 {
				t.Errorf("%s: nobody was left:\n%s", word, strings.Join(f.told(), "\n"))
			}
		})
	}
}

// A node that was killed to be replaced, and cannot be removed, runs again, and the report tells of it.
func TestNotReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(5)
		stage := f.changing(2*time.Second, 1, 7)
		stage.Leave = func(context.Context, cluster.Node) error { return errors.ErrUnsupported }
		f.after = func(e history.Event) {
			if left := f.unhealed(); e.Type == history.Trouble && len(left) > 0 {
				t.Errorf("after the fault: %v", left)
			}
		}
		if err := parse(t, "members:replace", 2*time.Second).Play(t.Context(), stage); err != nil {
			t.Fatal(err)
		}
		if f.count(history.Trouble) != 1 || f.count(history.Skip) > 0 {
			t.Errorf("want one trouble:\n%s", strings.Join(f.told(), "\n"))
		}
	})
}
