// Package keylife finds where the keys and values of a violation were sent, received, stored and lost.
//
// During a replay, a [Tape] only copies bytes, so that the replay equals the original. Afterwards, [Tape.Table] joins the
// bytes into records (record.go), decodes base64 and hex (decode.go), learns which fields hold values (match.go), follows
// the values through messages and files (messages.go, files.go), and folds the result into a few rows (fold.go).
package keylife

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A Table is the life of a violation's keys, or what a node read before it crashed.
type Table struct {
	Title string        `json:"title"`
	Until time.Duration `json:"until_ns"`
	Rows  []Row         `json:"rows"`
	// Notes name absences, opaque data and limits.
	Notes []string `json:"notes,omitempty"`
	// Witness has the operations that a report shows among the rows.
	Witness  []history.Operation `json:"witness,omitempty"`
	Elements []int64             `json:"elements,omitempty"` // as in anomaly.Violation
	// Updates has the other operations that may have changed the keys or elements, such as deletes.
	Updates []history.Operation `json:"updates,omitempty"`
}

// A Row is one step, which several nodes may have taken.
type Row struct {
	Time    time.Duration `json:"time_ns"`
	Nodes   []string      `json:"nodes"`
	Verb    Verb          `json:"verb"`
	Subject string        `json:"subject,omitempty"` // such as "k7=86"
	Detail  string        `json:"detail,omitempty"`
	Bytes   string        `json:"bytes,omitempty"`
	Frames  []string      `json:"frames,omitempty"` // innermost first
	// Notable marks the loss of a node's last copy, and an older value that follows a newer one.
	Notable bool `json:"notable,omitempty"`
}

// A Verb says what a node did.
type Verb string

const (
	sent      Verb = "sent"
	received  Verb = "received"
	stored    Verb = "stored"
	readBack  Verb = "read back"
	leftOut   Verb = "left out"
	dropped   Verb = "dropped"
	lost      Verb = "lost"
	restarted Verb = "restarted"
	stopped   Verb = "stopped"
)

// Table analyzes the tape of a run. The function mask replaces the secrets in a text.
func (t *Tape) Table(run *history.Run, mask func(string) string) *Table {
	table := &Table{Until: t.query.Until}
	var steps []*step
	if t.query.Crashed != "" {
		table.Title = "What " + t.query.Crashed + " read before it crashed"
		steps = t.beforeCrash()
	} else {
		table.Title = t.query.title()
		steps, table.Updates, table.Notes = t.follow(run)
	}
	for _, s := range steps {
		table.Rows = append(table.Rows, s.row(mask))
	}
	if t.full {
		table.Notes = append(table.Notes, "The recording reached its limit at "+seconds(t.fullAt)+", so later steps are missing.")
	}
	return table
}

// follow returns the steps of the query's values, and the updates and the notes of their table.
func (t *Tape) follow(run *history.Run) ([]*step, []history.Operation, []string) {
	m := newMatcher(t.query, readWrites(run), run.Manifest.ValueSize)
	records := join(t.events)
	m.search(records)
	s := newStory(t.query, m.writes, t.query.updates(run))
	for _, e := range t.events {
		s.apply(e)
	}
	steps, notes := fold(s.finish(!t.full))
	updates, omitted := s.shownUpdates()
	return steps, updates, slices.Concat(absences(t.query, run.Nodes(), records, !t.full), notes, omitted)
}
