package mix

import (
	"context"
	"errors"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/workloads"
)

// Resolve returns the settings that all seeds of a hunt share, including the world, and an example of a trial with them.
func Resolve(ctx context.Context, trial spec.Trial, catalog spec.Catalog) (fixed spec.Trial, example harness.Trial, err error) {
	if fixed, err = catalog.Complete(trial); err != nil {
		return fixed, example, err
	}
	catalog.PreferSimulation = true
	example, err = WithSupportedWorkload(fixed, func(t spec.Trial) (harness.Trial, error) { return catalog.Resolve(ctx, t) })
	if err == nil && fixed.World == "" {
		fixed.World = example.World.Name()
	}
	return fixed, example, err
}

// WithSupportedWorkload resolves t. If t has no workload, it uses the first one that a seed may
// choose and the target supports, or else leaves the choice to the catalog, which has the custom ones.
func WithSupportedWorkload(t spec.Trial, resolve func(spec.Trial) (harness.Trial, error)) (trial harness.Trial, err error) {
	if t.Workload != "" || t.Replay != "" {
		return resolve(t)
	}
	for _, t.Workload = range workloadNames {
		trial, err = resolve(t)
		if !errors.Is(err, spec.ErrUnsupportedWorkload) {
			return trial, err
		}
	}
	t.Workload = ""
	if trial, err = resolve(t); err != nil {
		return trial, err
	}
	t.Workload = trial.Workload.Name() // for all targets, if resolve has several
	return resolve(t)
}

// NewConfig returns the configuration of a hunt that may use all workloads and faults of the catalog.
func NewConfig(catalog spec.Catalog, fixed spec.Trial, example harness.Trial, repeats bool) Config {
	c := Config{
		Trial:     example,
		Fixed:     fixed,
		Workloads: workloads.All(),
		Families:  catalog.FamiliesOf(example.Target),
		Repeats:   repeats,
	}
	if catalog.Workloads != nil {
		c.Workloads = slices.Concat(c.Workloads, catalog.Workloads())
	}
	// The example has only its own workload's claim.
	if fixed.Workload == "" && fixed.Target != "" && catalog.Target != nil {
		if target, err := catalog.Target(fixed.Target); err == nil && len(policy.All(target.Claim)) > 1 {
			c.Trial.Target.Claim = target.Claim
		}
	}
	return c
}
