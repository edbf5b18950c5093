package measure

import (
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
)

// A Loss describes the acknowledged updates that a fault destroyed.
type Loss struct {
	// Known is false if the history does not show what this fault lost.
	Known bool
	// Proven counts the updates that are certainly lost. Discarded adds the others in Spans, whose keys were
	// written again before a read could prove the loss, and the run's losses that cannot be identified.
	Proven, Discarded int
	// Spans are the times from which a side kept no update. Scattered losses, such as conflicts, have none.
	Spans []Span
	// At has the times at which the proven ones were acknowledged.
	At []time.Duration
	// Witness proves one of them, or is nil.
	Witness *anomaly.Violation

	inSpans int // how many of the first in At belong to the Spans
}

// Length returns how much time's worth of updates was lost.
func (l Loss) Length() time.Duration { return xslices.Sum(l.Spans, Span.Length) }

// maxLag is how long one side may miss all updates of the other, after a fault, before that shows two leaders.
const maxLag = time.Second

// minWipe is the least time from which all updates must be lost to count as a wipe, unless it includes a whole fault.
const minWipe = 5 * time.Second

type updateSet = map[*account.Update]bool

// A ledger assigns each lost update to one fault.
type ledger struct {
	*data
	lost     updateSet // certainly
	missing  updateSet // from every final read
	kept     updateSet // seen by a final read, or dequeued
	wiped    updateSet // certainly lost too, but a later fault would have destroyed them anyway
	assigned updateSet
}

// attributeLosses sets the loss of each fault, and returns that of the run.
func (d *data) attributeLosses(faults []Fault, result checker.Result) Loss {
	l := ledger{data: d, lost: updateSet{}, missing: d.missingAtEnd(), kept: updateSet{}, wiped: updateSet{}, assigned: updateSet{}}
	unidentified := l.findLost(result)
	readBack := l.findKept()
	if !readBack || len(l.lost) == 0 && result.KeysUnknown+result.LostCommits.Certain > 0 {
		n := result.LostCommits.Certain
		return Loss{Known: n > 0, Proven: n, Discarded: n}
	}
	for i := range faults {
		faults[i].Loss.Known = true
	}
	if len(l.lost) == 0 {
		return Loss{Known: true}
	}
	wipes := l.setWipesAside(faults)
	for i := range faults {
		room := Span{From: 0, To: history.Never}
		if i > 0 {
			room.From = faults[i-1].To
		}
		if i+1 < len(faults) {
			room.To = faults[i+1].From
		}
		if faults[i].Role != cases.Mixed && !faults[i].isClockCase() {
			l.assignFailover(&faults[i], room)
		}
		if len(wipes[i]) > 0 {
			l.assignWipe(&faults[i].Loss, wipes[i])
		}
	}
	total := Loss{Known: true, Proven: unidentified, Discarded: unidentified}
	for _, u := range xslices.Filter(d.acknowledged, l.isLost) {
		if f := nearest(faults, u.Complete); f != nil {
			l.assign(&f.Loss, u)
		} else {
			l.assign(&total, u)
		}
	}
	for i, f := range faults {
		total.Proven += f.Loss.Proven
		total.Discarded += f.Loss.Discarded
		total.At = append(total.At, f.Loss.At...)
		faults[i].Loss.Discarded += unidentified // any fault may have lost them
	}
	return total
}

func (l *ledger) isLost(u *account.Update) bool { return l.lost[u] }

// findKept reports whether there are final reads.
func (l *ledger) findKept() (readBack bool) {
	for _, object := range l.objects {
		for _, read := range object.Reads {
			final := read.Op.Invoke >= l.final
			readBack = readBack || final
			if !final && object.Shape != account.Queue {
				continue
			}
			for _, u := range l.sources(read) {
				l.kept[u] = !l.lost[u]
			}
		}
	}
	return readBack
}

// findLost returns how many updates the result counts as lost without identifying them.
func (l *ledger) findLost(result checker.Result) (unidentified int) {
	times := result.LostAt
	if times == nil { // as in results of earlier releases
		times = xslices.FilterMap(result.Lost, func(loss counts.Loss) (time.Duration, bool) { return loss.At, loss.Certain })
	}
	for _, at := range times {
		candidates := l.acknowledgedIn(Span{From: at, To: at + 1})
		if u := xslices.Find(candidates, func(u *account.Update) bool { return !l.lost[u] }); u != nil {
			l.lost[u] = true
		}
	}
	if result.LostAt == nil && len(times) < result.LostCommits.Certain { // an earlier release capped the list
		maps.Copy(l.lost, l.missing)
	}
	return max(0, result.LostCommits.Certain-max(len(times), len(l.lost)))
}

