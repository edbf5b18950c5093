package keyvalues

import (
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// usage sums up what a trial has exercised.
type usage struct {
	features              kvop.Features
	unordered, staleReads bool
	events, unrevisioned  bool
	caughtUp              int
}

func (u *usage) add(s *store) {
	u.features, u.caughtUp = u.features|s.used, u.caughtUp+s.caughtUp
	u.unordered, u.staleReads = u.unordered || !s.replays, s.claim.Allows(anomaly.StaleRead)
	u.events, u.unrevisioned = u.events || s.hasEvents, u.unrevisioned || s.hasUnrevisioned
}

// withoutRevisions lists what events without revisions leave open.
var withoutRevisions = xslices.Map([]string{"where a watch starts", "the order of some concurrent updates", "updates of unknown outcome that nobody saw"},
	func(feature string) counts.Untested {
		return counts.Untested{Text: "events have no revisions, so some properties of watches were not checked", Feature: feature}
	})

// features are listed only if the one that they are part of was exercised.
var features = []struct {
	feature, partOf kvop.Features
	name            string
	ofWatches       bool
}{
	{feature: kvop.Deletes, name: "deletes"},
	{feature: kvop.Ranges, name: "range reads"},
	{feature: kvop.Limits, partOf: kvop.Ranges, name: "limits"},
	{feature: kvop.Counts, partOf: kvop.Ranges, name: "counts"},
	{feature: kvop.PastReads, name: "reads at a past revision"},
	{feature: kvop.Transactions, name: "transactions"},
	{feature: kvop.TxnManyKeys, partOf: kvop.Transactions, name: "transactions on several keys"},
	{feature: kvop.TxnReads, partOf: kvop.Transactions, name: "reads in transactions"},
	{feature: kvop.TxnDeletes, partOf: kvop.Transactions | kvop.Deletes, name: "deletes in transactions"},
	{feature: kvop.TxnElse, partOf: kvop.Transactions, name: "else branches"},
	{feature: kvop.ValueConditions, partOf: kvop.Transactions, name: "conditions on values"},
	{feature: kvop.RevisionConditions, partOf: kvop.Transactions, name: "conditions on revisions"},
	{feature: kvop.AbsenceConditions, partOf: kvop.Transactions, name: "conditions on absence"},
	{feature: kvop.Compaction, partOf: kvop.PastReads, name: "compaction"},
	{feature: kvop.KeyWatches, name: "watches of a key", ofWatches: true},
	{feature: kvop.PrefixWatches, name: "watches of a prefix", ofWatches: true},
	{feature: kvop.WatchesFromRevision, name: "watches from a revision", ofWatches: true},
	{feature: kvop.ProgressRequests, name: "progress requests", ofWatches: true},
}

func (u *usage) caveats(watches bool) (caveats counts.NotTested) {
	for _, f := range features {
		if u.features&f.feature == 0 && u.features&f.partOf == f.partOf && (watches || !f.ofWatches) {
			caveats = append(caveats, counts.Untested{Text: "some operations were not exercised", Feature: f.name})
		}
	}
	if u.unordered {
		unchecked := []string{"the order of revisions"}
		if u.features&kvop.PastReads != 0 {
			unchecked = append(unchecked, "reads at a past revision")
		}
		if u.staleReads {
			unchecked = append(unchecked, "snapshots")
		}
		caveats = append(caveats, counts.Untested{Text: plural.And(unchecked) + " could not be replayed"})
	}
	return caveats
}

func (u *usage) gaps(watches bool) []string {
	switch {
	case watches && !u.events:
		return []string{"No watch delivered an event, so watches were not tested. Check the client errors."}
	case watches && u.caughtUp == 0:
		return []string{"No watch was seen to catch up at the end of the run, so events may or may not be lost. Check the client errors."}
	}
	return nil
}
