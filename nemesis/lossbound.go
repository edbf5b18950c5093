package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

const (
	// maxExtendedBound is the largest bound for which a default duration grows.
	maxExtendedBound = time.Minute
	// boundMargin is the least period in which updates are further than the bound from every fault.
	boundMargin = time.Second
	// quickRestart is shorter than any failure detector's timeout.
	quickRestart = time.Millisecond
	// openingRest follows each opening fault, so that the replicas can synchronize.
	openingRest = 3 * time.Second
	// skewOfLateEffects is small enough for a trial to wait for work that a wrong clock has put off.
	skewOfLateEffects = 5 * time.Second
)

// ForClaim returns the schedule that tests a claim, and how much longer its faults phase should be. A
// trial calls it.
//
// Ordinary faults are too close together to break "loses at most D". Under that guarantee, the schedule
// opens with no fault for longer than D, a restart of the leader that is too quick for a failover, and
// a partition of the leader for at least three times D. It uses only faults that it has, and does
// without the opening if it has its own timing or the phase is too short.
//
// Under "unavailable for at most D", it opens with a partition of the leader and a kill of the leader that both outlast
// D, if the system claims to be available without some nodes.
//
// Under "one leader within D", it opens with a pause and a partition of the leader that both outlast D.
//
// A schedule with episodes has no opening. The extra time is a limit, because the phase ends with its last episode.
//
// Under "at least once" and "exactly once", clock errors stay within five seconds, unless the schedule sets their size.
//
// One large clock error allows any order of writes from then on. Under "last writer wins", the errors in the
// first half of the phase are therefore small, unless the schedule names their mode.
func (s Schedule) ForClaim(claim history.Claim) (adapted harness.Nemesis, extra time.Duration) {
	needs := policy.Of(claim)
	s.lossBound, s.smallClockErrors = min(needs.Bound(guarantee.FaultsApart), faulttext.MaxDuration), needs.Needs(guarantee.SmallClockErrors)
	s.outageBound = 0
	if needs.Available() != "" {
		s.outageBound = min(needs.Bound(guarantee.LongFault), faulttext.MaxDuration)
	}
	if s.outageBound > maxExtendedBound { // It must not take the opening from a shorter bound on loss.
		s.outageBound = 0
	}
	s.lateEffects, s.leaderBound = needs.Needs(guarantee.LateEffects), needs.Bound(guarantee.Leaders)
	s.oneLeader = needs.Needs(guarantee.Leaders) && s.leaderBound <= maxExtendedBound
	if len(s.episodes) > 0 {
		return s, time.Duration(len(s.episodes)) * longestEpisode
	}
	if s.lossBound <= maxExtendedBound {
		_, extra = s.opening()
	}
	return s, extra
}

// An openingFault is drawn from picks, and has fixed times.
type openingFault struct {
	picks      []pick
	begin, end time.Duration
}

// opening returns the faults that test the claim's bounds, and when the ordinary faults may begin.
func (s Schedule) opening() (faults []openingFault, length time.Duration) {
	// The command that repeats a paced run may name the default interval.
	ownInterval := s.Interval != 0 && s.Interval != DefaultInterval
	ownTimes := slices.ContainsFunc(s.picks, func(p pick) bool { return p.independent() || p.moment != noMoment })
	if s.lossBound+s.outageBound == 0 && !s.oneLeader || len(s.picks) == 0 || ownInterval || ownTimes {
		return nil, 0
	}
	length = s.lossBound + boundMargin
	add := func(picks []pick, lasts time.Duration) {
		if len(picks) > 0 {
			faults = append(faults, openingFault{picks, length, length + lasts})
			length += lasts + openingRest
		}
	}
	var cut time.Duration
	if s.lossBound > 0 {
		add(s.atLeader(restartsIntact), quickRestart)
		cut = 2*s.lossBound + max(s.lossBound, boundMargin)
	}
	if s.outageBound > 0 {
		outlasts := s.outageBound + max(s.outageBound/10, boundMargin)
		add(s.atLeader(func(row *family.Row) bool { return restartsIntact(row) || row.Freezes() }), outlasts)
		cut = max(cut, outlasts)
	}
	if s.oneLeader {
		outlasts := s.leaderBound + boundMargin
		add(s.atLeader((*family.Row).Freezes), outlasts)
		length += max(outlasts-openingRest, 0) // The old leader runs again only now.
		cut = max(cut, outlasts)
	}
	add(s.atLeader(func(row *family.Row) bool { return row.Cuts }), cut)
	return faults, length
}

// restartsIntact reports whether the victims start again as they were, with all that they had synced.
func restartsIntact(row *family.Row) bool { return row.Crashes() || row.Graceful }

// atLeader returns the untimed picks of the built-in families that have a property, with those of their shapes that
// come closest to hitting only the leader.
func (s Schedule) atLeader(has func(*family.Row) bool) []pick {
	for _, suits := range []func(Shape) bool{
		func(shape Shape) bool { return shape.Name == "leader" },
		func(shape Shape) bool { return shape.Leader },
		func(shape Shape) bool { return !shape.Follower && !shape.rolls },
	} {
		picks := xslices.FilterMap(s.picks, func(p pick) (pick, bool) {
			p.shapes = xslices.Filter(p.shapes, func(shape Shape) bool { return suits(shape) && !shape.clients })
			wanted := !p.family.row().Custom && has(p.family.row())
			return p, wanted && p.options == options{} && len(p.shapes) > 0
		})
		if len(picks) > 0 {
			return picks
		}
	}
	return nil
}

// planWithOpening is like plan, but begins with the opening if the duration allows.
func (s Schedule) planWithOpening(nodes []cluster.Node, roles *roleLayout, duration time.Duration, rng *rand.Rand) ([]fault, []history.Event, error) {
	opening, length := s.opening()
	if length == 0 || duration < length+DefaultInterval {
		return s.plan(nodes, roles, duration, rng)
	}
	faults, skipped, err := s.plan(nodes, roles, duration-length, rng)
	if err != nil {
		return nil, nil, err
	}
	for i := range faults {
		faults[i].begin += length
		faults[i].end += length
	}
	for _, o := range opening {
		decks, _ := Schedule{picks: o.picks}.decks(nodes, roles) // plan has reported the impossible shapes
		if len(decks) == 0 {
			continue
		}
		f := decks[0].deal(rng)
		f.order = shuffled(rng, nodes)
		f.begin, f.end = o.begin, o.end
		f.quick = f.family.Ends && o.end-o.begin == quickRestart
		faults = append(faults, f)
	}
	return inOrder(faults), skipped, nil
}
