// Package traits has the properties of a harness.Target that only its description can declare. As exported fields, they
// would be promised to users who have no use for them.
package traits

// Traits are embedded in harness.Target. They are zero in one that is written by hand.
type Traits struct{ declared Declared }

func (t *Traits) traits() *Declared { return &t.declared }

// Of returns the traits of a *harness.Target.
func Of(target interface{ traits() *Declared }) *Declared { return target.traits() }

// Declared are the properties.
type Declared struct {
	// WorldFollowsFaults lets a trial replace the default world with one that can inject its faults.
	WorldFollowsFaults bool
	// OfSystem means that the target is a rashomontest.System, so advice names the fields of that.
	OfSystem bool
	// InstallBuildsClients means that Install builds programs of the clients, which an attached cluster needs too.
	InstallBuildsClients bool
	// PrepareChecksReadiness means that Prepare is the last part of the readiness check, so nodes may still be restarted during it.
	PrepareChecksReadiness bool
	// ClaimsWhatApplies means that each guarantee is claimed only for the workloads that can test it.
	ClaimsWhatApplies bool
}
