package comparison

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/reports/internal/measure"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// facts returns the text below the tables of the first screen.
func (c Comparison) facts() []view.Fact {
	kept := xslices.FilterMap(c.Systems, func(s System) (string, bool) { return s.Name + ": " + s.keptInWords(), len(s.Runs) > 0 })
	return xslices.Filter([]view.Fact{
		{Label: "guarantees", Lines: kept},
		{Label: "timing", Lines: c.timing()},
		{Label: "notes", Lines: c.notes()},
		{Label: "not tested", Lines: c.shared(func(s System) []string { return s.NotTested })},
	}, func(f view.Fact) bool { return len(f.Lines) > 0 })
}

// shared returns each line once, with the names of its systems unless it applies to all.
func (c Comparison) shared(linesOf func(System) []string) []string {
	ran := c.ran()
	const most = 10
	return view.Lines(xslices.Distinct(xslices.FlatMap(ran, linesOf)), most, "… and %s in "+File, "more line", func(line string) string {
		names := xslices.FilterMap(ran, func(s System) (string, bool) { return s.Name, slices.Contains(linesOf(s), line) })
		if len(names) == len(ran) {
			return line
		}
		return view.Foremost(names, ", ") + ": " + line
	})
}

// undecidedCases returns the titles of the cases that have no figures.
func (s System) undecidedCases() []string {
	return xslices.Distinct(xslices.FilterMap(s.Cases, func(c Case) (string, bool) { return c.key().title(), c.Decided == 0 }))
}

func (s System) keptInWords() string {
	if len(s.Kept) == 0 {
		return "none was shown to hold"
	}
	text := strings.Join(s.Kept, ", ")
	if slices.ContainsFunc(s.Kept, measure.OfSessions) {
		text += "; each session stayed at one node"
	}
	if s.LostCommits.Count > 0 {
		text += "; but commits were lost"
	}
	if undecided := s.undecidedCases(); len(undecided) > 0 {
		text += "; not tested with " + plural.And(undecided)
	}
	return text
}

func (c Comparison) workloadNote() []string {
	if !slices.ContainsFunc(c.Systems, func(s System) bool { return s.unclassified }) {
		return nil
	}
	return []string{"the workload does not say which of its operations only read, so they all count as writes"}
}

func (c Comparison) scheduleNotes() []string {
	return xslices.Map(xslices.Filter(c.Schedules, func(s Schedule) bool { return s.Differs > 0 }), Schedule.line)
}

func (c Comparison) notes() []string {
	var notes []string
	for _, s := range c.Systems {
		if note, _ := s.leaderNote(); note != "" {
			notes = append(notes, note)
		}
	}
	notes = append(notes, c.workloadNote()...)
	all := xslices.FlatMap(c.Systems, func(s System) []Case { return s.Cases })
	if slices.ContainsFunc(all, func(one Case) bool { return one.Lost.Possible > one.Lost.Certain }) {
		notes = append(notes, "lost commits range from those proven lost to the series around them; a register may have lost more")
	}
	if slices.ContainsFunc(all, func(one Case) bool { return one.Decided > 1 }) {
		notes = append(notes, "figures are means per fault or run, except for the longest outage and recovery")
	}
	return append(notes, c.scheduleNotes()...)
}

// leaderNote explains why the system's cases hit arbitrary nodes, if they did. Doubtful means that the faults may have missed a leader.
func (s System) leaderNote() (note string, doubtful bool) {
	const nameTheLeader = "; name it with System.Leader, or leader in a target file"
	var faults []measure.Fault
	for _, c := range s.Cases {
		if c.NoLeader {
			faults = append(faults, c.faults...)
		}
	}
	if len(faults) == 0 {
		return "", false
	}
	if slices.ContainsFunc(s.Cases, func(c Case) bool { return !c.NoLeader && (c.Role == cases.Leader || c.Role == cases.Follower) }) {
		return "the leader of " + s.Name + " was not found before " + view.Counted(len(faults), "fault") + nameTheLeader, true
	}
	doubtful = slices.ContainsFunc(faults, func(f measure.Fault) bool {
		writes := f.Majority.During[opclass.Updates]
		course, _ := courseOf(writes)
		hiccups := (course == irregular || course == interrupted) && writes.Up() >= writes.Observed()*9/10
		return f.Undecided != "" || course != always && !hiccups
	})
	if doubtful && !s.shown.Run.Manifest.NoFailover {
		return "the leader of " + s.Name + " is unknown, so nodes were hit in turn" + nameTheLeader, true
	}
	return s.Name + " names no leader, so nodes were hit in turn", false
}

// timing has one line, unless the systems ran with different timing.
func (c Comparison) timing() []string {
	runs := xslices.FilterMap(c.Systems, func(s System) (int, bool) { return s.compared, s.compared > 0 })
	return c.shared(func(s System) []string {
		if s.compared == 0 {
			return nil
		}
		return []string{extent(runs, view.Count) + " " + plural.Noun(slices.Max(runs), "run") + ", " + s.timing}
	})
}

