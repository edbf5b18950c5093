// Package experiment runs the trials of a comparison, for the command and for go test alike. It measures each system,
// derives one timing that suits the slowest, and runs all systems with it. The caller decides in which process a
// trial runs, and reports the results.
//
// The plan is an ordinary spec.Trial whose faults include the word "cases", so workers and replays need nothing else.
//
// Cases have no clock faults over them, because those can suspend a failover, as in Sentinel's TILT mode. The clock
// case ends the measuring trial, because a wrong timestamp stays in the data. The search for an unnamed leader uses very
// short cuts, because a follower that returns from a long one can force an election, and the leader could then escape
// every turn.
package experiment

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// MeasurementsDir is the directory of the measuring runs, within that of a comparison.
const MeasurementsDir = "measurements"

// A System is one side of a comparison.
type System struct {
	// Name labels the system in messages.
	Name string
	// Example is the system's trial. It is never run, and has only the timing that the user has set.
	Example harness.Trial
	// Measure and Run run that trial with a seed, faults and timing laid over it, and save the run.
	Measure, Run func(context.Context, spec.Trial) Outcome
}

// Options configure [Run].
type Options struct {
	// Seed is the first of Seeds consecutive seeds.
	Seed  uint64
	Seeds int
	// For, if positive, is the time after which no further seed begins.
	For time.Duration
	// StopAtFailure ends the comparison after the first seed in which a trial violates its claim or cannot be run.
	StopAtFailure bool
	Progress      io.Writer
}

// A Result is the outcome of a comparison.
type Result struct {
	// Outcomes has each system's trials in the order of their seeds. The measuring trial is among them only if
	// it could not be run, or if it alone violated the claim.
	Outcomes [][]Outcome
	// Measurements has each system's measuring trial otherwise, if that has the clock case or waited for a failover in vain. It
	// gives figures but no verdict. The others are zero.
	Measurements []Outcome
	// Shortened, if not empty, says which seeds the deadline has left out.
	Shortened string
	// Once means that each case was played once for each system.
	Once bool
}

// Run runs every system with one seed before it takes the next, so that stopping early leaves them comparable. If ctx has a
// deadline, it plans to finish by then.
func Run(ctx context.Context, systems []System, options Options) Result {
	systems = slices.Clone(systems)
	shareNodes(systems)
	e := &experiment{Options: options, systems: systems, began: time.Now(), outcomes: make([][]Outcome, len(systems))}
	for i, clockCase := range clockCases(ctx, systems) {
		e.measurements = append(e.measurements, e.measure(ctx, systems[i], clockCase))
	}
	shared := newPlan(systems, e.measurements, e.budget(ctx))
	if shared.cases.Count > 0 && ctx.Err() == nil {
		oneline.Fprintf(e.Progress, "every system gets %s\n", shared)
	}
	result := Result{Outcomes: e.outcomes, Shortened: e.runSeeds(ctx, shared)}
	result.Once = len(e.outcomes[0]) == 1 && 0 < shared.cases.Count && shared.cases.Count <= shared.round
	result.Measurements = make([]Outcome, len(systems))
	for i, m := range e.measurements {
		if m.violated() && !slices.ContainsFunc(e.outcomes[i], Outcome.violated) {
			result.Outcomes[i] = append(result.Outcomes[i], m.Outcome)
		} else if m.addsFigures() && slices.ContainsFunc(e.outcomes[i], Outcome.Checked) {
			result.Measurements[i] = m.Outcome
		}
	}
	return result
}

// An experiment is the state of one call of Run.
type experiment struct {
	Options
	systems      []System
	measurements []measurement // by system
	outcomes     [][]Outcome
	began        time.Time
}

func (e *experiment) measure(ctx context.Context, system System, clockCase time.Duration) measurement {
	if ctx.Err() != nil || repeatsEarlierRun(system.Example) {
		return measurement{}
	}
	oneline.Fprintf(e.Progress, "measuring %s\n", system.Name)
	trial, began := measuringTrial(system.Example, timeLeft(ctx), clockCase), time.Now()
	trial.Seed = e.Seed
	outcome := system.Measure(ctx, trial)
	outcome.Seed, outcome.Measuring = e.Seed, true
	m := newMeasurement(outcome, time.Since(began))
	if m.Checked() {
		oneline.Fprintf(e.Progress, "%s: %s\n", system.Name, m)
	}
	e.reportError(ctx, system, outcome)
	return m
}

