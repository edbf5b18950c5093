package loss

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/account"
	"github.com/rashomon-io/rashomon/internal/record/claims"
)

// maxNamed limits the replicas and the keys that a sentence names.
const maxNamed = 5

// behind returns, for each object and replica, the read that is furthest behind.
func (r *Report) behind() (all []account.Behind) {
	for _, c := range r.amiss {
		worst := map[string]account.Behind{}
		for _, b := range c.Behind {
			if replica := Replica(b.Read.Op); b.Count > worst[replica].Count {
				worst[replica] = b
			}
		}
		for _, replica := range slices.Sorted(maps.Keys(worst)) {
			all = append(all, worst[replica])
		}
	}
	return all
}

// Lacking returns how many acknowledged operations each diverged replica lacks at least, apart from the lost ones.
func (r *Report) Lacking() map[string]int {
	totals := map[string]total{}
	for _, b := range r.behind() {
		t := totals[Replica(b.Read.Op)]
		t.add(b.Gap)
		totals[Replica(b.Read.Op)] = t
	}
	if len(totals) == 0 {
		return nil
	}
	lacking := map[string]int{}
	for replica, t := range totals {
		lacking[replica] = t.count()
	}
	return lacking
}

// Waited returns how long the harness repeated the final reads before it gave up, or 0 if it did not give up.
func (r *Report) Waited() time.Duration {
	for _, e := range r.run.Events {
		if e.Type == history.PhaseBegins && e.Phase == history.Settling && e.Detail != "" {
			return r.round.From - e.Time
		}
	}
	return 0
}

// disputed returns the objects on which the replicas still disagreed when the wait ended. That includes updates with
// unknown outcome: once a replica shows one, the others have to agree on it too.
func (r *Report) disputed() []account.Comparison {
	return xslices.Filter(r.amiss, func(c account.Comparison) bool { return c.Different != nil && r.Waited() > 0 })
}

// Difference says how the replicas differ, or returns "" if they agree.
func (r *Report) Difference() string {
	if lacking := r.Lacking(); len(lacking) > 0 {
		clauses := xslices.Map(slices.Sorted(maps.Keys(lacking)), func(replica string) string {
			return replica + " lacks " + plural.Digits(lacking[replica])
		})
		return plural.And(plural.Abridge(clauses, maxNamed)) + " of " + plural.Count(r.ReadBack, "acknowledged update")
	}
	if keys := xslices.Map(r.disputed(), func(c account.Comparison) string { return r.objectName(c.Best) }); len(keys) > 0 {
		return "the replicas disagree about " + plural.And(plural.Abridge(keys, maxNamed))
	}
	return ""
}

// Divergence returns a violation if a replica lacks an acknowledged update that another one has.
func (r *Report) Divergence() *anomaly.Violation {
	all := r.behind()
	if len(all) == 0 {
		return nil
	}
	return new(r.violation(anomaly.Diverged, r.Difference(), all[0].Gap, all[0].Read, all[0].Ahead))
}

// Disagreement is like Divergence, but includes every difference that outlasted the wait.
func (r *Report) Disagreement() *anomaly.Violation {
	disputed := r.disputed()
	if v := r.Divergence(); v != nil || len(disputed) == 0 {
		return v
	}
	a, b := disputed[0].Best, disputed[0].Different
	var gap account.Gap
	if a.Object.Shape != account.Sum {
		if u := xslices.Find(a.Object.Updates, func(u *account.Update) bool { return a.Shows(u) != b.Shows(u) }); u != nil {
			gap = only(u)
		}
	}
	return new(r.violation(anomaly.Diverged, r.Difference(), gap, b, a))
}

