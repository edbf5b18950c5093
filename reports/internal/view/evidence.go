package view

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/stacks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// The limits of the evidence on a page.
const (
	maxMergedLines  = 150
	maxMergedEvents = 30
	maxMergedDisk   = 60
	maxLost         = 60
	maxStackGroups  = 40 // of each node
	maxStackNodes   = 16
	// afterViolation is for how long after a violation the merged log goes on.
	afterViolation = 200 * time.Millisecond
)

// evidence is what a page shows of the nodes around a violation.
type evidence struct {
	Life     *life
	Notes    []string
	Log      []mergedRow
	Lost     []lostRow
	MoreLost string
	Stacks   []nodeStacks
}

// A mergedRow is a log line, a fault, a disk operation, or the start or end of an operation.
type mergedRow struct {
	Time, Node, Kind, Text string

	at       time.Duration
	distance time.Duration
}

// The kinds of merged rows, which are also classes of the page.
const (
	logRow     = "log"
	faultRow   = "fault"
	diskRow    = "disk"
	witnessRow = "witness"
)

func newMergedRow(at time.Duration, node, kind, text string) mergedRow {
	return mergedRow{Time: instant(at), Node: Clean(node, textLimit), Kind: kind, Text: Clean(text, maxLogLine), at: at}
}

type lostRow struct{ Time, Text string }

type nodeStacks struct {
	Node, Summary, More string
	Groups              []stackRow
}

type stackRow struct{ Count, State, Blocked, Where, Frames string }

// A focus is the part of a run that some evidence is about.
type focus struct {
	run     *history.Run
	trace   inspect.Trace
	witness []history.Operation
	// distance measures how little a time has to do with it, up to history.Never.
	distance func(at time.Duration) time.Duration
}

// newEvidence returns nil unless the run has a violation or stack traces.
func newEvidence(e Cleaned) (*evidence, focus) {
	run := e.Unclean.Run
	all, f := &evidence{Stacks: readStacks(run)}, focus{run: run}
	violations := e.Unclean.Result.Foremost(run.Manifest.Claim)
	if run.Dir == "" || len(violations) == 0 && len(all.Stacks) == 0 || run.History.Untimed {
		return nil, f
	}
	var err error
	f.trace, err = inspect.ReadTrace(run.Dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		all.Notes = append(all.Notes, Clean("The trace cannot be read: "+err.Error(), 300))
	} else if f.trace.Omitted {
		all.Notes = append(all.Notes, "The trace is incomplete, because there were too many messages or disk operations.")
	}
	if _, err := os.Stat(filepath.Join(run.Dir, runfiles.ExplanationFile)); err != nil && run.Manifest.Virtual && e.Result.AsClaimed == checker.NotAsClaimed {
		all.Notes = append(all.Notes, `"rashomon explain" searches for the moment and the lines that caused this violation.`)
	}
	violation := earliest(violations, End(e))
	end := cmp.Or(violation.At(), End(e))
	moments := []time.Duration{end}
	f.witness = lastOf(violation.Witness)
	for _, o := range f.witness {
		moments = append(moments, o.Invoke, min(o.Complete, end))
	}
	slices.Sort(moments)
	f.distance = func(at time.Duration) time.Duration {
		if at > end+afterViolation {
			return history.Never
		}
		return distance(at, moments)
	}
	all.Life = newLife(f.trace.Life, run)
	all.Log = f.mergedLog()
	all.Lost, all.MoreLost = lostWrites(run.Events, f.trace, end)
	if len(all.Lost)+len(all.Stacks) == 0 && !slices.ContainsFunc(all.Log, func(r mergedRow) bool { return r.Kind == logRow }) && !run.Manifest.Virtual {
		return nil, f // an imported history, say
	}
	return all, f
}

// earliest returns the first in time of the violations that have the foremost anomaly, or a zero one.
func earliest(violations []anomaly.Violation, end time.Duration) (first anomaly.Violation) {
	for i, v := range violations {
		if i == 0 || v.Anomaly == first.Anomaly && cmp.Or(v.At(), end) < cmp.Or(first.At(), end) {
			first = v
		}
	}
	return first
}

