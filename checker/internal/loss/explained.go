package loss

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
)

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
		span := sentence.Span{From: max(f.Begin, 0), To: f.End}
		if family := f.Of(); family.On == history.OnMembers || marks.RowOf(family).LosesSyncedData() {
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
// the updates that did reach it.
func (r *Report) healthyLag(ctx context.Context, faults []sentence.Span) (lag time.Duration) {
	for object := range Objects(ctx, r.run, r.rules) {
		never := map[string]account.Gap{}
		last, _ := r.round.lastReads(r.run, object)
		for _, read := range last {
			never[Replica(read.Op)] = read.Lacks(history.Never)
		}
		arrived := arrivals(object)
		for i := 0; i < len(object.Reads); i += 1 + len(object.Reads)/lagSamples {
			read := object.Reads[i]
			final, known := never[Replica(read.Op)]
			if !known {
				continue
			}
			late := read.Lacks(history.Never).Without(final)
			for _, u := range late.Updates[max(len(late.Updates)-late.Count, 0):] {
				disturbed := slices.ContainsFunc(faults, func(f sentence.Span) bool { return f.From <= read.Op.Invoke && u.Invoke <= f.To })
				if !disturbed && arrived(Replica(read.Op), u) {
					lag = max(lag, read.Op.Invoke-u.Complete)
				}
			}
		}
	}
	return lag
}

// arrivals returns a function that reports whether a replica got an update that it does not lack in the end. If a later
// update may have covered it up, only a read can show that.
func arrivals(object *account.Object) func(replica string, u *account.Update) bool {
	type sighting struct {
		replica string
		value   int64
	}
	if object.Shape != account.Register { // an element that was removed may have been added again
		return func(_ string, u *account.Update) bool { return !object.HasRemoval(u.Value) }
	}
	shown := map[sighting]bool{}
	for _, read := range object.Reads {
		for _, value := range read.Values {
			shown[sighting{Replica(read.Op), value}] = true
		}
	}
	return func(replica string, u *account.Update) bool { return !u.Removes && shown[sighting{replica, u.Value}] }
}
