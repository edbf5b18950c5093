package harness

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/evidence"
)

// saveStacks saves the stack traces of real nodes that seem to hang. It may end their processes. A simulated node's come
// from a replay instead.
func (d *deployment) saveStacks(ctx context.Context) evidence.Stacks {
	ownsRealNodes := !d.trial.isVirtual() && !d.trial.isShared()
	if !ownsRealNodes || ctx.Err() != nil {
		return nil
	}
	d.watch.end()
	return evidence.SaveStacks(ctx, d.members, filepath.Join(d.files, history.LogsDir))
}

// errNotReady is wrapped by the error of a cluster that has not become ready in time.
var errNotReady = errors.New("not ready")
