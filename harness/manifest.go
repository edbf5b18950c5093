package harness

import (
	"context"
	"errors"
	"reflect"
	"time"

	"github.com/rashomon-io/rashomon/internal/record/guarantee"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/project"
	"github.com/rashomon-io/rashomon/internal/execution/caller"
	"github.com/rashomon-io/rashomon/internal/execution/settings"
	"github.com/rashomon-io/rashomon/internal/record/driverrun"
)

// writeManifest writes trial.json before the cluster starts.
func (r *run) writeManifest() error {
	_, replayed := r.Workload.(again)
	call, elected := caller.ArgsOf(r.Trial).Call, ""
	if r.Target.Elected != nil {
		elected = r.Target.Elected.String()
	}
	r.manifest = history.Manifest{
		Version: history.Version, Target: r.Target.Name, Options: r.Target.Options, File: r.Target.File, WorkloadFile: r.WorkloadFile,
		Workload: r.Workload.Name(), Nemesis: r.nemesisName(), World: r.World.Name(), Virtual: r.isVirtual(), Claim: r.Target.Claim, Kinds: r.kinds(), Elected: elected,
		RequestedFaults: r.requestedFaults(), NoFailover: r.Target.NoFailover, LeaderOnly: r.Target.LeaderOnly,
		Drivers: r.driven(), Roles: r.layout.Roles, ServingRoles: r.layout.Serving, DependencyRoles: r.layout.Dependencies,
		Derived:  history.Derived{Timeout: r.automatic.timeout, Rate: r.automatic.rate},
		Replayed: replayed, Test: call.Name, TestFlags: call.Flags, Command: r.Command, KeyPrefix: r.keyPrefix, Started: time.Now(),
	}
	newClaim := r.policy().Needs(guarantee.Leaders | guarantee.LateEffects | guarantee.LongHolds)
	if driverrun.IsScenario(r.manifest) || r.isUnloaded() || newClaim { // Earlier releases would give another verdict.
		r.manifest.Version = fileversion.SupervisedTrial
	}
	settings.Copy(settings.InManifest(&r.manifest), settings.InTrial(r.Trial))
	r.manifest.OfSystem = caller.ArgsOf(r.Trial).OfSystem
	r.manifest.Source = project.Source{Target: project.Describe(r.Target.File), Workload: project.Describe(r.WorkloadFile), Test: call.Test}
	r.manifest.Request, r.manifest.RecordedAnomaly = r.request(), r.replayedAnomaly()
	return errors.Join(history.WriteManifest(r.Dir, r.manifest), r.writePlan())
}

// recordSoftware adds the nodes' images or programs to trial.json.
func (r *run) recordSoftware() error {
	if r.manifest.Version == 0 { // The cluster is only being examined, and there is no such file.
		return nil
	}
	r.manifest.Software = r.programs.software()
	if len(r.manifest.Software) == 0 {
		return nil
	}
	return history.WriteManifest(r.Dir, r.manifest)
}

// updateManifest records the timing that has been chosen so far.
func (r *run) updateManifest() (err error) {
	m := r.manifest
	m.Timeout, m.RatePerSecond, m.Quiet = r.Timeout, max(r.Rate, 0), r.Quiet
	m.Faults, m.Derived.Faults = r.Duration+r.pacer.extension(), r.pacer.timing().Paced && r.automatic.duration && !r.loadEnded
	if r.Repeat != nil && !m.Virtual { // in a simulation, the seed determines the timing
		m.Command = r.Repeat(r.pacer.timing())
	}
	if timeout := r.derivedRecoveryTimeout(); timeout > defaultRecoveryTimeout && r.Timeouts.Recovery == 0 {
		m.Derived.RecoveryTimeout = timeout
	}
	m.Software = r.programs.software()
	m.Optional = r.optional
	if r.deterministic() { // see finishManifest
		r.manifest = m
	} else if !reflect.DeepEqual(m, r.manifest) {
		r.manifest = m
		r.aside(func(context.Context) { err = history.WriteManifest(r.Dir, m) })
	}
	return err
}
