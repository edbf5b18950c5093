package harness_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

// oneJoins is the nemesis under which one node joins and n1 leaves.
type oneJoins struct{}

func (oneJoins) Name() string           { return "one joins" }
func (oneJoins) Needs() []cluster.Fault { return []cluster.Fault{cluster.MembersFault} }
func (oneJoins) Possible(ctx context.Context, world cluster.World, _ []cluster.Node, _ map[cluster.Node]string) error {
	return world.Supports(ctx, cluster.MembersFault)
}

func (oneJoins) Play(ctx context.Context, stage harness.Stage) error {
	if _, err := stage.Join(ctx); err != nil {
		return nil // which the trial asks for again
	}
	return stage.Leave(ctx, "n1")
}

// A change without an answer is asked for again until there is one. If there never is, the members
// themselves are asked, and if they do not know, either, the report says so.
func TestAnswersOfMembers(t *testing.T) {
	testtier.Full(t, "simulates trials")
	lost := errors.New("no answer")
	for name, c := range map[string]struct {
		refusals int  // before Join answers
		believe  bool // the members know of it
		members  []string
		trouble  string
	}{
		"at once":    {0, true, []string{"n2", "n3", "n4"}, ""},
		"in the end": {5, true, []string{"n2", "n3", "n4"}, ""},
		"believed":   {1000, true, []string{"n2", "n3", "n4"}, ""},
		"never":      {1000, false, []string{"n1", "n2", "n3"}, "cannot determine whether n4 has joined: no answer"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				asked := 0
				run, result := run(t, &store{}, func(trial *harness.Trial) {
					trial.Nemesis, trial.Duration = oneJoins{}, 25*time.Second
					trial.Target.Join = func(context.Context, cluster.Cluster, cluster.Node) error {
						if asked++; asked <= c.refusals {
							return lost
						}
						return nil
					}
					trial.Target.Leave = func(context.Context, cluster.Cluster, cluster.Node) error { return nil }
					trial.Target.Members = func(context.Context, cluster.Cluster, cluster.Node) ([]cluster.Node, error) {
						if c.believe {
							return cluster.Names(4), nil
						}
						return cluster.Names(3), nil
					}
				})
				if result.Verdict != checker.Valid {
					t.Errorf("%s: %v", result.Verdict, result.Violations)
				}
				if diff := cmp.Diff(c.members, run.Members(history.Never)); diff != "" {
					t.Error(diff)
				}
				trouble := strings.Join(result.Statistics.Troubles, "\n")
				if (trouble == "") != (c.trouble == "") || !strings.Contains(trouble, c.trouble) {
					t.Errorf("troubles: %s", trouble)
				}
				through := map[string]bool{}
				for _, o := range run.History.Operations {
					if o.Invoke >= run.PhaseBegins(history.Recovery) {
						through[o.Node] = true
					}
				}
				for _, node := range cluster.Names(4) {
					if through[node] != slices.Contains(c.members, node) {
						t.Errorf("the members are %v, and clients asked %v", c.members, through)
						break
					}
				}
			})
		})
	}
}

// steadfast is a nemesis that does not cut its actions short.
type steadfast struct{ oneJoins }

func (s steadfast) Play(ctx context.Context, stage harness.Stage) error {
	return s.oneJoins.Play(context.WithoutCancel(ctx), stage)
}

// Who interrupts a trial does not wait for the members to agree.
func TestInterruptedChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		trial := harness.Trial{Target: (&store{}).target(), Workload: workloads.Register{}, Nemesis: steadfast{}, Dir: t.TempDir()}
		trial.Target.Join = func(ctx context.Context, _ cluster.Cluster, _ cluster.Node) error {
			<-ctx.Done()
			return ctx.Err()
		}
		trial.Target.Leave = trial.Target.Join
		trial.Target.Members = func(context.Context, cluster.Cluster, cluster.Node) ([]cluster.Node, error) { return nil, nil }
		began := time.Now()
		_, _, err := harness.Run(ctx, trial)
		if took := time.Since(began); err == nil || took > 6*time.Second {
			t.Errorf("it ended after %v: %v", took, err)
		}
	})
}

// Who has left is accountable for what it logged as a member, and for nothing that it says of its
// removal.
func TestLogsOfWhoHasLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var nodes *mortal
		run, _ := run(t, &store{}, func(trial *harness.Trial) {
			trial.World = mortalWorld{built: func(c *mortal) {
				nodes = c
				c.log("n1", "stderr.log", "WARNING: DATA RACE\n")
			}}
			trial.Nemesis = oneJoins{}
			trial.Target.Join = func(context.Context, cluster.Cluster, cluster.Node) error { return nil }
			trial.Target.Leave = func(context.Context, cluster.Cluster, cluster.Node) error {
				nodes.log("n1", "stderr.log", "panic: removed\n")
				return nil
			}
			trial.Target.Members = func(context.Context, cluster.Cluster, cluster.Node) ([]cluster.Node, error) { return nil, nil }
		})
		var found []string
		for _, e := range run.Events {
			if e.Type == history.Logged {
				found = append(found, e.Reason)
			}
		}
		if diff := cmp.Diff([]string{"WARNING: DATA RACE"}, found); diff != "" {
			t.Error(diff)
		}
	})
}
