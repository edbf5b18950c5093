package harness

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/evidence"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
)

// saveStacks saves the stack traces of real nodes that seem to hang. It may end their processes. A simulated node's come
// from a replay instead.
func (r *run) saveStacks(ctx context.Context) evidence.Stacks {
	if r.isVirtual() || r.isShared() || ctx.Err() != nil || !r.limits().Fits(evidence.StacksBudget, limits.ForCheck) {
		return nil
	}
	r.watch.end()
	return evidence.SaveStacks(ctx, r.members, filepath.Join(r.files, history.LogsDir))
}

// seemsToHang reports whether some nodes have not served or not caught up in time.
func (r *run) seemsToHang(catchUp *history.CatchUp) bool {
	return r.recovery.Failed() || catchUp != nil && len(catchUp.Behind) > 0
}

// errNotReady is wrapped by the error of a cluster that has not become ready in time.
var errNotReady = errors.New("not ready")
