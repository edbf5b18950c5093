package driving

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/record/driverrun"
)

const (
	// quickLoad is the longest first run of a load that is followed by a second one.
	quickLoad = 10 * time.Second
	// frequentLoad is the longest one of a load by which faults are paced.
	frequentLoad = 3 * time.Second
	// startPatience is how long the first load is repeated, because nodes may listen before they serve.
	startPatience = 10 * time.Second
)

// Prepare runs the drivers that come before the trial. Their failure is no finding, because there have been no faults.
func (r *Runner) Prepare(ctx context.Context) error {
	if first := r.plan.First; first != nil {
		if run := r.call(ctx, first, driverrun.Load); !run.Succeeded() {
			return failedWithoutFaults(first.Name, run)
		}
	}
	load := r.plan.Load
	if load == nil {
		return nil
	}
	r.Logf("trying the load without faults …")
	before, began := r.clientPackets(ctx), time.Now()
	run := r.call(ctx, load, driverrun.Load)
	for tried, first := 1, began; !run.Succeeded(); tried++ {
		starting := !load.Checks && run.Outcome == history.Info && time.Since(first) < startPatience
		seeking := r.LeaderOnly && tried < len(r.Serving())
		if !starting && !seeking || !concurrently.Sleep(ctx, retryPause) {
			break
		}
		began = time.Now()
		run = r.call(ctx, load, driverrun.Load)
	}
	if !run.Succeeded() {
		return failedWithoutFaults("the load", run)
	}
	if !load.Contained && before >= 0 && !r.hasConnected(ctx, before) {
		return errors.New("the load succeeded without connecting to any node, so a trial would test nothing; make it use the address that it is given")
	}
	r.frequent = time.Since(began) <= frequentLoad
	if time.Since(began) > quickLoad {
		return nil
	}
	if run := r.call(ctx, load, driverrun.Load); !run.Succeeded() {
		return fmt.Errorf("a load is repeated, so it must work on what it has left behind; %w", failedWithoutFaults("its second run", run))
	}
	return nil
}

func failedWithoutFaults(what string, run driverrun.Run) error {
	problem := run.Problem()
	if len(run.Lines) > 1 {
		problem += "; its output ends with:\n  " + strings.Join(run.Lines, "\n  ")
	}
	return fmt.Errorf("%s failed without any fault: %s", what, problem)
}

// hasConnected reports whether the count of the clients' packets has changed. A proxy may count them a moment late.
func (r *Runner) hasConnected(ctx context.Context, before int64) bool {
	const attempts = 10
	for range attempts {
		if r.clientPackets(ctx) != before || !concurrently.Sleep(ctx, retryPause) {
			return true
		}
	}
	return false
}

// clientPackets counts the traffic between the clients and the nodes, or returns -1 if the world cannot.
func (r *Runner) clientPackets(ctx context.Context) int64 {
	metered, ok := cluster.As[cluster.Metered](r.Cluster)
	if !ok {
		return -1
	}
	activity, err := metered.Activity(ctx)
	total, counted := int64(0), false
	for link, usage := range activity.Links {
		if link.OfClients() {
			total, counted = total+usage.Total, true
		}
	}
	if err != nil || !counted {
		return -1
	}
	return total
}
