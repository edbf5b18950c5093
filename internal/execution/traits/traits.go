// Package traits has the properties of a harness.Target that only its description can declare. As exported fields, they
// would be promised to users who have no use for them.
package traits

import "github.com/rashomon-io/rashomon/internal/world/worldrules"

// Traits are embedded in harness.Target. They are zero in one that is written by hand.
type Traits struct{ declared Declared }

func (t *Traits) traits() *Declared { return &t.declared }

// Of returns the traits of a *harness.Target.
func Of(target interface{ traits() *Declared }) *Declared { return target.traits() }

// Declared are the properties.
type Declared struct {
	// Nodes says what the nodes are, while Target.Program is still the function whose code is at Program.
	Nodes   worldrules.Target
	Program uintptr
	// Portable means that the clients work in any world, so a trial may choose one that suits its faults.
	Portable bool
	// StartsClients means that Install builds the clients, and that Prepare is part of the readiness check.
	StartsClients bool
}