// missingAtEnd returns the updates that every final read lacks.
func (d *data) missingAtEnd() updateSet {
	var missing []*account.Update
	for _, object := range d.objects {
		final := xslices.Filter(object.Reads, func(read *account.Read) bool { return read.Op.Invoke >= d.final && showsGaps(read) })
		if len(final) > 0 {
			missing = append(missing, account.Compare(final, d.final).Lost.Updates...)
		}
	}
	return xslices.Set(missing, func(u *account.Update) *account.Update { return u })
}

func (l *ledger) assign(to *Loss, u *account.Update) {
	if l.assigned[u] {
		return
	}
	l.assigned[u] = true
	to.Discarded++
	if l.lost[u] || l.wiped[u] {
		to.Proven++
		to.At = append(to.At, u.Complete)
	}
}

// assignSpan assigns consecutive updates, of which none was kept.
func (l *ledger) assignSpan(to *Loss, updates []*account.Update) {
	updates = xslices.Filter(updates, func(u *account.Update) bool { return !l.assigned[u] })
	for _, u := range updates {
		l.assign(to, u)
	}
	to.inSpans = len(to.At)
	if len(updates) > 1 {
		to.Spans = append(to.Spans, Span{From: updates[0].Complete, To: updates[len(updates)-1].Complete})
	}
}

// setWipesAside finds the faults that destroyed all updates of a long time before them, as the restart of a store
// without a disk does, and returns their updates by the fault's index. The final reads then say nothing about the faults in between.
func (l *ledger) setWipesAside(faults []Fault) map[int][]*account.Update {
	wipes := map[int][]*account.Update{}
	for i := len(faults) - 1; i > 0; i-- {
		f := &faults[i]
		if f.Role != cases.Mixed && !f.Event.Of().Ends {
			continue
		}
		wiped := suffix(l.acknowledgedIn(Span{From: 0, To: f.From}), l.kept, l.isLost)
		mostlyProven := 2*xslices.Count(wiped, l.isLost) > len(wiped) // else they were merely overwritten
		if !mostlyProven || wiped[0].Complete >= max(faults[i-1].From, f.From-minWipe) {
			continue
		}
		wipes[i] = wiped
		for _, u := range wiped {
			l.wiped[u] = l.lost[u]
			delete(l.lost, u)
		}
	}
	return wipes
}

// assignWipe assigns what the earlier faults have left of a wipe. That includes any lag before the fault.
func (l *ledger) assignWipe(to *Loss, updates []*account.Update) {
	last := updates[len(updates)-1].Complete
	to.Spans = slices.DeleteFunc(to.Spans, func(s Span) bool { return s.To <= last })
	l.assignSpan(to, updates)
}

// suffix returns the updates after the last survivor, from the first one that is missing.
func suffix(updates []*account.Update, survived updateSet, missing func(*account.Update) bool) []*account.Update {
	first := len(updates)
	for i := len(updates) - 1; i >= 0 && !survived[updates[i]]; i-- {
		if missing(updates[i]) {
			first = i
		}
	}
	return updates[first:]
}

