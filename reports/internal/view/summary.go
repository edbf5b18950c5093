package view

import (
	"cmp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
)

// A conclusion is a run's result in plain words. It agrees with the exit code.
type conclusion struct {
	Status string // PASS, FAIL or INCONCLUSIVE
	Reason string
}

func conclude(e Cleaned) conclusion {
	reason := summary.Reason([]summary.Entry{summary.Entry(e.Unclean)})
	return conclusion{summary.Verdict(e.Result.AsClaimed), Clean(reason, 1200)}
}

// keyCounts are the few metrics shown next to the verdict, as pairs of name and value.
func keyCounts(e Cleaned) [][]string {
	_, listed := e.Violations(0)
	counts := [][]string{{"violations", "0"}}
	if listed > 0 { // the checker lists examples, and may have counted many more anomalies
		counts[0] = []string{"violations listed", Count(listed)}
	}
	rows := Rows(e)
	for _, name := range []string{"stale reads", "lost commits", "operations"} {
		if i := slices.IndexFunc(rows, func(row []string) bool { return row[0] == name }); i >= 0 {
			counts = append(counts, rows[i])
		}
	}
	injected := frequency.Total(e.Result.Statistics.Faults)
	if injected > 0 || e.Run.IsTrial() {
		counts = append(counts, []string{"faults injected", Count(injected)})
	}
	if during := e.Result.Statistics.During; injected > 0 && during.Operations > 0 {
		counts = append(counts, []string{"availability during faults", availability(during)})
	}
	return counts
}

// A group holds the listed violations of one anomaly.
type group struct {
	Anomaly string
	First   Violation
	Others  []Violation
}

// Count is the number of violations in the group.
func (g group) Count() int { return 1 + len(g.Others) }

// Groups returns the violations by anomaly, in order of first appearance.
func (s System) Groups() (groups []group) {
	for _, v := range s.Violations {
		if i := slices.IndexFunc(groups, func(g group) bool { return g.Anomaly == v.Anomaly }); i >= 0 {
			groups[i].Others = append(groups[i].Others, v)
			continue
		}
		v.Open = true
		groups = append(groups, group{Anomaly: v.Anomaly, First: v})
	}
	return groups
}

// LeadNote is the note that stays visible when the notes are collapsed: the first of the result, or the first
// fault error, if there is one. The system must have notes.
func (s System) LeadNote() string {
	starting := func(prefix string) string {
		return xslices.Find(s.Notes, func(note string) bool { return strings.HasPrefix(note, prefix) })
	}
	return cmp.Or(starting(notePrefix), starting(faultErrorPrefix), s.Notes[0])
}
