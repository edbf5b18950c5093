// Package nemesis holds the faults that a trial injects, one file a family,
// and the schedule that says when.
//
// # Faults
//
// A family is a kind of fault: partition, kill, latency. A shape is how the
// victims of one fault are chosen: the leader, a minority, a ring. Every shape
// is a pure function of the cluster's nodes in some order; whom it hits is
// decided by the order alone. The schedule draws a random order for each fault,
// and when the time has come, the shapes that aim at the leader get it with the
// leader in front, and those that spare it with the leader at the end. So one
// schedule fits every system, although each has another leader by then. In a system
// that has no leader, ever, they hit random nodes, and their names say so: random,
// random-minority. At the end of a fault at the leader, just before it is healed, the
// system is asked who leads then: a fault that nobody else came to lead under was too
// short. A mode is a way to do it to them: cut silently, jump, drift.
// It draws how bad the fault is, and is planned with it, since what happened is
// to be compared between systems and repeated.
//
// # Schedule
//
// A plan is made before the first fault, as a pure function of seed, nodes,
// duration and what the world can inject, and several systems can be tried under
// the very same one. Three
// decisions make that plan find bugs in a short time:
//
//   - Families take turns, in rounds of random order, instead of being drawn
//     independently, so that even a few faults include every family.
//   - Two of three faults of a family aim at the leader, alone or with others,
//     and the first one does: the weakness of most systems is what a leader
//     does that no longer is one.
//   - Lengths are spread around election time-outs, shorter and longer. Those
//     of faults that aim at the leader tend to be longer, because it must be
//     replaced before it can be wrong.
//
// A fault may wait for a moment instead: that a node writes a line that matches to its
// log. Then it falls between two steps of a protocol; see When. A Script lists faults
// with their times, and nothing is drawn.
//
// # Healing
//
// Whatever happens (the context ends, an action fails, something panics), Play
// undoes its faults, then makes every link healthy, every clock right and every
// node run. What it cannot heal is its error.
//
// Faults may overlap. What a link has is computed from all faults in force on
// it: cut while one of them cuts it, silently if one does so silently, and with
// the delays and losses of all together. So healing one takes its own part away
// and no other's. A node's clock is the last fault's in force; a disk has one
// trouble at a time; kills and pauses take only nodes that run. What a user's own family does may take its time: no other
// fault waits for it.
package nemesis

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// DefaultInterval is the Interval of a Schedule that sets none: seven faults in
// ten seconds, most of them longer than an election of some hundred milliseconds.
const DefaultInterval = 1500 * time.Millisecond

// A Schedule is the nemesis that injects faults in seeded random order. Its
// zero value injects none. Make one with Parse, or with Partitions, Kills and
// the other families' functions, With, and Combine.
type Schedule struct {
	// Interval is the mean time from the beginning of one fault to that of the
	// next. Faults last between a sixth and one and a half of it, twice that if
	// they overlap. Zero means DefaultInterval, paced by what the system does:
	// see [harness.Stage].
	Interval time.Duration
	// Overlap lets faults last longer than until the next one begins.
	Overlap bool
	// Liveness ends the faults phase with a liveness check: the last faults are healed only on a
	// majority of the members, which must then serve. The target must set Claim.Available.
	Liveness bool

	picks    []pick
	episodes []episodePick // in their order
	cases    cases.Timing
	limits   faulttext.Limits
	defaults bool // whether it has the word "default"
	asks     bool // whether reads may be sent to a paused leader; see WithCues

	defaultSkew time.Duration // set by Fit

	// These are set by ForClaim.
	lossBound        time.Duration
	outageBound      time.Duration
	smallClockErrors bool
	lateEffects      bool
	oneLeader        bool
	leaderBound      time.Duration
}

// None injects nothing.
func None() Schedule { return Schedule{} }

// Partitions draws from partitions of these shapes, or of all if there are
// none: "leader", "bridge:reset", "rooms:n1,n2/n3,n4,n5". It panics if there is
// no such shape; List names them.
func Partitions(shapes ...string) Schedule { return must(&partition, shapes) }

