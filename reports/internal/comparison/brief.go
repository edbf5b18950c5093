package comparison

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

const (
	// briefLines leaves the command room for its last four lines, on a screen of 40.
	briefLines = 36
	// witnessLines suffice for an old value, a new one, and the operation that missed the new one.
	witnessLines = 3
)

// briefText returns what the compare command prints by default. To fit the screen, it leaves out the blank lines, and if
// that is not enough, also the least important cases until only one is left.
func (c Comparison) briefText() string {
	var table view.Grid
	if grids := c.grids(); len(grids) > 0 {
		table = grids[0]
	}
	for shown := len(table.Sections); ; shown-- {
		text := c.briefWith(table, shown)
		if dense := strings.ReplaceAll(text, "\n\n", "\n"); !fits(text) && fits(dense) {
			return dense
		}
		if fits(text) || shown <= 1 {
			return text
		}
	}
}

func fits(text string) bool { return strings.Count(text, "\n") <= briefLines }

// briefWith returns the text with the first cases of the table.
func (c Comparison) briefWith(table view.Grid, shown int) string {
	var w strings.Builder
	c.writeSentences(&w)
	if shown > 0 {
		view.Grid{Columns: table.Columns, Sections: table.Sections[:shown]}.WriteUnindented(&w)
		writeLegends(&w, legends(c.blocks()[:shown]))
		note := sampleNote(c.blocks()[:shown])
		if left := len(table.Sections) - shown; left > 0 {
			note += " The report and -v have " + view.Counted(left, "more case") + "."
		}
		view.WriteWrapped(&w, "", 2, strings.TrimSpace(note))
		fmt.Fprintln(&w)
	}
	if row, found := c.clearest(func(c Case) *witness { return c.staleRead }); found && !c.failsWith(anomaly.StaleRead) {
		row.writeWitness(&w, row.staleRead, "A stale read", "the last operation saw an outdated value")
	}
	if row, found := c.clearest(func(c Case) *witness { return c.lostWrite }); found && !c.failsWith(row.lostWrite.Anomaly) {
		ignored := row.lostWrite.Witness[len(row.lostWrite.Witness)-2]
		row.writeWitness(&w, row.lostWrite, "A lost commit", view.Clean(summary.Call(ignored, nil), 60)+" was later ignored")
	}
	view.Fact{Label: "note", Lines: c.warnings()}.WriteText(&w)
	view.Fact{Label: "not tested", Lines: c.shared(func(s System) []string { return slices.Concat(s.missing, s.clientDoubt) })}.WriteText(&w)
	c.writeUntried(&w)
	var failures strings.Builder
	c.writeFailures(&failures)
	return strings.TrimRight(strings.TrimRight(w.String(), "\n")+"\n"+failures.String(), "\n") + "\n"
}

// failsWith reports whether writeFailures shows a witness of the anomaly.
func (c Comparison) failsWith(name anomaly.Name) bool {
	return slices.ContainsFunc(c.Systems, func(s System) bool {
		violations := s.failures()
		return len(violations) > 0 && violations[0].Anomaly == name
	})
}

// writeWitness lists the operations of a short witness, and describes a longer one.
func (r blockRow) writeWitness(w io.Writer, v *witness, what, meaning string) {
	heading := what + " in " + r.system
	if r.Role != wholePhase {
		heading += " (" + r.key().title() + ")"
	}
	if len(v.Witness) > witnessLines {
		view.WriteWrapped(w, "", 2, heading+": "+view.Clean(v.Sentence, 280))
		return
	}
	view.WriteWrapped(w, "", 2, heading+": "+meaning+".")
	lines := summary.WitnessLines(summary.Marked(v.Violation), v.Elements, false)
	view.WriteLines(w, xslices.Map(lines, func(line string) string { return "  " + view.Clean(line, 200) }))
}

// sampleNote says how many faults the rows of the cases rest on.
func sampleNote(blocks []block) string {
	all := xslices.FlatMap(blocks, func(b block) []blockRow { return b.rows })
	all = xslices.Filter(all, func(one blockRow) bool { return one.key().single() && one.Decided > 0 })
	once := xslices.FilterMap(all, func(one blockRow) (string, bool) { return one.key().title(), one.Decided == 1 })
	counts := xslices.FilterMap(all, func(one blockRow) (int, bool) { return one.Decided, one.Decided > 1 })
	switch {
	case len(all) == 0:
		return ""
	case len(counts) == 0:
		return cases.OneSample + "; repeat with more seeds."
	case len(once) == 0:
		return "Rows are means of " + extent(counts, view.Count) + " faults."
	}
	return "Rows are means of " + extent(counts, view.Count) + " faults, but one sample for: " + strings.Join(xslices.Distinct(once), "; ") + "."
}

// warnings are the reasons to doubt the table, or a pass.
func (c Comparison) warnings() []string {
	warnings := c.sizeWarning()
	stalled := xslices.FilterMap(c.Systems, func(s System) (string, bool) { return s.Name, len(s.stalls) > 0 })
	if len(stalled) > 0 {
		warnings = append(warnings, "the machine was overloaded, so outages may be too long: "+view.Foremost(stalled, ", "))
	}
	for _, s := range c.Systems {
		if note, doubtful := s.leaderNote(); doubtful {
			warnings = append(warnings, note)
		}
	}
	return slices.Concat(warnings, c.overloadNote(), c.workloadNote(), c.scheduleNotes())
}
