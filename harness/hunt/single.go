package hunt

import (
	"cmp"
	"context"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/spec"
)

// runDefault runs the trial that the run command would, and saves it whatever its result.
func (s *search) runDefault(ctx context.Context) (Result, error) {
	target := s.config.Trial.Target
	catalog := spec.Catalog{Target: func(string) (harness.Target, error) { return target, nil }}
	trial, err := catalog.Complete(spec.Trial{Target: target.Name, Seed: cmp.Or(s.config.Fixed.Seed, spec.RandomSeed())})
	if err != nil {
		return Result{}, err
	}
	trial.Target, s.savesPasses = "", true
	result, err := s.runEach(ctx, []spec.Trial{trial.Or(spec.Trial{Workload: s.workload, Nemesis: spec.DefaultNemesis})})
	if err == nil && s.options.Shrink > 0 {
		s.shrink(ctx, result.Findings)
	}
	return result, err
}