// Rooms cuts machine rooms off from each other, again and again: with
// {n1 n2 n3} and {n4 n5}, five nodes in two rooms show what CAP is about, since one
// room has a majority and the other one has none. A node in no room keeps all its
// links. It panics if there are fewer than two rooms, or one node is in two.
func Rooms(rooms ...[]cluster.Node) Schedule {
	return Partitions(faulttext.RoomsWord + ":" + faulttext.Rooms(rooms...))
}

// Kills draws from kills with restart of nodes in these roles, or in all if
// there are none: "leader", "majority", "leader@redis-server". It panics if
// there is no such role.
func Kills(roles ...string) Schedule { return must(&kill, roles) }

// Pauses is as Kills, with pauses.
func Pauses(roles ...string) Schedule { return must(&pause, roles) }

// Latency draws from delays of links in these shapes, or in all if there are
// none: "leader", "minority". It panics if there is no such shape.
func Latency(shapes ...string) Schedule { return must(&latency, shapes) }

// Loss is as Latency, with packets lost.
func Loss(shapes ...string) Schedule { return must(&loss, shapes) }

// Flaky is as Latency, with packets delayed, lost, reordered, duplicated and
// corrupted.
func Flaky(shapes ...string) Schedule { return must(&flaky, shapes) }

// Slow is as Latency, with throughput bounded.
func Slow(shapes ...string) Schedule { return must(&slow, shapes) }

// Clocks draws from wrong wall clocks of nodes in these roles, going wrong in
// these ways, or in all if there are none: "leader", "jump", "leader:strobe".
// It panics if there is no such role or way.
func Clocks(roles ...string) Schedule { return must(&clock, roles) }

// PowerLosses is as Kills, with what was not synced lost.
func PowerLosses(roles ...string) Schedule { return must(&powerLoss, roles) }

// With draws from a user's own families, in all their shapes. It panics if one of them
// is not sound, and says why. For some shapes, or with words of the built-in families,
// see Parse.
func With(own ...Family) Schedule {
	all, err := families(own)
	if err != nil {
		panic("nemesis: " + err.Error())
	}
	var s Schedule
	for _, f := range all[len(all)-len(own):] {
		s.add(everything(f))
	}
	return s
}

func must(f *Family, shapes []string) Schedule {
	if len(shapes) == 0 {
		shapes = []string{""}
	}
	var s Schedule
	for _, name := range shapes {
		p, err := parseWord(faulttext.Prefixed(f.syntax(), name), builtin)
		if err != nil {
			panic("nemesis: " + err.Error())
		}
		s.add(p)
	}
	return s
}

// Combine draws from the faults of all schedules. Interval is the first one
// that is set; Overlap and Liveness are set if one of them sets them.
func Combine(schedules ...Schedule) Schedule {
	var all Schedule
	for _, s := range schedules {
		all.Interval = cmp.Or(all.Interval, s.Interval)
		all.Overlap = all.Overlap || s.Overlap
		all.cases = cmp.Or(all.cases, s.cases)
		all.limits.MaxSkew = cmp.Or(all.limits.MaxSkew, s.limits.MaxSkew)
		all.Liveness = all.Liveness || s.Liveness
		if s.defaults {
			all.defaults = true
			all.limits.Without = append(all.limits.Without, s.limits.Without...)
		}
		for _, p := range s.ownWords() {
			all.add(p)
		}
		for _, e := range s.episodes {
			all.appendEpisode(e)
		}
	}
	all.limits.Without = slices.DeleteFunc(all.limits.Without, func(name string) bool {
		return slices.ContainsFunc(all.picks, func(p pick) bool { return p.family.Name == name })
	})
	return all
}

// add leaves the picks of s alone, which other schedules may share.
func (s *Schedule) add(p pick) {
	switch i := slices.IndexFunc(s.picks, func(q pick) bool { return q.word == p.word && !q.ofEpisode }); {
	case i < 0:
		s.picks = append(slices.Clip(s.picks), p)
	case s.picks[i].byDefault:
		s.picks = slices.Clone(s.picks)
		s.picks[i] = p
	}
}

