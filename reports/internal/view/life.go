package view

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/results/summary"
)

// The limits of the table of a key's life.
const (
	maxLifeRows  = 80
	maxLifeNotes = 20
	maxLifeText  = 400
)

// A life is the table of where a key was sent, stored and lost, or of what a node read before it crashed.
type life struct {
	Title string
	Rows  []lifeRow
	Notes []string
}

type lifeRow struct {
	Time, Nodes, Verb, Subject, Detail, Bytes, Frames string
	Class                                             string

	at time.Duration
}

// notableRow is the class of a row in which a node loses a value or goes back to an older one.
const notableRow = "notable"

// updateRow is the verb and the class of a row with a client's update that is not in the witness.
const updateRow = "update"

// newLife returns nil if the table is nil.
func newLife(table *inspect.Life, run *history.Run) *life {
	if table == nil {
		return nil
	}
	clean := func(text string) string { return Clean(text, maxLifeText) }
	l := &life{Title: clean(table.Title)}
	for _, r := range table.Rows[:min(len(table.Rows), maxLifeRows)] {
		row := lifeRow{
			at: r.Time, Nodes: clean(strings.Join(r.Nodes, " ")), Verb: clean(r.Verb), Subject: clean(r.Subject),
			Detail: clean(r.Detail), Bytes: clean(r.Bytes), Frames: clean(strings.Join(r.Frames, " < ")),
		}
		if r.Notable {
			row.Class = notableRow
		}
		l.Rows = append(l.Rows, row)
	}
	add := func(kind string, operations []history.Operation) {
		for _, o := range operations {
			detail := fmt.Sprintf("p%d %s  %s; began at %s", o.Process, Call(o, table.Elements), Outcome(o), lifeTime(o.Invoke))
			l.Rows = append(l.Rows, lifeRow{at: min(o.Complete, table.Until), Nodes: clean(o.Server()), Verb: kind, Detail: clean(detail), Class: kind})
		}
	}
	add(updateRow, table.Updates[:min(len(table.Updates), maxLifeRows)])
	add(witnessRow, lastOf(table.Witness))
	slices.SortStableFunc(l.Rows, func(a, b lifeRow) int { return cmp.Compare(a.at, b.at) })
	for i := range l.Rows {
		l.Rows[i].Time = lifeTime(l.Rows[i].at)
	}
	notes := slices.Concat(table.Notes, lastProbes(run, table.Until))
	l.Notes = xslices.Map(notes[:min(len(notes), maxLifeNotes)], clean)
	return l
}

func lifeTime(at time.Duration) string { return fmt.Sprintf("%.4f s", at.Seconds()) }

// lastProbes describes what each node had last reported about itself at a time.
func lastProbes(run *history.Run, until time.Duration) (notes []string) {
	if run.Probes == nil {
		return nil
	}
	last := map[string]history.Sample{}
	for _, sample := range run.Probes.Samples {
		if sample.Time <= until {
			last[sample.Node] = sample
		}
	}
	for _, node := range run.Nodes() {
		sample := last[node]
		var parts []string
		if sample.Leader {
			parts = append(parts, "leader")
		}
		if sample.Term > 0 {
			parts = append(parts, fmt.Sprint("term ", sample.Term))
		}
		if sample.Applied > 0 {
			parts = append(parts, fmt.Sprint("applied ", sample.Applied))
		}
		if sample.Hash != "" {
			parts = append(parts, "hash "+sample.Hash)
		}
		if len(parts) > 0 {
			notes = append(notes, fmt.Sprintf("Last probe of %s, at %s: %s.", node, lifeTime(sample.Time), strings.Join(parts, ", ")))
		}
	}
	return notes
}

// text returns the rows, each with its bytes and frames below it, and the notes.
func (l *life) text() string {
	const indent = "              "
	heads := strings.Split(summary.Aligned(xslices.Map(l.Rows, func(r lifeRow) []string {
		mark := " "
		if r.Class == notableRow {
			mark = "!"
		}
		return []string{fmt.Sprintf("%s%9s", mark, r.Time), r.Nodes, r.Verb, strings.TrimSpace(r.Subject + "  " + r.Detail)}
	})), "\n")
	var b strings.Builder
	for i, r := range l.Rows {
		fmt.Fprintln(&b, strings.TrimRight(heads[i], " "))
		if r.Bytes != "" {
			fmt.Fprintln(&b, indent+"| "+r.Bytes)
		}
		if r.Frames != "" {
			fmt.Fprintln(&b, indent+"by "+r.Frames)
		}
	}
	WriteLines(&b, l.Notes)
	return b.String()
}

// writeLife writes the table of a run's trace, if it has one. The page says if the trace cannot be read.
func writeLife(w io.Writer, run *history.Run) {
	if run.Dir == "" {
		return
	}
	trace, err := inspect.ReadTrace(run.Dir)
	if err == nil && trace.Life != nil {
		l := newLife(trace.Life, run)
		fmt.Fprintf(w, "\n%s\n\n%s", l.Title, oneline.WithoutCommands(l.text()))
	}
}