// assignFailover assigns what the losing side had not replicated before the fault, and what it acknowledged until it
// rejoined. Room is the time between the neighboring faults.
func (l *ledger) assignFailover(f *Fault, room Span) {
	onMajority := func(o *history.Operation) bool { return slices.Contains(f.Majority.Nodes, o.Server()) }
	lostDuring := xslices.Filter(l.acknowledgedIn(f.Span), l.isLost)
	// The other side's compare-and-sets also miss the winner's updates, so the count alone does not show who lost.
	ofMajority := xslices.Filter(l.acknowledgedIn(f.Span), func(u *account.Update) bool { return onMajority(u.Op) })
	majorityLost := 2*xslices.Count(ofMajority, l.isLost) > len(lostDuring) && l.rolledBack(ofMajority, f.To)
	loses := func(o *history.Operation) bool { return onMajority(o) == (majorityLost && f.parts != nil) }

	failover := f.Majority.During[opclass.Updates].Longest()
	failedOver := failover.Length() >= service.Noticeable && failover.To < f.To
	// If the others did not need the victims, their own losses are conflicts, and so are the victims' after they returned.
	needed := failover.Length() >= service.Noticeable
	survived, missed := maps.Clone(l.kept), updateSet{}
	after := Span{From: f.From, To: room.To}
	for _, read := range l.sampleReads(func(read *account.Read) bool { return after.Contains(read.Op.Invoke) && !loses(read.Op) }) {
		for _, u := range l.sources(read) {
			survived[u] = !l.lost[u]
		}
		if failedOver && showsGaps(read) {
			for _, u := range read.Lacks(history.Never).Updates {
				missed[u] = true
			}
		}
	}
	if failedOver || f.Event.Of().Ends {
		before := l.acknowledgedIn(Span{From: room.From, To: f.From})
		if !needed {
			before = xslices.Filter(before, func(u *account.Update) bool { return loses(u.Op) })
		}
		l.assignSpan(&f.Loss, suffix(before, survived, func(u *account.Update) bool { return l.lost[u] || missed[u] }))
	}

	own := xslices.Filter(l.acknowledgedIn(after), func(u *account.Update) bool { return loses(u.Op) })
	if i := slices.IndexFunc(own, func(u *account.Update) bool { return survived[u] }); i >= 0 {
		if own[i].Complete < f.To { // the sides were merged
			return
		}
		own = own[:i]
	}
	if !needed && len(own) > 0 && own[0].Complete >= f.To {
		return
	}
	// Sides that wrote independently may have merged, even if every write of one was then overwritten.
	independent := !needed || failedOver && l.noFailover
	if independent && slices.ContainsFunc(own, l.isLost) && !l.rolledBack(own, f.To) {
		return
	}
	unseen := slices.ContainsFunc(own, func(u *account.Update) bool {
		return l.wiped[u] && (f.covers(u.Op) || missed[u] && u.Complete-own[0].Complete > maxLag)
	})
	switch {
	case slices.ContainsFunc(own, l.isLost), unseen && failedOver:
		own = l.untilRejoined(own, f.To)
		l.assignSpan(&f.Loss, own)
		l.spareMissed(f.From, own)
	case unseen: // the sides may have been merged before the wipe
		f.Loss.Known = false
	}
}

// spareMissed takes back the losses since a time that rest on a discarded compare-and-set. The checker counts the
// updates that such an operation missed, but the side that won has kept them.
func (l *ledger) spareMissed(since time.Duration, discarded []*account.Update) {
	lastSwap := map[string]time.Duration{}
	for _, u := range discarded {
		if u.Op.Kind == history.CompareAndSet {
			lastSwap[u.Op.Key] = u.Complete
		}
	}
	maps.DeleteFunc(l.lost, func(u *account.Update, _ bool) bool {
		return since <= u.Complete && u.Invoke < lastSwap[u.Op.Key] && !l.assigned[u] && !l.missing[u]
	})
}

// rolledBack reports whether one of the updates gave way to an older state after a fault was healed, on its own
// node or in the final reads. An update that has merely lost a conflict gives way to a later one.
func (l *ledger) rolledBack(updates []*account.Update, healed time.Duration) bool {
	among := xslices.Set(updates, func(u *account.Update) *account.Update { return u })
	for _, read := range l.sampleReads(func(read *account.Read) bool { return read.Op.Invoke >= healed }) {
		for _, u := range read.Lacks(history.Never).Updates {
			if !among[u] || read.Op.Invoke < l.final && read.Op.Server() != u.Op.Server() {
				continue
			}
			if read.Object.Shape != account.Register {
				return true
			}
			if source, _ := read.Source(); source == nil || source.Complete < u.Invoke {
				return true
			}
		}
	}
	return false
}

// untilRejoined cuts off the updates that follow a pause after the last proven loss, once the fault is healed.
func (l *ledger) untilRejoined(updates []*account.Update, healed time.Duration) []*account.Update {
	const pauseFactor = 10
	end := len(updates)
	usual := (updates[end-1].Complete - updates[0].Complete) / time.Duration(end)
	for i := end - 1; i > 0 && !l.lost[updates[i]] && updates[i].Complete > healed; i-- {
		if updates[i].Complete-updates[i-1].Complete > pauseFactor*usual {
			end = i
		}
	}
	return updates[:end]
}

// nearest returns the fault that is closest to a time, or nil if none is closer than its own length.
// A clock case takes all the time from its start, because a wrong timestamp stays after the clock is right.
func nearest(faults []Fault, t time.Duration) (found *Fault) {
	least := history.Never
	for i := range faults {
		f := &faults[i]
		if f.isClockCase() && t >= f.From-f.Event.Took {
			return f
		}
		if distance := max(f.From-t, t-f.To); distance < min(least, f.Length()) && !f.isClockCase() {
			found, least = f, distance
		}
	}
	return found
}
