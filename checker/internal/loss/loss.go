// Package loss compares a run's final reads with its acknowledged updates, by the rules of package account. It reports
// what is lost and which replica lacks what, and checks the guarantees that limit both.
package loss

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/calm"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// RulesOf returns the rules for a model, or false if its final reads cannot be compared with its updates.
// Balances are those with which a bank starts.
func RulesOf(row *modeltable.Model, balances []int64) (account.Rules, bool) {
	if row.Losses == modeltable.ComparedWithBalances {
		return account.Rules{Balances: balances}, balances != nil
	}
	return account.Rules{Versioned: row.Versioned}, row.Losses == modeltable.Compared
}

// partOperations is about how many operations of a packed history are unpacked at a time.
const partOperations = 1 << 16

// Objects yields the objects of a run, with their updates and reads in the order of invocation. It stops if ctx ends.
func Objects(ctx context.Context, run *history.Run, rules account.Rules) iter.Seq[*account.Object] {
	return func(yield func(*account.Object) bool) {
		packed := run.History.Packed
		parts := [][]string{nil}
		if packed != nil {
			parts = packed.Parts(partOperations)
		}
		for _, keys := range parts {
			operations := run.History.Operations
			if packed != nil {
				operations = packed.Of(keys)
			}
			ordered := model.Pointers(operations)
			slices.SortStableFunc(ordered, history.ByInvocation)
			a := account.New(rules)
			for _, o := range ordered {
				if ctx.Err() != nil {
					return
				}
				a.Add(client(run, o), o)
			}
			for _, object := range a.Objects {
				if ctx.Err() != nil || !yield(object) {
					return
				}
			}
		}
	}
}

// client returns a number that stays the same when a worker continues as a new process.
func client(run *history.Run, o *history.Operation) int {
	if run.Manifest.Concurrency > 0 {
		return o.Process % run.Manifest.Concurrency
	}
	return o.Process
}

// Replica names the node that answered an operation. An imported history may name only processes.
func Replica(o *history.Operation) string {
	if node := o.Server(); node != "" {
		return node
	}
	return fmt.Sprintf("p%d", o.Process)
}

// A Round selects the reads to compare: each client's last one of those invoked from From on. Every replica should have
// the updates that were acknowledged before Deadline.
type Round struct{ From, Deadline time.Duration }

// FinalRound returns the round of the final phase, or false if the run has none.
func FinalRound(run *history.Run) (Round, bool) {
	final := run.PhaseBegins(history.Final)
	round := Round{From: final, Deadline: final}
	if run.PhaseBegins(history.Settling) == history.Never {
		// Either nothing was missing, or an early release did not wait for it.
		round.Deadline = min(final-1, run.PhaseBegins(history.Recovery)) + 1
	}
	return round, final != history.Never
}

// A Report says what became of a run's updates.
type Report struct {
	// ReadBack counts the acknowledged updates of the objects that the round read, and Compared those of the objects
	// that it read through several replicas.
	ReadBack, Compared int
	// Asked is like Compared, but includes the reads that different nodes redirected to the same replica.
	Asked int
	// Obscured says why the reads may lack more than the report shows, if they may.
	Obscured string

	run      *history.Run
	claim    policy.Policy
	rules    account.Rules
	round    Round
	amiss    []account.Comparison // of the objects whose reads lack something or differ
	disputed []dispute            // see noteDispute
	queues   []*account.Object
	newest   map[string]time.Duration // the last invocation of a write that each replica returned
	periods  calm.Periods             // see Periods
}

