package harness_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestRepeatedStartErrorsArePrinted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var progress strings.Builder
		attempts := 0
		run(t, &store{}, func(trial *harness.Trial) {
			trial.Progress = &progress
			trial.Target.Ready = func(context.Context, cluster.Cluster) error {
				attempts++
				switch {
				case attempts < 5:
					return errors.New("brief")
				case attempts < 40:
					return fmt.Errorf("status 503, request %d", attempts)
				case attempts < 80:
					return fmt.Errorf("status 401, request %d", attempts)
				}
				return nil
			}
		})
		for text, want := range map[string]int{"brief": 0, "status 503": 1, "status 401": 1} {
			if strings.Count(progress.String(), text) != want {
				t.Errorf("want %q %d times in\n%s", text, want, &progress)
			}
		}
	})
}

func TestStartRestarts(t *testing.T) {
	const tooEarly = "n1 exited before the cluster was ready: exit status 1: cause 1"
	for name, test := range map[string]struct {
		setting, nodes, exits, restarts int
		want                            string // in the error or the warnings
	}{
		"joins late":     {0, 3, 5, 5, "n1 exited 5 times"},
		"never joins":    {0, 3, 6, 5, tooEarly},
		"no node starts": {0, 1, 3, 2, "every node has exited again and again, so it got only 2 restarts"},
		"more":           {7, 1, 7, 7, "n1 exited 7 times"},
		"none":           {-1, 3, 1, 0, tooEarly},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var nodes *mortal
				exits := 0
				target := (&store{}).target()
				target.StartRestarts = test.setting
				target.World = mortalWorld{built: func(built *mortal) { nodes = built }}
				target.Ready = func(context.Context, cluster.Cluster) error {
					if exits == test.exits {
						return nil
					}
					exits++
					nodes.exit("n1", "exit status 1", fmt.Sprintf("--- n1 start %d, 2026 ---\ncause %[1]d\n", exits))
					nodes.mu.Lock()
					defer nodes.mu.Unlock()
					nodes.state["n1"] = cluster.Running
					return errors.New("not yet")
				}
				var progress strings.Builder
				trial := harness.Trial{Target: target, Workload: workloads.Register{}, Nodes: test.nodes, Rate: 10, Dir: t.TempDir(), Progress: &progress}
				_, result, err := harness.Run(t.Context(), trial)
				if !strings.Contains(fmt.Sprint(err, result.Notes), test.want) {
					t.Errorf("got %v and %q, want %q", err, result.Notes, test.want)
				}
				if strings.Count(progress.String(), "n1 exited during startup") != test.restarts {
					t.Errorf("want %d restarts in\n%s", test.restarts, &progress)
				}
			})
		})
	}
}