// landmarks returns the operations of the witness and the nearest faults.
func (f focus) landmarks() (rows []mergedRow) {
	events := nearest[mergedRow]{most: maxMergedEvents}
	for _, event := range happened(f.run.Events) {
		if far := f.distance(event.Time); far != history.Never {
			row := newEvent(event)
			if event.Type == history.PhaseBegins {
				row.Type = ""
			}
			events.add(newMergedRow(event.Time, "", faultRow, strings.Join(strings.Fields(row.Type+" "+row.Fault+" "+row.What), " ")), far)
		}
	}
	for _, o := range f.witness {
		call := fmt.Sprintf("p%d %s", o.Process, Call(o, nil))
		rows = append(rows, newMergedRow(o.Invoke, o.Node, witnessRow, "begins: "+call))
		if o.Complete >= o.Invoke && o.Complete != history.Never {
			rows = append(rows, newMergedRow(o.Complete, o.Node, witnessRow, "ends: "+call+"  "+Outcome(o)))
		}
	}
	return append(events.few(), rows...)
}

// mergedLog returns the nearest log lines and disk operations among the landmarks, in the order of time.
func (f focus) mergedLog() []mergedRow {
	lines, _ := nearestLines(f.run, maxMergedLines, f.distance)
	disk := nearest[mergedRow]{most: maxMergedDisk}
	for _, o := range f.trace.Disk {
		if far := f.distance(o.Time); far != history.Never {
			text := o.What
			if o.Caller != "" {
				text += " by " + o.Caller
			}
			disk.add(newMergedRow(o.Time, o.Node, diskRow, text), far)
		}
	}
	rows := slices.Concat(f.landmarks(), disk.few(), xslices.Map(lines, func(l logLine) mergedRow { return newMergedRow(l.At, l.Node, logRow, l.Text) }))
	for i := range rows {
		rows[i].distance = f.distance(rows[i].at)
	}
	slices.SortStableFunc(rows, func(a, b mergedRow) int { return cmp.Compare(a.at, b.at) })
	return rows
}

// lostWrites returns what the power losses up to a time have discarded, the latest first.
func lostWrites(events []history.Event, trace inspect.Trace, end time.Duration) (rows []lostRow, more string) {
	injected := map[int]time.Duration{}
	for _, event := range events {
		if event.Type == history.Inject {
			injected[event.Fault] = event.Time
		}
	}
	for _, event := range slices.Backward(events) {
		if event.Activity == nil || len(event.Activity.Lost) == 0 || injected[event.Fault] > end {
			continue
		}
		lost := event.Activity.Lost
		if withCallers := trace.Lost[event.Fault]; withCallers != nil {
			lost = withCallers
		}
		for _, text := range lost {
			rows = append(rows, lostRow{instant(injected[event.Fault]), Clean(text, maxLogLine)})
		}
	}
	if len(rows) > maxLost {
		return rows[:maxLost], fmt.Sprintf("… and %d more in %s.", len(rows)-maxLost, history.NemesisFile)
	}
	return rows, ""
}

// readStacks groups the stack traces that the nodes have printed.
func readStacks(run *history.Run) (all []nodeStacks) {
	if run.Dir == "" {
		return nil
	}
	nodes, _ := os.ReadDir(filepath.Join(run.Dir, history.LogsDir)) // a page does without them
	for _, node := range nodes {
		groups := readGroups(filepath.Join(run.Dir, history.LogsDir, node.Name(), stacks.File))
		if len(groups) == 0 || len(all) == maxStackNodes {
			continue
		}
		total := xslices.Sum(groups, func(g stacks.Group) int { return g.Count })
		one := nodeStacks{
			Node: Clean(node.Name(), textLimit), Summary: fmt.Sprintf("%s in %s", Counted(total, "stack"), Counted(len(groups), "group")),
			Groups: xslices.Map(groups[:min(len(groups), maxStackGroups)], newStackRow),
		}
		if more := len(groups) - maxStackGroups; more > 0 {
			one.More = fmt.Sprintf("… and %s in %s/%s/%s.", Counted(more, "more group"), history.LogsDir, one.Node, stacks.File)
		}
		all = append(all, one)
	}
	return all
}

func readGroups(path string) []stacks.Group {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close() // It is only read.
	return stacks.Read(file)
}

func newStackRow(g stacks.Group) stackRow {
	row := stackRow{Count: Count(g.Count), State: Clean(g.State, textLimit), Blocked: Unmeasured, Where: Clean(g.Where().String(), maxLogLine)}
	if g.Longest > 0 {
		row.Blocked = Duration(g.Longest)
	}
	if shortest := Duration(g.Shortest); g.Longest > 0 && shortest != row.Blocked {
		row.Blocked = shortest + " to " + row.Blocked
	}
	row.Frames = strings.Join(xslices.Map(g.Frames, func(f stacks.Frame) string { return Clean(f.Function+"  "+f.Place, maxLogLine) }), "\n")
	return row
}
