package view

import (
	"cmp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/guarantees"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A conclusion is a run's result in plain words. It agrees with the exit code.
type conclusion struct {
	Status string // PASS, FAIL or INCONCLUSIVE
	Reason string
}

func conclude(e Cleaned) conclusion {
	c := verdictOf(e)
	c.Reason = e.Result.Caveats.Qualify(c.Reason)
	return c
}

func verdictOf(e Cleaned) conclusion {
	r := e.Result
	switch {
	case r.AsClaimed == checker.NotAsClaimed:
		return conclusion{"FAIL", failure(e)}
	case r.AsClaimed == checker.AsClaimed && r.Verdict == checker.Invalid:
		return conclusion{"PASS", "the violations found (" + anomalyNames(e) + ") are expected, because the target does not claim to prevent them"}
	case r.AsClaimed == checker.AsClaimed:
		return conclusion{"PASS", "no violations found in " + Counted(r.Statistics.Operations, "operation")}
	case r.Vacuous != "":
		return conclusion{"INCONCLUSIVE", "the run tested too little to count as a pass"}
	case r.Verdict == checker.Invalid:
		return conclusion{"INCONCLUSIVE", "the violations found are expected, but part of the run could not be checked"}
	}
	return conclusion{"INCONCLUSIVE", "no violations found, but the run could not be checked completely"}
}

// failure explains why a run is not as claimed.
func failure(e Cleaned) string {
	var clauses []string
	broken := xslices.FilterMap(e.Result.Guarantees, func(g guarantees.Result) (string, bool) { return g.Guarantee, g.Verdict == guarantees.Broken })
	if len(broken) > 0 {
		clauses = append(clauses, "breaks "+Counted(len(broken), "claimed guarantee")+" ("+strings.Join(broken, ", ")+")")
	}
	result := e.Unclean.Result
	result.Guarantees = nil
	switch names := result.Unexpected(e.Unclean.Run.Manifest.Claim); {
	case len(names) == 1:
		clauses = append(clauses, "has an unexpected violation ("+Clean(names[0], 200)+")")
	case len(names) > 1:
		clauses = append(clauses, "has unexpected violations ("+Clean(strings.Join(names, ", "), 1000)+")")
	}
	return "the run " + cmp.Or(strings.Join(clauses, " and "), "contradicts the target's claim")
}

// anomalyNames lists the anomalies of a run, or the first few if there are many.
func anomalyNames(e Cleaned) string {
	const limit = 4
	violations, _ := e.Violations(maxListed)
	names := xslices.Distinct(xslices.Map(violations, func(v Explained) string { return string(v.Anomaly) }))
	return strings.Join(plural.Abridge(names, limit), ", ")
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

// LeadNote is the note that stays visible when the notes are collapsed: the first warning or
// fault error, if there is one. The system must have notes.
func (s System) LeadNote() string {
	starting := func(prefix string) string {
		return xslices.Find(s.Notes, func(note string) bool { return strings.HasPrefix(note, prefix) })
	}
	return cmp.Or(starting(warningPrefix), starting(faultErrorPrefix), s.Notes[0])
}
