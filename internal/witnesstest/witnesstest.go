// Package witnesstest tests that witnesses are enough: checked alone, with the claim and the events of its run, a
// witness shows the same anomaly or breaks the same guarantee.
//
// These violations have no such witness:
//
//   - Crashes, log lines, outages, overlaps of leaders and what replicas report about themselves are events, not operations.
//   - A corrupt read alone looks like a client that cannot parse any answer.
//   - A loss that is nearly total, or needed no fault, is a count over the whole run. Its witness is one example.
//   - A sum of a thousand updates or more is shown without them, or with only the first thousand operations.
//   - Without revisions, the event of a delete is matched by elimination, so its place may depend on the whole stream.
//
// A witness must never be a legal history. To stay short, it may leave out the following, which the test then supplies:
//
//   - The operations that only decide between related names, such as the later read that makes a loss a stale read.
//   - The updates that produced a value, if the violation is the same whoever wrote it: the increments before two
//     reads of a counter, or the start of a chain of swaps.
//   - The other pages of a client's pass over a log.
package witnesstest

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// maxOperations is the checker's limit for a witness.
const maxOperations = 1000

// A Check returns all violations of a run; see [All].
type Check func(*history.Run) []anomaly.Violation

// All returns the violations of a result, including those of its guarantees.
func All(violations []anomaly.Violation, results []guarantees.Result) []anomaly.Violation {
	all := slices.Clone(violations)
	for _, g := range results {
		if g.Violation != nil {
			all = append(all, *g.Violation)
		}
	}
	return all
}

// Require fails the test for each violation of the run whose witness is not enough.
func Require(t testing.TB, run *history.Run, violations []anomaly.Violation, check Check) {
	t.Helper()
	for _, v := range violations {
		if problem := Problem(run, v, check); problem != "" {
			t.Error(problem)
		}
	}
}

// Problem says why the witness of a violation is not enough, or returns "".
func Problem(run *history.Run, v anomaly.Violation, check Check) string {
	if isExempt(v) {
		return ""
	}
	alone := names(check(only(run, v.Witness)))
	if shows(alone, v) {
		return ""
	}
	for _, operations := range completions(run, v, alone) {
		completed := only(run, operations)
		found := names(check(completed))
		// No omitted update explains such a sum, so the read has a second anomaly, which hides the first.
		impossibleSum := slices.Contains(found, anomaly.WrongCount) && slices.Contains(missingUpdate, v.Anomaly)
		if impossibleSum || shows(found, v) || shows(names(check(withoutEnding(completed))), v) {
			return ""
		}
	}
	lines := xslices.Map(v.Witness, func(o history.Operation) string {
		return fmt.Sprintf("\n  p%d %s %s %s %s -> %s [%d,%d] %s", o.Process, o.Node, o.Kind, o.Key, o.Input, o.Output, o.Invoke, o.Complete, o.Outcome)
	})
	return fmt.Sprintf("the witness of %q shows %q when it is checked alone: %s%s", v.Anomaly, alone, v.Sentence, strings.Join(lines, ""))
}

// isExempt reports whether the violation is one of those that the package comment lists.
func isExempt(v anomaly.Violation) bool {
	switch v.Anomaly {
	case anomaly.CorruptRead, identity.Broken + claims.Kept:
		return true
	case anomaly.EventOutOfOrder, anomaly.EventWentBack, anomaly.MissedEvent:
		return slices.ContainsFunc(v.Witness, hasDeleteWithoutRevision)
	}
	return len(v.Witness) == 0 || len(v.Witness) >= maxOperations
}

func hasDeleteWithoutRevision(o history.Operation) bool {
	poll, err := kvop.ParsePoll(o.Output)
	if o.Kind != kv.Events || err != nil {
		return false
	}
	events := xslices.FlatMap(poll.Batches, func(batch kv.Batch) []kv.Entry { return batch.Events })
	return slices.ContainsFunc(events, func(e kv.Entry) bool { return e.Deleted && e.Revision == 0 })
}

