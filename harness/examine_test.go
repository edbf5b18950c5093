package harness_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/examine"
	"github.com/rashomon-io/rashomon/workloads"
)

// Each workload has samples, and a look before the trial tells a store that works from those that
// do not.
func TestExamine(t *testing.T) {
	var all []harness.Sampler
	for _, workload := range workloads.All() {
		all = append(all, workload.(harness.Sampler))
	}
	refuses := func(_ context.Context, node, kind string, do func()) error {
		if node == "n2" && kind == "write" {
			return harness.Definite(errReset)
		}
		do()
		return nil
	}
	forgets := func(_ context.Context, node, kind string, do func()) error {
		if node != "n2" || kind != "write" {
			do()
		}
		return nil
	}
	for name, test := range map[string]struct {
		around  func(ctx context.Context, node, kind string, do func()) error
		refused int
		claim   checker.Conformance
	}{
		"works":   {nil, 0, checker.AsClaimed},
		"refuses": {refuses, 1, checker.AsClaimed},
		"forgets": {forgets, 0, checker.NotAsClaimed},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &store{around: test.around}
				found, err := examine.Target(t.Context(), harness.Trial{Target: s.target(), Nodes: 3, Seed: 1, Dir: t.TempDir()}, all)
				if err != nil {
					t.Fatal(err)
				}
				register := found.Looks[0]
				if found.Killed != "n1" || found.Return == 0 || register.Restart != 9 || !register.Works() || register.Result.AsClaimed != test.claim {
					t.Errorf("killed %s, which answered after %v; %+v", found.Killed, found.Return, register)
				}
				refused := 0
				for _, o := range register.Operations {
					if o.Outcome == history.Fail && strings.Contains(o.Error, "reset") {
						refused++
					}
				}
				if refused != test.refused {
					t.Errorf("%d operations were refused, want %d: %+v", refused, test.refused, register.Operations)
				}
				if queue := found.Looks[3]; queue.Lack == nil || queue.Works() {
					t.Errorf("a store of registers serves queues: %+v", queue)
				}
			})
		})
	}
}

// A node that writes without end does not fill the disk while it is looked at.
func TestExamineWhatLogsWithoutEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log string
		world := mortalWorld{built: func(c *mortal) {
			log = filepath.Join(c.spec.Logs, "n1", "stderr.log")
			c.log("n1", "stderr.log", "start\n")
			if err := os.Truncate(log, 300<<20); err != nil { // a hole
				t.Error(err)
			}
		}}
		if _, err := examine.Target(t.Context(), harness.Trial{Target: (&store{}).target(), World: world, Nodes: 3, Seed: 1, Dir: t.TempDir()}, []harness.Sampler{workloads.Register{}}); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(log); err != nil {
			t.Error(err)
		} else if info.Size() > 200<<20 {
			t.Errorf("the log has %d bytes", info.Size())
		}
	})
}

// A leader that clients do not ask is left alone, as none of them would see it return.
func TestExamineLeader(t *testing.T) {
	for leader, killed := range map[cluster.Node]cluster.Node{"n1": "n2", "n3": "n3"} {
		synctest.Test(t, func(t *testing.T) {
			target := (&store{}).target()
			target.Roles = []harness.Role{{Name: "controller", Count: exactly(1)}, {Name: "store", Serves: true}}
			target.Leader = func(context.Context, cluster.Cluster) (cluster.Node, error) { return leader, nil }
			found, err := examine.Target(t.Context(), harness.Trial{Target: target, Nodes: 3, Seed: 1, Dir: t.TempDir()}, []harness.Sampler{workloads.Register{}})
			if err != nil || found.Leader != leader || found.Killed != killed || found.Return == 0 {
				t.Errorf("%s leads, and %s was killed, which answered after %v; %v", found.Leader, found.Killed, found.Return, err)
			}
		})
	}
}
