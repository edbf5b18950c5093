package harness_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
	"github.com/rashomon-io/rashomon/nemesis"
)

func TestOneKindOfRequestMustRecover(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for name, c := range map[string]struct {
		node   string
		length time.Duration
		claim  []string
		want   checker.Conformance
		says   string
	}{
		"for good":       {"", forGood, nil, checker.NotAsClaimed, `The system did not recover: it had served "cas" requests`},
		"at one node":    {"n2", forGood, nil, checker.NotAsClaimed, `n2 did not recover: it had served "cas" requests`},
		"for a while":    {"", 20 * time.Second, nil, checker.AsClaimed, ""},
		"beyond a bound": {"", 4 * time.Second, []string{"unavailable for at most 2s"}, checker.NotAsClaimed, `no node served "cas" requests`},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, broken := &store{}, time.Now().Add(2*time.Second)
				s.around = func(_ context.Context, node, kind string, do func()) error {
					if since := time.Since(broken); kind == "cas" && cmp.Or(c.node, node) == node && since > 0 && since < c.length {
						return errors.New("no such script")
					}
					do()
					return nil
				}
				recorded, result := run(t, s, func(trial *harness.Trial) { trial.Target.Claim.Guarantees = c.claim })
				expectOutcome(t, recorded, result, c.want, c.says)
			})
		})
	}
}

func TestFailureAfterMaintenanceIsNotCalledFaultless(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for name, c := range map[string]struct {
		broken []string
		took   time.Duration // by the later compactions; one that takes time ends a period without active faults
		says   string
	}{
		"after the faults":   {[]string{"write", "cas"}, 0, "n2 did not recover in the 5.000 s after the faults were healed"},
		"between the faults": {[]string{"cas"}, time.Millisecond, "while all nodes were running"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var compactions atomic.Int64
				s := &store{}
				s.around = func(_ context.Context, node, kind string, do func()) error {
					if node == "n2" && slices.Contains(c.broken, kind) && compactions.Load() > 0 {
						return errors.New("the revision has been compacted")
					}
					do()
					return nil
				}
				schedule, err := nemesis.Parse("compact", 0)
				if err != nil {
					t.Fatal(err)
				}
				recorded, result := run(t, s, func(trial *harness.Trial) {
					trial.Nemesis, trial.Duration, trial.Timeouts.Recovery = schedule, 30*time.Second, 5*time.Second
					trial.Target.Maintenance.Compact = func(context.Context, cluster.Cluster, cluster.Node) error {
						if compactions.Add(1) > 15 {
							time.Sleep(c.took)
						}
						return nil
					}
				})
				expectOutcome(t, recorded, result, checker.NotAsClaimed, c.says)
			})
		})
	}
}

// Both stores answer slowly and then time out for 12 s, but only one recovers when the clients slow down.
func TestALowerRateSeparatesOverloadFromAHang(t *testing.T) {
	for hangs, want := range map[bool]checker.Conformance{false: checker.AsClaimed, true: checker.NotAsClaimed} {
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			var free time.Time // when the queue will be empty
			s, slow := &store{}, time.Now().Add(2*time.Second)
			s.around = func(ctx context.Context, _, _ string, do func()) error {
				var wait time.Duration
				mu.Lock()
				switch since := time.Since(slow); {
				case since < 0 || since > 14*time.Second:
				case !hangs:
					wait = max(time.Until(free), 0) + 20*time.Millisecond
					free = time.Now().Add(wait)
				case since < 2*time.Second:
					wait = 150 * time.Millisecond
				default:
					wait = time.Second
				}
				mu.Unlock()
				if !concurrently.Sleep(ctx, wait) {
					return ctx.Err()
				}
				do()
				return nil
			}
			recorded, result := run(t, s, func(trial *harness.Trial) {
				trial.Concurrency = 24
				trial.Duration, trial.Target.Claim.Guarantees = 18*time.Second, []string{"unavailable for at most 5s"}
			})
			expectOutcome(t, recorded, result, want, "no node served")
		})
	}
}

func TestAnExcusedOutageIsNamed(t *testing.T) {
	recorded, result := runPrimary(t, &primarySystem{restart: 20 * time.Second}, func(trial *harness.Trial) {
		trial.Nodes, trial.Nemesis, trial.Duration = 1, nemesis.Kills("all"), 2*time.Second
		trial.Target.Claim.Guarantees = []string{"unavailable for at most 5s"}
	})
	expectOutcome(t, recorded, result, checker.AsClaimed, "a node was starting for ")
	if summary := described(recorded, result); strings.Contains(summary, "smallest bound") {
		t.Errorf("a smaller bound is reported:\n%s", summary)
	}
}

