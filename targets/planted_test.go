package targets_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// An alone is a cluster of which nobody sees but one node.
type alone struct {
	cluster.Cluster
	node cluster.Node
}

func (a alone) Nodes() []cluster.Node { return []cluster.Node{a.node} }

func only[V any](nodes []cluster.Node, all map[cluster.Node]V) map[cluster.Node]V {
	some := map[cluster.Node]V{}
	for _, node := range nodes {
		some[node] = all[node]
	}
	return some
}

// founding has each node that joins found a cluster of its own, as one does whose operator has
// copied the first one's configuration. No node is told of those that are to join.
func founding(target harness.Target) harness.Target {
	target.MembersIn = "" // so no server needs what only containers have
	program := target.Program
	target.Program = func(place cluster.Place) cluster.Program {
		members := place.Members
		if !slices.Contains(members, place.Node) {
			members = []cluster.Node{place.Node}
		}
		place.Members, place.Peers, place.Public = nil, only(members, place.Peers), only(members, place.Public)
		return program(place)
	}
	target.Join = func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
		err := c.Start(ctx, node)
		if err == nil {
			err = target.Ready(ctx, alone{c, node})
		}
		if err == nil && target.Prepare != nil {
			err = target.Prepare(ctx, alone{c, node})
		}
		return err
	}
	return target
}

// Real systems in which joining goes wrong, and nothing else: of what is acknowledged through one
// side, the other has never heard.
func TestFounding(t *testing.T) {
	testtier.Nightly(t, "repeats with real servers what simulated ones show")
	t.Parallel()
	attack, err := nemesis.Parse("members:grow", time.Second)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		target, program string
		workload        harness.Workload
		anomaly         anomaly.Name
	}{
		{"redis", "redis-server", workloads.Set{}, anomaly.StaleRead},
		{"nats:sync_interval=always", "go", workloads.Log{}, anomaly.OffsetReused},
		{"zookeeper", "/usr/share/java/zookeeper.jar", workloads.Set{}, anomaly.StaleRead},
	} {
		t.Run(c.target, func(t *testing.T) {
			t.Parallel()
			nodetest.Installed(t, []string{c.program})
			target, err := targets.Parse(c.target)
			if err != nil {
				t.Fatal(err)
			}
			run, result := nodetest.Run(t, harness.Trial{
				Target: founding(target), World: processes, Workload: c.workload, Nemesis: attack, Nodes: 3, Rate: 60, Timeout: 2 * time.Second,
				Quiet: time.Second, Duration: 3 * time.Second, Recovery: 3 * time.Second,
			})
			if !slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool {
				return v.Anomaly == c.anomaly && slices.ContainsFunc(v.Witness, func(o history.Operation) bool { return slices.Contains(joined(run), o.Node) })
			}) {
				t.Errorf("%s, want %s through one of %q: %v", result.Judgement(), c.anomaly, joined(run), result.Violations)
			}
		})
	}
}
