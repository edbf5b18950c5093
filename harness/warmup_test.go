package harness_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

// delay waits for d, or returns the error of ctx.
func delay(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func TestTimeoutAndRateAreDerived(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for name, c := range map[string]struct {
		read, write, timeout time.Duration
		rate                 float64
	}{
		"fast":        {0, 0, 250 * time.Millisecond, 600},
		"slow":        {299 * time.Millisecond, 299 * time.Millisecond, 1200 * time.Millisecond, 20},
		"very slow":   {2999 * time.Millisecond, 2999 * time.Millisecond, 12 * time.Second, 2},
		"slow writes": {0, 1499 * time.Millisecond, 6 * time.Second, 600},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &store{around: func(ctx context.Context, _, kind string, do func()) error {
				err := delay(ctx, map[string]time.Duration{"read": c.read, "write": c.write, "cas": c.read}[kind])
				if err == nil {
					do()
				}
				return err
			}}
			recorded, result := run(t, s, func(trial *harness.Trial) { trial.Rate, trial.Duration = 0, 3*time.Second+20*c.read })
			if m := recorded.Manifest; m.Timeout != c.timeout || m.RatePerSecond != c.rate || m.Derived != (history.Derived{Timeout: true, Rate: true}) {
				t.Errorf("%s: timeout %v, rate %v, %+v; want %v and %v", name, m.Timeout, m.RatePerSecond, m.Derived, c.timeout, c.rate)
			}
			if quiet := recorded.PhaseBegins(history.Faults); (quiet - recorded.Manifest.Quiet).Abs() > 20*time.Millisecond {
				t.Errorf("%s: the warm-up took %v, and trial.json says %v", name, quiet, recorded.Manifest.Quiet)
			}
			if result.AsClaimed != checker.AsClaimed || result.Statistics.During.Availability() < 1 {
				t.Errorf("%s: %s", name, harness.Summary(recorded, result))
			}
		})
	}
}

func TestSystemThatSlowsDownHasRecovered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		s := &store{around: func(ctx context.Context, _, _ string, do func()) error {
			if time.Since(began) > 2*time.Second {
				if err := delay(ctx, 700*time.Millisecond); err != nil {
					return err
				}
			}
			do()
			return nil
		}}
		if recorded, result := run(t, s, nil); result.AsClaimed != checker.AsClaimed {
			t.Error(harness.Summary(recorded, result))
		}
	})
}

func TestExplicitTimeoutIsNotRaised(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &store{around: func(ctx context.Context, _, _ string, _ func()) error { return delay(ctx, 300*time.Millisecond) }}
		_, _, err := harness.Run(t.Context(), harness.Trial{Target: s.target(), Workload: workloads.Register{}, Timeout: 100 * time.Millisecond, Dir: t.TempDir()})
		if err == nil || !strings.Contains(err.Error(), "timeout of 100ms") {
			t.Errorf("error %v", err)
		}
	})
}

// The first operations are still waiting when the planned warm-up ends, and time out later.
func TestWarmUpOutlastsAStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		s := &store{around: func(ctx context.Context, _, _ string, do func()) error {
			if time.Since(began) < 2*time.Second {
				return delay(ctx, time.Hour)
			}
			do()
			return nil
		}}
		recorded, result := run(t, s, func(trial *harness.Trial) {
			trial.Concurrency, trial.Quiet, trial.Timeout = 20, 500*time.Millisecond, time.Second
		})
		if result.AsClaimed != checker.AsClaimed || recorded.Manifest.Quiet < 2*time.Second {
			t.Errorf("after a warm-up of %v: %s", recorded.Manifest.Quiet, harness.Summary(recorded, result))
		}
	})
}

