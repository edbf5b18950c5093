package harness_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestFollowerThatIsShuttingDownIsNotReady(t *testing.T) {
	for name, c := range map[string]struct {
		exitsAfter time.Duration // the leader has first answered
		crash      bool
	}{
		"it has failed to join":     {exitsAfter: 500 * time.Millisecond},
		"it crashes under the load": {exitsAfter: 1500 * time.Millisecond, crash: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var nodes *mortal
				target := (&store{}).target()
				target.LeaderOnly = true
				target.World = mortalWorld{built: func(built *mortal) { nodes = built }}
				doom := sync.OnceFunc(func() {
					time.AfterFunc(c.exitsAfter, func() { nodes.exit("n2", "exit status 1", "cannot join\n") })
				})
				target.Ready = func(context.Context, cluster.Cluster) error {
					doom()
					return nil
				}
				trial := harness.Trial{Target: target, Workload: workloads.Register{}, Nodes: 3, Rate: 50, Duration: time.Second, Dir: t.TempDir()}
				_, result, err := harness.Run(t.Context(), trial)
				restarted := strings.Contains(fmt.Sprint(result.Notes), "needed restarts to become ready: n2 exited 1 time")
				if err != nil || result.Shows(anomaly.NodeCrashed) != c.crash || restarted == c.crash {
					t.Errorf("got %v, %v and %q", err, result.Violations, result.Notes)
				}
			})
		})
	}
}
