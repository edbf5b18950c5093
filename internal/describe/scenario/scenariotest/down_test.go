package scenariotest

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/describe/scenario"
	"github.com/rashomon-io/rashomon/workloads"
)

// The system has no client, so only its port shows that a node is down. The kill comes at the first instant.
func TestNodeThatNeverListensAgainFails(t *testing.T) {
	for _, timeout := range []time.Duration{0, 5 * time.Second} {
		var killed atomic.Bool
		withoutClient := func(trial *harness.Trial, _ *scenario.Config) {
			program := trial.Target.Program
			trial.Target.Program = func(place cluster.Place) cluster.Program {
				serve := program(place).Run
				return cluster.Program{Run: func(ctx context.Context, env cluster.Env) error {
					if killed.Load() {
						<-ctx.Done()
						return nil
					}
					return serve(ctx, env)
				}}
			}
			trial.Workload, _ = workloads.ByName(driverrun.Workload)
			trial.Target.Defaults.Workload, trial.Target.Defaults.Timeouts.Recovery = driverrun.Workload, timeout
		}
		play{"lww", func(s *scenario.Run) {
			s.Address("n1")
			killed.Store(true)
			s.Inject("kill:n1")
		}, withoutClient}.want(t, checker.NotAsClaimed, "no recovery.*n1")
	}
}
