// Package cause says which of the events that a trial injected caused a violation.
//
// The best answer comes from replays that leave events out, and is saved as a [Record]. Without one, the run's own
// evidence may link some faults to the violation: those that fit its anomaly, at its nodes, in the time between the last right
// answer and the first wrong one. If neither points to an event, reports say that the cause was not found.
//
// For the evidence, a scene says where and when the violation arose, and each fault gets a fit to it. Package failedrun
// then replays the best suspects alone, and leaves out further events (inspect.Selection) by probabilistic delta
// debugging. This package stores that result, and words either source for the terminal and the pages.
package cause

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/simlimits"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
)

// A Statement is what reports say about a violation and its cause. Its texts come from the run, and are not escaped.
type Statement struct {
	// Sentence describes the violation, without the faults.
	Sentence string
	// Rows has the most important row first. A row without a label continues the list of the one before it.
	Rows []Row
	// Advice is what follows from the cause, in whole sentences. It may be empty.
	Advice string
}

// RowsWithAdvice returns the rows, and one for the advice if there is any.
func (s Statement) RowsWithAdvice() []Row {
	if s.Advice == "" {
		return s.Rows
	}
	return append(slices.Clip(s.Rows), Row{"advice", s.Advice})
}

// A Row is one event or remark.
type Row struct{ Label, Text string }

// The labels of rows.
const (
	needed     = "needed"
	likely     = "likely cause"
	named      = "cause"
	coincident = "at the time"
	changed    = "at its nodes"
	simulated  = "the simulation"
)

const (
	maxEvents = 4 // rows with an event that replays have left
	maxLinked = 2 // rows with a fault that evidence links to the witness
)

// An Inquiry has what is known about a run, for all of its violations.
type Inquiry struct {
	run      *history.Run
	injected []incident.Incident
	logged   landmarks
	leaders  succession
	backends []string // the nodes that no client connects to
}

// In prepares an inquiry. It reads the run's directory, if it has one.
func In(run *history.Run) *Inquiry {
	q := &Inquiry{run: run, logged: readLandmarks(run)}
	q.injected = xslices.Filter(incident.Until(run.Events, history.Never), func(f incident.Incident) bool { return f.Type == history.Inject })
	roles := topology.Of(run.Manifest)
	q.backends = xslices.Filter(run.Manifest.Nodes, func(node string) bool { return !roles.Serves(node) })
	q.leaders = successionOf(run, q.injected, q.logged.elections)
	return q
}

// Of describes one violation of a run.
func Of(run *history.Run, v anomaly.Violation) Statement { return In(run).Describe(v) }

// Describe describes a violation.
func (q *Inquiry) Describe(v anomaly.Violation) Statement {
	run := q.run
	if run.History.Untimed || len(run.Events) == 0 {
		return Statement{Sentence: v.Sentence}
	}
	scene := q.sceneOf(v)
	s := Statement{Sentence: strings.Replace(WithoutAdvice(v), v.Circumstances, "", 1), Rows: scene.rows(), Advice: scene.advice()}
	if changes := scene.changes(); changes != "" {
		s.Rows = append(s.Rows, Row{changed, changes})
	}
	for i := len(s.Rows) - 1; i > 0; i-- {
		if s.Rows[i].Label == s.Rows[i-1].Label {
			s.Rows[i].Label = ""
		}
	}
	if run.Manifest.Virtual && run.Dir != "" {
		if deviations := simlimits.Describe(filepath.Join(run.Dir, history.LogsDir), v.At()); deviations != "" {
			s.Rows = append(s.Rows, Row{simulated, deviations + "; if that could matter, confirm the failure in real time"})
		}
	}
	return s
}

// rows prefers what replays have shown to the evidence.
func (s *scene) rows() []Row {
	faults := s.faults()
	replayed, found := Read(s.run.Dir).Find(s.violation)
	if !found {
		return s.evidenceRows(faults)
	}
	unproven := Row{Text: plural.Count(replayed.Replays, "replay") + " were too few to prove that"}
	if linked := replayed.stillLinked(faults); len(linked) > 0 {
		return append(s.suspectRows(suspects(linked, faults)), unproven)
	}
	if restart, restarted := s.finalRestart(); restarted && replayed.leavesRestart() {
		return []Row{{likely, RestartText(s.run, restart)}, unproven}
	}
	return replayed.rows()
}

// stillLinked returns the linked faults that the replays have not ruled out, unless those point to some event themselves.
func (c Cause) stillLinked(faults []Fault) []Fault {
	if len(c.Events) > 0 {
		return nil
	}
	return xslices.Filter(faults, func(f Fault) bool { return f.Linked && slices.Contains(c.Faults, f.Fault) })
}

// leavesRestart is like stillLinked for the final restart.
func (c Cause) leavesRestart() bool { return len(c.Events) == 0 && c.Restart }