// completions returns the witness with what it may leave out, in each way to supply that. Alone is what it shows by itself.
func completions(run *history.Run, v anomaly.Violation, alone []anomaly.Name) [][]history.Operation {
	witness := wholeLogs(v.Witness)
	switch {
	case len(alone) == 0:
		return nil
	case !slices.ContainsFunc(alone, isUnexplained):
		return [][]history.Operation{witness}
	}
	// More updates of unknown outcome explain more values, but may also explain the violation away.
	writes, deletes := sources(run, v)
	return [][]history.Operation{
		slices.Concat(returnedBy(witness, writes), witness),
		slices.Concat(writes, witness),
		slices.Concat(writes, deletes, witness),
		withoutChains(witness),
	}
}

// returnedBy returns the updates of a key-value store whose values the witness has read.
func returnedBy(witness, updates []history.Operation) []history.Operation {
	returned := xslices.Set(xslices.FlatMap(witness, entriesOf), func(e kv.Entry) int64 { return e.Value })
	return xslices.Filter(updates, func(o history.Operation) bool {
		return slices.ContainsFunc(updatesOf(&o), func(u *account.Update) bool { return returned[u.Value] })
	})
}

func entriesOf(o history.Operation) []kv.Entry {
	request, err := kvop.ParseRequest(&o)
	if err != nil {
		return nil
	}
	reply, err := kvop.ParseReply(&request, o.Output)
	if err != nil {
		return nil
	}
	return xslices.FlatMap(append(reply.Steps, reply.Result), func(r kv.Result) []kv.Entry { return r.Entries })
}

// withoutChains turns a swap into a write if the witness has no source for the value that it expected. Unlike the
// omitted writes, that cannot explain a value that was written several times.
func withoutChains(witness []history.Operation) []history.Operation {
	return xslices.Map(witness, func(o history.Operation) history.Operation {
		if o.Kind != history.CompareAndSet || o.Outcome == history.Fail {
			return o
		}
		isSource := func(other history.Operation) bool {
			writesExpected := func(u *account.Update) bool { return !u.Removes && u.Value == o.Input.At(0) }
			return other.Invoke <= o.Invoke && slices.ContainsFunc(updatesOf(&other), writesExpected)
		}
		if !slices.ContainsFunc(witness, isSource) {
			o.Kind, o.Input = history.Write, history.Ints(o.Input.At(1))
		}
		return o
	})
}

// only returns the run with other operations.
func only(run *history.Run, operations []history.Operation) *history.Run {
	part := *run
	part.History.Packed = nil
	part.History.Operations = slices.Clone(operations)
	slices.SortStableFunc(part.History.Operations, func(a, b history.Operation) int { return int(a.Invoke - b.Invoke) })
	return &part
}

// withoutEnding removes the final phase. The checker tests a bound on convergence only if that phase, where there is
// one, has compared two nodes.
func withoutEnding(run *history.Run) *history.Run {
	open := *run
	open.Events = xslices.Filter(run.Events, func(e history.Event) bool { return e.Phase != history.Final })
	return &open
}

func names(violations []anomaly.Violation) []anomaly.Name {
	return xslices.Distinct(xslices.FlatMap(violations, func(v anomaly.Violation) []anomaly.Name {
		return append([]anomaly.Name{v.Anomaly}, v.Also...)
	}))
}

// missingUpdate are the names that say whether a missing update returned, and whether its absence was read or overwritten.
var missingUpdate = []anomaly.Name{anomaly.StaleRead, anomaly.LostCommit, anomaly.Resurrected, anomaly.DirtyRead, anomaly.DoubleSwap, anomaly.Disorder}

