package nemesis

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// backgroundSpan is the number of other faults after which a background fault ends.
const backgroundSpan = 3

// hiddenPauses is how many pauses of the leader come with a jump of its clock, if reads wait at it. Each is a race between
// those reads and the timer that deposes the leader.
const hiddenPauses = 5

// inBackground reports whether the word's faults run beside the others instead of taking turns with
// them. That holds for clock faults without explicit timing, because a wrong clock seldom does harm
// while the nodes can reach each other.
func (p pick) inBackground() bool {
	return p.family.On == history.OnClocks && p.options == options{} && p.moment == noMoment
}

// planShared plans the words that share the interval. Background words do not change the faults of
// the others. If there are no others, they take the slots themselves.
func (s Schedule) planShared(nodes []cluster.Node, roles *roleLayout, duration time.Duration, rng *rand.Rand) ([]fault, []history.Event) {
	foreground, background := s, s
	foreground.picks = slices.DeleteFunc(slices.Clone(s.picks), pick.inBackground)
	background.picks = slices.DeleteFunc(slices.Clone(s.picks), func(p pick) bool { return !p.inBackground() })
	faults, skipped := foreground.planSlots(nodes, roles, duration, rng)
	if len(faults) == 0 {
		return s.planSlots(nodes, roles, duration, rng)
	}
	decks, impossible := background.decks(nodes, roles)
	if len(decks) > 0 {
		accompanied := faults
		if background.picks[0].byDefault {
			accompanied = laterHalf(faults, duration)
		}
		beside := planBackground(decks, accompanied, nodes, duration, rng)
		if roles == nil {
			s.hideAbsences(accompanied, beside, rng)
		}
		faults = inOrder(slices.Concat(faults, beside))
	}
	return faults, append(skipped, impossible...)
}

// planBackground plans one fault that begins during each foreground fault and ends during a later
// one. The foreground faults thus meet both clocks that have long been wrong and clocks that change.
func planBackground(decks []*rotation, foreground []fault, nodes []cluster.Node, duration time.Duration, rng *rand.Rand) (faults []fault) {
	times := make([]time.Duration, len(foreground))
	var last time.Duration // after which a fault would hide how long the system takes to recover
	for i, f := range foreground {
		last = max(last, min(f.end+time.Microsecond, duration))
		times[i] = f.begin + time.Duration(uniform(rng, 0.1, 0.6)*float64(f.end-f.begin)).Truncate(time.Microsecond)
	}
	slices.Sort(times) // foreground faults may overlap
	for i, begin := range times {
		f := decks[i%len(decks)].deal(rng)
		f.order = shuffled(rng, nodes)
		f.background, f.begin, f.end = true, begin, last
		if i+backgroundSpan < len(times) {
			f.end = times[i+backgroundSpan]
		}
		faults = append(faults, f)
	}
	return faults
}

// hideAbsences sets the leader's clock back as it is first cut off, and as it is first paused. By that clock it has not been
// away when it serves again, and leases rest on the assumption that this cannot happen. Chance seldom combines the two.
//
// It changes the background fault that begins during each of those, unless the user has chosen the timing or the clock faults.
func (s Schedule) hideAbsences(foreground, background []fault, rng *rand.Rand) {
	wholeClock := slices.ContainsFunc(s.picks, func(p pick) bool {
		return p.inBackground() && p.family.row().BoundedSkew && p.whole && len(p.modes) > 1
	})
	// The command that repeats a paced run may name the default interval.
	ownTiming := s.Overlap || s.cases.Hold > 0 || cmp.Or(s.Interval, DefaultInterval) != DefaultInterval
	if !wholeClock || ownTiming {
		return
	}
	hidden := map[*Family]int{}
	var behind time.Duration
	for i, outage := range foreground {
		row, f := outage.family.row(), &background[i] // Without overlap, both lists are in the order of time.
		deposes := outage.shape.Leader && outage.moment == noMoment && (row.Freezes() || row.Cuts && !outage.clients && outage.shape.cutsBothWays())
		asked := s.asks && row.Freezes()
		most := 1
		if asked {
			most = hiddenPauses
		}
		if !deposes || hidden[outage.family] >= most || !f.family.row().BoundedSkew {
			continue
		}
		hidden[outage.family]++
		foreground[i].asked = asked
		f.shape, f.mode = Roles("leader")[0], jumpMode
		if !s.asks {
			behind = 0
		}
		behind += longJump(rng) // The victim's clock may still be behind, and must not jump forward.
		f.Effect = wrong(cluster.Clock{Offset: -behind})
		f.begin = outage.begin + time.Microsecond // The player then knows whom the outage has hit.
	}
}

// askVictims sends reads of recent updates to the victims of a fault that is meant to have those. Just before the fault, they
// renew a lease and open connections. Just before its end, they wait on those connections, and are the first thing that a victim
// sees. The workers' requests need a new connection after each timeout, so they come later.
func (p *player) askVictims(ctx context.Context, f fault) {
	if f.asked {
		p.stage.Record(cue.Ask.At(f.hit.Nodes...))
		concurrently.Sleep(ctx, burst)
	}
}

func (s Shape) cutsBothWays() bool {
	sends, receives := s.directions()
	return sends && receives
}

// leaderFor returns the node that a fault takes for the leader. A background fault begins while the
// cluster may have two leaders or none, and must not delay the fault that causes this. It takes the
// leader that this fault was aimed at, or else the last one that is known.
func (p *player) leaderFor(ctx context.Context, f fault) (cluster.Node, error) {
	if !f.background {
		return p.awaitLeader(ctx, f)
	}
	members := p.peers(f)
	for _, other := range slices.Backward(p.others(0)) {
		if !other.background && slices.Contains(members, other.leader) {
			return other.leader, nil
		}
	}
	for _, leader := range []cluster.Node{p.leaderNow(ctx), p.lastLeader} {
		if slices.Contains(members, leader) {
			return leader, nil
		}
	}
	return "", errors.New("no leader was found in time")
}