// families are the names of all: the built-in ones in their order, then those of picks.
func (s Schedule) families() (names []string) {
	for _, f := range builtin {
		if !f.row().Replaceable { // so that a custom family of the same name keeps its place
			names = append(names, f.Name)
		}
	}
	for _, p := range s.picks {
		names = append(names, p.family.Name)
	}
	return xslices.Distinct(names)
}

// Name is the text from which Parse makes this schedule.
func (s Schedule) Name() string {
	if len(s.picks) == 0 {
		return faulttext.None
	}
	words := xslices.Map(s.episodes, episodePick.String)
	if s.defaults {
		words = append(words, faulttext.Default)
	}
	words = append(words, xslices.FilterMap(s.ownWords(), func(p pick) (string, bool) { return p.word, !p.byDefault })...)
	words = append(words, s.limits.Words()...)
	if s.Overlap {
		words = append(words, faulttext.Overlap)
	}
	if s.Liveness {
		words = append(words, faulttext.Liveness)
	}
	if s.cases.Hold > 0 {
		words = append(words, s.cases.String())
	}
	return faulttext.Join(words...)
}

// Play implements harness.Nemesis. It lasts for stage.Duration.
func (s Schedule) Play(ctx context.Context, stage harness.Stage) error {
	if len(s.episodes) > 0 {
		return s.playEpisodes(ctx, stage)
	}
	refused := refusal(ctx, stage)
	s.picks = slices.DeleteFunc(slices.Clone(s.picks), func(p pick) bool { return refused(p.injection) })
	layout := layoutOf(ctx, stage)
	if s.cases.Measure {
		return s.playMeasurement(ctx, stage, layout)
	}
	faults, skipped, err := s.planFor(stage, layout)
	if err != nil {
		return err
	}
	for _, event := range skipped {
		stage.Record(event)
	}
	if s.Interval != 0 || s.cases.Hold > 0 || slices.ContainsFunc(s.picks, pick.independent) {
		stage.Pace = nil
	}
	var check *livenessCheck
	if s.Liveness {
		check = planLiveness(stage, faults)
	}
	return play(ctx, stage, faults, check)
}

// planFor returns the faults to play on a stage, and an event for each that is left out.
func (s Schedule) planFor(stage harness.Stage, layout *roleLayout) ([]fault, []history.Event, error) {
	if s.cases.Hold > 0 {
		return s.planComparison(stage, layout)
	}
	faults, skipped, err := s.planWithOpening(stage.Cluster.Nodes(), layout, stage.Duration, stage.Rand)
	if s.smallClockErrors {
		s.limitClockErrors(faults, stage.Duration/2)
	}
	s.limitClocks(faults, stage.Duration)
	return faults, skipped, err
}

// limitClocks applies the user's and the claim's limit on clock errors to the faults of a phase.
func (s Schedule) limitClocks(faults []fault, phase time.Duration) {
	limit := cmp.Or(s.limits.MaxSkew, s.defaultSkew)
	if s.lateEffects {
		limit = cmp.Or(limit, skewOfLateEffects)
	}
	if limit > 0 {
		limitSkew(faults, limit, phase)
	}
}

// Needs implements harness.Nemesis.
func (s Schedule) Needs() []cluster.Fault { return needs(s.picks) }

// KillsAll reports whether a kill or a power loss of the schedule may hit all nodes of a cluster of this
// size at once. If so, a trial restarts all nodes at its end, and repeats the final reads.
func (s Schedule) KillsAll(nodes int) bool {
	return slices.ContainsFunc(s.picks, func(p pick) bool {
		kills := p.processes == "" && p.family.row().Crashes()
		return kills && (nodes == 1 || slices.ContainsFunc(p.shapes, func(shape Shape) bool { return shape.Name == "all" }))
	})
}

// Possible implements harness.Nemesis.
func (s Schedule) Possible(ctx context.Context, world cluster.World, nodes []cluster.Node, roles map[cluster.Node]string) error {
	if err := s.validateEpisodes(); err != nil { // Combine cannot refuse it.
		return err
	}
	return possible(ctx, world, nodes, roles, s.picks)
}
