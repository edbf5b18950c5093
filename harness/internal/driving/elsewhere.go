package driving

// This file decides when a load may run at other nodes than its home. That a run succeeds at a node does not prove that it
// may write there: a replica may keep the write to itself, and the check would then miss it. So the load visits the other
// nodes before the check only if they share their data. Otherwise it visits them after the check, to test their recovery.

import (
	"context"
	"errors"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/assertions"
	"github.com/rashomon-io/rashomon/internal/execution/drivers"
	"github.com/rashomon-io/rashomon/internal/record/driverrun"
	"github.com/rashomon-io/rashomon/internal/record/marks"
	"github.com/rashomon-io/rashomon/internal/record/topology"
)

// chooseNodes decides where a load runs that has worked at its home.
func (r *Runner) chooseNodes(ctx context.Context) {
	switch {
	case r.LeaderOnly || len(r.Serving()) < 2:
	case r.sharesData(ctx):
		r.Everywhere = r.WorksElsewhere(ctx)
		r.Spread = r.Everywhere && r.plan.Width > 1
	default:
		r.visitsLater = true
		r.Confined = r.plan.Width > 1
	}
}

// sharesData reports whether a write may go to any serving node, as far as that is known without trying one.
func (r *Runner) sharesData(ctx context.Context) bool {
	return r.EveryNode || frontStore(r.Topology, r.Serving(), r.links(ctx), r.Companions)
}

// frontStore reports whether the servers are alike and keep their data elsewhere. Replicas of each other would have exchanged
// packets. The store is a node that they have used, or may be one of the companions, whose packets are not counted.
func frontStore(roles topology.Topology, servers []cluster.Node, links map[cluster.Link]cluster.Usage, companions bool) bool {
	var counted, usesStore bool
	for link, usage := range links {
		if !slices.Contains(servers, link.From) || link.To == cluster.Clients || link.To == link.From {
			continue
		}
		counted = true
		if usage.Total == 0 || roles.IsDriver(link.To) {
			continue
		}
		if roles.Serves(link.To) {
			return false
		}
		usesStore = true
	}
	alike := len(roles.With(roles.Roles[servers[0]], servers)) == len(servers)
	hasStore := usesStore || companions
	return counted && alike && hasStore
}

// WorksElsewhere reports whether the load works at all nodes besides its home.
func (r *Runner) WorksElsewhere(ctx context.Context) bool {
	_, failed := r.firstFailure(ctx)
	return !failed
}

// firstFailure tries the load at each node besides its home, until it fails at one.
func (r *Runner) firstFailure(ctx context.Context) (driverrun.Run, bool) {
	for _, node := range r.Serving() {
		if node == r.home() {
			continue
		}
		if run := r.try(ctx, r.hurried(*r.plan.Load, 0), node); !run.Succeeded() {
			run.Node = node
			return run, true
		}
	}
	return driverrun.Run{}, false
}

// try runs the load once outside the history. Neither a failure nor an assertion counts. No other run may be in progress.
func (r *Runner) try(ctx context.Context, load *drivers.Driver, node cluster.Node) driverrun.Run {
	tally, recording := r.Tally, r.recording
	defer func() { r.Tally, r.recording = tally, recording }()
	r.Tally = assertions.NewTally(nil, r.Secrets)
	r.recording = nil
	return r.call(ctx, load, driverrun.Load, node)
}

// A Baseline reports whether the load works at all nodes of a cluster that has had no faults.
type Baseline func(context.Context) (bool, error)

var errSpent = errors.New("the load no longer works at the node of the check either")

// Widen follows the check. It reports whether the load has yet to recover at the other nodes, where Retry then runs it.
func (r *Runner) Widen(ctx context.Context, baseline Baseline) bool {
	if !r.visitsLater || ctx.Err() != nil {
		return false
	}
	r.Tally = assertions.NewTally(nil, r.Secrets) // The check may have removed what the load asserts.
	run, failed := r.firstFailure(ctx)
	if !failed {
		r.Everywhere = true
		return true
	}
	doubt := errSpent
	if r.try(ctx, r.plan.Load, r.home()).Succeeded() {
		r.Logf("the load fails at %s; trying it there on a new cluster, without faults …", run.Node)
		r.Everywhere, doubt = baseline(ctx)
	}
	if doubt != nil && ctx.Err() == nil {
		r.recording.Recorder.Event(history.Event{
			Type: marks.Unconfirmed, Mode: marks.FailedLoad, Nodes: []cluster.Node{run.Node},
			Detail: run.Problem(), Reason: doubt.Error(),
		})
	}
	return r.Everywhere
}
