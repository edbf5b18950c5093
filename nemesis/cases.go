package nemesis

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// A caseCard is one case of a schedule, before it has its times and victims.
type caseCard struct {
	card
	part string // a value of history.Event.Case
	turn bool   // it only repeats the first case at further nodes
}

// The shapes that can make a case, best first. Each puts the first node of its order among a minority of victims.
var (
	leaderCuts     = []string{"leader-minority", "leader", "majority-minority", "one"}
	leaderOutages  = []string{"leader", "one", "leader-minority", "minority"}
	followerShapes = []string{"follower", "one", "majority-minority"}
)

// decidingFamilies are those whose cases come first.
var decidingFamilies = family.Names(func(row *family.Row) bool { return len(row.DecidingCases) > 0 })

// Cases returns the length of each long fault that the word "cases" puts at the start of the schedule, in a cluster of
// this size. A trial's Duration must leave room for those and their rests. Without that word, the result is empty.
func (s Schedule) Cases(nodes int) []time.Duration {
	if s.cases.Hold == 0 {
		return nil
	}
	return xslices.Map(s.caseCards(cluster.Names(nodes)), s.holdOf)
}

func (s Schedule) holdOf(c caseCard) time.Duration { return cmp.Or(c.Length, s.cases.Hold) }

// caseCards returns one round of cases, the most important first: the leader cut off, a follower cut off, the leader
// killed, and the leader under each other family that takes nodes away. It uses only the schedule's own faults.
// If those are all clock faults, its one case is a wrong clock.
func (s Schedule) caseCards(nodes []cluster.Node) (round []caseCard) {
	for _, name := range xslices.Distinct(slices.Concat(decidingFamilies, s.families())) {
		cards := s.disruptions(name, nodes)
		if len(cards) == 0 {
			continue
		}
		aimed := aimedAt(cases.Leader, cards, leaderOutages)
		if cards[0].family.Cuts {
			aimed = append(aimedAt(cases.Leader, cards, leaderCuts), aimedAt(cases.Follower, cards, followerShapes)...)
		}
		round = append(round, aimed...)
		for _, c := range cards {
			if len(aimed) == 0 || c.shape.members != nil {
				round = append(round, caseCard{card: c, part: cases.Unaimed})
			}
		}
	}
	if len(s.picks) == 1 && s.picks[0].family.row().BoundedSkew && !s.picks[0].independent() {
		only := s.picks[0]
		return []caseCard{{card: card{only.injection, only.shapes[0], only.modes}, part: cases.Clock}}
	}
	if s.cases.Turns && len(round) > 0 && round[0].part == cases.Leader {
		round = append(round, turns(round, nodes)...)
	}
	return round
}

// roleCases returns the cases of a system with several groups of nodes: one node of each cut off, and then one killed.
// That is the leader if the group has one, and the first such group also has a follower cut off.
func (s Schedule) roleCases(nodes []cluster.Node, layout *roleLayout) (round []caseCard) {
	if layout == nil || len(layout.Groups(nodes)) == 1 {
		return nil
	}
	var follower []caseCard
	for _, name := range decidingFamilies {
		all := xslices.Filter(s.disruptions(name, nodes), func(c card) bool { return c.selector == selector{} })
		for _, g := range layout.Groups(nodes) {
			cards := xslices.FilterMap(all, func(c card) (card, bool) {
				if c.scope = (scope{nodes: g.Nodes}); c.family.Cuts {
					c.scope.others = without(nodes, g.Nodes)
				}
				return c.inGroup(g)
			})
			if len(g.Nodes) == 1 || len(among(layout.leaders, g.Nodes)) == 0 {
				round = append(round, aimedAt(cases.Unaimed, cards, []string{"one"})...)
				continue
			}
			round = append(round, aimedAt(cases.Leader, cards, []string{"leader", "one"})...)
			if follower == nil && slices.Contains(family.Named(name).DecidingCases, cases.Follower) {
				follower = aimedAt(cases.Follower, cards, []string{"follower", "one"})
			}
		}
	}
	return append(round, follower...)
}

// disruptions returns the family's faults that take nodes away or cut them off, and have no times of their own.
func (s Schedule) disruptions(family string, nodes []cluster.Node) (cards []card) {
	for _, p := range s.picks {
		disrupts := !p.family.Instant && (p.family.Away || p.family.Cuts)
		if p.family.Name != family || !disrupts || p.independent() || p.moment != noMoment || p.holds {
			continue
		}
		modes := p.modes[:min(1, len(p.modes))] // of partitions the silent one, which takes longest to notice
		for _, shape := range p.shapes {
			if !shape.clients && !shape.rolls && len(nodes) >= shape.AtLeast {
				cards = append(cards, card{p.injection, shape, modes})
			}
		}
	}
	return cards
}

// aimedAt returns the case with the first of the shapes that a card has, or none.
func aimedAt(part string, cards []card, shapes []string) []caseCard {
	for _, name := range shapes {
		for _, c := range cards {
			if c.shape.Name == name {
				c.shape.Leader, c.shape.Follower = part == cases.Leader, part == cases.Follower
				return []caseCard{{card: c, part: part}}
			}
		}
	}
	return nil
}

// turns returns as many repetitions of the first case as its family needs to reach every node.
func turns(round []caseCard, nodes []cluster.Node) (more []caseCard) {
	again, left := round[0], len(nodes)
	again.turn = true
	for _, c := range round {
		if c.family == again.family && c.part != cases.Unaimed {
			left -= c.victims(nodes)
		}
	}
	for ; left > 0; left -= again.victims(nodes) {
		more = append(more, again)
	}
	return more
}

func (c caseCard) victims(nodes []cluster.Node) int { return max(1, len(c.shape.Choose(nodes).Nodes)) }

