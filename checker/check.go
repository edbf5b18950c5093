package checker

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/weaker"
	"github.com/rashomon-io/rashomon/checker/internal/trial"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
)

// Check judges a history by a model. The run is not changed, and may be a bare
// history; events, claim and phases make the result richer. Operations may be in
// any order, or packed; only those of one process that were called and completed at the very
// same moments are taken in the order in which they come. What a Process is
// matters to locks alone. A history that makes no sense, or an engine that cannot
// decide the model, makes the verdict Unknown, and the Reason says what to do. No
// goroutine outlives the call.
func Check(ctx context.Context, run *history.Run, model Model, options Options) Result {
	began := time.Now()
	c := newCheck(run, model, options)
	mistake := trial.CheckClient(c.run)
	if mistake.Certain {
		return checkWithoutAnswers(c.run, c.claim, c.model, mistake.Text)
	}
	found := c.collect(ctx)
	result := c.decide(found)
	result.Client = mistake.Text
	if options.Drawing != "" && ctx.Err() == nil {
		if err := c.model.draw(c.run, result.Foremost(c.run.Manifest.Claim), options.Drawing); err != nil {
			result.Notes = append(result.Notes, fmt.Sprintf("Could not write the Porcupine visualization: %v.", err))
		}
	}
	result.Took = time.Since(began)
	return result
}

// A check is the input of one call of Check.
type check struct {
	model   Model
	options Options
	claim   policy.Policy

	whole      *history.Run // with the runs of drivers
	run        *history.Run // without them
	load       *history.Run // the one of those whose requests the figures and the guarantees are about
	driverRuns []driverrun.Run
}

func newCheck(run *history.Run, model Model, options Options) check {
	options.Budget = options.Budget.orDefault()
	c := check{model: model, options: options, claim: policy.Of(run.Manifest.Claim), whole: run}
	claimReadsOperations := len(c.claim.Guarantees()) > 0 || c.claim.Available() == history.OnEveryNode
	if !model.packed || claimReadsOperations || run.Manifest.Drivers != "" {
		c.whole = unpacked(run)
	}
	c.run, c.driverRuns = driverrun.Separate(c.whole)
	c.load = c.run
	if run.Manifest.Drivers == history.DrivenAlone {
		c.model = ofDrivers
		c.load = c.whole
	}
	return c
}

// findings are all that a run shows. They have no promises and no verdict yet.
type findings struct {
	Result // its violations, gaps and figures

	data       dataCheck
	guarantees []weaker.Finding // for each guarantee of the claim
	gaps       trial.Gaps
	drivers    driversCheck
}

// collect runs every check. Those that follow the one of the operations only add to the findings.
func (c check) collect(ctx context.Context) findings {
	found := c.checkOperations(ctx)
	if c.run.IsTrial() {
		found.gaps = found.judgeTrial(c.run, trial.Check(c.whole))
	} else if c.run.History.Torn != "" {
		found.leave("The history is truncated, and the missing part may contain a violation.")
	}
	if c.run.Manifest.Drivers != "" && !driverrun.IsUnloaded(c.run.Manifest) {
		bounded, cancel := context.WithTimeout(ctx, c.options.Budget.Time)
		defer cancel()
		found.drivers = found.checkDrivers(bounded, c.run, c.driverRuns, c.options)
	}
	c.attribute(&found)
	return found
}

// checkOperations compares the clients' operations with the model, the final reads and the guarantees.
func (c check) checkOperations(ctx context.Context) (found findings) {
	searching, cancel := context.WithTimeout(ctx, c.options.Budget.Time)
	defer cancel()
	ordered := c.checkModel(searching)

	comparing, stop := context.WithTimeout(ctx, c.options.Budget.Time) // a search may have used up the budget
	defer stop()
	found.data = c.model.checkData(comparing, c.run, c.claim, &ordered)
	found.Result = ordered.countLosses(c.run)

	corrupt, unparsed := corruptReads(c.run)
	isCorrupt := len(corrupt) > 0 && !c.claim.Allows(anomaly.CorruptRead)
	found.guarantees = c.model.checkGuarantees(searching, c.load, c.claim, c.options, &found.Result, isCorrupt)
	found.addGuarantees(c.run, c.claim, found.guarantees)
	found.leave(c.model.overlooked(c.claim)...)
	c.model.markRealTime(c.run, c.claim, &found.Result)
	if c.run.History.SessionsOnly {
		found.withdrawRealTime()
	}
	found.addCorruptReads(corrupt)
	found.leave(unparsed...)
	return found
}

// checkModel returns what the model finds, and the run's statistics.
func (c check) checkModel(ctx context.Context) draft {
	found := draft{Result: Result{Version: resultVersion, Verdict: Valid, Model: c.model.name, Torn: c.run.History.Torn}}
	var measured statistics.Statistics
	var measuring sync.WaitGroup
	measuring.Go(func() { measured = statistics.Measure(c.load) })
	if c.run.History.Packed == nil { // a user's judge may need the run for itself
		measuring.Wait()
	}
	c.model.decide(ctx, lookingPastKnown(c.run, c.claim), c.options, &found)
	measuring.Wait()
	found.Statistics = measured
	return found
}

// attribute finds the violations that are due to a known finding or to a dependency, keeps the foremost, and adds their
// circumstances.
func (c check) attribute(found *findings) {
	run, advice := c.run, found.data.waitAdvice
	found.Violations = append(found.Violations, found.data.severe...)
	found.markKnown(run, c.claim, found.data.report)
	if gap := found.withdrawForcedLosses(run, c.claim, found.guarantees); gap != "" {
		found.leave(gap)
		found.gaps.Data = append(found.gaps.Data, gap)
	}
	found.Violations = foremost(found.Violations)
	for i, v := range found.Violations {
		if undated := v.Part == LogsPart && len(v.Witness) == 0; undated { // Its time is when the logs were read.
			continue
		}
		trial.Complete(run, &found.Violations[i], !c.claim.AllowsViolation(v), advice)
	}
	for _, g := range found.Guarantees {
		if g.Violation != nil {
			trial.Complete(run, g.Violation, true, advice)
		}
	}
}

// decide returns the result with a promise for everything that the user wrote and for each default, and the verdict that
// follows from those.
func (c check) decide(found findings) Result {
	r := found.Result
	promises := slices.Concat(
		found.drivers.complete(slices.Concat(r.guaranteed(c.run, c.claim, found.guarantees), r.forbidden(c.run, c.claim, found.data))),
		available(c.load, c.claim),
		r.implicit(c.run, c.claim, found.data, found.gaps),
		found.drivers.own,
	)
	if found.data.unexplainedLoss != "" {
		promises.requireLossLimits(c.claim, found.guarantees, found.data.unexplainedLoss)
	}
	promises.blame(c.run, c.claim, r.Violations)
	r.judgeEffort(c.load, promises.Conformance() == NotAsClaimed)
	r.Promises = slices.Concat(
		promises,
		namedFaults(c.run, r.Coverage),
		optionalOperations(c.run),
		ownPlan(c.run, r.Statistics),
		Promises{counted(claims.TestedEnough, r.Statistics.OK, "operation", r.Vacuous)},
	)
	// A shrunk run keeps only what its violation needs, and a scenario's steps rule out what they do not do.
	if c.run.Manifest.Replayed || driverrun.IsScenario(c.run.Manifest) {
		for i, p := range r.Promises {
			r.Promises[i].Required = p.Required && !p.Unexercised
		}
	}
	r.accountForKnown(c.run, c.claim)
	r.AsClaimed = r.Promises.Conformance()
	return r
}
