package cause

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
)

const (
	// recently is how long a fault still coincides with a violation after its end. Leaders take seconds to come back.
	recently = 5 * time.Second
	// lingering is how long a node counts as affected after a fault, and an update as not yet safe.
	lingering = time.Second
)

// A fit says how well a fault explains a violation.
type fit int

const (
	unrelated fit = iota
	// possible means that it has hit a node of the violation at some time while that went wrong.
	possible
	// timely means that it has hit such a node at the moment of the update or the answer, or of the crash or the outage.
	timely
	// specific means that it has also done what this anomaly takes, such as destroying data or reversing timestamps.
	specific
)

// A Fault is one that began before a violation was complete.
type Fault struct {
	incident.Incident
	// Lost is the [history.Activity.Lost] of a power loss.
	Lost []string
	// Linked reports whether the run's evidence points to it.
	Linked bool
	// TooEarly reports whether it began while all was still well, or before the update that was missed.
	TooEarly bool

	fit      fit
	crashed  string        // the node, if the violation is its crash
	ofLeader bool          // whether one of its victims led when it began
	distance time.Duration // from its end to the time at which all was still well
	gap      time.Duration // from its start or end to the nearest moment that matters
}

// Part returns the part of an episode that the fault belongs to, if any.
func (f Fault) Part() episode.Part { return cue.PartOf(f.Event) }

// Together reports whether two faults are the same, or belong to the harm that one episode has done.
func Together(a, b Fault) bool {
	if a.Part() == (episode.Part{}) || b.Part() == (episode.Part{}) {
		return a.Fault == b.Fault
	}
	return a.Episode == b.Episode && a.promotes() == b.promotes()
}

func (f Fault) promotes() bool { return f.Part().Purpose == episode.Promotions }

// Faults returns the faults that can have caused a violation, the most suspect first.
func (q *Inquiry) Faults(v anomaly.Violation) []Fault { return q.sceneOf(v).faults() }

func (s *scene) faults() (faults []Fault) {
	for _, injected := range s.injected {
		if injected.Begin <= s.end {
			faults = append(faults, s.newFault(injected))
		}
	}
	slices.SortStableFunc(faults, func(a, b Fault) int {
		return cmp.Or(cmp.Compare(b.fit, a.fit), cmp.Compare(a.distance, b.distance), cmp.Compare(a.gap, b.gap))
	})
	s.link(faults)
	linked := xslices.Filter(faults, func(f Fault) bool { return f.Linked })
	return append(linked, xslices.Filter(faults, func(f Fault) bool { return !f.Linked })...)
}

// link links the sorted faults that fit best. Those that are merely possible are evidence only if they have no rival.
// If all was well until the final restart, no fault is.
func (s *scene) link(faults []Fault) {
	if _, restarted := s.finalRestart(); restarted || len(faults) == 0 || faults[0].fit == unrelated {
		return
	}
	best := xslices.Filter(faults, func(f Fault) bool { return f.fit == faults[0].fit })
	hasRival := slices.ContainsFunc(best, func(f Fault) bool { return !Together(f, best[0]) })
	if best[0].fit == possible && (hasRival || s.symptom == mishap) {
		return
	}
	for i, f := range faults {
		faults[i].Linked = i < len(best) || slices.ContainsFunc(best, func(outage Fault) bool { return s.prolongsLease(f, outage) })
	}
}

func (s *scene) newFault(injected incident.Incident) Fault {
	f := Fault{Incident: injected}
	if f.Heal != nil {
		f.End = f.Heal.Time // Even an instant fault is a suspect until then.
		if f.Heal.Activity != nil {
			f.Lost = f.Heal.Activity.Lost
		}
	}
	f.ofLeader = slices.Contains(f.Nodes, cmp.Or(f.Leader, s.leaders.at(f.Begin-1).leader))
	f.TooEarly = f.Begin < s.since
	f.distance = max(s.since-f.End, f.Begin-s.at, 0)
	f.gap = min((f.Begin - s.since).Abs(), (f.Begin - s.at).Abs(), (f.End - s.at).Abs())
	switch s.symptom {
	case wrongAnswer:
		f.fit = s.fitToAnswer(f)
		if s.destroys(f) {
			f.gap = f.Begin - s.since // The first one has the best chance to find the update unsynced.
		}
	case mishap:
		f.fit = s.fitToMishap(f)
		if len(s.nodes) == 1 {
			f.crashed = s.nodes[0]
		}
	case outage:
		f.fit = s.fitToOutage(f)
	}
	return f
}

func (s *scene) fitToMishap(f Fault) fit {
	switch {
	case !disrupts(f.Incident):
		return unrelated
	case !hits(f.Incident, s.nodes...):
		if hits(f.Incident, s.backends...) && f.overlaps(s.at-lingering, s.at) {
			return timely
		}
		return unrelated
	case !f.overlaps(s.at-lingering, s.at):
		return possible
	case f.Of().Ends && f.Fault == s.lastEnd().Fault:
		return specific
	}
	return timely
}

// lastEnd returns the last fault that has ended one of the scene's nodes, or a zero one.
func (s *scene) lastEnd() (last incident.Incident) {
	for _, f := range s.injected {
		if f.Of().Ends && f.Begin <= s.at && hits(f, s.nodes...) {
			last = f
		}
	}
	return last
}

// fitToOutage looks at the start of an outage. The faults after that have only met a system that was already down.
func (s *scene) fitToOutage(f Fault) fit {
	if f.Of().On == history.OnClocks || f.OnlyClients() || !f.overlaps(s.since-lingering, s.at) {
		return unrelated
	}
	switch {
	case marks.RowOf(f.Of()).OnlyDelays || f.End < s.since:
		return possible
	case s.nodes == nil || hits(f.Incident, s.nodes...):
		return specific
	}
	return timely // A node may depend on the victims.
}

// Meets reports whether two faults were in force at the same time.
func (f Fault) Meets(other Fault) bool { return f.overlaps(other.Begin, other.End) }

func (f Fault) overlaps(from, to time.Duration) bool { return f.Begin <= to && from <= f.End }

// takesAway reports whether a fault keeps its victims from the other nodes.
func takesAway(f incident.Incident) bool {
	family := f.Of()
	return family.Away || family.Cuts && !f.OnlyClients()
}

// disrupts reports whether a fault does more to its victims than to delay them or change their clocks.
func disrupts(f incident.Incident) bool {
	family := f.Of()
	return family.Away || family.Cuts || family.Exits || family.Instant
}

// hits reports whether one of the nodes is a victim, or is on the smaller side of a partition.
func hits(f incident.Incident, nodes ...string) bool {
	victims := f.Nodes
	if len(victims) == 0 {
		victims = xslices.FlatMap(f.Directed(), func(l history.Link) []string { return []string{l.From, l.To} })
	}
	return slices.ContainsFunc(nodes, func(node string) bool { return slices.Contains(victims, node) })
}
