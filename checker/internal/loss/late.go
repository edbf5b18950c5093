package loss

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/calm"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Late checks a bound on convergence against every read. Once a period has been calm for that long, the replicas must
// agree about each update that is older than the bound. They may agree that it is lost, even all at once, so a read
// that lacks an update breaks the bound only if a later read has it.
//
// Tested counts the reads that such updates were due for. That includes those during the allowance for TCP, although
// these break nothing: if they lack an update, a trial reads again when the allowance is over.
func Late(ctx context.Context, run *history.Run, rules account.Rules, periods calm.Periods, bound time.Duration) (tested int, v *anomaly.Violation) {
	for object := range Objects(ctx, run, rules) {
		c := newLateCheck(run, object, bound)
		for _, read := range object.Reads {
			period := periods.At(read.Op)
			if period == nil || read.Partial || ctx.Err() != nil {
				continue
			}
			if deadline := c.deadline(read); deadline > period.From && c.firstDone < deadline {
				tested++
			}
			if v := c.add(read, period); v != nil {
				return tested, v
			}
		}
	}
	return tested, nil
}

// A lateCheck follows the reads of one object, in the order of their invocation.
type lateCheck struct {
	report *Report // only for witnesses
	object *account.Object
	bound  time.Duration

	settling, final time.Duration // when those phases began

	firstDone, lastInvoked time.Duration             // of the updates
	writes                 map[int64]*account.Update // of a register: the last one of each value
	lastShown              map[int64]*account.Read   // by value or element

	period   *calm.Period
	replicas []*replicaReads // of that period
}

// replicaReads are the reads of one replica since TCP had resumed.
type replicaReads struct {
	name  string
	reads []*account.Read
}

func newLateCheck(run *history.Run, object *account.Object, bound time.Duration) *lateCheck {
	c := &lateCheck{report: &Report{run: run}, object: object, bound: bound, firstDone: history.Never}
	c.settling, c.final = run.PhaseBegins(history.Settling), run.PhaseBegins(history.Final)
	c.writes, c.lastShown = map[int64]*account.Update{}, map[int64]*account.Read{}
	for _, u := range object.Updates {
		c.firstDone, c.lastInvoked = min(c.firstDone, u.Complete), max(c.lastInvoked, u.Invoke)
		if object.Shape == account.Register && !u.Removes {
			c.writes[u.Value] = u
		}
	}
	for _, read := range object.Reads {
		for _, value := range read.Values {
			c.lastShown[value] = read
		}
	}
	return c
}

// deadline returns the time before which an update must have been acknowledged to be due for the read.
func (c *lateCheck) deadline(read *account.Read) time.Duration { return read.Op.Invoke - c.bound + 1 }

// binds reports whether the period had been calm for the bound when the read began.
func (c *lateCheck) binds(read *account.Read) bool { return c.deadline(read) > c.period.Connected }

// add compares a read with the earlier ones of each replica, including its own.
func (c *lateCheck) add(read *account.Read, period *calm.Period) *anomaly.Violation {
	if period != c.period {
		c.period, c.replicas = period, nil
	}
	if read.Op.Invoke < period.Connected {
		return nil
	}
	own := xslices.Find(c.replicas, func(r *replicaReads) bool { return r.name == Replica(read.Op) })
	if own == nil {
		own = &replicaReads{name: Replica(read.Op)}
	}
	v := c.arrivesLater(read)
	for _, other := range c.replicas {
		if last := other.reads[len(other.reads)-1]; v == nil && c.binds(last) && read.Differs(last) {
			v = cmp.Or(c.disagreement(last, read), c.overtaken(last, read, own))
		}
	}
	if len(own.reads) == 0 {
		c.replicas = append(c.replicas, own)
	}
	own.reads = append(own.reads, read)
	return v
}

// arrivesLater returns a violation if the read lacks an update that is due, and that a later read shows.
func (c *lateCheck) arrivesLater(read *account.Read) *anomaly.Violation {
	register := c.object.Shape == account.Register
	if !register && c.object.Shape != account.Collection || !c.binds(read) || c.showsRecent(read, c.deadline(read)) {
		return nil
	}
	for _, u := range read.Lacks(c.deadline(read)).Updates {
		ambiguous := u.Removes || c.object.HasRemoval(u.Value) || register && c.writes[u.Value] != u
		if shown := c.lastShown[u.Value]; shown != nil && !ambiguous && shown.Op.Invoke > read.Op.Complete {
			// A version can prove that the later read shows an older write of the same value.
			if !register || !slices.Contains(shown.Lacks(u.Complete+1).Updates, u) {
				return c.violation(only(u), read, shown)
			}
		}
	}
	return nil
}