// runSeeds returns Result.Shortened.
func (e *experiment) runSeeds(ctx context.Context, shared plan) (shortened string) {
	began := time.Now()
	for round := range e.Seeds {
		if round > 0 && timeLeft(ctx) < time.Since(began)/time.Duration(round)*11/10 {
			return fmt.Sprintf("there was time for only %s", plural.Count(round, "seed"))
		}
		failed := false
		for i, system := range e.systems {
			trial := shared.trialFor(system.Example)
			trial.Seed = e.Seed + uint64(round)
			if ctx.Err() == nil {
				e.announce(system.Name, trial.Seed, round*len(e.systems)+i, time.Since(began))
			}
			outcome := e.runTrial(ctx, i, trial)
			e.outcomes[i] = append(e.outcomes[i], outcome)
			failed = failed || outcome.violated() || !outcome.Checked()
		}
		if ctx.Err() != nil || failed && e.StopAtFailure || e.For > 0 && time.Since(e.began) >= e.For {
			break
		}
	}
	return ""
}

// runTrial runs a trial of the i'th system. One that could not be measured is left out, because the timing may not suit it.
func (e *experiment) runTrial(ctx context.Context, i int, trial spec.Trial) (outcome Outcome) {
	switch m := e.measurements[i]; {
	case m.Measuring && !m.Checked():
		outcome = m.Outcome
	case ctx.Err() != nil:
		outcome.Err = fmt.Errorf("interrupted: %w", context.Cause(ctx))
	default:
		outcome = e.systems[i].Run(ctx, trial)
		e.reportError(ctx, e.systems[i], outcome)
	}
	outcome.Seed = trial.Seed
	return outcome
}

// reportError says at once why a trial could not be run, because the other systems may take minutes.
func (e *experiment) reportError(ctx context.Context, system System, outcome Outcome) {
	if !outcome.Checked() && outcome.Err != nil && ctx.Err() == nil {
		oneline.Fprintf(e.Progress, "%s could not be run: %s\n", system.Name, oneline.Error(outcome.Err))
	}
}

// announce reports that a trial begins, and estimates the remaining time from the trials that are done.
func (e *experiment) announce(name string, seed uint64, done int, spent time.Duration) {
	if e.For > 0 {
		oneline.Fprintf(e.Progress, "trial %d: %s, seed %d\n", done+1, name, seed)
		return
	}
	planned, estimate := len(e.systems)*e.Seeds, ""
	if done > 0 {
		estimate = fmt.Sprintf(", about %v left", (spent / time.Duration(done) * time.Duration(planned-done)).Round(time.Second))
	}
	oneline.Fprintf(e.Progress, "trial %d of %d: %s, seed %d%s\n", done+1, planned, name, seed, estimate)
}

// budget returns how long the faults phase may be, if all trials are to end before the deadline.
func (e *experiment) budget(ctx context.Context) budget {
	var overhead time.Duration
	var cost float64
	for _, m := range e.measurements {
		overhead, cost = overhead+m.overhead, cost+m.cost
	}
	left := timeLeft(ctx)
	if left == unlimited || cost == 0 {
		return budget{unlimited, unlimited}
	}
	phase := func(seeds int) time.Duration {
		return max(time.Second, time.Duration(min(float64(left/time.Duration(seeds)-overhead)/cost, float64(unlimited))))
	}
	if e.For > 0 {
		return budget{phase(1), phase(1)}
	}
	return budget{allSeeds: phase(e.Seeds), oneSeed: phase(1)}
}

// unlimited is longer than any comparison.
const unlimited = 100_000 * time.Hour

func timeLeft(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(time.Until(deadline), unlimited)
	}
	return unlimited
}
