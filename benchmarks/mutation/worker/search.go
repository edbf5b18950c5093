package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"
	"github.com/rashomon-io/rashomon/benchmarks/mutation/protocol"
	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/hunt"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
)

// search hunts. If the hunt stops at a finding that the mutant did not cause, it resumes at the
// next seed.
func search(ctx context.Context, request protocol.Request) (response protocol.Response, err error) {
	trial := spec.Trial{}
	fixed := json.NewDecoder(strings.NewReader(cmp.Or(request.Fixed, "{}")))
	fixed.DisallowUnknownFields()
	if err := fixed.Decode(&trial); err != nil {
		return response, fmt.Errorf("invalid -fixed: %w", err)
	}
	trial.Target, trial.World, trial.Seed = request.Library+":"+string(request.Checks), "sim", request.FirstSeed
	for end := request.FirstSeed + uint64(request.Seeds); trial.Seed < end; {
		result, err := hunt.Run(ctx, trial, hunt.Options{
			Catalog: catalog, Seeds: int(end - trial.Seed), Parallel: request.Parallel, KeepGoing: request.KeepGoing, Dir: request.Dir,
		})
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return response, err
		}
		if result.Trials == 0 {
			return response, errors.New("no trial ran:\n" + result.Summary())
		}
		if err := add(ctx, &response, result); err != nil {
			return response, err
		}
		if request.KeepGoing || len(result.Findings) == 0 || len(response.Findings) > 0 {
			break
		}
		trial.Seed = response.Excluded[len(response.Excluded)-1].Seed + 1
	}
	return response, nil
}

// add adds a hunt's result to the response.
func add(ctx context.Context, response *protocol.Response, result hunt.Result) error {
	response.Trials += result.Trials
	response.Summary += result.Summary()
	response.Inconclusive += frequency.Total(result.Undecided) + frequency.Total(result.NotRun)
	var examples []hunt.Example
	for _, finding := range result.Findings { // the targets' claims allow no anomaly
		response.Violations += finding.Seeds
		examples = append(append(examples, finding.Example), finding.Others...)
	}
	slices.SortFunc(examples, func(a, b hunt.Example) int { return cmp.Compare(a.Trial.Seed, b.Trial.Seed) })
	for _, example := range examples {
		list := &response.Findings
		if !mutant.Active("") && !mutant.Active(mutant.Baseline) {
			passes, err := passesUnmutated(ctx, example.Trial)
			if err != nil {
				return err
			}
			if !passes {
				list = &response.Excluded
			}
		}
		*list = append(*list, protocol.Finding{
			Seed: example.Trial.Seed, Anomaly: example.Title(), Explanation: example.Violation.Sentence,
			Flags: strings.Join(example.Trial.Flags(), " "), Dir: example.Dir,
		})
	}
	return nil
}

// passesUnmutated runs the trial with no mutant, and reports whether it is free of violations.
func passesUnmutated(ctx context.Context, trial spec.Trial) (bool, error) {
	resolved, err := catalog.Resolve(ctx, trial)
	if err != nil {
		return false, err
	}
	binary, err := worker.Self(ctx, catalog.Program, resolved, io.Discard)
	if err != nil {
		return false, err
	}
	binary.Env = append(binary.Env, mutant.Variable+"="+mutant.Baseline)
	workers, err := worker.NewPool(ctx, binary, 1, worker.Limit(resolved))
	if err != nil {
		return false, err
	}
	defer workers.Close()
	outcome := workers.Run(trial)
	defer outcome.Discard()
	return outcome.Err == nil && outcome.Result.AsClaimed != checker.NotAsClaimed, ctx.Err()
}
