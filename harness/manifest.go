package harness

import (
	"context"
	"errors"
	"reflect"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/pacer"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/project"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/exact"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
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
		WorkloadFile: t.args.WorkloadFile,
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
		Source:          project.Source{Target: project.Describe(t.Target.File), Workload: project.Describe(t.args.WorkloadFile), Test: call.Test},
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
func (f *manifestFile) update(d *deployment, faults *pacer.Pacer) (err error) {
	t, measured := f.trial, d.measured
	timing := t.timing(measured, faults.Current())
	m := f.current
	m.Timeout = measured.Timeout
	m.Quiet = measured.Quiet
	m.RatePerSecond = max(measured.Rate, 0)
	m.Derived.Expensive = measured.Expensive
	m.Derived.Focused = measured.Focused
	m.Faults = measured.Faults + faults.Extension()
	m.Derived.Faults = timing.Paced && t.automatic.duration && !measured.LoadEnded
	if t.args.Repeat != nil && !m.Virtual { // In a simulation, the seed determines the timing.
		m.Command = t.args.Repeat(timing)
	}
	if timeout := d.waits.DerivedRecovery(); timeout > limits.DefaultRecovery && t.Timeouts.Recovery == 0 {
		m.Derived.RecoveryTimeout = timeout
	}
	m.Software = d.programs.Software()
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
func (f *manifestFile) finish(recorded *history.Run, measured *limits.Measurements) error {
	if measured.Expensive { // The rate may have been lowered after the last update.
		f.current.RatePerSecond = measured.Rate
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

// timing returns what has been chosen so far. The nemesis must not be playing. Paced is nil before the faults phase.
func (t *trialPlan) timing(measured *limits.Measurements, paced *pacing.Pacer) caller.Timing {
	var timing caller.Timing
	if t.automatic.timeout {
		timing.Timeout = measured.Timeout
	}
	if t.automatic.rate {
		timing.Rate = measured.Rate
	}
	if measured.Quiet != t.Quiet {
		timing.Quiet = measured.Quiet
	}
	if paced != nil {
		if waits, adapted := paced.Waits(); adapted {
			timing.Paced, timing.Waits = true, waits
			if measured.ReadingTime > 0 {
				timing.Waits = append(waits, history.Wait{Length: measured.ReadingTime})
			}
		}
	}
	return timing
}
