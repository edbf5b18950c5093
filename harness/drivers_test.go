package harness_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
	"github.com/rashomon-io/rashomon/workloads"
)

type driverFunc = func(context.Context, drivers.Call) error

func works(ctx context.Context, _ drivers.Call) error {
	concurrently.Sleep(ctx, 100*time.Millisecond)
	return ctx.Err()
}

func blocks(ctx context.Context, _ drivers.Call) error {
	<-ctx.Done()
	return ctx.Err()
}

func complains(_ context.Context, call drivers.Call) error {
	_, err := fmt.Fprintln(call.Output, "3 rows are missing")
	return cmp.Or(err, errors.New("wrong count"))
}

// during returns a driver that works, except in the runs from first to last.
func during(first, last int, other driverFunc) driverFunc {
	return func(ctx context.Context, call drivers.Call) error {
		if call.Number >= first && call.Number <= last {
			return other(ctx, call)
		}
		return works(ctx, call)
	}
}

func loadOf(run driverFunc) *drivers.Driver {
	return &drivers.Driver{Name: "load", Run: run, Timeout: 10 * time.Second}
}

func checkOf(run driverFunc) *drivers.Driver {
	return &drivers.Driver{Name: "check", Run: run, Timeout: 10 * time.Second, Checks: true}
}

func selfChecking(run driverFunc) *drivers.Driver {
	return &drivers.Driver{Name: "load", Run: run, Timeout: 10 * time.Second, Checks: true, MustEnd: true}
}

// recording returns a load that writes a Jepsen history in which a read returns the value after 1 was written.
func recording(value int) *drivers.Driver {
	d := loadOf(works)
	d.History = func(context.Context, drivers.Call) ([]byte, error) {
		const line = "{:process 0, :type :%s, :f :%s, :value %v}\n"
		text := fmt.Appendf(nil, line+line, "invoke", "write", 1, "ok", "write", 1)
		return fmt.Appendf(text, line+line, "invoke", "read", "nil", "ok", "read", value), nil
	}
	return d
}

// drive runs a trial of a plan. A nil workload means that there are no clients.
func drive(t *testing.T, plan drivers.Plan, workload harness.Workload, changes ...func(*harness.Trial)) (*history.Run, checker.Result, error) {
	t.Helper()
	if workload == nil {
		var err error
		if workload, err = workloads.ByName("drivers"); err != nil {
			t.Fatal(err)
		}
	}
	target := new(store).target()
	target.Drivers = func(context.Context, cluster.Cluster, *rand.Rand) (drivers.Plan, error) { return plan, nil }
	trial := harness.Trial{
		Target: target, Workload: workload, Nodes: 3, Quiet: time.Second, Duration: 3 * time.Second, Recovery: time.Second, Seed: 1, Dir: t.TempDir(),
	}
	for _, change := range changes {
		change(&trial)
	}
	return harness.Run(t.Context(), trial)
}

// outcomeOf describes how a trial has ended.
func outcomeOf(result checker.Result, err error) string {
	switch {
	case err != nil:
		return "error: " + err.Error()
	case len(result.Violations) > 0 && result.AsClaimed == checker.NotAsClaimed:
		return fmt.Sprintf("%s: %s", result.Violations[0].Anomaly, result.Violations[0].Sentence)
	case result.AsClaimed == checker.Undecided:
		return "undecided: " + result.Why()
	}
	return string(result.AsClaimed)
}

