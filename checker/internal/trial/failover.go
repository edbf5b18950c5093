package trial

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/checker/statistics"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/driverrun"
	"github.com/rashomon-io/rashomon/internal/record/episode/cue"
	"github.com/rashomon-io/rashomon/internal/record/topology"
)

// A removal describes the faults of one family that removed the leader and left enough nodes to
// replace it.
type removal struct {
	family     string
	faults     int
	longest    time.Duration
	failedOver bool   // during some fault of the family
	limit      string // why a wait for a failover gave up, if one did
	possible   bool   // at some step, the active faults left enough nodes for a failover
}

// withoutFailover returns the families that removed the leader, but never until a failover.
func withoutFailover(run *history.Run, changes []statistics.LeaderChange) []*removal {
	if run.Manifest.NoFailover || driverrun.IsScenario(run.Manifest) { // whose steps decide what they wait for
		return nil
	}
	var all []*removal
	family := map[int]*removal{}      // by fault
	active := map[int]history.Event{} // faults that take nodes away or cut links
	removed, members := map[int]bool{}, len(run.Members(0))
	for _, e := range run.Events {
		if (e.Type == history.Inject || e.Type == history.Heal) && survivable(active, members) {
			for fault := range active {
				family[fault].possible = family[fault].possible || removed[fault]
			}
		}
		inject, isActive := active[e.Fault]
		switch f, of := family[e.Fault], e.Of(); {
		case e.Type == history.Inject && (of.Away || of.Cuts && !e.OnlyClients()):
			i := slices.IndexFunc(all, func(r *removal) bool { return r.family == e.Family })
			if i < 0 {
				i, all = len(all), append(all, &removal{family: e.Family})
			}
			family[e.Fault], active[e.Fault] = all[i], e
			removed[e.Fault] = e.TakesLeader() != "" && 2*len(e.Nodes) <= members && hasPeer(run, e.TakesLeader())
			if removed[e.Fault] {
				all[i].faults++
			}
		case e.Type == history.Members:
			members = len(e.Nodes)
		case e.Type == history.Failover && f != nil && e.Leader != "":
			f.failedOver = true
		case e.Type == history.Waited && e.Detail == history.ForFailover && e.Reason != "":
			for fault := range active {
				family[fault].limit = e.Reason
			}
		case e.Type == history.Heal && isActive:
			delete(active, e.Fault)
			if removed[e.Fault] {
				f.longest = max(f.longest, e.Time-inject.Time)
				f.failedOver = f.failedOver || e.Leader != "" && e.Leader != inject.Leader
			}
		}
	}
	for _, change := range changes {
		if f := family[change.Fault]; f != nil && change.Took >= 0 {
			f.failedOver = true
		}
	}
	if hasEpisodes(run) { // Their timing follows the system, so a longer interval would not help.
		for _, r := range all {
			r.limit = cmp.Or(r.limit, "no episode saw another node take over")
		}
	}
	return slices.DeleteFunc(all, func(r *removal) bool { return r.failedOver || r.longest == 0 })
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

// survivable reports whether the faults together leave at least half of the members unaffected.
func survivable(faults map[int]history.Event, members int) bool {
	var victims []string
	for _, fault := range faults {
		if len(fault.Nodes) == 0 {
			return false
		}
		victims = append(victims, fault.Nodes...)
	}
	slices.Sort(victims)
	return 2*len(slices.Compact(victims)) <= members
}

func (r *removal) String() string {
	noun := strings.TrimSpace(r.family + " fault")
	return fmt.Sprintf("During %s on the leader (longest: %s), no other node became leader", sentence.Several(r.faults, noun), sentence.Seconds(r.longest))
}

func noFailoverAdvice(m history.Manifest) string {
	if m.OfSystem {
		return "If the system has no failover, set System.NoFailover."
	}
	return "If the system has no failover, set failover: false (Target.NoFailover)."
}

// UntestedFailover returns why a run is inconclusive if the harness chose its timing, and no fault of
// a family lasted until a failover or until the wait for one reached its limit. Otherwise it returns "".
func UntestedFailover(run *history.Run, s statistics.Statistics) string {
	for _, r := range withoutFailover(run, s.LeaderChanges) {
		if r.decisive(run) {
			return fmt.Sprintf("%s, and the schedule did not wait for one, so failover was not tested. Run it again, with fewer kinds of faults. %s", r, noFailoverAdvice(run.Manifest))
		}
	}
	return ""
}

func (r *removal) decisive(run *history.Run) bool {
	return run.Manifest.Derived.Faults && r.possible && r.limit == ""
}

// untestedFailovers names the families under which the system never failed over.
func untestedFailovers(run *history.Run, s statistics.Statistics) (caveats counts.NotTested) {
	for _, r := range withoutFailover(run, s.LeaderChanges) {
		switch {
		case r.decisive(run):
		case run.Manifest.Derived.Faults || hasEpisodes(run) || hasCases(run):
			caveats = append(caveats, counts.Untested{Text: "some fault families removed the leader without causing a failover", Family: r.family})
		default:
			caveats = append(caveats, counts.Untested{Text: "with the fixed timing, no fault on the leader lasted until a failover", Family: r.family})
		}
	}
	return caveats
}

// shortFaults explains the caveats of untestedFailovers. Families that need the same advice share a warning.
func shortFaults(run *history.Run, s statistics.Statistics) (warnings []string) {
	var merged []*removal
	for _, r := range withoutFailover(run, s.LeaderChanges) {
		if r.decisive(run) {
			continue
		}
		if i := slices.IndexFunc(merged, func(m *removal) bool { return m.limit == r.limit }); i >= 0 {
			m := merged[i]
			m.family, m.faults, m.longest = m.family+" or "+r.family, m.faults+r.faults, max(m.longest, r.longest)
		} else {
			merged = append(merged, r)
		}
	}
	for _, r := range merged {
		if r.faults >= len(s.LeaderChanges) { // these are all faults on the leader
			r.family = ""
		}
		if r.limit != "" {
			warnings = append(warnings, fmt.Sprintf("%s, so failover was not tested: %s. %s", r, r.limit, noFailoverAdvice(run.Manifest)))
			continue
		}
		warnings = append(warnings, fmt.Sprintf("%s. If this system elects leaders, the faults were too short: a failover needs a run without fixed timing, or a longer one with an interval of %v (--interval, Schedule.Interval).",
			r, max(4*r.longest, 6*time.Second).Round(time.Second)))
	}
	return warnings
}

// unservedFaults warns of faults that were injected although the wait for service before them had not
// succeeded. A system that is down already shows little.
func unservedFaults(run *history.Run) []string {
	waits := xslices.Filter(eventsOf(run, history.Waited), func(e history.Event) bool { return e.Detail == history.ForService && e.Reason != "" })
	faults, unserved := len(eventsOf(run, history.Inject)), len(waits)
	if unserved == 0 {
		return nil
	}
	return []string{fmt.Sprintf("Before %d of %s, the system had not recovered from the previous one: %s.", unserved, sentence.Several(max(faults, unserved), "fault"), waits[unserved-1].Reason)}
}
