package comparison

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// A Schedule is what the nemesis had planned under one seed, and what became of
// it in each system. The plan is a function of seed, nodes, duration and world, and
// so is the same for all; what it hits depends on who leads when the time has
// come.
type Schedule struct {
	Seed uint64 `json:"seed"`
	// Differs names the first fault that was planned otherwise for some
	// system, which should not be; 0 if none was.
	Differs int              `json:"differs,omitempty"`
	Faults  []ScheduledFault `json:"faults"`

	leaderless []string // systems without a known leader, so that other nodes were hit in its place
}

// A ScheduledFault is one fault of the plan.
type ScheduledFault struct {
	Number int           `json:"fault"`
	At     time.Duration `json:"planned_ns"` // since the faults phase began
	Fault  string        `json:"what"`       // in words, without victims
	// Became says what it hit in each of the comparison's systems: nodes, or why
	// it was skipped; "–" where the run has no such fault.
	Became []string `json:"became"`

	plan    plan
	victims []string // one list for each system that had the fault
	lacking bool     // it was skipped or failed in some system
}

// A plan is what a schedule decides about a fault.
type plan struct {
	at                             time.Duration
	family, shape, mode, processes string
	condition                      *history.Condition
	clock                          *history.Clock
}

// same: a system without a leader, ever, has the shape "random-minority" in place of
// "leader-minority".
func (p plan) same(other plan) bool {
	if history.AtRandom(p.shape) == other.shape || history.AtRandom(other.shape) == p.shape {
		p.shape = other.shape
	}
	return reflect.DeepEqual(p, other)
}

// schedules collects the plans of all seeds from the runs' events.
func schedules(all [][]view.Cleaned) []Schedule {
	bySeed := map[uint64]*Schedule{}
	for i, runs := range all {
		for _, entry := range runs {
			if isMeasurement(entry) || isClockCase(entry) && len(runs) > 1 && !isClockCase(runs[0]) {
				continue
			}
			seed := entry.Run.Manifest.Seed
			if bySeed[seed] == nil {
				bySeed[seed] = &Schedule{Seed: seed}
			}
			bySeed[seed].add(entry, i, len(all))
		}
	}
	return xslices.Map(slices.Sorted(maps.Keys(bySeed)), func(seed uint64) Schedule { return *bySeed[seed] })
}

// add tells what the faults became in one system. The first event of a number
// is what was done about that fault; later ones heal it.
func (s *Schedule) add(entry view.Cleaned, system, systems int) {
	done := map[int]bool{}
	leads := true
	for _, e := range entry.Run.Events {
		if e.Fault < 1 || e.Type == history.Heal || done[e.Fault] {
			continue
		}
		done[e.Fault] = true
		if e.Case == cases.Search {
			continue
		}
		leads = leads && !e.NoLeader
		planned := plan{e.Planned, e.Family, e.Shape, e.Mode, e.Processes, e.Condition, e.Clock}
		if e.Case != "" && e.Case != cases.Mixed { // the shape of a case depends on whether the leader is known
			planned.shape = ""
		}
		i, found := slices.BinarySearchFunc(s.Faults, e.Fault, func(f ScheduledFault, number int) int { return cmp.Compare(f.Number, number) })
		if !found {
			s.Faults = slices.Insert(s.Faults, i, ScheduledFault{Number: e.Fault, At: e.Planned, Became: slices.Repeat([]string{view.Unmeasured}, systems), plan: planned})
		}
		fault := &s.Faults[i]
		if !fault.plan.same(planned) && (s.Differs == 0 || e.Fault < s.Differs) {
			s.Differs = e.Fault
		}
		if !found || strings.Contains(fault.plan.shape, history.Random) { // better the words of a system that has leaders
			fault.plan = planned
			fault.Fault = incident.Label(history.Event{Family: e.Family, Shape: e.Shape, Mode: e.Mode, Processes: e.Processes, Detail: e.Detail, Moment: awaited(e.Moment)})
		}
		fault.Became[system] = became(e)
		if e.Type == history.Skip || e.Type == history.Trouble {
			fault.lacking = true
		} else {
			fault.victims = append(fault.victims, strings.Join(e.Nodes, " "))
		}
	}
	if !leads {
		s.leaderless = append(s.leaderless, entry.Name())
	}
}

// awaited is the moment as it was planned.
func awaited(moment *history.Moment) *history.Moment {
	if moment == nil {
		return nil
	}
	return &history.Moment{Node: moment.Node, Pattern: moment.Pattern, Site: moment.Site}
}

// became is whom a fault hit, or why nobody.
func became(e history.Event) string {
	hit := view.Foremost(e.Nodes, " ")
	switch {
	case e.Type == history.Skip:
		return "skipped: " + e.Reason
	case e.Type == history.Trouble:
		return "failed: " + e.Reason
	case e.Reason != "":
		return hit + " (" + e.Reason + ")"
	case hit == "":
		return "as planned" // links alone
	}
	return hit
}

// line is what a terminal shows of the schedule.
func (s Schedule) line() string {
	line := fmt.Sprintf("seed %d: %s, same schedule for every system", s.Seed, view.Counted(len(s.Faults), "fault"))
	if s.Differs > 0 {
		line = fmt.Sprintf("seed %d: %s; the schedule is NOT the same for every system: fault #%d differs", s.Seed, view.Counted(len(s.Faults), "fault"), s.Differs)
	}
	var elsewhere, skipped []string
	for _, f := range s.Faults {
		if f.lacking {
			skipped = append(skipped, fmt.Sprint("#", f.Number))
		}
		if len(xslices.Distinct(f.victims)) > 1 {
			elsewhere = append(elsewhere, fmt.Sprint("#", f.Number))
		}
	}
	if len(elsewhere) > 0 {
		line += "; hit different nodes: " + view.Foremost(elsewhere, " ")
	}
	if len(s.leaderless) > 0 {
		line += "; no leader is known for " + view.Foremost(s.leaderless, ", ")
	}
	if len(skipped) > 0 {
		line += "; skipped in some systems: " + view.Foremost(skipped, " ")
	}
	return line
}
