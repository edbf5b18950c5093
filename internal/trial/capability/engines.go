// Package capability finds out, before a trial, what a workload or a client supports.
package capability

import (
	"context"
	"errors"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
)

// CheckEngine returns an error if the workload's checker refuses the engine. A workload does not expose its model, so
// CheckEngine has it check an empty history. An empty engine is the default, which always works.
func CheckEngine(ctx context.Context, workload Workload, engine checker.Engine) error {
	if engine == "" {
		return nil
	}
	with := workload.Check(ctx, &history.Run{}, checker.Options{Engine: engine})
	if with.Verdict == checker.Unknown && with.Reason != workload.Check(ctx, &history.Run{}, checker.Options{}).Reason {
		return errors.New(with.Reason)
	}
	return nil
}
