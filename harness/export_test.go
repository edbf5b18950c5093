package harness

import (
	"context"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/history"
)

// RunAndDescribePlan is like Run, and also returns all fields of the plan, before and after the run.
func RunAndDescribePlan(ctx context.Context, trial Trial) (run *history.Run, before, after string, err error) {
	plan, err := resolve(ctx, trial)
	if err != nil {
		return nil, "", "", err
	}
	before = fmt.Sprintf("%#v", *plan)
	run, _, err = plan.run(ctx)
	return run, before, fmt.Sprintf("%#v", *plan), err
}
