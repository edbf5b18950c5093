package harness

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/driving"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
)

// A source is the load by which a trial is paced: the clients, or else the drivers.
type source struct {
	kinds func() history.Kinds
	// quick means that the requests show when the system serves, and pinned that each needs only one node.
	quick, pinned bool
	// These are fields of a Stage.
	serves  func(cluster.Node, time.Duration) bool
	updated func(time.Duration) []cluster.Node
	// led is that of a pacing.Config.
	led func() time.Duration
}

// startDrivers starts the drivers, if there are any, and chooses the trial's source.
func (r *run) startDrivers(ctx context.Context, leaders *leaderWatch) source {
	recording := driving.Recording{Recorder: r.recorder, NewProcess: r.load.NewProcess, Faulty: r.load.Situation.Faulty}
	s := source{kinds: r.trial.kinds, quick: true, pinned: true, serves: r.load.Serves, updated: r.load.Updated}
	if !r.trial.hasClients() {
		s = source{kinds: func() history.Kinds { return driverrun.Kinds }, quick: r.drivers.Quick, pinned: r.drivers.Pinned}
		recording.Completed = r.pacer.inform
		r.load.Beside = r.drivers.Ended()
		r.recovery.Ledger = r.drivers.Ledger
	}
	if r.trial.isUnloaded() && leaders.watcher != nil {
		s.quick = true
		s.led = leaders.watcher.Led
	}
	if r.drivers != nil {
		r.drivers.Start(ctx, recording)
	}
	return s
}
