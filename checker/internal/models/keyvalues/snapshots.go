package keyvalues

import (
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/anymodel"
	"github.com/rashomon-io/rashomon/checker/internal/models/search"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// breaksClaim reports whether a violation was found that the claim does not allow.
func (s *store) breaksClaim() bool {
	return slices.ContainsFunc(s.violations, func(v anomaly.Violation) bool {
		return s.claim.Forbids(v.Anomaly) || !s.claim.Allows(v.Anomaly) && !slices.ContainsFunc(v.Also, s.claim.Allows)
	})
}

func hidden(name anomaly.Name) error {
	return court.Reason(fmt.Sprintf("the allowed anomalies may hide the forbidden %q, which could be neither found nor ruled out", name))
}

// hiddenDisorder returns an error if disorders are forbidden by name, and the check of single keys
// cannot rule them out because of conditions or counts.
func (s *store) hiddenDisorder() error {
	if s.claim.Forbids(anomaly.Disorder) && !s.breaksClaim() && slices.ContainsFunc(s.ops, isBlind) {
		return hidden(anomaly.Disorder)
	}
	return nil
}

// checkSnapshots looks for inconsistent snapshots behind the anomalies that the claim allows.
//
// Replicas that receive each key separately show states that never existed, and allowing stale reads
// covers that. It does not cover half a transaction. If the claim forbids the anomaly by name,
// every read must return a state of one order of the updates.
func (s *store) checkSnapshots(ctx context.Context, budget court.Budget) error {
	forbidden := s.claim.Forbids(anomaly.InconsistentSnapshot)
	if s.claim.Allows(anomaly.InconsistentSnapshot) || s.claim.OnlyGuarantees() && !forbidden || s.breaksClaim() {
		return nil
	}
	reads := xslices.Filter(s.ops, s.isSnapshot)
	s.listDeleters()
	mayLose := s.claim.Allows(anomaly.LostCommit)
	if slices.ContainsFunc(reads, func(read *op) bool { return s.reportHalf(read, mayLose) }) || !forbidden || len(reads) == 0 {
		return nil
	}
	problems := xslices.Map(s.connected(), s.staleSnapshots)
	for i, answer := range anymodel.Judge(ctx, problems, anymodel.All, anymodel.Budget{Budget: budget, Witness: witnessTime}) {
		switch {
		case answer.Verdict == search.Valid:
		case answer.Verdict == search.Invalid && !mayLose && !s.updatesConflict():
			s.reportSearch(anomaly.InconsistentSnapshot, problems[i], answer)
			return nil
		default:
			return hidden(anomaly.InconsistentSnapshot)
		}
	}
	return nil
}

// updatesConflict reports whether an anomaly was found that stale reads do not explain.
func (s *store) updatesConflict() bool {
	for name := range s.counts {
		if name.Of() != "watch" && name != anomaly.StaleRead && name != anomaly.DirtyRead {
			return true
		}
	}
	return false
}

// changedNothing reports whether the op is a read, or a transaction that is known to have only read.
func (o *op) changedNothing() bool {
	return o.onlyReads() || o.decided && !slices.ContainsFunc(o.branch(o.succeeded), func(step kv.Step) bool { return !kvop.IsRead(step) })
}

func (s *store) isSnapshot(o *op) bool {
	return o.changedNothing() && !o.refuted && len(s.keysOf(o)) > 1
}

// staleSnapshots returns the search for an order in which reads of several keys may be arbitrarily stale.
func (s *store) staleSnapshots(ops []*op) anymodel.Problem {
	p := s.problem(xslices.Filter(ops, func(o *op) bool { return !o.changedNothing() || s.isSnapshot(o) }), true)
	p.ReadOnly = func(input, _ any) bool { return input.(*op).changedNothing() }
	for i := range p.Operations {
		read := p.Operations[i].Input.(*op)
		if !read.changedNothing() {
			continue
		}
		earliest := int64(0)
		for _, e := range read.currentEntries() {
			earliest = max(earliest, int64(s.puts[e.Value].by.Invoke))
		}
		p.Operations[i].Call = earliest
	}
	return p
}

// currentEntries returns what the op read, except at past revisions.
func (o *op) currentEntries() (entries []kv.Entry) {
	for i, result := range o.results {
		if o.branch(o.succeeded)[i].Revision == 0 {
			entries = append(entries, result.Entries...)
		}
	}
	return entries
}

// reportHalf reports a read that has one update of a transaction and misses another.
func (s *store) reportHalf(read *op, mayLose bool) bool {
	for _, e := range read.currentEntries() {
		txn := s.puts[e.Value].by
		for _, step := range txn.branch(txn.succeeded) {
			if kvop.IsRead(step) || step.Key == e.Key {
				continue
			}
			older, missed := s.misses(read, txn, step, mayLose)
			if !missed {
				continue
			}
			text := fmt.Sprintf("%s returned %s, but missed the %s of %s in the same transaction, %s",
				s.named(read.Operation), kvop.EntryText(e), step.Kind, step.Key, s.named(txn.Operation))
			s.report(anomaly.InconsistentSnapshot, text, whole(read.Operation), whole(txn.Operation), older)
			return true
		}
	}
	return false
}

// misses reports whether a read shows a key as it was before a step of a transaction, and returns
// the put that it shows, if any. If commits may be lost, an earlier update may have won instead.
func (s *store) misses(read, txn *op, update kv.Step, mayLose bool) (older part, missed bool) {
	overwritten := func(o *op) bool { return !mayLose && precedes(o, txn) }
	for i, step := range read.branch(read.succeeded) {
		result := read.results[i]
		if step.Revision != 0 || !covers(step.Query, result, update.Key) {
			continue
		}
		if j := slices.IndexFunc(result.Entries, func(e kv.Entry) bool { return e.Key == update.Key }); j >= 0 {
			by := s.puts[result.Entries[j].Value].by
			return whole(by.Operation), overwritten(by)
		}
		mayHaveDeleted := func(o *op) bool { return o.Invoke <= read.Complete && !overwritten(o) }
		return part{}, update.Kind == kv.Put && !slices.ContainsFunc(s.allDeleters[update.Key], mayHaveDeleted)
	}
	return part{}, false
}

// listDeleters fills allDeleters.
func (s *store) listDeleters() {
	s.allDeleters = map[string][]*op{}
	for _, o := range s.ops {
		for _, succeeded := range []bool{true, false} {
			for _, step := range o.branch(succeeded) {
				if step.Kind == kv.Delete && (!o.decided || succeeded == o.succeeded) {
					s.allDeleters[step.Key] = append(s.allDeleters[step.Key], o)
				}
			}
		}
	}
}
