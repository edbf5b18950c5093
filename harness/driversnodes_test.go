package harness_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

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

func TestOnlyLeaderOnlyKeepsALoadAtOneNode(t *testing.T) {
	for _, width := range []int{1, 3} {
		for _, leaderOnly := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				i := &importer{runs: map[cluster.Node]int{}}
				plan := drivers.Plan{Load: loadOf(i.load), Width: width, Check: checkOf(i.check)}
				recorded, result, err := drive(t, plan, nil, func(trial *harness.Trial) { trial.Target.LeaderOnly = leaderOnly })
				switch {
				case err != nil:
					t.Fatal(err)
				case leaderOnly:
					expectOutcome(t, recorded, result, checker.AsClaimed, "")
				case len(result.Violations) == 0 || !strings.HasSuffix(result.Violations[0].Sentence, "add LeaderOnly: true to the Target."):
					t.Errorf("got %v after %v runs", result.Violations, i.runs)
				}
			})
		}
	}
}

func TestALoadIsSpreadOnlyWhereItWorked(t *testing.T) {
	for _, width := range []int{1, 3} {
		synctest.Test(t, func(t *testing.T) {
			i := &importer{runs: map[cluster.Node]int{}}
			load := func(ctx context.Context, call drivers.Call) error {
				if err := i.load(ctx, call); err != nil || call.Node != "n2" {
					return err
				}
				return errors.New("read-only replica")
			}
			recorded, result, err := drive(t, drivers.Plan{Load: loadOf(load), Width: width, Check: checkOf(works)}, nil)
			if err != nil {
				t.Fatal(err)
			}
			expectOutcome(t, recorded, result, checker.AsClaimed, "")
			if i.runs["n2"] != 1 || i.runs["n3"] < 5 {
				t.Errorf("the nodes got %v runs", i.runs)
			}
		})
	}
}

func TestParallelRunsAreSpread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := &importer{runs: map[cluster.Node]int{}}
		if _, _, err := drive(t, drivers.Plan{Load: loadOf(i.load), Width: 3, Check: checkOf(works)}, nil); err != nil {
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
		recorded, result, err := drive(t, drivers.Plan{Load: loadOf(i.load), Check: checkOf(i.check)}, nil)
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
			_, result, err := drive(t, drivers.Plan{Load: loadOf(load), Check: checkOf(check)}, nil)
			if got := outcomeOf(result, err); !strings.Contains(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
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
