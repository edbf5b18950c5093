package checker

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/formats/load"
)

// ofDrivers is the model of a trial without clients. It knows nothing of what a run does to the data.
var ofDrivers = Model{
	name: modeltable.Drivers.Name, kinds: modeltable.Drivers.Operations, json: true,
	judge: func(context.Context, *history.Run, Options, *draft) {},
}

// A driversCheck has the promises that the runs of drivers have checked.
type driversCheck struct {
	own      Promises // that their own checks pass, as it stands without the violations
	recorded Promises // those of the history that one has written
}

// complete replaces the promises that the clients did not exercise, and that held in the drivers' history.
func (d driversCheck) complete(promises Promises) Promises {
	for i, p := range promises {
		other := d.recorded.find(p.Name)
		if !p.Unexercised || other == nil {
			continue
		}
		if other.Status == Held || !other.Required {
			promises[i] = *other
		}
	}
	return promises
}

// checkDrivers adds the violations that the runs of drivers show.
func (r *Result) checkDrivers(ctx context.Context, run *history.Run, runs []driverrun.Run, options Options) (checked driversCheck) {
	promise := pending(claims.Driven)
	runs, doubt := withoutRepeatedCheck(runs)
	if doubt != "" {
		promise.doubt(doubt)
	}
	checks := 0
	for _, d := range runs {
		if d.Recorded { // Its history may be incomplete, so it cannot pass.
			r.checkRecorded(ctx, run, d, options)
		}
		switch {
		case d.Failed():
			r.addViolations(failedCheck(runs, d))
		case d.Succeeded() && d.Records:
			checked.recorded, doubt = r.checkRecorded(ctx, run, d, options)
			promise.doubt(doubt)
			checks++
		case d.Succeeded() && d.Checks:
			checks++
		case d.Succeeded():
		case d.Purpose == driverrun.Scenario:
			promise.doubt(fmt.Sprintf("The scenario did not finish: %s.", sentence.OneLine(d.Error)))
		case owesResult(d):
			promise.doubt(fmt.Sprintf("The driver %q has no result: %s.", d.Key, sentence.OneLine(d.Problem())))
		}
	}
	if !slices.ContainsFunc(runs, func(d driverrun.Run) bool { return d.Succeeded() || d.Failed() }) {
		promise.doubt("No driver finished.")
	}
	promise.hold(checks, "check")
	if promise.Required && promise.Status == NotChecked && r.Verdict == Valid {
		r.Verdict = Unknown
		r.Reason = promise.Detail
	}
	checked.own = Promises{promise}
	return checked
}

// withoutRepeatedCheck is for release 0.7.0, which repeated a failed check. The first may have come too early, or may have
// consumed what it found, so it counts only if the second did not pass.
func withoutRepeatedCheck(runs []driverrun.Run) (_ []driverrun.Run, doubt string) {
	n := len(runs)
	if n < 2 {
		return runs, ""
	}
	first, second := runs[n-2], runs[n-1]
	if first.Purpose != driverrun.Check || !first.Failed() {
		return runs, ""
	}
	if !second.Succeeded() {
		return runs[:n-1], ""
	}
	const text = "The check failed before the nodes had had time to settle (%s). " +
		"It passed when it was repeated, which proves nothing. Run the trial again."
	return runs[:n-2], fmt.Sprintf(text, sentence.OneLine(first.Problem()))
}

// owesResult reports whether the trial cannot pass without the result of a run that has none.
func owesResult(d driverrun.Run) bool {
	checkNeverStarted := d.Checks && d.Outcome == history.Fail
	return d.Purpose == driverrun.Check || d.Records || checkNeverStarted
}

// failedCheck returns the violation of a run that has failed. The witness of a final check begins with the first load,
// because anything since then may be its cause.
func failedCheck(runs []driverrun.Run, d driverrun.Run) anomaly.Violation {
	v := anomaly.Violation{
		Anomaly: anomaly.CheckFailed, Time: max(d.Invoke, d.Complete), Witness: []history.Operation{d.Operation},
		Sentence: fmt.Sprintf("The driver %q failed at %s: %s.", d.Key, timespan.InSeconds(d.Complete), sentence.OneLine(d.Problem())),
	}
	if d.Purpose == driverrun.Scenario {
		v.Sentence = sentence.OneLine(d.Failure)
	} else if d.Key != string(driverrun.Check) {
		v.Part = d.Key
	}
	if d.Purpose == driverrun.Check && runs[0].Purpose != driverrun.Check {
		v.Witness = []history.Operation{runs[0].Operation, d.Operation}
	}
	return v
}

// checkRecorded checks the history that a driver has written, against the trial's claim. It returns its promises, or why it
// has no result.
func (r *Result) checkRecorded(ctx context.Context, run *history.Run, d driverrun.Run, options Options) (_ Promises, doubt string) {
	reading := load.Options{MemoryBytes: options.Budget.MemoryBytes}
	reading.Jepsen.Model = d.Model
	recorded, err := load.Path(filepath.Join(run.Dir, driverrun.HistoryFile), reading)
	if err != nil {
		return nil, fmt.Sprintf("The history of the driver %q cannot be read: %s.", d.Key, sentence.OneLine(err.Error()))
	}
	name := cmp.Or(d.Model, recorded.Run.Manifest.Workload, Register.name)
	model, known := Named(name)
	if !known {
		return nil, fmt.Sprintf("The history of the driver %q needs the unknown model %q.", d.Key, name)
	}
	hasGuarantees := func(claim history.Claim) bool { return len(policy.Of(claim).Guarantees()) > 0 }
	if hasGuarantees(run.Manifest.Claim) || !hasGuarantees(recorded.Run.Manifest.Claim) {
		recorded.Run.Manifest.Claim = run.Manifest.Claim
	}
	options.Drawing = ""
	result := Check(ctx, recorded.Run, model, options)
	// The trial may exercise a promise of the claim that this history cannot, such as one about leaders.
	isOpen := func(p Promise) bool { return !p.Named || !p.Unexercised }
	if result.AsClaimed == Undecided && Promises(xslices.Filter(result.Promises, isOpen)).Conformance() == Undecided {
		return nil, fmt.Sprintf("The history of the driver %q has no verdict: %s", d.Key, result.Why())
	}
	if result.AsClaimed == NotAsClaimed {
		claim := recorded.Run.Manifest.Claim
		var v anomaly.Violation
		if foremost := result.Foremost(claim); len(foremost) > 0 {
			v = foremost[0]
		}
		found := cmp.Or(v.Sentence, strings.Join(result.Unexpected(claim), ", ")+".")
		r.addViolations(anomaly.Violation{
			Anomaly: cmp.Or(v.Anomaly, anomaly.CheckFailed), Key: v.Key, Witness: []history.Operation{d.Operation},
			Sentence: fmt.Sprintf("In the history that the driver %q wrote, with its own times: %s The file %s has that history.",
				d.Key, found, driverrun.HistoryFile),
		})
	}
	return result.Promises, ""
}
