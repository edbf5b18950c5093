// Package cause says which of the events that a trial injected caused a violation.
//
// The best answer comes from replays that leave events out, and is saved as a [Record]. Without one, the run's own
// evidence may link some faults to the witness. If neither points to an event, reports say that the cause was not found.
package cause

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/marks"
	"github.com/rashomon-io/rashomon/internal/record/simlimits"
)

// A Statement is what reports say about a violation and its cause. Its texts come from the run, and are not escaped.
type Statement struct {
	// Sentence describes the violation, without the faults.
	Sentence string
	// Rows has at most six rows, the most important first. A row without a label continues the list of the one before it.
	Rows []Row
}

// A Row is one event or remark. Its label is "needed", "likely cause", "cause", "at the time" or "the simulation".
type Row struct{ Label, Text string }

// The labels of rows.
const (
	needed     = "needed"
	likely     = "likely cause"
	unknown    = "cause"
	coincident = "at the time"
	simulated  = "the simulation"
)

const (
	maxEvents = 4 // rows with an event that replays have left
	maxLinked = 2 // rows with a fault that evidence links to the witness
)

// Of describes a violation of a run. It reads the run's directory, if it has one.
func Of(run *history.Run, v anomaly.Violation) Statement {
	if run.History.Untimed || len(run.Events) == 0 {
		return Statement{Sentence: v.Sentence}
	}
	s := Statement{Sentence: strings.Replace(v.Sentence, v.Circumstances, "", 1)}
	if found, ok := Read(run.Dir).Find(v); ok {
		s.Rows = found.rows()
	} else {
		s.Rows = evidenceRows(run, v)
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
		return []Row{{unknown, text}}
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
	return rows
}

func evidenceRows(run *history.Run, v anomaly.Violation) (rows []Row) {
	faults := Faults(run, v)
	near := xslices.Filter(faults, func(f Fault) bool { return f.Linked || f.distance <= recently })
	for ; len(near) > 0 && near[0].Linked && len(rows) < maxLinked; near = near[1:] {
		rows = append(rows, Row{likely, near[0].String() + near[0].Loss(v.Key, "")})
	}
	if len(rows) == 0 && len(near) > 0 {
		rows = append(rows, Row{unknown, "not found; nothing in the run links a fault to the violation, or rules one out"})
	}
	switch families := xslices.Distinct(xslices.Map(near, Fault.Noun)); {
	case len(near) > 1:
		return append(rows, Row{coincident, fmt.Sprintf("%s (%s)", plural.Count(len(near), "fault"), strings.Join(plural.Abridge(families, maxEvents), ", "))})
	case len(near) == 1:
		return append(rows, Row{coincident, near[0].String()})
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