func TestVerdictsOfDrivers(t *testing.T) {
	testtier.Full(t, "simulates trials")
	const forever = 1 << 30
	missing := func(context.Context, drivers.Call) error { return drivers.NotStarted{Err: os.ErrNotExist} }
	asserts := func(_ context.Context, call drivers.Call) error {
		_, err := fmt.Fprintln(call.Output, "rashomon-assert always false [totals agree]")
		return err
	}
	pass := string(checker.AsClaimed)
	for name, c := range map[string]struct {
		plan       drivers.Plan
		want, also string
	}{
		"all succeed":              {drivers.Plan{Load: loadOf(works), Check: checkOf(works)}, pass, ""},
		"the check fails":          {drivers.Plan{Load: loadOf(works), Check: checkOf(complains)}, "check failed", "3 rows are missing"},
		"the check asserts":        {drivers.Plan{Load: loadOf(works), Check: checkOf(asserts)}, "assertion failed", "totals agree"},
		"the check cannot start":   {drivers.Plan{Load: loadOf(works), Check: checkOf(missing)}, "undecided", "could not start"},
		"the check hangs":          {drivers.Plan{Load: loadOf(works), Check: checkOf(blocks)}, "undecided", "timed out"},
		"a load fails":             {drivers.Plan{Load: loadOf(during(5, 8, complains)), Check: checkOf(works)}, pass, ""},
		"a load hangs":             {drivers.Plan{Load: loadOf(during(5, 5, blocks)), Check: checkOf(works)}, pass, ""},
		"a checking load fails":    {drivers.Plan{Load: selfChecking(during(5, 5, complains))}, "check failed", "wrong count"},
		"a checking load hangs":    {drivers.Plan{Load: selfChecking(during(5, 5, blocks))}, "check failed", "timed out"},
		"the load never recovers":  {drivers.Plan{Load: loadOf(during(5, forever, complains)), Check: checkOf(works)}, "no recovery", "wrong count"},
		"the first load fails":     {drivers.Plan{Load: loadOf(complains), Check: checkOf(works)}, "error", "without any fault"},
		"the first load hangs":     {drivers.Plan{Load: loadOf(blocks), Check: checkOf(works)}, "error", "timed out"},
		"the load runs only once":  {drivers.Plan{Load: loadOf(during(2, forever, complains)), Check: checkOf(works)}, "error", "second run"},
		"a correct history":        {drivers.Plan{Once: recording(1)}, pass, ""},
		"a wrong history":          {drivers.Plan{Once: recording(2)}, "", "In the history"},
		"no driver finishes":       {drivers.Plan{Parallel: []drivers.Driver{*checkOf(blocks)}}, "undecided", ""},
		"a driver blocks finally":  {drivers.Plan{Once: checkOf(blocks), Check: checkOf(works)}, "undecided", "left out"},
		"eventually kills drivers": {drivers.Plan{Once: checkOf(blocks), Check: checkOf(works), Interrupts: true}, pass, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, result, err := drive(t, c.plan, nil)
				if got := outcomeOf(result, err); !strings.HasPrefix(got, c.want) || !strings.Contains(got, c.also) {
					t.Errorf("got %q, want %q with %q", got, c.want, c.also)
				}
			})
		})
	}
}

func TestDriversBesideClients(t *testing.T) {
	for want, check := range map[string]driverFunc{string(checker.AsClaimed): works, "check failed": complains} {
		synctest.Test(t, func(t *testing.T) {
			recorded, result, err := drive(t, drivers.Plan{Load: loadOf(works), Check: checkOf(check)}, workloads.Register{})
			if got := outcomeOf(result, err); !strings.HasPrefix(got, want) {
				t.Fatalf("got %q, want %q", got, want)
			}
			kinds := map[history.Kind]int{}
			for _, o := range recorded.History.Operations {
				kinds[o.Kind]++
			}
			if kinds[history.DriverRun] < 10 || kinds[history.Read] < 10 {
				t.Errorf("the history has %v", kinds)
			}
		})
	}
}

func TestSerialDriversRunAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running, widest, serialRuns atomic.Int64
		var shared atomic.Pointer[string]
		parallel := func(ctx context.Context, call drivers.Call) error {
			widest.Store(max(widest.Load(), running.Add(1)))
			defer running.Add(-1)
			return works(ctx, call)
		}
		serial := func(ctx context.Context, call drivers.Call) error {
			serialRuns.Add(1)
			before := running.Load()
			if err := works(ctx, call); err != nil || before+running.Load() > 0 {
				return errors.New("it did not run alone")
			}
			_, err := os.Stat(filepath.Join(call.Dir, "first"))
			return err
		}
		first := func(_ context.Context, call drivers.Call) error {
			shared.Store(&call.Dir)
			return os.WriteFile(filepath.Join(call.Dir, "first"), nil, 0o600)
		}
		plan := drivers.Plan{First: checkOf(first), Parallel: []drivers.Driver{*checkOf(parallel)}, Serial: []drivers.Driver{*checkOf(serial)}, Width: 3}
		_, result, err := drive(t, plan, nil)
		if got := outcomeOf(result, err); got != string(checker.AsClaimed) || widest.Load() != 3 || serialRuns.Load() == 0 {
			t.Errorf("got %q after %d serial runs, with at most %d parallel ones", got, serialRuns.Load(), widest.Load())
		}
		if _, err := os.Stat(*shared.Load()); err == nil {
			t.Error("the drivers' directory is still there")
		}
	})
}