func (c Cause) rows() (rows []Row) {
	if len(c.Events) == 0 && c.Undecided == 0 {
		return []Row{{needed, "nothing that was injected; it also happens without faults, delays and unusual settings"}}
	}
	replays, open := plural.Count(c.Replays, "replay"), ""
	if len(c.Open) > 0 {
		open = " (" + strings.Join(c.Open, ", ") + ")"
	}
	if len(c.Events) == 0 {
		text := fmt.Sprintf("not found; %s did not rule out %d of %s%s", replays, c.Undecided, plural.Count(c.Injected, "injected event"), open)
		return []Row{{named, text}}
	}
	for _, e := range c.Events[:min(len(c.Events), maxEvents)] {
		if e.Needed {
			rows = append(rows, Row{needed, e.Text})
		} else {
			rows = append(rows, Row{likely, e.Text})
		}
	}
	if more := len(c.Events) - len(rows) + c.Undecided; more > 0 {
		rows = append(rows, Row{Text: fmt.Sprintf("and perhaps some of %s, which %s did not rule out%s", plural.Count(more, "other event"), replays, open)})
	}
	if c.Story != "" && c.Events[0].Needed {
		rows = slices.Insert(rows, 0, Row{named, c.Story})
	} else if c.Story != "" {
		rows = slices.Insert(rows, 0, Row{likely, c.Story + ":"})
	}
	return rows
}

// suspects returns the faults to name, given those that are linked. If they belong to one episode, its outage and crashes are added.
func suspects(linked, all []Fault) []Group {
	if isOneEpisode(linked) {
		groups := Grouped(xslices.Filter(all, func(f Fault) bool { return Together(f, linked[0]) }))
		return slices.DeleteFunc(groups, Group.IsIncidental)
	}
	groups := Grouped(linked)
	return groups[:min(len(groups), maxLinked)]
}

func isOneEpisode(faults []Fault) bool {
	isApart := func(f Fault) bool { return f.Part() == episode.Part{} || !Together(f, faults[0]) }
	return len(faults) > 0 && !slices.ContainsFunc(faults, isApart)
}

// suspectRows tells some faults as one story if they have acted together, and otherwise as alternatives.
func (s *scene) suspectRows(groups []Group) (rows []Row) {
	first, last := groups[0][0], groups[len(groups)-1][0]
	areRivals := !Together(first, last) && !s.prolongsLease(last, first)
	if !areRivals {
		groups = inOrder(groups)
	}
	for i, g := range groups {
		text := g.String() + g[0].Loss(s.violation.Key, "")
		if areRivals && i > 0 {
			text = "or " + text
		}
		rows = append(rows, Row{likely, text})
	}
	if story := Story(groups); story != "" && !areRivals {
		rows = slices.Insert(rows, 0, Row{likely, story + ":"})
	}
	return rows
}

func (s *scene) evidenceRows(faults []Fault) (rows []Row) {
	run := s.run
	shown := suspects(xslices.Filter(faults, func(f Fault) bool { return f.Linked }), faults)
	near := xslices.Filter(faults, func(f Fault) bool {
		isShown := slices.ContainsFunc(slices.Concat(shown...), func(other Fault) bool { return other.Fault == f.Fault })
		return !isShown && (f.Linked || f.distance <= recently)
	})
	switch restart, restarted := s.finalRestart(); {
	case len(shown) > 0:
		rows = s.suspectRows(shown)
	case restarted:
		rows = []Row{{likely, RestartText(run, restart)}}
	case driverrun.IsScenario(run.Manifest):
		return s.stepRows(faults)
	case len(near) > 0:
		rows = []Row{{named, "not found; nothing in the run links a fault to the violation, or rules one out"}}
	}
	switch families := xslices.Distinct(xslices.Map(near, Fault.Noun)); {
	case len(near) > maxLinked:
		return append(rows, Row{coincident, fmt.Sprintf("%s (%s)", plural.Count(len(near), "fault"), strings.Join(plural.Abridge(families, maxEvents), ", "))})
	case len(near) > 0:
		return append(rows, Row{coincident, strings.Join(xslices.Map(near, Fault.String), "; ")})
	case len(rows) > 0, slices.ContainsFunc(run.Events, isUnclear):
		return rows
	}
	text := "no fault"
	if len(faults) > 0 {
		text += " (the last was the " + faults[0].String() + ")"
	}
	if run.Manifest.Virtual {
		text += ", but the simulation also delays messages and goroutines at random"
	}
	return []Row{{coincident, text}}
}

// isUnclear reports whether an event may have affected the cluster, although it is no injected fault.
func isUnclear(e history.Event) bool {
	return e.Type == history.Trouble || e.Type == history.Crash && e.Mode != marks.Restarted
}
