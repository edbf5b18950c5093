package comparison

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports/internal/measure"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// A witness is a violation that a case caused in one run.
type witness struct {
	anomaly.Violation
	run view.Cleaned
}

// addWitnesses keeps the first lost write and the first stale read of the case's decided faults.
func (c *Case) addWitnesses(f measure.Fault, run view.Cleaned) {
	if f.Undecided != "" {
		return
	}
	if c.lostWrite == nil && f.Loss.Witness != nil {
		c.lostWrite = &witness{*f.Loss.Witness, run}
	}
	for _, v := range run.Unclean.Result.Violations {
		during := f.Contains(v.At()) || c.Role == wholePhase
		if c.staleRead == nil && v.Anomaly == anomaly.StaleRead && during {
			c.staleRead = &witness{v, run}
		}
	}
}

// clearest returns the row with the simplest witness, and among equals that of the most important case.
func (c Comparison) clearest(of func(Case) *witness) (row blockRow, found bool) {
	rows := xslices.FlatMap(c.blocks(), func(b block) []blockRow { return b.rows })
	rows = xslices.Filter(rows, func(r blockRow) bool { return of(r.Case) != nil })
	if len(rows) == 0 {
		return row, false
	}
	size := func(r blockRow) int { return max(len(of(r.Case).Witness), witnessLines) }
	return slices.MinFunc(rows, func(a, b blockRow) int { return cmp.Compare(size(a), size(b)) }), true
}

// lossAnchor names the part of the page that proves the row's lost writes. Without a witness of its own, as for
// a counter, that is the system's list of violations. Rows with the same witness share a part.
func (r blockRow) lossAnchor() string {
	if r.lostWrite == nil {
		return fmt.Sprint(r.section)
	}
	proof := r.lostWrite.Witness
	return fmt.Sprintf("lost-%d-%d-%d", r.section, r.lostWrite.run.Run.Manifest.Seed, proof[max(len(proof)-2, 0)].Invoke)
}

// lostWrites returns the witnesses of the cells of lost commits, with links that are relative to path.
func (c Comparison) lostWrites(path string) (all []view.Proof) {
	for _, b := range c.blocks() {
		for _, r := range b.rows {
			if r.lostWrite == nil || slices.ContainsFunc(all, func(p view.Proof) bool { return p.Anchor == r.lossAnchor() }) {
				continue
			}
			entry := r.lostWrite.run
			entry.Unclean.Result.Guarantees = nil // A broken one would be shown first, with a witness from any case.
			entry.Unclean.Result.Violations = []anomaly.Violation{r.lostWrite.Violation}
			all = append(all, view.Proof{
				Anchor: r.lossAnchor(), System: r.section, Title: r.system + ", " + b.title(), Report: view.Link(path, entry.Unclean.Run.Dir),
				Violations: view.NewSystem(entry, 1).Violations,
			})
		}
	}
	return all
}
