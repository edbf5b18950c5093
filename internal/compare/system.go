package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/compare/experiment"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/reports/runreport"
	"github.com/rashomon-io/rashomon/workloads"
)

// The settings that [Targets] and [Specs] give a trial that does not set them. [Run] replaces them by
// what it has measured.
const (
	DefaultDuration = experiment.DefaultDuration
	DefaultRate     = experiment.DefaultRate // operations per second
)

// A System is one side of a comparison.
type System struct {
	// Name labels the system's run directories, and the system itself if none of its trials ran.
	Name string
	// Trial returns a new trial for the seed. [Run] sets its Seed and Dir, and the timing that it leaves open.
	Trial func(seed uint64) (harness.Trial, error)

	// asked returns the timing that the user has set, if Trial fills in the rest.
	asked func() spec.Trial
	// described and program are set by Specs, for workers and reproduce commands.
	described *spec.Trial
	program   string
}

// Targets returns systems that run the same trial against each of the targets. It calls newTrial
// again for every run, because some workloads can be used only once.
//
// A single trial adapts its rate, its phases and the pace of its faults to the target, which would
// make the results incomparable. Targets therefore fixes those that the trial does not set. Each run
// gets an HTML report unless the trial has its own Report function.
func Targets(newTrial func() harness.Trial, targets ...harness.Target) []System {
	systems := make([]System, len(targets))
	for i, target := range targets {
		systems[i] = System{Name: target.String(), Trial: func(uint64) (harness.Trial, error) {
			trial := withFixedTiming(newTrial())
			trial.Target = target
			if trial.Report == nil {
				trial.Report = runreport.Write
			}
			return trial, nil
		}}
		systems[i].asked = func() spec.Trial { return experiment.TimingOf(newTrial()) }
	}
	return systems
}

// Specs returns systems that run the described trial against each of the targets, which are names in
// the catalog. It fixes the timing as [Targets] does, and the workload and faults too, so that no
// target's defaults apply to them. The default workload is the first that all support. It returns an error if any of the trials cannot be resolved.
// Progress, which may be nil, becomes the trials' Progress.
func Specs(ctx context.Context, catalog spec.Catalog, described spec.Trial, progress io.Writer, targets ...string) ([]System, error) {
	described, err := described.WithReplayed()
	if err != nil {
		return nil, err
	}
	if described.Workload == "" {
		if described.Workload, err = sharedWorkload(ctx, catalog, described, targets); err != nil {
			return nil, err
		}
	}
	if described.Replay == "" {
		described.Nemesis = cmp.Or(described.Nemesis, spec.DefaultNemesis)
	}
	systems := make([]System, len(targets))
	for i, target := range targets {
		systems[i] = System{Name: target, Trial: func(seed uint64) (harness.Trial, error) {
			trial, err := catalog.Resolve(ctx, withDefaults(spec.Trial{Target: target, Seed: seed}.Or(described)))
			trial.Progress, trial.Report = progress, runreport.Write
			return trial, err
		}}
		systems[i].asked = func() spec.Trial { return described }
		systems[i].described, systems[i].program = new(spec.Trial{Target: target}.Or(described)), catalog.Program
		if _, err := systems[i].Trial(described.Seed); err != nil {
			return nil, err
		}
	}
	return systems, nil
}

// sharedWorkload returns the first workload that all targets support: the default, one of their own defaults, or any other.
func sharedWorkload(ctx context.Context, catalog spec.Catalog, described spec.Trial, targets []string) (string, error) {
	names, all := []string{spec.DefaultWorkload}, workloads.All()
	for _, target := range targets {
		if own, err := catalog.Complete(spec.Trial{Target: target}); err == nil && own.Workload != "" { // Specs reports the error.
			names = append(names, own.Workload)
		}
	}
	if catalog.Workloads != nil {
		all = append(all, catalog.Workloads()...)
	}
	var first error
	for _, name := range append(names, xslices.Map(all, harness.Workload.Name)...) {
		if !slices.ContainsFunc(targets, func(target string) bool {
			_, err := catalog.Resolve(ctx, withDefaults(spec.Trial{Target: target, Workload: name}.Or(described)))
			if !errors.Is(err, spec.ErrUnsupportedWorkload) {
				return false
			}
			first = cmp.Or(first, err)
			return true
		}) {
			return name, nil
		}
	}
	return "", fmt.Errorf("the targets have no workload in common: %w", first)
}
