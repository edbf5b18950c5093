package statistics

import (
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A LeaderChange is how a system came by another leader. There is one for each
// kill, pause or partition that aimed at the leader, whom the system itself had
// just named, and for each separation of rooms that left the leader in the smaller
// one. It counts as seen only if the system named a new leader before the fault was
// healed. The change takes from the moment when the fault was in force
// until, with the fault still in force, a write or another update was
// acknowledged that was invoked since, through a node other than the
// leader's that then reached a majority of nodes. Updates that completed while the
// system still named its old leaders do not count: they went to another shard, or
// to the leader that was cut off. Releases up to 0.1.0 did not always ask for the new leader,
// so in their runs the acknowledged update alone counts.
type LeaderChange struct {
	Fault int           `json:"fault"`
	At    time.Duration `json:"at_ns"`
	// Took is negative if the fault was healed, or the run over, before that
	// was seen.
	Took time.Duration `json:"took_ns"`
}

// leaderChanges are as LeaderChange defines them, in the order of their faults.
type leaderChanges []leaderChange

type leaderChange struct {
	fault         int
	since, healed time.Duration
	leader        string
	elected       bool          // like replaced, but never assumed
	replaced      bool          // whether the system named a new leader
	unchanged     time.Duration // until when it did not
	latestHeal    time.Duration // of this fault and the earlier ones
	first         time.Duration // completion of what another leader served

	// These describe the updates that were invoked after the new leader was seen, if it was.
	seen      time.Duration
	firstSure time.Duration // the first completion of an acknowledged one
	refused   time.Duration // the last invocation of a failed one
}

func newLeaderChanges(run *history.Run) leaderChanges {
	var all leaderChanges
	watched := watchedFailovers(run)
	heals, failovers := map[int]history.Event{}, map[int]history.Event{} // by fault
	for _, e := range slices.Backward(run.Events) {
		switch leader := e.TakesLeader(); {
		case e.Type == history.Heal:
			heals[e.Fault] = e
		case e.Type == history.Failover && e.Leader != "":
			failovers[e.Fault] = e
		case leader != "":
			c := leaderChange{fault: e.Fault, since: e.Time, healed: history.Never, leader: leader}
			if heal, known := heals[e.Fault]; known {
				c.healed, c.replaced = heal.Time, heal.Leader != "" && heal.Leader != leader
			}
			if failover, known := failovers[e.Fault]; known {
				c.replaced, c.unchanged = true, failover.Time-failover.Took
				c.seen, c.firstSure = failover.Time, c.healed
			}
			c.elected = c.replaced
			c.replaced, c.first = c.replaced || !watched, c.healed
			all = append(all, c)
		}
	}
	slices.Reverse(all)
	for i := range all {
		all[i].latestHeal = max(all[i].healed, all[max(i-1, 0)].latestHeal)
	}
	return all
}

// watchedFailovers reports whether a failover would be among the run's events if there had been
// one. That is false for trials of releases up to 0.1.0. They have the same format version as later
// ones, so they are recognized by lacking everything that later releases record.
func watchedFailovers(run *history.Run) bool {
	if m := run.Manifest; !run.IsTrial() || m.Started.IsZero() || m.Derived != (history.Derived{}) || m.Request != nil {
		return true
	}
	return slices.ContainsFunc(run.Events, func(e history.Event) bool {
		return e.Type == history.Coverage || e.Type == history.Failover || e.Type == history.Waited || e.Activity != nil
	})
}

// add looks at an operation; operations may be told in any order.
func (l leaderChanges) add(o *history.Operation, kinds history.Kinds, place placement) {
	// A long run has thousands of faults, of which few were in force when the operation began.
	for i := sort.Search(len(l), func(i int) bool { return l[i].latestHeal > o.Invoke }); i < len(l) && l[i].since <= o.Invoke; i++ {
		c := &l[i]
		if !c.replaced || o.Invoke >= c.healed || o.Complete < c.unchanged || o.Server() == c.leader || place.sides[o.Server()] != OnMajority {
			continue
		}
		m := kinds.OfOperation(o)
		acknowledged := m.Changed(o) || m.Granted(o)
		if acknowledged {
			c.first = min(c.first, o.Complete)
		}
		switch {
		case c.seen == 0 || o.Invoke < c.seen:
		case acknowledged:
			c.firstSure = min(c.firstSure, o.Complete)
		case m.Updates && !o.Answered():
			c.refused = max(c.refused, o.Invoke)
		}
	}
}

// minRefusal is how long a new leader must refuse updates to show that it did not acknowledge those
// just before it was seen.
const minRefusal = time.Second

// served returns when the new leader first acknowledged an update, or healed if it did not.
func (c leaderChange) served() time.Duration {
	if c.seen > 0 && min(c.refused, c.firstSure) >= c.seen+minRefusal {
		return c.firstSure
	}
	return c.first
}

func (l leaderChanges) changes() []LeaderChange {
	var all []LeaderChange
	for _, c := range l {
		change := LeaderChange{Fault: c.fault, At: c.since, Took: -1}
		if c.served() < c.healed {
			change.Took = c.served() - c.since
		}
		all = append(all, change)
	}
	return all
}

// idle counts the new leaders that acknowledged no update before their fault was healed.
func (l leaderChanges) idle() (count int) {
	return xslices.Count(l, func(c leaderChange) bool { return c.elected && c.served() >= c.healed })
}