// Forgotten returns a violation if a replica lacks an update that it had shown before.
func (r *Report) Forgotten() *anomaly.Violation {
	// Where clocks or removals order the updates, a replica may rightly replace a later update by an earlier one.
	reorders := claims.Has(r.run.Manifest.Claim, history.LastWriterWins, history.AddWins)
	for _, b := range r.behind() {
		object, replica := b.Read.Object, Replica(b.Read.Op)
		if source, _ := b.Read.Source(); b.Concurrent || reorders && object.Shape == account.Register && source != nil {
			continue
		}
		lacked := map[int64]*account.Update{}
		for _, u := range b.Updates {
			if object.Shape != account.Sum && !u.Removes && !(reorders && object.HasRemoval(u.Value)) {
				lacked[u.Value] = u
			}
		}
		headline := fmt.Sprintf("%s, and %s has lost what it had shown", r.Difference(), replica)
		for _, earlier := range object.Reads {
			if earlier.Op.Complete >= r.round.From || Replica(earlier.Op) != replica {
				continue
			}
			if object.OnlyGrows() && earlier.Sums()[0] > b.Read.Sums()[0] {
				return new(r.violation(anomaly.Diverged, headline, account.Gap{}, b.Read, b.Ahead, earlier))
			}
			for _, value := range earlier.Values {
				if u := lacked[value]; u != nil && u.Invoke <= earlier.Op.Complete {
					return new(r.violation(anomaly.Diverged, headline, only(u), b.Read, b.Ahead, earlier))
				}
			}
		}
	}
	return nil
}

const (
	// minSpreadTime is the least time for which an acknowledged update may be on its way to the other replicas.
	minSpreadTime = 500 * time.Millisecond
	// minRejoinTime is the least time for which nodes may still avoid each other after a fault.
	minRejoinTime = 10 * time.Second
	// lagSamples is about how many reads of each object are used to measure the lag.
	lagSamples = 200
)

// Unexplained returns a violation if a replica lacks an update that no fault can have kept from it.
func (r *Report) Unexplained(ctx context.Context) *anomaly.Violation {
	faults := disturbances(r.run)
	spread := minSpreadTime
	if len(faults) > 0 {
		spread = max(spread, 2*r.healthyLag(ctx, faults))
	}
	explained := func(u *account.Update) bool {
		return slices.ContainsFunc(faults, func(f sentence.Span) bool {
			return u.Complete+spread >= f.From && u.Invoke-f.To <= max(minRejoinTime, f.To-f.From)
		})
	}
	for _, b := range r.behind() {
		if gap := b.Except(explained); gap.Count > 0 && ctx.Err() == nil {
			return new(r.violation(anomaly.Diverged, r.Difference()+", and no fault explains that", gap, b.Read, b.Ahead))
		}
	}
	return nil
}

// disturbances returns the times of the faults between nodes. One that leaves a node with older data, or none, reaches
// back to the start.
func disturbances(run *history.Run) (spans []sentence.Span) {
	for _, f := range sentence.FaultsUntil(run.Events, history.Never) {
		span := sentence.Span{From: max(f.Time, 0), To: f.Until()}
		if family := f.Of(); family.On == history.OnMembers || family.Ends && family.Exits {
			span.From = 0
		}
		if !f.OnlyClients() {
			spans = append(spans, span)
		}
	}
	for _, e := range run.Events {
		if e.Type == history.Unrecognized {
			spans = append(spans, sentence.Span{From: e.Time, To: history.Never})
		}
	}
	return spans
}

// healthyLag returns the longest time for which a replica lacked an update while no fault was active, counting only
// the updates that it had in the end.
func (r *Report) healthyLag(ctx context.Context, faults []sentence.Span) (lag time.Duration) {
	for object := range Objects(ctx, r.run, r.rules) {
		never := map[string]account.Gap{}
		for _, read := range r.lastReads(object) {
			never[Replica(read.Op)] = read.Lacks(history.Never)
		}
		for i := 0; i < len(object.Reads); i += 1 + len(object.Reads)/lagSamples {
			read := object.Reads[i]
			final, known := never[Replica(read.Op)]
			if !known {
				continue
			}
			late := read.Lacks(history.Never).Without(final)
			for _, u := range late.Updates[max(len(late.Updates)-late.Count, 0):] {
				if !slices.ContainsFunc(faults, func(f sentence.Span) bool { return f.From <= read.Op.Invoke && u.Invoke <= f.To }) {
					lag = max(lag, read.Op.Invoke-u.Complete)
				}
			}
		}
	}
	return lag
}
