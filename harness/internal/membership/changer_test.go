package membership

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

// A scripted cluster of three nodes and six workers refuses a number of requests.
type scripted struct {
	cluster.Cluster
	refusals int
	killed   []cluster.Node
}

func (s *scripted) Kill(_ context.Context, node cluster.Node) error {
	s.killed = append(s.killed, node)
	return nil
}

func (s *scripted) request(context.Context, cluster.Cluster, cluster.Node) error {
	s.refusals--
	if s.refusals >= 0 {
		return errors.New("no leader")
	}
	return nil
}

func (s *scripted) changer(t *testing.T) *Changer {
	t.Helper()
	recorder, err := recording.New(t.TempDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = recorder.Close() })
	members := New(Config{Nodes: 3, Workers: 6, Spares: cluster.Names(8)[3:], Logs: logwatch.Dir(t.TempDir())})
	members.Cluster = s
	return NewChanger(ChangerConfig{
		Members: members, Gated: members, Recorder: recorder, Guard: &guard.Guard{Describe: strings.Clone, Logf: t.Logf},
		Join: s.request, Leave: s.request, Joining: func(cluster.Node) {}, HarmsDisks: func(context.Context) bool { return false },
		Timeout: time.Minute,
	})
}

func TestReplacingANodeMovesItsWorkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		world := &scripted{refusals: 3}
		x := world.changer(t)
		_, leaveErr := x.Change(t.Context(), 0, []cluster.Node{"n2"})
		joined, joinErr := x.Change(t.Context(), 1, nil)
		if err := errors.Join(leaveErr, joinErr); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(joined, []cluster.Node{"n4"}) || !slices.Equal(world.killed, []cluster.Node{"n2"}) {
			t.Errorf("%v joined and %v was killed, want n4 and n2", joined, world.killed)
		}
		var homes []cluster.Node
		for worker := range 6 {
			homes = append(homes, x.Members.Home(worker))
		}
		if got := strings.Join(slices.Sorted(slices.Values(homes)), " "); got != "n1 n1 n3 n3 n4 n4" {
			t.Errorf("the workers are at %s", got)
		}
		if _, err := x.Change(t.Context(), 0, []cluster.Node{"n2"}); !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("removing n2 again returned %v", err)
		}
	})
}

func TestRefusedAttemptStaysOpenUntilSettled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := (&scripted{refusals: 1}).changer(t)
		if _, agreed, err := x.Attempt(t.Context(), "n3"); agreed || err != nil {
			t.Fatalf("Attempt returned %t, %v", agreed, err)
		}
		if m := x.Members; !m.HasAbandoned() || !m.MayExit("n3") || len(m.Nodes()) != 3 {
			t.Errorf("after the refusal, the members are %v and the open changes %v", m.Nodes(), m.open)
		}
		if _, _, err := x.Attempt(t.Context(), "n2"); !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("an attempt that may leave one member returned %v", err)
		}
		if err := x.Settle(t.Context(), time.Minute); err != nil || x.Members.Changing() || len(x.Members.Nodes()) != 2 {
			t.Errorf("Settle returned %v, and the members are %v", err, x.Members.Nodes())
		}
	})
}
