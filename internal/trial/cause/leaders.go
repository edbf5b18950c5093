package cause

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A term is a time in which one node has led, as far as a run shows that.
type term struct {
	leader, previous string // The latter may be unknown.
	// The node was elected between earliest and latest, which are equal if its log says when.
	earliest, latest time.Duration
	// end is when it may have lost its office, although no other leader was seen. It is history.Never otherwise.
	end time.Duration
}

// A succession has the terms of a run in their order.
type succession []term

// at returns the term at a time, or a zero one if the leader is unknown.
func (s succession) at(t time.Duration) term {
	for _, term := range slices.Backward(s) {
		if term.earliest > t {
			continue
		}
		if t > term.end {
			break
		}
		return term
	}
	return term{}
}

// successionOf prefers the elections in the logs, because they have exact times. The usual words count only if they agree
// with what the nemesis has seen, since a follower may use them too.
func successionOf(run *history.Run, faults []incident.Incident, logged []sighting) (terms succession) {
	seen := leadersSeen(run)
	for _, line := range logged {
		last := terms.at(line.at)
		if sameElection := last.leader == line.node && line.at-last.latest < lingering; !sameElection {
			terms = terms.with(line.node, line.at, line.at)
		}
	}
	agreeing := xslices.Count(seen, func(s sighting) bool { return terms.at(s.at).leader == s.node })
	mostlyAgree := 3*agreeing > 2*len(seen) // A deposed leader may not know that yet.
	if len(logged) > 0 && (run.Manifest.Elected != "" || mostlyAgree) {
		return terms
	}
	return successionSeen(seen, faults)
}

func (s succession) with(leader string, earliest, latest time.Duration) succession {
	next := term{leader: leader, earliest: earliest, latest: latest, end: history.Never}
	if len(s) > 0 {
		next.previous = s[len(s)-1].leader
	}
	return append(s, next)
}

// successionSeen assumes that a node leads from one sighting until the next, unless a fault may have deposed it.
func successionSeen(seen []sighting, faults []incident.Incident) (terms succession) {
	for i, s := range seen {
		if i == 0 {
			terms = terms.with(s.node, s.at, s.at)
			continue
		}
		before := seen[i-1]
		if before.node == s.node {
			continue
		}
		earliest := s.at
		if threats := threatsTo(before, s.at, faults); len(threats) > 0 {
			terms[len(terms)-1].end = threats[0].Begin
			earliest = threats[len(threats)-1].Begin
		}
		terms = terms.with(s.node, earliest, s.at)
	}
	if len(seen) > 0 {
		if threats := threatsTo(seen[len(seen)-1], history.Never, faults); len(threats) > 0 {
			terms[len(terms)-1].end = threats[0].Begin
		}
	}
	return terms
}

// threatsTo returns the faults that may have deposed a leader between its sighting and a later time.
func threatsTo(leader sighting, until time.Duration, faults []incident.Incident) []incident.Incident {
	return xslices.Filter(faults, func(f incident.Incident) bool {
		removes := takesAway(f) && hits(f, leader.node)
		return leader.at <= f.Begin && f.Begin < until && (removes || marks.RowOf(f.Of()).MovesLeader)
	})
}

// leadersSeen returns the answers that the nemesis got when it asked for the leader, in the order of their times.
func leadersSeen(run *history.Run) (seen []sighting) {
	for _, e := range run.Events {
		switch {
		case cue.Of(e) == cue.Read && len(e.Nodes) == 1:
			seen = append(seen, sighting{e.Nodes[0], e.Time})
		case e.Leader == "":
		case e.Type == history.Inject || e.Type == history.Heal:
			seen = append(seen, sighting{e.Leader, e.Time - e.Took})
		case e.Type == history.Failover:
			seen = append(seen, sighting{e.Leader, e.Time})
		}
	}
	slices.SortStableFunc(seen, byTime)
	return seen
}
