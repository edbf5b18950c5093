// Package keyvalues checks the histories of the kv and watch workloads.
//
// Every put has its own value, so a value that a read or an event shows identifies its update. If the revision comes
// with it, that also reveals the place of an update whose outcome was unknown (facts.go).
//
// If every acknowledged operation reports a revision, the order is given, and the history is linearizable if and only if
//
//   - no two updates have the same revision,
//   - the order agrees with real time (realtime.go), and
//   - each operation gets its result when the updates are replayed in that order (replay.go).
//
// The replay may need updates of unknown outcome that nothing has revealed, such as a delete that explains why a key
// is absent. They are inserted at free revisions only where a result needs them (placement.go).
//
// Without revisions, each key is checked as a register, and a search looks for an order of whole operations
// (unordered.go). Watches are compared with the known changes in either case (watches.go, stalls.go).
//
// Events without revisions are placed by the real time of their updates, by the reads and conditions that saw their
// values, and by other watches (unrevisioned.go, effects.go). The event of a delete has no value, so it is matched with
// the updates that fit between its neighbours (deletes.go).
package keyvalues

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// A Report is what Decide has found.
type Report struct {
	*model.Answer
	// Gaps make the verdict unknown, and NotTested name what was not exercised.
	Gaps      []string
	NotTested counts.NotTested
}

// Decide checks each namespace of the history. If watches is set, the history is expected to have some.
func Decide(ctx context.Context, run *history.Run, budget court.Budget, watches bool) Report {
	byNamespace := map[string][]*history.Operation{}
	for i := range run.History.Operations {
		o := &run.History.Operations[i]
		byNamespace[o.Key] = append(byNamespace[o.Key], o)
	}
	report := Report{Answer: model.NewAnswer()}
	report.Keys = len(byNamespace)
	claim := policy.Of(run.Manifest.Claim)
	var used usage
	for _, name := range slices.Sorted(maps.Keys(byNamespace)) {
		operations := byNamespace[name]
		if !slices.IsSortedFunc(operations, history.ByInvocation) {
			slices.SortStableFunc(operations, history.ByInvocation)
		}
		s, err := parse(run, name, operations)
		if err != nil {
			report.Left(court.Reason(err.Error()), fmt.Sprintf("namespace %q", name), len(operations), budget)
			continue
		}
		s.claim = claim
		err = s.decide(ctx, budget, report.Answer)
		reported := min(s.counts[anomaly.StaleRead], 1)
		report.StaleReads.Add(counts.Bounds{Certain: max(s.stale.Certain, reported), Possible: max(s.stale.Possible, reported)})
		report.Lost.Add(s.lost...)
		report.Told(s.violations, s.first)
		report.Left(err, fmt.Sprintf("namespace %q", name), len(operations), budget)
		used.add(s)
	}
	if run.IsTrial() && !run.Manifest.Replayed {
		report.NotTested, report.Gaps = used.caveats(watches), used.gaps(watches)
	}
	if used.unrevisioned {
		report.NotTested = append(report.NotTested, withoutRevisions...)
	}
	return report
}

func (s *store) decide(ctx context.Context, budget court.Budget, answer *model.Answer) error {
	if err := s.learn(ctx); err != nil {
		return err
	}
	s.checkRevisions()
	s.checkRealTime()
	watchErr := cmp.Or(s.checkWatches(ctx), s.unwatched)
	s.replays = s.reportsRevisions() && !s.claim.Allows(anomaly.InconsistentSnapshot)
	if s.replays {
		answer.Decided(model.Polynomial, "the operations were replayed in the order of their revisions", s.name)
		return errors.Join(watchErr, s.replay(ctx))
	}
	answer.Decided(model.Search, "some operations report no revision, or the claim is about single keys", s.name)
	return errors.Join(watchErr, s.checkUnordered(ctx, budget))
}