// disagreement returns a violation if two reads differ in an update that is due for both. It compares them only if no
// recent update can hide that.
func (c *lateCheck) disagreement(earlier, read *account.Read) *anomaly.Violation {
	deadline := c.deadline(earlier)
	quiet := c.lastInvoked < earlier.Op.Invoke
	if c.object.Shape == account.Register {
		quiet = !c.showsRecent(read, deadline) && !c.showsRecent(earlier, deadline)
	}
	if !quiet {
		return nil
	}
	// The final reads of one round count as simultaneous.
	ofOneRound := earlier.Op.Invoke >= c.final || earlier.Op.Invoke >= max(c.settling, c.deadline(read))
	ofOneRound = ofOneRound && Replica(earlier.Op) != Replica(read.Op)
	for _, b := range account.Compare([]*account.Read{earlier, read}, deadline).Behind {
		if ofOneRound || b.Concurrent || b.Read.Op.Complete < b.Ahead.Op.Invoke {
			return c.violation(b.Gap, b.Read, b.Ahead)
		}
	}
	return nil
}

// source returns the write whose value a read of a register returned, or nil.
func (c *lateCheck) source(read *account.Read) *account.Update {
	if len(read.Values) == 0 {
		return nil
	}
	return c.writes[read.Values[len(read.Values)-1]]
}

func (c *lateCheck) showsRecent(read *account.Read, deadline time.Duration) bool {
	source := c.source(read)
	return source != nil && source.Invoke >= deadline
}

// overtaken is for an object that keeps changing, so that recent updates hide the others. It returns a violation if
// another replica was ahead of a read more than the bound before it, and had not gone back at a later read.
func (c *lateCheck) overtaken(behind, later *account.Read, other *replicaReads) *anomaly.Violation {
	deadline := c.deadline(behind)
	before := other.reads[:sort.Search(len(other.reads), func(i int) bool { return other.reads[i].Op.Invoke >= deadline })]
	for len(before) > 0 && before[len(before)-1].Op.Complete >= deadline {
		before = before[:len(before)-1]
	}
	if len(before) == 0 || later.Op.Invoke <= behind.Op.Complete || other.name == Replica(behind.Op) {
		return nil
	}
	ahead := before[len(before)-1]
	if c.object.OnlyGrows() {
		if sum := ahead.Sums()[0]; c.binds(ahead) && behind.Sums()[0] < sum && sum <= later.Sums()[0] && neverFell(other, ahead) {
			return c.violation(account.Gap{}, behind, ahead, later)
		}
		return nil
	}
	shown := c.source(ahead)
	if shown == nil || !shown.Owed(deadline) || c.showsRecent(behind, shown.Invoke) {
		return nil
	}
	lacks := func(r *account.Read) bool { return slices.Contains(r.Lacks(shown.Complete+1).Updates, shown) }
	if !lacks(behind) || lacks(later) || slices.ContainsFunc(other.reads[len(before):], lacks) || !c.knew(before, behind) {
		return nil
	}
	return c.violation(only(shown), behind, ahead, later)
}

// neverFell reports whether none of a replica's reads of a counter was less than an earlier one.
func neverFell(replica *replicaReads, earlier *account.Read) bool {
	return !slices.ContainsFunc(replica.reads, func(r *account.Read) bool {
		return r.Op.Invoke > earlier.Op.Complete && r.Sums()[0] < earlier.Sums()[0]
	})
}

// knew reports whether a replica had the value of another one's read before the last of its own reads. Otherwise that
// value may yet have won a conflict.
func (c *lateCheck) knew(own []*account.Read, other *account.Read) bool {
	source, _ := other.Source()
	last := own[len(own)-1]
	if source == nil || Replica(source.Op) == Replica(last.Op) || c.binds(last) && source.Owed(c.deadline(last)) {
		return true
	}
	return slices.ContainsFunc(own, func(earlier *account.Read) bool { return earlier.Shows(source) && earlier.Op.Complete < last.Op.Invoke })
}

// violation takes the read that is behind first.
func (c *lateCheck) violation(gap account.Gap, reads ...*account.Read) *anomaly.Violation {
	behind := reads[0]
	headline := fmt.Sprintf("after more than %v without a fault, %s still lacked an update of %s that was older than that",
		c.bound, Replica(behind.Op), c.report.objectName(behind))
	return new(c.report.violation(anomaly.Diverged, headline, gap, reads...))
}

// EndedWithin reports whether the round began before the bound had passed since the last fault and the last update of
// each object on which the replicas differ.
func (r *Report) EndedWithin(bound time.Duration) bool {
	calmFor := r.Periods().Before(r.round.From)
	return !slices.ContainsFunc(r.amiss, func(c account.Comparison) bool {
		recent := func(u *account.Update) bool { return u.Invoke > r.round.From-bound }
		return c.Different != nil && calmFor >= bound && !slices.ContainsFunc(c.Best.Object.Updates, recent)
	})
}

// Periods returns the calm periods of the run.
func (r *Report) Periods() calm.Periods {
	if r.periods == nil {
		r.periods = calm.Of(r.run)
	}
	return r.periods
}
