package comparison

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/cases"
	"github.com/rashomon-io/rashomon/internal/trial/summary"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

const (
	// briefLines leaves the command room for its last lines, on a screen of 40.
	briefLines = 36
	// witnessLines suffice for an old value, a new one, and the operation that missed the new one.
	witnessLines = 3
)

// briefText returns what the compare command prints by default. If that exceeds the screen, it has no empty lines.
func (c Comparison) briefText() string {
	var w strings.Builder
	c.writeSentences(&w)
	if grids := c.grids(); len(grids) > 0 {
		grids[0].WriteText(&w)
		view.WriteWrapped(&w, "", 2, c.sampleNote())
		fmt.Fprintln(&w)
	}
	if row, found := c.clearest(func(c Case) *witness { return c.staleRead }); found {
		row.writeWitness(&w, row.staleRead, "A stale read", "the read missed an acknowledged write")
	}
	if row, found := c.clearest(func(c Case) *witness { return c.lostWrite }); found {
		row.writeWitness(&w, row.lostWrite, "A lost write", "a later operation found the state before it")
	}
	view.Fact{Label: "warning", Lines: c.warnings()}.WriteText(&w)
	view.Fact{Label: "not tested", Lines: c.shared(func(s System) []string { return slices.Concat(s.missing, s.clientDoubt) })}.WriteText(&w)
	c.writeUntried(&w)
	c.writeFailures(&w)
	text := strings.TrimRight(w.String(), "\n") + "\n"
	if strings.Count(text, "\n") > briefLines {
		return strings.ReplaceAll(text, "\n\n", "\n")
	}
	return text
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
func (c Comparison) sampleNote() string {
	all := xslices.FlatMap(c.Systems, func(s System) []Case { return s.Cases })
	all = xslices.Filter(all, func(one Case) bool { return one.key().single() && one.Decided > 0 })
	once := xslices.FilterMap(all, func(one Case) (string, bool) { return one.key().title(), one.Decided == 1 })
	counts := xslices.FilterMap(all, func(one Case) (int, bool) { return one.Decided, one.Decided > 1 })
	switch {
	case len(all) == 0:
		return ""
	case len(counts) == 0:
		return cases.OneSample + "; repeat with more seeds."
	case len(once) == 0:
		return "Each row rests on " + extent(counts, view.Count) + " faults."
	}
	return "Rows rest on " + extent(counts, view.Count) + " faults, but on one sample for: " + strings.Join(xslices.Distinct(once), "; ") + "."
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
	return slices.Concat(warnings, c.clockNotes(), c.workloadNote(), c.scheduleNotes())
}
