package measure

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// maxRechecks limits the lost updates of one fault for which the checker is asked for a witness.
const maxRechecks = 5

// witnessTime limits those checks for a whole run.
const witnessTime = 10 * time.Second

// witnessOf returns a violation that proves part of a loss, or nil. A result lists only the first violations of its
// run, so the objects of later losses are checked again, until ctx ends.
func (d *data) witnessOf(ctx context.Context, loss Loss, run history.Run, result checker.Result) *anomaly.Violation {
	if loss.inSpans > 0 { // A discarded update is a clearer loss than a conflict.
		loss.At = loss.At[:loss.inSpans]
	}
	witness := loss.proofAmong(result.Violations)
	model, builtIn := checker.Named(result.Model)
	if !builtIn {
		return witness
	}
	run.Dir, run.Manifest.Claim = "", history.Claim{}
	for _, at := range loss.At[:min(len(loss.At), maxRechecks)] {
		if witness != nil || ctx.Err() != nil {
			break
		}
		run.History.Operations = d.historyFrom(d.acknowledgedIn(Span{From: at, To: at + 1})[0])
		budget := checker.Budget{Time: guaranteeTime, MemoryBytes: guaranteeMemory}
		witness = loss.proofAmong(checker.Check(ctx, &run, model, checker.Options{Budget: budget}).Violations)
	}
	return witness
}

// proofAmong returns the shortest violation whose last operation misses one of the lost updates, or nil. Other witnesses
// that have a lost update may accuse one that survived, as when a deposed leader's compare-and-set misses its successor's write.
func (l Loss) proofAmong(violations []anomaly.Violation) *anomaly.Violation {
	missesLost := func(witness []history.Operation) bool {
		return len(witness) > 1 && slices.Contains(l.At, witness[len(witness)-2].Complete)
	}
	for _, name := range []anomaly.Name{anomaly.LostCommit, anomaly.DoubleSwap, anomaly.LostUpdate} {
		proofs := xslices.Filter(violations, func(v anomaly.Violation) bool {
			return (v.Anomaly == name || slices.Contains(v.Also, name)) && missesLost(v.Witness)
		})
		if len(proofs) > 0 {
			return new(slices.MinFunc(proofs, func(a, b anomaly.Violation) int { return len(a.Witness) - len(b.Witness) }))
		}
	}
	return nil
}

// historyFrom returns u, the later updates of its object at other nodes, its final reads, and the updates that those have seen.
func (d *data) historyFrom(u *account.Update) []history.Operation {
	object := xslices.Find(d.objects, func(o *account.Object) bool { return slices.Contains(o.Updates, u) })
	var kept []*history.Operation
	seen := map[int64]bool{}
	for _, read := range object.Reads {
		if read.Op.Invoke >= d.final || object.Shape == account.Queue {
			kept = append(kept, read.Op)
			for _, value := range read.Values {
				seen[value] = true
			}
		}
	}
	for _, other := range slices.Backward(object.Updates) {
		rival := other.Complete >= u.Invoke && other.Op.Server() != u.Op.Server()
		if other == u || rival || other.Removes || seen[other.Value] || object.Shape == account.Queue {
			kept = append(kept, other.Op)
			if other.Op.Kind == history.CompareAndSet {
				seen[other.Op.Input.At(0)] = true
			}
		}
	}
	slices.SortStableFunc(kept, history.ByInvocation)
	return xslices.Map(xslices.Distinct(kept), func(o *history.Operation) history.Operation { return *o })
}
