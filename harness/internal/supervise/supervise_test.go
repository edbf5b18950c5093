package supervise

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// oneNode is a cluster whose node has exited, and that counts its starts.
type oneNode struct {
	cluster.Cluster
	starts int
}

func (*oneNode) State(cluster.Node) cluster.State           { return cluster.Exited }
func (*oneNode) Pause(context.Context, cluster.Node) error  { return errors.New("it is not running") }
func (*oneNode) Resume(context.Context, cluster.Node) error { return nil }

func (c *oneNode) Start(context.Context, cluster.Node) error {
	c.starts++
	return nil
}

func started(t *testing.T, policy string) (*Cluster, *oneNode) {
	s, world := New(cluster.Names(1)), new(oneNode)
	s.Cluster, s.Starter = world, world
	s.Configure("n1", cluster.Program{Restart: policy})
	t.Cleanup(s.End)
	if err := s.Start(t.Context(), "n1"); err != nil {
		t.Fatal(err)
	}
	return s, world
}

func TestPolicies(t *testing.T) {
	for _, test := range []struct {
		policy, status string
		restarts       int // after five exits
	}{
		{"no", "exit status 1", 0},
		{"on-failure", "exit status 1", 5},
		{"on-failure", "exit status 0", 0},
		{"on-failure:2", "exit status 1", 2},
		{"always", "exit status 0", 5},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, world := started(t, test.policy)
			for range 5 {
				s.Restart("n1", test.status)
				s.pending.Wait()
			}
			if world.starts != 1+test.restarts {
				t.Errorf("%+v: got %d restarts", test, world.starts-1)
			}
		})
	}
}

func TestPauseDelaysRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, world := started(t, "always")
		s.Restart("n1", "exit status 1")
		err := s.Pause(t.Context(), "n1")
		s.pending.Wait()
		if err != nil || world.starts != 1 || s.State("n1") != cluster.Paused {
			t.Errorf("during the pause: %d starts, state %s, error %v", world.starts, s.State("n1"), err)
		}
		if err := s.Resume(t.Context(), "n1"); err != nil || world.starts != 2 {
			t.Errorf("after it: %d starts, error %v", world.starts, err)
		}
	})
}
