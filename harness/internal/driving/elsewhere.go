package driving

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/assertions"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// chooseNodes finds the nodes over which a load is spread, once it has worked at its home.
func (r *Runner) chooseNodes(ctx context.Context) {
	serving, home := r.Serving(), r.home()
	if r.LeaderOnly || len(serving) < 2 {
		return
	}
	r.working = xslices.Filter(serving, func(node cluster.Node) bool { return node == home || r.worksAt(ctx, node) })
	r.Everywhere = len(r.working) == len(serving)
	r.Shared = len(r.working) > 1
	r.Spread = r.Everywhere && r.plan.Width > 1
	r.Confined = !r.Shared && r.plan.Width > 1
}

// worksAt runs the load once before the trial. Neither a failure nor an assertion counts.
func (r *Runner) worksAt(ctx context.Context, node cluster.Node) bool {
	tally := r.Tally
	defer func() { r.Tally = tally }()
	r.Tally = assertions.NewTally(nil, r.Secrets)
	return r.call(ctx, r.hurried(*r.plan.Load, 0), driverrun.Load, node).Succeeded()
}
