package examine

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

// A visit is a client's at one node, or another's after an operation of unknown outcome.
type visit struct {
	*examiner
	node    cluster.Node
	process int
	server  cluster.Node     // where the client is open, if it has moved on from node
	session *session.Session // nil if no client is open
}

// carryOut carries out the operation, and again within its patience if that can do no harm.
func (v *visit) carryOut(ctx context.Context, o history.Operation, patience time.Duration) history.Operation {
	if v.goesToPrimary(&o) {
		return v.viaPrimary(ctx, o, patience)
	}
	until := time.Now().Add(patience)
	meaning := v.kinds().Of(o.Kind)
	for pause := session.RetryPause; ; pause *= 2 {
		done := v.try(ctx, o)
		harmless := func() bool {
			return opclass.IsRefused(&done) || meaning.Reads && !meaning.Updates && !meaning.Grants
		}
		for tried := 1; v.target.LeaderOnly && !isFinal(&done); tried++ {
			v.moveOn()
			if tried == len(v.Serving) || !harmless() {
				break
			}
			done = v.try(ctx, o)
		}
		if isFinal(&done) || !harmless() || time.Now().Add(pause).After(until) || !concurrently.Rest(ctx, pause) {
			return done
		}
	}
}

// isFinal reports whether trying the operation again would give the same result.
func isFinal(o *history.Operation) bool { return o.Answered() || kvop.IsUnsupported(o) }

// moveOn makes the client try the next node.
func (v *visit) moveOn() {
	v.leave()
	v.server = v.Serving[(slices.Index(v.Serving, cmp.Or(v.server, v.node))+1)%len(v.Serving)]
}

func (v *visit) try(ctx context.Context, o history.Operation) history.Operation {
	ctx, cancel := context.WithTimeout(ctx, v.Clients.Timeout)
	defer cancel()
	var err error
	if v.session == nil {
		v.session, err = guard.Call(ctx, v.Guard, "the target's Open", func(ctx context.Context) (*session.Session, error) {
			return v.Clients.Session(ctx, v.workload, cmp.Or(v.server, v.node))
		})
		v.opened++
		v.process, err = v.opened, harness.Definite(err)
	}
	o.Node, o.Process, o.Invoke = v.node, v.process, v.stamp()
	if v.server != v.node {
		o.ServedBy = v.server
	}
	var output history.Value
	if err == nil {
		output, err = guard.Call(ctx, v.Guard, "a client call", func(ctx context.Context) (history.Value, error) {
			return v.session.Invoke(ctx, o)
		})
	}
	session.Conclude(&o, output, err)
	o.Error = v.Secrets.Mask(o.Error)
	o.Complete = v.stamp()
	v.ledger.Observe(&o, v.kinds(), v.Clients.Timeout)
	if o.Outcome == history.Info {
		v.leave()
	}
	return o
}

func (v *visit) leave() {
	if v.session != nil {
		v.session.Close()
		v.session = nil
	}
}