// Compare compares the reads of a round. The report is incomplete if ctx has ended. Visit, if not nil, is called for
// each update that ReadBack counts.
func Compare(ctx context.Context, run *history.Run, rules account.Rules, round Round, visit func(*account.Update)) *Report {
	r := &Report{run: run, claim: policy.Of(run.Manifest.Claim), rules: rules, round: round, newest: map[string]time.Duration{}}
	for object := range Objects(ctx, run, rules) {
		reads, began := round.lastReads(run, object)
		if len(reads) == 0 {
			continue
		}
		owed := xslices.Filter(object.Updates, func(u *account.Update) bool { return u.Owed(round.From) })
		for i := 0; visit != nil && i < len(owed); i++ {
			visit(owed[i])
		}
		r.noteNewest(reads)
		if object.Shape == account.Queue {
			r.queues = append(r.queues, object)
		}
		r.ReadBack += len(owed)
		if slices.ContainsFunc(reads, func(read *account.Read) bool { return Replica(read.Op) != Replica(reads[0].Op) }) {
			r.Compared += len(owed)
			r.Asked += len(owed)
		} else if slices.ContainsFunc(reads, func(read *account.Read) bool { return read.Op.Node != reads[0].Op.Node }) {
			r.Asked += len(owed)
		}
		c := account.Compare(reads, round.From)
		if slices.ContainsFunc(object.Updates, func(u *account.Update) bool { return u.Owed(began) && !u.Owed(round.From) }) {
			later := account.Compare(reads, began) // an imported history may update one key while it already reads another
			c.Lost, c.Best = later.Lost, later.Best
		}
		if object.Shape == account.Collection && r.claim.Has(history.AddWins) {
			c.Lost = c.Lost.Except(removes) // Only the set model knows which adds a remove had seen.
		}
		if r.rules.Balances != nil && xslices.Total(c.Best.Values) != xslices.Total(r.rules.Balances) {
			r.Obscured = "the final total is wrong, so the balances do not show which transfers they contain"
		}
		if round.Deadline < round.From && c.Different != nil {
			c.Behind = account.Compare(reads, round.Deadline).Behind
		}
		if len(c.Behind) > 0 && r.Waited() == 0 {
			c.Behind = stillBehind(c.Behind, reads)
		}
		if c.Lost.Count > 0 || c.Different != nil {
			r.amiss = append(r.amiss, c)
			r.noteDispute(c)
		}
	}
	return r
}

func (r *Report) noteNewest(reads []*account.Read) {
	for _, read := range reads {
		if read.Object.Shape != account.Register {
			return
		}
		if source, _ := read.Source(); source != nil {
			r.newest[Replica(read.Op)] = max(r.newest[Replica(read.Op)], source.Invoke)
		}
	}
}

// stillBehind leaves out the reads whose replica caught up afterwards. That cannot be assumed after a long wait, when it is
// more likely that the node passes each read to another replica.
func stillBehind(behind []account.Behind, reads []*account.Read) []account.Behind {
	lacking := xslices.Set(behind, func(b account.Behind) *account.Read { return b.Read })
	return xslices.Filter(behind, func(b account.Behind) bool {
		return !slices.ContainsFunc(reads, func(later *account.Read) bool {
			return !lacking[later] && Replica(later.Op) == Replica(b.Read.Op) && later.Op.Complete >= b.Read.Op.Invoke
		})
	})
}

// lastReads returns the reads of an object that the round selects, and when the round first read the object.
func (round Round) lastReads(run *history.Run, object *account.Object) (reads []*account.Read, began time.Duration) {
	type reader struct {
		client  int
		replica string
	}
	known := map[reader]bool{}
	for _, read := range slices.Backward(object.Reads) {
		if read.Op.Invoke < round.From {
			break
		}
		began = read.Op.Invoke
		who := reader{client(run, read.Op), Replica(read.Op)}
		if !read.Partial && !known[who] {
			known[who] = true
			reads = append(reads, read)
		}
	}
	slices.Reverse(reads)
	return reads, began
}

// LastReadsLack reports whether the last read of any object lacks an update, or ctx ended. Without a final phase, such
// an update may be either late or lost.
func LastReadsLack(ctx context.Context, run *history.Run, rules account.Rules) bool {
	for object := range Objects(ctx, run, rules) {
		if n := len(object.Reads); n > 0 && object.Reads[n-1].Lacks(history.Never).Count > 0 {
			return true
		}
	}
	return ctx.Err() != nil
}
