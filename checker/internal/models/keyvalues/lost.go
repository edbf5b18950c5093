package keyvalues

import (
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A lostTail is the revisions after the last one that a final read has.
type lostTail struct {
	final    time.Duration
	kept     position      // of the furthest final read
	lastSeen time.Duration // when the last read of a lost revision was invoked
}

// lostTail returns nil if no known change is lost. Other revisions may be of updates outside the history.
func (s *store) lostTail() *lostTail {
	t := &lostTail{final: model.FinalBegins(s.run)}
	if t.final == model.CutOff || len(s.changes) == 0 {
		return nil
	}
	for _, o := range slices.Backward(s.ops) {
		if o.Invoke < t.final {
			break
		}
		if o.Outcome == history.OK && o.revision != 0 {
			t.kept = max(t.kept, o.position())
		}
	}
	if t.kept == 0 || s.changes[len(s.changes)-1].Revision <= t.kept.revision() {
		return nil
	}
	operations := xslices.Map(s.ops, func(o *op) *history.Operation { return o.Operation })
	if !s.claim.BlamesLoss() && !loss.EndingOf(s.run, account.Rules{}, operations).AnyLost() {
		return nil // the trial does not wait for revisions that cancel each other, so they may only be late
	}
	for _, o := range s.ops {
		if o.onlyReads() && o.revision > t.kept.revision() {
			t.lastSeen = o.Invoke
		}
	}
	return t
}

// explains reports whether a read misses only revisions that nobody reads again.
func (t *lostTail) explains(read *op) bool {
	return t != nil && read.revision >= t.kept.revision() && read.Complete >= t.lastSeen
}

// reportResurrection reports a final read that returned an entry which a lost revision had deleted.
func (s *store) reportResurrection(read *op) bool {
	for _, e := range read.currentEntries() {
		for _, o := range s.deleters[e.Key] {
			if o.Outcome != history.OK || o.revision <= read.revision {
				continue
			}
			if s.wants(anomaly.Resurrected) {
				text := fmt.Sprintf("%s returned %s, although %s had deleted it", s.named(read.Operation), kvop.EntryText(e), s.named(o.Operation))
				s.report(anomaly.Resurrected, text, whole(read.Operation), whole(o.Operation))
				s.violations[len(s.violations)-1].Also = []anomaly.Name{anomaly.LostCommit}
			}
			return true
		}
	}
	return false
}