// planCases returns the cases, an event for each that is left out, and when the last rest ends.
func (s Schedule) planCases(stage harness.Stage, layout *roleLayout) (faults []fault, skipped []history.Event, end time.Duration) {
	nodes, rng := stage.Cluster.Nodes(), stage.Rand
	round := s.caseCards(nodes)
	if byRole := s.roleCases(nodes, layout); len(byRole) > 0 {
		round = byRole
	}
	round = xslices.Filter(round, func(c caseCard) bool { return c.possible(c.shape, nodes, layout) == nil })
	if len(round) == 0 {
		return nil, nil, 0
	}
	order := shuffled(rng, nodes)
	next := map[*Family]int{} // the index in order of the family's next victim, if the leader is unknown
	count := cmp.Or(s.cases.Count, len(round))
	for i := range max(count, len(round)) {
		c := round[i%len(round)]
		f := c.deal(rng)
		f.timing = s.cases
		f.order = slices.Concat(order[next[c.family]:], order[:next[c.family]])
		if c.part != cases.Unaimed {
			next[c.family] = (next[c.family] + c.victims(nodes)) % len(nodes)
		}
		f.begin = end + s.cases.Search
		f.end = f.begin + s.holdOf(c)
		switch {
		case s.cases.Measure || i < count && f.end <= stage.Duration:
			faults, end = append(faults, f), f.end+s.cases.Rest
		case i < len(round):
			event := f.event(history.Skip)
			event.Shape = cmp.Or(event.Shape, faulttext.CasesWord) // A skip without a shape would stand for the whole family.
			event.Reason = "there was no time for this case; raise the duration, or go test's -timeout"
			skipped = append(skipped, event)
		}
	}
	return faults, skipped, end
}

func (c caseCard) deal(rng *rand.Rand) fault {
	only := deck{piles: [2][]card{{c.card}}}
	f := only.deal(rng)
	f.part, f.turn = c.part, c.turn
	return f
}

// planComparison plans the cases, and the ordinary faults in the time after them. Words that have their own rate keep
// it throughout.
func (s Schedule) planComparison(stage harness.Stage, layout *roleLayout) ([]fault, []history.Event, error) {
	faults, skipped, end := s.planCases(stage, layout)
	nodes, roles := stage.Cluster.Nodes(), layout
	add := func(part Schedule, begin time.Duration) error {
		mixed, impossible, err := part.plan(nodes, roles, max(0, stage.Duration-begin), stage.Rand)
		for _, f := range mixed {
			f.begin, f.end, f.part, f.unaimed = f.begin+begin, f.end+begin, cases.Mixed, s.cases.Unaimed
			faults = append(faults, f)
		}
		skipped = append(skipped, impossible...)
		return err
	}
	last := s
	last.picks = slices.DeleteFunc(slices.Clone(s.picks), pick.independent)
	foreground := Schedule{picks: slices.DeleteFunc(slices.Clone(last.picks), pick.inBackground)}
	decks, _ := foreground.decks(nodes, roles)
	if len(decks) > 0 && stage.Duration > end && cmp.Or(s.Interval, DefaultInterval) == DefaultInterval {
		last.Interval = min(DefaultInterval, (stage.Duration-end)/time.Duration(len(decks))) // so that every family has a fault
	}
	err := cmp.Or(add(last, end), add(Schedule{picks: xslices.Filter(s.picks, pick.independent)}, 0))
	return inOrder(faults), skipped, err
}

// playMeasurement plays the deciding cases without pauses of a fixed length. See [player.measure].
func (s Schedule) playMeasurement(ctx context.Context, stage harness.Stage, layout *roleLayout) error {
	const deciding = 3                  // A paused leader is not replaced later than one that is cut off.
	clockCase := s.planClockCase(stage) // before the draws that depend on the system
	planned, _, _ := s.planCases(stage, layout)
	var faults []fault
	for i, f := range planned {
		if i < deciding || f.turn || f.scope.nodes != nil {
			f.begin, f.end = time.Duration(i), time.Duration(i) // only their order matters
			faults = append(faults, f)
		}
	}
	for _, f := range clockCase {
		f.begin, f.end = time.Duration(len(planned)), time.Duration(len(planned))
		faults = append(faults, f)
	}
	stage.Duration, stage.Pace = 0, nil
	return cmp.Or(play(ctx, stage, inOrder(faults), nil), cases.ErrMeasured)
}

// planClockCase returns the fault with which a measurement ends, or none.
func (s Schedule) planClockCase(stage harness.Stage) []fault {
	clocks := xslices.Filter(s.picks, func(p pick) bool { return p.family.row().BoundedSkew })
	if s.cases.Clock == 0 || len(clocks) == 0 {
		return nil
	}
	last := clocks[len(clocks)-1]
	order := shuffled(stage.Rand, stage.Cluster.Nodes())
	f := caseCard{card: card{last.injection, last.shapes[0], last.modes}, part: cases.Clock}.deal(stage.Rand)
	f.order, f.timing = order, s.cases
	f.end = s.cases.Clock
	faults := []fault{f}
	s.limitClocks(faults, s.cases.Clock)
	return faults
}

// endsMeasurement reports whether the fault is the clock case of a measuring trial.
func (f fault) endsMeasurement() bool { return f.part == cases.Clock && f.timing.Clock > 0 }

// classify completes a case whose victims have been chosen. Only now is it known whether they include the leader.
func (f *fault) classify(leader cluster.Node) {
	switch {
	case f.endsMeasurement():
	case f.timing.Measure:
		f.part = cases.Measurement
	case f.part != cases.Unaimed || leader == "" || len(f.hit.Nodes) == 0:
	case slices.Contains(f.hit.Nodes, leader):
		f.part = cases.Leader
	default:
		f.part = cases.Follower
	}
}
