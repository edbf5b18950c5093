package harness_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
)

// A refusingClient is served only by the primary. If stale is set, a deposed primary that is still cut
// off answers reads from its old state, and lets writes time out.
type refusingClient struct {
	primaryClient
	stale map[cluster.Node]map[string]int64 // the state of each former primary; guarded by the system
}

var errNotLeader = harness.Definite(errors.New("not the leader"))

// role returns whether the node is the primary, and its old state if it wrongly believes that it is.
func (c refusingClient) role() (leads bool, old map[string]int64) {
	s := c.system
	s.update(func() {
		isolated := !slices.ContainsFunc(s.Nodes(), func(other cluster.Node) bool {
			return other != c.node && !s.cut[cluster.Link{From: c.node, To: other}]
		})
		leads = s.primary == c.node
		if c.stale == nil {
			return
		}
		switch {
		case !isolated:
			delete(c.stale, c.node)
		case leads:
			c.stale[c.node] = maps.Clone(s.values)
		}
		old = c.stale[c.node]
	})
	return leads, old
}

func (c refusingClient) Read(ctx context.Context, key string) (int64, bool, error) {
	leads, old := c.role()
	switch {
	case old != nil:
		value, found := old[key]
		return value, found, delay(ctx, latency)
	case !leads:
		return 0, false, errNotLeader
	}
	return c.primaryClient.Read(ctx, key)
}

func (c refusingClient) Write(ctx context.Context, key string, value int64) error {
	leads, old := c.role()
	switch {
	case old != nil:
		return delay(ctx, time.Hour)
	case !leads:
		return errNotLeader
	}
	return c.primaryClient.Write(ctx, key, value)
}

func TestOnlyTheLeaderServes(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for name, c := range map[string]struct {
		declared, stale bool
		want            checker.Conformance
		text            string
	}{
		"undeclared":     {want: checker.Undecided, text: "set leader-only: true (Target.LeaderOnly)"},
		"correct":        {declared: true, want: checker.AsClaimed, text: "the slowest failover took 2."},
		"deposed leader": {declared: true, stale: true, want: checker.NotAsClaimed, text: "stale read: "},
	} {
		system := &primarySystem{detection: 2 * time.Second}
		var stale map[cluster.Node]map[string]int64
		if c.stale {
			stale = map[cluster.Node]map[string]int64{}
		}
		recorded, result := runPrimary(t, system, func(trial *harness.Trial) {
			trial.Nemesis, trial.Concurrency, trial.Rate = nemesis.Partitions("leader"), 6, 120
			trial.Target.LeaderOnly = c.declared
			trial.Target.Open = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
				return refusingClient{primaryClient{system, node}, stale}, nil
			}
		})
		if summary := described(recorded, result); result.AsClaimed != c.want || !strings.Contains(summary, c.text) {
			t.Errorf("%s: want %s with %q, got\n%s", name, c.want, c.text, summary)
		}
		if s := result.Statistics; c.declared && (s.Before.Availability() < 0.9 || s.Recovery < 0) {
			t.Errorf("%s: %.2f were answered before the faults, and recovery took %v", name, s.Before.Availability(), s.Recovery)
		}
	}
}
