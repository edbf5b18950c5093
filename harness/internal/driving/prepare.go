package driving

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

const (
	// shortLoad is the longest first run of a load that is followed by a second one. It also limits the time for trying
	// a load that is not quick at the other nodes.
	shortLoad = 10 * time.Second
	// quickLoad is the longest run of a load that shows when the system serves.
	quickLoad = 3 * time.Second
)

// Prepare runs the drivers that come before the trial. Their failure is no finding, because there have been no faults.
func (r *Runner) Prepare(ctx context.Context) error {
	if first := r.plan.First; first != nil {
		if run := r.call(ctx, first, driverrun.Load, r.home()); !run.Succeeded() {
			return failedWithoutFaults(first.Name, run)
		}
	}
	load := r.plan.Load
	if load == nil {
		return nil
	}
	r.Logf("trying the load without faults …")
	r.links(ctx) // A world may begin to count at the first reading.
	before := r.Traffic(ctx)
	began := time.Now()
	run := r.call(ctx, load, driverrun.Load, r.home())
	for tried := 1; !run.Succeeded(); tried++ { // Nodes may listen before they serve.
		patience := startPatience(r.Limits, run)
		starting := !load.Checks && run.Outcome == history.Info && time.Since(began) < patience
		seeking := r.LeaderOnly && tried < len(r.Serving())
		mayRetry := starting || seeking
		if !mayRetry || !concurrently.Sleep(ctx, service.Pause(retryPause, time.Since(began))) {
			return failedWithoutFaults("the load", run)
		}
		if tried == len(r.Serving())+1 {
			r.Logf("repeating the load for up to %v (--start-timeout): %s", patience.Round(time.Second), run.Problem())
		}
		run = r.call(ctx, load, driverrun.Load, r.home())
	}
	if before != nil && !r.hasConnected(ctx, before) {
		return errors.New("the load succeeded without connecting to any node, so a trial would test nothing; " +
			"make it use the address that it is given")
	}
	first := r.addresses.took
	if first > shortLoad {
		return nil
	}
	before = r.Traffic(ctx)
	if run := r.call(ctx, load, driverrun.Load, r.home()); !run.Succeeded() {
		failure := failedWithoutFaults("its second run", run)
		return fmt.Errorf("a load is repeated, so it must work on what it has left behind; %w", failure)
	}
	r.Quick = min(first, r.addresses.took) <= quickLoad
	elsewhere := time.Duration(len(r.Serving())-1) * r.addresses.took
	if (r.Quick || elsewhere <= shortLoad) && !load.Checks {
		r.Pinned = r.Quick && slices.Equal(r.Traffic(ctx).Since(before), []cluster.Node{r.home()})
		r.chooseNodes(ctx)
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
func (r *Runner) hasConnected(ctx context.Context, before Traffic) bool {
	const attempts = 10
	for range attempts {
		if !maps.Equal(r.Traffic(ctx), before) || !concurrently.Sleep(ctx, retryPause) {
			return true
		}
	}
	return false
}

// Traffic counts the packets between the clients and each node.
type Traffic map[cluster.Node]int64

// Since returns the nodes whose counts have changed.
func (t Traffic) Since(before Traffic) []cluster.Node {
	return xslices.Filter(slices.Sorted(maps.Keys(t)), func(node cluster.Node) bool { return t[node] != before[node] })
}

// Traffic returns the counts so far, or nil unless there is a repeated load whose packets the world can count.
func (r *Runner) Traffic(ctx context.Context) Traffic {
	if r.plan.Load == nil || r.plan.Load.Contained {
		return nil
	}
	counts := Traffic{}
	for link, usage := range r.links(ctx) {
		if link.From == cluster.Clients {
			counts[link.To] += usage.Total
		}
	}
	if len(counts) == 0 {
		return nil
	}
	return counts
}

// links returns the use of the links whose packets the world can count.
func (r *Runner) links(ctx context.Context) map[cluster.Link]worlds.Usage {
	metered, ok := cluster.As[worlds.Metered](r.Cluster)
	if !ok {
		return nil
	}
	activity, err := metered.Activity(ctx)
	if err != nil {
		return nil
	}
	return activity.Links
}
