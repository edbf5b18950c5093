package harness

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/coverage"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/phases"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/node/commands"
)

// An annotator adds what the world knows to the events of faults.
type annotator struct {
	trial   *trialPlan
	members *membership.Cluster
	meter   *coverage.Meter
	prober  *probing.Prober
	drivers *phases.Drivers // nil if the target has none
}

func (a annotator) annotate(ctx context.Context, e *history.Event) {
	a.meter.Annotate(ctx, e)
	if a.drivers != nil {
		a.drivers.FirstTraffic()
	}
	a.noteFailedAssertions(ctx, e)
	network, ok := cluster.As[interface{ LongestBackoff() time.Duration }](a.members)
	if ok && e.Type == history.Heal && a.trial.policy.Needs(guarantee.LongFault) {
		e.Resumed = e.Time + network.LongestBackoff()
	}
}

// noteFailedAssertions marks a stop that killed a dependency if an assertion has already failed. Assertions have no times, so
// only this shows that the kill is not their cause.
func (a annotator) noteFailedAssertions(ctx context.Context, e *history.Event) {
	if !a.trial.layout.IsForcedStop(*e) {
		return
	}
	if err := collectAssertions(ctx, a.members, a.trial.Target.Services); err != nil {
		a.trial.tell("%v", err)
	}
	if a.prober.AssertionFailed(ctx, a.trial.Target.LogFiles) {
		e.Activity.Counts[marks.AlreadyFailed] = 1
	}
}

// collectAssertions fetches what the containers' SDKs have written, unless that is among the logs already.
func collectAssertions(ctx context.Context, c cluster.Cluster, services cluster.Services) error {
	if host, ok := cluster.As[commands.Host](c); ok && services.Commands {
		return host.CollectAssertions(ctx)
	}
	return nil
}
