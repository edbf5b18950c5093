package harness_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/execution/drivers"
)

// availableEverywhere is a claim under which a load may write at any node.
func availableEverywhere(trial *harness.Trial) { trial.Target.Claim.Available = history.OnEveryNode }

// An importer counts the runs of a load at each node.
type importer struct {
	mu     sync.Mutex
	runs   map[cluster.Node]int
	checks int
}

func (i *importer) load(ctx context.Context, call drivers.Call) error {
	i.mu.Lock()
	i.runs[call.Node]++
	i.mu.Unlock()
	return works(ctx, call)
}

// check misses whatever was written at another node, as it would with replicas that accept writes.
func (i *importer) check(ctx context.Context, call drivers.Call) error {
	i.checks++
	if len(i.runs) > 1 {
		return complains(ctx, call)
	}
	return nil
}

func TestALoadLeavesItsNodeOnlyAfterTheCheck(t *testing.T) {
	for _, width := range []int{1, 3} {
		synctest.Test(t, func(t *testing.T) {
			i := &importer{runs: map[cluster.Node]int{}}
			recorded, result, err := drive(t, drivers.Plan{Load: loadOf(i.load), Width: width, Check: checkOf(i.check)}, nil)
			if err != nil {
				t.Fatal(err)
			}
			expectOutcome(t, recorded, result, checker.AsClaimed, "")
			if len(i.runs) != 3 {
				t.Errorf("the nodes got %v runs, so the recovery of some was not tested", i.runs)
			}
		})
	}
}

func TestParallelRunsAreSpread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := &importer{runs: map[cluster.Node]int{}}
		if _, _, err := drive(t, drivers.Plan{Load: loadOf(i.load), Width: 3, Check: checkOf(works)}, nil, availableEverywhere); err != nil {
			t.Fatal(err)
		}
		if min(i.runs["n1"], i.runs["n2"], i.runs["n3"]) < 30 {
			t.Errorf("the nodes got %v runs of 0.1 s in 4 s", i.runs)
		}
	})
}

func TestAFailedCheckIsNotRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := &importer{runs: map[cluster.Node]int{}}
		recorded, result, err := drive(t, drivers.Plan{Load: loadOf(i.load), Check: checkOf(i.check)}, nil, availableEverywhere)
		if err != nil || i.checks != 1 {
			t.Fatalf("got %v after %d checks", err, i.checks)
		}
		expectOutcome(t, recorded, result, checker.NotAsClaimed, "3 rows are missing")
	})
}

func TestTheCheckAllowsForRunsAtOtherNodes(t *testing.T) {
	for lag, want := range map[time.Duration]string{10 * time.Second: string(checker.AsClaimed), forGood: "3 rows are missing"} {
		synctest.Test(t, func(t *testing.T) {
			var replicated time.Time // when n1 will have all updates
			load := func(ctx context.Context, call drivers.Call) error {
				if call.Node != "n1" {
					replicated = time.Now().Add(lag)
				}
				return works(ctx, call)
			}
			check := func(ctx context.Context, call drivers.Call) error {
				if time.Now().Before(replicated) {
					return complains(ctx, call)
				}
				return nil
			}
			_, result, err := drive(t, drivers.Plan{Load: loadOf(load), Check: checkOf(check)}, nil, availableEverywhere)
			if got := outcomeOf(result, err); !strings.Contains(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestALoadThatTheCheckBreaksGetsAWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dropped := false
		load := func(ctx context.Context, call drivers.Call) error {
			if dropped {
				return errors.New("no such table")
			}
			return works(ctx, call)
		}
		check := func(context.Context, drivers.Call) error {
			dropped = true
			return nil
		}
		_, result, err := drive(t, drivers.Plan{Load: loadOf(load), Check: checkOf(check)}, nil)
		got := outcomeOf(result, err) + fmt.Sprint(result.Notes)
		if !strings.HasPrefix(got, string(checker.AsClaimed)) || !strings.Contains(got, "n2 may not have recovered") {
			t.Errorf("got %q", got)
		}
	})
}

func TestPatienceWithAFirstLoad(t *testing.T) {
	for name, c := range map[string]struct {
		says    string
		lasts   time.Duration
		timeout time.Duration // for the start
		want    string
	}{
		"a mistake":       {"unknown command", forGood, 0, "error"},
		"a silent start":  {"exit status 1", 30 * time.Second, 0, string(checker.AsClaimed)},
		"a long start":    {"status 503", 2 * time.Minute, 0, string(checker.AsClaimed)},
		"a chosen period": {"exit status 1", 2 * time.Minute, 3 * time.Minute, string(checker.AsClaimed)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				load := func(ctx context.Context, call drivers.Call) error {
					if time.Since(began) < c.lasts {
						return errors.New(c.says)
					}
					return works(ctx, call)
				}
				_, result, err := drive(t, drivers.Plan{Load: loadOf(load), Check: checkOf(works)}, nil, func(trial *harness.Trial) {
					trial.Timeouts.Start = c.timeout
				})
				if got := outcomeOf(result, err); !strings.HasPrefix(got, c.want) || err != nil && time.Since(began) > 50*time.Second {
					t.Errorf("got %q after %v, want %q", got, time.Since(began), c.want)
				}
			})
		})
	}
}