// related are the groups of names between which the rest of a history decides. A broken guarantee is in none.
var related = [][]anomaly.Name{
	missingUpdate,
	{anomaly.OutOfOrder, anomaly.LostCommit},
	{anomaly.EarlyExpiry, anomaly.StaleRead},
	{anomaly.InconsistentSnapshot, anomaly.WrongResult, anomaly.Disorder},
	{anomaly.HeldTwice, anomaly.TokenWentBack},
	// An event is missing. The name says whether it arrived later.
	{anomaly.MissedEvent, anomaly.EventOutOfOrder, anomaly.EventWentBack, anomaly.SplitTransaction, anomaly.EarlyProgress},
	// Other reads reveal the order of writes, and so the kinds of a cycle's edges.
	xslices.Map(anomaly.OfIsolation(), func(text string) anomaly.Name { return anomaly.Name(text) }),
}

// shows reports whether one of the names is the violation's, or related to it.
func shows(found []anomaly.Name, v anomaly.Violation) bool {
	accepted := []anomaly.Name{v.Anomaly}
	for _, group := range related {
		if slices.Contains(group, v.Anomaly) {
			accepted = append(accepted, group...)
		}
	}
	switch {
	case v.Anomaly == anomaly.Diverged: // Deleted data that returns on one replica is shown without the others.
		accepted = append(accepted, identity.Broken+history.Converges, anomaly.Resurrected)
	case v.Anomaly == anomaly.WrongCount: // A sum that is out of range may also lack an update.
		accepted = append(accepted, anomaly.StaleRead, anomaly.LostCommit)
	case strings.HasPrefix(string(v.Anomaly), identity.Broken+history.LosesAtMost):
		// A repeated dequeue counts against the bound only in a queue that the final phase has read.
		accepted = append(accepted, anomaly.DequeuedTwice)
	}
	return slices.ContainsFunc(found, func(name anomaly.Name) bool { return slices.Contains(accepted, name) })
}

// isUnexplained reports whether an anomaly may only mean that the source of a value is missing.
func isUnexplained(name anomaly.Name) bool {
	return slices.Contains([]anomaly.Name{anomaly.PhantomRead, anomaly.PhantomEvent, anomaly.WrongCount, anomaly.WrongResult, anomaly.Disorder}, name)
}

// sources returns the updates that the witness leaves out and may have read from. Their outcomes are unknown, so that
// they can explain a value, but no read has to contain them. If the witness compares reads of a sum, the updates before
// the first read are as recorded, because the witness starts from that value.
func sources(run *history.Run, v anomaly.Violation) (writes, deletes []history.Operation) {
	start := time.Duration(0)
	if reads := xslices.Filter(v.Witness, isRead); len(reads) > 1 {
		start = reads[0].Complete
	}
	process := math.MaxInt32
	for o := range run.History.Each() {
		shown := slices.ContainsFunc(v.Witness, func(w history.Operation) bool { return w.Process == o.Process && w.Invoke == o.Invoke })
		updates := updatesOf(o)
		if shown || len(updates) == 0 || o.Key != v.Key || o.Invoke > v.At() {
			continue
		}
		unknown := *o
		unknown.Outcome, unknown.Output = history.Info, history.Value{}
		unknown.Process = process // An unknown outcome ends a process, so each needs its own.
		process--
		switch ofSum := o.Kind == history.Increment || o.Kind == history.Transfer; {
		case ofSum && o.Complete < start:
			writes = append(writes, *o)
		case slices.ContainsFunc(updates, func(u *account.Update) bool { return !u.Removes }):
			writes = append(writes, unknown)
		default:
			deletes = append(deletes, unknown)
		}
	}
	return writes, deletes
}

func isRead(o history.Operation) bool { return o.Kind == history.Read || o.Kind == history.ReadAll }

func updatesOf(o *history.Operation) []*account.Update {
	a := account.New(account.Rules{})
	a.Add(0, o)
	return xslices.FlatMap(a.Objects, func(object *account.Object) []*account.Update { return object.Updates })
}

// wholeLogs makes each page of a log a read from its start to its end.
func wholeLogs(witness []history.Operation) []history.Operation {
	return xslices.Map(witness, func(o history.Operation) history.Operation {
		if o.Kind == history.ReadLog {
			o.Input = history.Ints(0, math.MaxInt32)
		}
		return o
	})
}
