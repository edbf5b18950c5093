package harness

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
)

// An adaptable nemesis chooses faults that suit a trial. A custom nemesis that only embeds one is left as it is.
type adaptable interface {
	// Fit returns the nemesis with the default faults for the target, in virtual or in real time.
	Fit(target Target, virtual bool) Nemesis
	// ForClaim returns the nemesis that tests a claim, and by how much that lengthens the default faults phase.
	ForClaim(history.Claim) (_ Nemesis, extra time.Duration)
}

// A schedule plays faults that a user has named, with a timing that the harness may choose.
type schedule interface {
	// CheckDuration returns an error if a faults phase of that length is too short for its faults.
	CheckDuration(time.Duration) error
	// Cases returns the times of a comparison's cases, if it has any.
	Cases(nodes int) []time.Duration
	// WithCues returns a cuedNemesis for one trial, or nil if it has a timing of its own or outer only embeds it.
	WithCues(outer any, wanted cue.Wanted) Nemesis
}

// A requester says which faults it was asked for.
type requester interface{ Requested() requested.Faults }

// A clusterKiller says whether it may kill all nodes at once.
type clusterKiller interface{ KillsAll(nodes int) bool }

// A readingReplay repeats a run that read its replicas.
type readingReplay interface {
	// ReadingAgain returns a cuedNemesis, or nil if the run did not.
	ReadingAgain() (_ Nemesis, begins, took time.Duration)
}

// abilities are what a trial's nemesis can do besides playing. Each is nil or zero if it cannot.
type abilities struct {
	schedule  schedule
	scenario  scenario
	replay    readingReplay
	requested requested.Faults
	killsAll  bool
	hasCases  bool
}

// abilitiesOf asks a nemesis, which may be nil, for a cluster of so many nodes.
func abilitiesOf(n Nemesis, nodes int) (a abilities) {
	a.schedule, _ = n.(schedule)
	a.scenario, _ = n.(scenario)
	a.replay, _ = n.(readingReplay)
	if r, ok := n.(requester); ok {
		a.requested = r.Requested()
	}
	if k, ok := n.(clusterKiller); ok {
		a.killsAll = k.KillsAll(nodes)
	}
	a.hasCases = a.schedule != nil && len(a.schedule.Cases(nodes)) > 0
	return a
}
