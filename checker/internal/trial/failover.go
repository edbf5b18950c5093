package trial

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/failover"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// A removal describes the faults of one family that take nodes away or cut links.
type removal struct {
	family     string
	ofLeader   bool // whether one of them removed the leader, and left enough nodes to replace it
	failedOver bool // during one of them
}

// withoutFailover returns the families that removed the leader, but never until a failover.
func withoutFailover(run *history.Run, changes []statistics.LeaderChange) []*removal {
	if run.Manifest.NoFailover || driverrun.IsScenario(run.Manifest) { // whose steps decide what they wait for
		return nil
	}
	var all []*removal
	family := map[int]*removal{} // by fault
	removed := map[int]string{}  // the leader, by fault
	members := len(run.Members(0))
	for _, e := range run.Events {
		switch f, of := family[e.Fault], e.Of(); {
		case e.Type == history.Inject && (of.Away || of.Cuts && !e.OnlyClients()):
			i := slices.IndexFunc(all, func(r *removal) bool { return r.family == e.Family })
			if i < 0 {
				i, all = len(all), append(all, &removal{family: e.Family})
			}
			family[e.Fault] = all[i]
			if e.TakesLeader() != "" && 2*len(e.Nodes) <= members && hasPeer(run, e.TakesLeader()) {
				removed[e.Fault] = e.Leader
			}
		case e.Type == history.Members:
			members = len(e.Nodes)
		case e.Type == history.Failover && f != nil && e.Leader != "":
			f.failedOver = true
		case e.Type == history.Heal:
			if leader, found := removed[e.Fault]; found {
				f.ofLeader = true
				f.failedOver = f.failedOver || e.Leader != "" && e.Leader != leader
			}
		}
	}
	for _, change := range changes {
		if f := family[change.Fault]; f != nil && change.Took >= 0 {
			f.failedOver = true
		}
	}
	return slices.DeleteFunc(all, func(r *removal) bool { return r.failedOver || !r.ofLeader })
}

func hasEpisodes(run *history.Run) bool {
	return slices.ContainsFunc(run.Events, func(e history.Event) bool { return cue.Of(e) == cue.End })
}

// hasCases reports whether a run is one of a comparison, which sets the timing in place of the user.
func hasCases(run *history.Run) bool {
	return slices.ContainsFunc(run.Events, func(e history.Event) bool { return e.Case != "" })
}

// allEpisodesPlayed reports whether a run has episodes, and each has taken effect.
func allEpisodesPlayed(run *history.Run) bool {
	return hasEpisodes(run) && !slices.ContainsFunc(run.Events, func(e history.Event) bool { return cue.Of(e) == cue.End && e.Reason != "" })
}

// hasPeer reports whether another node could take over from a leader.
func hasPeer(run *history.Run, leader string) bool {
	return len(topology.Of(run.Manifest).GroupOf(leader, run.Nodes()).Nodes) > 1
}

// untestedFailovers names the families under which the system never failed over.
func untestedFailovers(run *history.Run, s statistics.Statistics) (untested counts.NotTested) {
	text := "with the fixed timing, no fault on the leader lasted until a failover"
	if run.Manifest.Derived.Faults || hasEpisodes(run) || hasCases(run) {
		text = "some fault families removed the leader without causing a failover"
	}
	for _, r := range withoutFailover(run, s.LeaderChanges) {
		untested = append(untested, counts.Untested{Text: text, Family: r.family})
	}
	return untested
}

// unobservedFailover notes a wait for a failover that no request could have seen.
func unobservedFailover(run *history.Run) []string {
	fault, found := failover.Unobserved(run)
	if !found {
		return nil
	}
	return []string{fmt.Sprintf("Failover was not tested: during the %s, all updates went to %s.", fault, plural.And(fault.Nodes))}
}
