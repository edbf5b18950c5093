package policy

import (
	"cmp"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// Survives returns the worst event that the data must survive.
func (p Policy) Survives() history.Survival { return cmp.Or(p.survives, history.SurvivesPowerLoss) }

// POSIX reports whether the data must survive a power loss on every file system that follows POSIX.
func (p Policy) POSIX() bool { return p.Survives() == history.SurvivesPowerLoss }

// SurvivesRestart reports whether the data must survive a restart of all nodes.
func (p Policy) SurvivesRestart() bool { return p.Survives() != history.SurvivesNothing }

// Covers reports whether the data must survive the faults of a family. Rashomon chooses no others by itself.
func (p Policy) Covers(row *family.Row) bool {
	harmsUnsyncedData := row.LosesUnsyncedData || row.FailsSyncs
	switch p.Survives() {
	case history.SurvivesNothing:
		return !row.Restarts()
	case history.SurvivesKill:
		return !harmsUnsyncedData
	}
	return true
}

// SurvivesOnly returns the declaration that the data survives nothing worse than an event.
func SurvivesOnly(event history.Survival) Declaration {
	field := fmt.Sprintf("Survives: %q", event)
	return Declaration{
		File:   fmt.Sprintf("claims: {survives: %s}", event),
		System: field,
		Target: "Claim: history.Claim{" + field + "}",
	}
}
