// Package effects says what each family of faults does to a system, beyond the fields of [history.Family]. Code that
// depends on such an effect asks for it here, so a new family needs only a row in the table.
package effects

import "github.com/rashomon-io/rashomon/harness/history"

// Effects are what the faults of one family do.
type Effects struct {
	// Halts means that the victims certainly answer nothing until the fault is healed.
	Halts bool
	// Restarts means that the victims may start again from their files.
	Restarts bool
	// Recreates means that they start with another disk or address, which takes as long as their first start.
	Recreates bool
	// DropsConnections means that the victims' peers are not told that their connections are gone.
	DropsConnections bool
	// OnlyDelays means that the faults merely change the timing.
	OnlyDelays bool

	// LosesUnsyncedData means that the victims return without what they had written, but not synced.
	LosesUnsyncedData bool
	// LosesSyncedData means that they return without data that they had synced. The remaining fields say how.
	LosesSyncedData bool
	// Damages means that the files may be unusable, so that the victims may refuse to run from then on.
	Damages bool
	// Rewinds means that the whole disk is as it was earlier, so a victim has forgotten even its votes.
	Rewinds bool
	// Empties means that the disk is as it was before the first start.
	Empties bool
}

var table = []struct {
	family history.Family
	Effects
}{
	{history.FamilyKill, Effects{Halts: true}},
	{history.FamilyPause, Effects{Halts: true}},
	{history.FamilyLatency, Effects{OnlyDelays: true}},
	{history.FamilyLoss, Effects{OnlyDelays: true}},
	{history.FamilyFlaky, Effects{OnlyDelays: true}},
	{history.FamilySlow, Effects{OnlyDelays: true}},
	{history.FamilySlowDisk, Effects{OnlyDelays: true}},
	{history.FamilyPowerLoss, Effects{Halts: true, DropsConnections: true, LosesUnsyncedData: true}},
	{history.FamilyRollback, Effects{Rewinds: true}},
	{history.FamilyWipe, Effects{Recreates: true, Rewinds: true, Empties: true}},
	{history.FamilyNewIP, Effects{Recreates: true, DropsConnections: true}},
	{history.FamilyUpgrade, Effects{Restarts: true}},
}

// Of returns the effects of a family. Those of a custom family follow from its fields alone.
func Of(family history.Family) (e Effects) {
	for i := range table {
		if family.Is(table[i].family) {
			e = table[i].Effects
		}
	}
	e.Restarts = e.Restarts || family.Ends || family.Exits
	e.Damages = family.Ends && family.Exits
	e.LosesSyncedData = e.Damages || e.Rewinds
	return e
}
