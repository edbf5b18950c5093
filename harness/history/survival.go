package history

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/keyword"
)

// A Survival is the worst event that a system's acknowledged data survives, even if it hits all nodes at once. Rashomon
// chooses no fault that is worse, but injects those that the user names.
type Survival string

// The values of [Claim.Survives], from the weakest to the strongest.
const (
	// SurvivesNothing is for a system that keeps its data in memory.
	SurvivesNothing Survival = "nothing"
	// SurvivesKill is for one that writes each update to a file, but does not sync it.
	SurvivesKill Survival = "kill"
	// SurvivesPowerLossOnExt4 is for one that syncs its files, but not their directories.
	SurvivesPowerLossOnExt4 Survival = "power loss on ext4"
	// SurvivesPowerLoss is the default. It holds on every file system that follows POSIX.
	SurvivesPowerLoss Survival = "power loss"
)

func (c Claim) validateSurvival() error {
	known := []Survival{"", SurvivesNothing, SurvivesKill, SurvivesPowerLossOnExt4, SurvivesPowerLoss}
	switch survives := keyword.Usual(c.Survives, known...); {
	case !slices.Contains(known, survives):
		return fmt.Errorf("unknown value %.40q for what the data survives (want %q, %q, %q or %q)",
			c.Survives, SurvivesNothing, SurvivesKill, SurvivesPowerLossOnExt4, SurvivesPowerLoss)
	case c.POSIX && survives != "" && survives != SurvivesPowerLoss:
		return fmt.Errorf("posix contradicts that the data survives only %q; remove posix", survives)
	}
	return nil
}
