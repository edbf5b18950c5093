package harness_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestServiceThatSucceedsDuringStartup(t *testing.T) {
	for policy, want := range map[string]string{"always": "n1 exited 8 times", "on-failure": "n1 exited before the cluster was ready"} {
		synctest.Test(t, func(t *testing.T) {
			var nodes *mortal
			exits := 0
			target := (&store{}).target()
			target.Program = func(cluster.Place) cluster.Program { return cluster.Program{Restart: policy} }
			target.Services.Restarts = map[string]int{"n1": math.MaxInt32}
			target.World = mortalWorld{built: func(built *mortal) {
				nodes = built
				built.spec.Program(cluster.Place{Node: "n1"}) // as a real world does at a start
			}}
			target.Ready = func(context.Context, cluster.Cluster) error {
				if exits == 8 {
					return nil
				}
				exits++
				nodes.exit("n1", "exit status 0", "")
				nodes.mu.Lock()
				defer nodes.mu.Unlock()
				nodes.state["n1"] = cluster.Running
				return errors.New("not yet")
			}
			_, result, err := harness.Run(t.Context(), harness.Trial{Target: target, Workload: workloads.Register{}, Nodes: 1, Rate: 10, Dir: t.TempDir()})
			if !strings.Contains(fmt.Sprint(err, result.Notes), want) {
				t.Errorf("%s: got %v and %q, want %q", policy, err, result.Notes, want)
			}
		})
	}
}
