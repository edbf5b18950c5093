package caller

// A TraitsHolder is embedded in harness.Target, so that users cannot name its [Traits].
type TraitsHolder struct{ declared Traits }

func (t *TraitsHolder) traits() *Traits { return &t.declared }

// TraitsOf returns the traits of a *harness.Target.
func TraitsOf(target interface{ traits() *Traits }) *Traits { return target.traits() }

// Traits are the properties of a target that only its description can declare. They are zero in one that is written by hand.
type Traits struct {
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