func TestDriversAtSeveralNodes(t *testing.T) {
	testtier.Full(t, "simulates trials")
	failsAt := func(node string, from int) driverFunc {
		return func(ctx context.Context, call drivers.Call) error {
			if call.Node == node && call.Number >= from {
				return errors.New("the server was stopped")
			}
			return works(ctx, call)
		}
	}
	slowly := func(run driverFunc) driverFunc {
		return func(ctx context.Context, call drivers.Call) error {
			concurrently.Sleep(ctx, 4*time.Second)
			return run(ctx, call)
		}
	}
	failed := recording(2)
	failed.Run = complains
	unhealthy := func() map[cluster.Node]func(context.Context) error {
		var calls atomic.Int64
		return map[cluster.Node]func(context.Context) error{"n2": func(context.Context) error {
			if calls.Add(1) > 1 {
				return errors.New("unhealthy")
			}
			return nil
		}}
	}
	suite, pass := []drivers.Driver{*checkOf(works)}, string(checker.AsClaimed)
	for name, c := range map[string]struct {
		plan drivers.Plan
		want string
	}{
		"an unused node fails":     {drivers.Plan{Load: loadOf(failsAt("n3", 10)), Check: checkOf(works)}, "no recovery: n3 did not recover"},
		"a slower load":            {drivers.Plan{Load: loadOf(slowly(failsAt("n3", 5))), Check: checkOf(works)}, "no recovery: n3 did not recover"},
		"the first node fails":     {drivers.Plan{Load: loadOf(failsAt("n1", 10)), Check: checkOf(works)}, "no recovery: n1 did not recover"},
		"a node never served":      {drivers.Plan{Load: loadOf(failsAt("n3", 0)), Check: checkOf(failsAt("n3", 0))}, pass},
		"a checking load stays":    {drivers.Plan{Load: selfChecking(failsAt("n2", 0)), Width: 4}, pass},
		"a slow first start":       {drivers.Plan{Load: loadOf(during(1, 2, blocks)), Check: checkOf(works)}, pass},
		"a failed load's history":  {drivers.Plan{Once: failed}, "In the history"},
		"a command hangs for good": {drivers.Plan{Parallel: []drivers.Driver{*checkOf(during(5, 100, blocks))}}, "no recovery"},
		"a command hangs once":     {drivers.Plan{Parallel: []drivers.Driver{*checkOf(during(5, 5, blocks))}}, pass},
		"a node stays unhealthy":   {drivers.Plan{Parallel: suite, Health: unhealthy()}, "no recovery: n2 was up before"},
		"the last command runs":    {drivers.Plan{Parallel: suite, Health: unhealthy(), Check: checkOf(complains)}, "3 rows are missing"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, result, err := drive(t, c.plan, nil)
				if got := outcomeOf(result, err) + fmt.Sprint(result.Violations); !strings.Contains(got, c.want) {
					t.Errorf("got %q, want %q", got, c.want)
				}
			})
		})
	}
}

// Unless the faults wait, the node is back before the recovery timeout at the end of the trial has passed.
func TestARestartWaitsForAStuckNode(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for length, want := range map[time.Duration]checker.Conformance{20 * time.Second: checker.AsClaimed, 80 * time.Second: checker.NotAsClaimed} {
		synctest.Test(t, func(t *testing.T) {
			s, stuck := &store{}, time.Now().Add(1500*time.Millisecond)
			s.around = func(_ context.Context, node, _ string, do func()) error {
				if since := time.Since(stuck); node == "n3" && since > 0 && since < length {
					return errors.New("circuit open")
				}
				do()
				return nil
			}
			recorded, result := run(t, s, func(trial *harness.Trial) {
				trial.World = killableWorld{}
				trial.Nemesis, trial.Duration, trial.Rate = nemesis.Kills("n1"), 0, 100
			})
			expectOutcome(t, recorded, result, want, "")
		})
	}
}

// A killableWorld accepts kills, which have no effect.
type killableWorld struct{ memoryWorld }

func (killableWorld) Supports(context.Context, cluster.Fault) error { return nil }
