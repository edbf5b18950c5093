package antithesis

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

const (
	// exitPoll is the time between two looks at whether the workload still runs or sends.
	exitPoll = 100 * time.Millisecond
	// maxSilence is how long a workload may take to send anything after the recovery phase.
	maxSilence = time.Minute
	// unlimited is the timeout of a driver that the end of the trial interrupts.
	unlimited = 365 * 24 * time.Hour
)

// entryPointPlan is the plan of a suite without test commands, whose workload has started with its container. Failed
// assertions count as in any trial, so the check only requires signs that the workload has observed something, and has not
// stalled.
func (s Suite) entryPointPlan(c cluster.Cluster) drivers.Plan {
	plan := drivers.Plan{Interrupts: true, Background: true}
	nodes := xslices.Filter(c.Nodes(), func(node cluster.Node) bool { return s.Role != "" && c.Role(node) == s.Role })
	workload := nodes
	switch {
	case len(workload) > 0: // The faults end with it.
		follow := func(ctx context.Context, _ drivers.Call) error {
			for isRunning(c, workload) && concurrently.Sleep(ctx, exitPoll) {
			}
			return nil // It may also last as long as the trial.
		}
		plan.Once = &drivers.Driver{Name: "entry point", Run: follow, Timeout: unlimited, Contained: true}
	case len(s.Services.Companions) > 0:
		workload = slices.Sorted(maps.Keys(s.Services.Companions))
	default:
		workload = c.Nodes()
	}
	check := func(ctx context.Context, _ drivers.Call) error {
		observed, err := hasReported(ctx, c, workload, isObservation)
		if err != nil {
			return drivers.NotStarted{Err: err}
		} else if !observed {
			return drivers.Undecided(fmt.Sprintf("no assertion of %s held, and no container has an executable test command in %s", strings.Join(workload, " or "), Dir))
		}
		return awaitTraffic(ctx, c, nodes, min(maxSilence, s.Timeout/2))
	}
	plan.Check = &drivers.Driver{Name: "assertions", Run: check, Timeout: s.Timeout, Checks: true, Contained: true}
	return plan
}

func isRunning(c cluster.Cluster, nodes []cluster.Node) bool {
	return slices.ContainsFunc(nodes, func(node cluster.Node) bool { return c.State(node) != cluster.Exited })
}

// awaitTraffic returns an error if nodes that have used their links neither do so again in time, nor exit. Assertions
// cannot show that, because an SDK reports only the first pass of each.
func awaitTraffic(ctx context.Context, c cluster.Cluster, nodes []cluster.Node, patience time.Duration) error {
	before, deadline := packetsFrom(ctx, c, nodes), time.Now().Add(patience)
	for before > 0 && isRunning(c, nodes) && packetsFrom(ctx, c, nodes) <= before {
		if !concurrently.Sleep(ctx, exitPoll) || time.Now().After(deadline) {
			return drivers.Undecided(fmt.Sprintf("the workload (%s) sent nothing for %v after the faults, so it hangs or is idle; if it has finished, make it exit with status 0",
				strings.Join(nodes, ", "), patience))
		}
	}
	return nil
}

// packetsFrom returns how many packets the nodes have sent to other nodes, or 0 if that is unknown.
func packetsFrom(ctx context.Context, c cluster.Cluster, nodes []cluster.Node) (packets int64) {
	metered, ok := cluster.As[worlds.Metered](c)
	if !ok || len(nodes) == 0 {
		return 0
	}
	activity, _ := metered.Activity(ctx) // The harness reports counters that cannot be read.
	for link, usage := range activity.Links {
		if slices.Contains(nodes, link.From) && !link.OfClients() {
			packets += usage.Total
		}
	}
	return packets
}

// isObservation reports whether a line has an assertion that was evaluated and held, other than the Go SDK's own.
func isObservation(line []byte) bool {
	var event struct {
		Assert struct {
			Hit, Condition bool
			Message        string
		} `json:"antithesis_assert"`
	}
	_ = json.NewDecoder(bytes.NewReader(line)).Decode(&event) // The harness reports malformed lines.
	return event.Assert.Hit && event.Assert.Condition && event.Assert.Message != "Go application under test compiled with CGO enabled"
}
