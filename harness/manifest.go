package harness

import (
	"context"
	"errors"
	"reflect"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/project"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/exact"
)

// A manifestFile is the trial.json of one attempt.
type manifestFile struct {
	trial   *trialPlan
	current history.Manifest
}

// createManifest writes the file before the cluster starts.
func createManifest(t *trialPlan) (*manifestFile, error) {
	f := &manifestFile{trial: t, current: t.manifest()}
	return f, errors.Join(f.write(), t.writeReplayed(f.current))
}

func (f *manifestFile) write() error { return runfiles.WriteManifest(f.trial.Dir, f.current) }

// manifest describes the plan.
func (t *trialPlan) manifest() history.Manifest {
	_, replayed := t.Workload.(again)
	call := t.args.Call
	m := history.Manifest{
		Version: fileversion.Trial,
		Started: time.Now(),

		Target:       t.Target.Name,
		Options:      t.Target.Options,
		File:         t.Target.File,
		Claim:        t.Target.Claim,
		Defaults:     defaults.All(),
		NoFailover:   t.Target.NoFailover,
		LeaderOnly:   t.Target.LeaderOnly,
		VolatileTerm: t.Target.VolatileTerm,
		OfSystem:     caller.TraitsOf(&t.Target).OfSystem,

		Roles:           t.layout.Roles,
		ServingRoles:    t.layout.Serving,
		DependencyRoles: t.layout.Dependencies,
		World:           t.World.Name(),
		Virtual:         t.isVirtual(),

		Workload:     t.Workload.Name(),
		WorkloadFile: t.WorkloadFile,
		Kinds:        t.kinds(),
		KeyPrefix:    t.keyPrefix,
		Drivers:      t.driven(),
		Derived:      history.Derived{Timeout: t.automatic.timeout, Rate: t.automatic.rate},

		Nemesis:         t.nemesisName(),
		RequestedFaults: t.requestedFaults().Families(),

		Seed:            t.Seed,
		Engine:          string(t.Options.Engine),
		Command:         t.Command,
		Test:            call.Name,
		TestFlags:       call.Flags,
		Source:          project.Source{Target: project.Describe(t.Target.File), Workload: project.Describe(t.WorkloadFile), Test: call.Test},
		Request:         t.request(),
		Replayed:        replayed,
		RecordedAnomaly: t.replayedAnomaly(),
	}
	if t.Target.Elected != nil {
		m.Elected = t.Target.Elected.String()
	}
	t.Parameters.record(&m)
	return m
}

// addSoftware adds the nodes' images or programs.
func (f *manifestFile) addSoftware(software []history.Software) error {
	f.current.Software = software
	if len(software) == 0 {
		return nil
	}
	return f.write()
}

// update records what has been measured so far. The nemesis must not be playing.
func (f *manifestFile) update(d *deployment, pacer *faultPacer) (err error) {
	t, measured, timing := f.trial, d.measured, pacer.timing()
	m := f.current
	m.Timeout = measured.timeout
	m.Quiet = measured.quiet
	m.RatePerSecond = max(measured.rate, 0)
	m.Derived.Expensive = measured.expensive
	m.Derived.Focused = measured.focused
	m.Faults = measured.faults + pacer.extension()
	m.Derived.Faults = timing.Paced && t.automatic.duration && !measured.loadEnded
	if t.Repeat != nil && !m.Virtual { // In a simulation, the seed determines the timing.
		m.Command = t.Repeat(timing)
	}
	if timeout := d.waits.derivedRecovery(); timeout > defaultRecoveryTimeout && t.Timeouts.Recovery == 0 {
		m.Derived.RecoveryTimeout = timeout
	}
	m.Software = d.programs.software()
	m.Optional = d.clients.optional
	isDue := !t.deterministic() && !reflect.DeepEqual(m, f.current) // see finish
	f.current = m
	if isDue {
		d.aside(func(context.Context) { err = f.write() })
	}
	return err
}

// finish completes the file and the manifest of a run that has ended. That of a deterministic run is not updated earlier,
// because the addresses of objects, and so the history, would depend on texts such as the reproduce command.
func (f *manifestFile) finish(recorded *history.Run, measured *measurements) error {
	if measured.expensive { // The rate may have been lowered after the last update.
		f.current.RatePerSecond = measured.rate
		f.current.Derived.Expensive = true
	}
	if !f.trial.deterministic() {
		return nil
	}
	if f.current.Request != nil {
		f.current.Request.Events = exact.Digest(recorded.Events)
	}
	recorded.Manifest = f.current
	return f.write()
}
