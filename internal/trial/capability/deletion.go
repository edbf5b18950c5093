package capability

import (
	"sync/atomic"

	"github.com/rashomon-io/rashomon/harness/history"
)

// MaxDeletes is the limit of harness.Trial.Deletes. More deletes than writes would find nothing to delete.
const MaxDeletes = 50

// A Deletion tells the built-in workloads how a trial deletes. All its workers share one.
type Deletion struct {
	Percent   int  // as harness.Trial.Deletes, and negative if the client cannot delete as requested
	Supported bool // whether the client declares that it can delete
	Claim     history.Claim
	// Generation is the latest generation of registers, which the final reads need.
	Generation atomic.Int64
}

// A Holder is embedded in harness.Worker. It adds no exported name to that.
type Holder struct{ deletion *Deletion }

func (h *Holder) hold(d *Deletion) { h.deletion = d }

func (h Holder) held() *Deletion { return h.deletion }

// DeletionOf returns that of a harness.Worker. It is zero outside a trial.
func DeletionOf(worker interface{ held() *Deletion }) *Deletion {
	if d := worker.held(); d != nil {
		return d
	}
	return new(Deletion)
}

// SetDeletion sets that of a *harness.Worker.
func SetDeletion(worker interface{ hold(*Deletion) }, d *Deletion) { worker.hold(d) }