// describeTiming returns the fault length, rate and timeout of the runs.
func describeTiming(runs []view.Cleaned) string {
	if len(runs) == 0 {
		return ""
	}
	var clauses []string
	if lengths := xslices.FlatMap(runs, caseLengths); len(lengths) > 0 {
		clauses = append(clauses, "faults of "+extent(lengths, brief))
	}
	rates := xslices.Map(runs, func(e view.Cleaned) int { return int(math.Ceil(e.Run.Manifest.RatePerSecond)) })
	if slices.Min(rates) > 0 {
		clauses = append(clauses, extent(rates, view.Count)+" requests/s")
	} else {
		clauses = append(clauses, "no rate limit")
	}
	timeouts := xslices.Map(runs, func(e view.Cleaned) time.Duration { return e.Run.Manifest.Timeout })
	if slices.Min(timeouts) > 0 {
		clauses = append(clauses, "timeout "+extent(timeouts, view.Duration))
	}
	return strings.Join(clauses, ", ")
}

// caseLengths returns the lengths of the single faults. It prefers the planned ones, which all systems share,
// unless they are far from what happened.
func caseLengths(entry view.Cleaned) (lengths []time.Duration) {
	injected := map[int]history.Event{}
	for _, e := range entry.Run.Events {
		if e.Type == history.Inject && measure.RoleOf(e) != cases.Mixed {
			injected[e.Fault] = e
		}
		start, found := injected[e.Fault]
		if e.Type != history.Heal || !found {
			continue
		}
		length := e.Time - e.Took - start.Time
		if planned := e.Planned - start.Planned; (planned - length).Abs() < length/5 {
			length = planned
		}
		lengths = append(lengths, length)
	}
	return lengths
}

// extent formats the least and the greatest of some values.
func extent[T cmp.Ordered](values []T, format func(T) string) string {
	return strings.Join(slices.Compact([]string{format(slices.Min(values)), format(slices.Max(values))}), " to ")
}

// decidingCases are those that show how a system trades consistency for availability.
var decidingCases = xslices.FlatMap(family.All, func(row *family.Row) []caseKey {
	return xslices.Map(row.DecidingCases, func(role string) caseKey { return caseKey{role: role, family: row.Name} })
})

// untested lists what the runs left out.
func (s System) untested(runs []view.Cleaned) []string {
	lines := slices.Concat(s.missing, s.missingClockCase(runs))
	promises := xslices.FlatMap(runs, func(e view.Cleaned) []checker.Promise { return e.Result.Promises })
	leftOut := counts.NotTested(xslices.FlatMap(runs, func(e view.Cleaned) []counts.Untested { return e.Result.NotTested }))
	leftOut = slices.DeleteFunc(leftOut, func(c counts.Untested) bool { // promises get lines of their own
		return slices.ContainsFunc(promises, func(p checker.Promise) bool { return p.Name == c.Feature })
	})
	if len(leftOut) > 0 {
		lines = append(lines, leftOut.String())
	}
	lines = append(lines, s.clientDoubt...)
	done := xslices.Set(xslices.Filter(promises, func(p checker.Promise) bool { return p.Status != checker.NotChecked }),
		func(p checker.Promise) string { return p.Name })
	for _, p := range promises {
		if !done[p.Name] {
			done[p.Name] = true
			lines = append(lines, fmt.Sprintf("%q (%s)", p.Name, strings.TrimSuffix(p.Detail, ".")))
		}
	}
	return lines
}

// clientDoubt has a line if the client may not have reached every node.
func clientDoubt(runs []view.Cleaned) []string {
	if client := xslices.Find(runs, func(e view.Cleaned) bool { return e.Result.Client != "" }).Result.Client; client != "" {
		return []string{"possibly some nodes, because " + strings.TrimSuffix(client, ".")}
	}
	return nil
}

// missingCases has a line for each reason for which cases did not happen.
func (s System) missingCases(runs []view.Cleaned) []string {
	if len(s.Cases) == 0 {
		return nil
	}
	done := xslices.Set(s.Cases, func(c Case) caseKey { return caseKey{role: c.Role, family: c.Family} })
	titles := map[string][]string{}
	add := func(key caseKey, reason string) {
		if !done[key] {
			done[key] = true
			titles[reason] = append(titles[reason], key.title())
		}
	}
	for _, entry := range runs {
		for _, e := range entry.Run.Events {
			key := caseKey{role: measure.RoleOf(e), family: e.Family}
			switch {
			case e.Type == history.Inject && key.single():
				add(key, "other faults overlapped")
			case (e.Type == history.Skip || e.Type == history.Trouble) && e.Case != "" && key.single():
				add(key, e.Reason)
			}
		}
	}
	for _, key := range decidingCases {
		if !slices.ContainsFunc(s.Cases, func(c Case) bool { return c.Victims != "" }) { // Its roles have cases of their own.
			add(key, "not among the faults")
		}
	}
	return xslices.Map(slices.Sorted(maps.Keys(titles)), func(reason string) string {
		return strings.Join(titles[reason], ", ") + " (" + reason + ")"
	})
}