func TestTargetDefaultsYieldToTheTrial(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		recorded, _ := run(t, &store{}, func(trial *harness.Trial) {
			trial.Target.Defaults = harness.Defaults{Nodes: 2, Rate: 7, Timeout: time.Second, Timeouts: harness.Timeouts{Start: time.Hour, Recovery: time.Hour}}
			trial.Nodes, trial.Timeouts.Recovery = 0, time.Minute
		})
		m := recorded.Manifest
		if len(m.Nodes) != 2 || m.RatePerSecond != 300 || m.Timeout != time.Second || m.Derived.Timeout || m.Timeouts != (history.Timeouts{Start: time.Hour, Recovery: time.Minute}) {
			t.Errorf("%+v", m)
		}
	})
}

func TestWaitingForTheClusterIsPrintedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var progress strings.Builder
		began := time.Now()
		run(t, &store{}, func(trial *harness.Trial) {
			trial.Progress, trial.Quiet = &progress, 3*time.Second
			trial.Target.Ready = func(context.Context, cluster.Cluster) error {
				if waited := time.Since(began); waited < time.Minute {
					return fmt.Errorf("no leader after %v", waited)
				}
				return nil
			}
		})
		text := progress.String()
		if strings.Count(text, "memory: waiting for the cluster: no leader") != 1 || !strings.Contains(text, " s  warm-up ") {
			t.Errorf("want one waiting message and a warm-up line, got\n%s", text)
		}
	})
}

func TestSlowStart(t *testing.T) {
	testtier.Full(t, "simulates trials")
	healthChecks := cluster.Services{
		Checks: map[string]cluster.Check{"config": {Patience: 3 * time.Minute}, "n1": {Patience: 2 * time.Minute}},
		After:  map[string]map[string]cluster.Stage{"n1": {"config": cluster.Healthy}},
	}
	for name, c := range map[string]struct {
		start, check time.Duration
		timeouts     harness.Timeouts
		services     cluster.Services
		want         string // in the error; empty for none
	}{
		"70 s":          {start: 70 * time.Second},
		"slow check":    {check: 4 * time.Second},
		"too slow":      {start: 280 * time.Second, want: "the start timeout of 3m0s (--start-timeout"},
		"health checks": {start: 280 * time.Second, services: healthChecks},
		"start timeout": {start: 280 * time.Second, timeouts: harness.Timeouts{Start: 5 * time.Minute}},
		"ready timeout": {check: 4 * time.Second, timeouts: harness.Timeouts{Ready: time.Second, Start: 10 * time.Second}, want: "the ready timeout of 1s (--ready-timeout"},
	} {
		synctest.Test(t, func(t *testing.T) {
			target, began := (&store{}).target(), time.Now()
			target.Services = c.services
			target.Ready = func(ctx context.Context, _ cluster.Cluster) error {
				if time.Since(began) < c.start {
					return errReset
				}
				return delay(ctx, c.check)
			}
			_, _, err := harness.Run(t.Context(), harness.Trial{
				Target: target, Workload: workloads.Register{}, Nodes: 3, Rate: 30, Duration: time.Second, Timeouts: c.timeouts, Dir: t.TempDir(),
			})
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s: error %v, want %q", name, err, c.want)
			}
		})
	}
}

// A connectingClient takes three seconds to connect, and fails until it has.
type connectingClient struct {
	*storeClient
	connected bool
	open      *atomic.Int64
}

func (c *connectingClient) Connect(ctx context.Context) error {
	c.connected = true
	return delay(ctx, 3*time.Second)
}

func (c *connectingClient) Read(ctx context.Context, key string) (int64, bool, error) {
	if !c.connected {
		return 0, false, errReset
	}
	return c.storeClient.Read(ctx, key)
}

func (c *connectingClient) Close() error {
	c.open.Add(-1)
	return nil
}

func TestClientsConnectBeforeTheClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &store{}
		var open atomic.Int64
		recorded, result := run(t, s, func(trial *harness.Trial) {
			trial.Target.Open = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
				open.Add(1)
				return &connectingClient{storeClient: &storeClient{s, node}, open: &open}, nil
			}
		})
		if s := result.Statistics; s.OK != s.Operations || recorded.History.Operations[0].Invoke > time.Second || open.Load() != 0 {
			t.Errorf("%d clients are still open\n%s", open.Load(), harness.Summary(recorded, result))
		}
	})
}
