// Package defaults names the promises that a trial makes although its claim does not mention them.
//
// A trial records them in trial.json, and the checker applies only those that a run has recorded. A new default therefore
// never changes the verdict of a stored run.
package defaults

import "slices"

// A Promise is one default. Stored runs have these texts.
type Promise string

// The defaults. The settings that switch one off, such as a target's NoFailover, are recorded beside them.
const (
	// FailsOver means that the majority serves again while a minority is away.
	FailsOver Promise = "fails over"
	// ComesBack means that after the faults, every node under test answers about as large a share of its requests as before.
	ComesBack Promise = "nodes come back"
	// OneLeaderPerTerm means that no two nodes lead the same term.
	OneLeaderPerTerm Promise = "one leader per term"
	// LeasesEnd means that a lock is granted again once its lease has ended.
	LeasesEnd Promise = "leases end"
	// NoLeaks means that faults leave no goroutines or descriptors behind.
	NoLeaks Promise = "faults leak nothing"
	// Survives means that the data survives a restart of all nodes, and a power loss under the POSIX rule.
	Survives Promise = "data survives"
	// NarrowExcuses means that a fault allows only the symptoms that it explains, at its victims and while it lasts.
	NarrowExcuses Promise = "faults explain only their own symptoms"
	// WholeData means that replicas agree, sets have no element twice and little is lost, unless the claim names the anomaly.
	WholeData Promise = "data is whole"
	// Tested means that what the user wrote must be tested for a pass.
	Tested Promise = "what was asked is tested"
)

// A Set is the defaults of one run. It is empty for an imported history, and for a run that is older than version 5.
type Set []Promise

// All returns the defaults of a new trial.
func All() Set {
	return Set{FailsOver, ComesBack, OneLeaderPerTerm, LeasesEnd, NoLeaks, Survives, NarrowExcuses, WholeData, Tested}
}

// Has reports whether the run made the promise.
func (s Set) Has(p Promise) bool { return slices.Contains(s, p) }
