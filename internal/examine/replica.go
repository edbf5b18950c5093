package examine

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// replicationPause lets an update reach the replica that is read next.
const replicationPause = 100 * time.Millisecond

// findPrimary reports whether one node has accepted updates, while each of the others has refused them and served reads.
// A trial sends the updates of such replicas to the primary, so their refusals are removed from the look.
func (e *examiner) findPrimary(look *Look) bool {
	if e.target.LeaderOnly || !e.routesUpdates() || len(e.Serving) == 1 {
		return false
	}
	isUpdate := func(o history.Operation) bool { return e.kinds().OfOperation(&o).Updates }
	accepting := xslices.Distinct(xslices.FilterMap(look.Operations, func(o history.Operation) (cluster.Node, bool) {
		return o.Node, isUpdate(o) && o.Outcome == history.OK
	}))
	if len(accepting) != 1 {
		return false
	}
	elsewhere := func(o history.Operation) bool { return o.Node != accepting[0] }
	unlikeReplica := func(o history.Operation) bool {
		if isUpdate(o) {
			return elsewhere(o) && !opclass.IsRefused(&o)
		}
		return elsewhere(o) && !o.Answered()
	}
	reads := slices.ContainsFunc(look.Operations, func(o history.Operation) bool { return elsewhere(o) && !isUpdate(o) })
	if !reads || slices.ContainsFunc(look.Operations, unlikeReplica) {
		return false
	}
	e.primary = accepting[0]
	look.Operations = slices.DeleteFunc(look.Operations, func(o history.Operation) bool { return elsewhere(o) && isUpdate(o) && o.Outcome == history.Fail })
	return true
}

func (v *visit) goesToPrimary(o *history.Operation) bool {
	return v.primary != "" && v.node != v.primary && v.server == "" && v.routesUpdates() && v.kinds().OfOperation(o).Updates
}

// viaPrimary sends a replica's update to the primary, which becomes its ServedBy.
func (v *visit) viaPrimary(ctx context.Context, o history.Operation, patience time.Duration) history.Operation {
	other := &visit{examiner: v.examiner, node: v.node, server: v.primary}
	defer other.leave()
	done := other.carryOut(ctx, o, patience)
	concurrently.Rest(ctx, replicationPause)
	return done
}
