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
)

const (
	// exitPoll is the time between two looks at whether the workload still runs.
	exitPoll = 100 * time.Millisecond
	// unlimited is the timeout of a driver that the end of the trial interrupts.
	unlimited = 365 * 24 * time.Hour
)

// entryPointPlan is the plan of a suite without test commands, whose workload has started with its container. Failed
// assertions count as in any trial, so the check only requires a sign that the workload has observed something.
func (s Suite) entryPointPlan(c cluster.Cluster) drivers.Plan {
	plan := drivers.Plan{Interrupts: true}
	workload := xslices.Filter(c.Nodes(), func(node cluster.Node) bool { return s.Role != "" && c.Role(node) == s.Role })
	switch {
	case len(workload) > 0: // The faults end with it.
		follow := func(ctx context.Context, _ drivers.Call) error {
			awaitExit(ctx, c, workload)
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
		return nil
	}
	plan.Check = &drivers.Driver{Name: "assertions", Run: check, Timeout: s.Timeout, Checks: true, Contained: true}
	return plan
}

func awaitExit(ctx context.Context, c cluster.Cluster, nodes []cluster.Node) {
	for slices.ContainsFunc(nodes, func(node cluster.Node) bool { return c.State(node) != cluster.Exited }) {
		if !concurrently.Sleep(ctx, exitPoll) {
			return
		}
	}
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
