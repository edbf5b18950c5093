package checker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/trial"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/replicas"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const resultVersion = fileversion.Result

// latest is a time after which there is room for more, so that none can overflow.
const latest = history.Never / 2

// A Model is what a history is held against: Register, Set, ….
type Model struct {
	name string
	// kinds are the operations that the model understands; nil means any.
	kinds []history.Kind
	// promise is what a valid history shows, if that is less than linearizability.
	promise string
	// ignores are anomalies that the model does not look for, although its histories can have them.
	ignores []anomaly.Name
	// versioned: a read outputs a version, too.
	versioned bool
	// balances are those with which a bank starts, if they are known.
	balances []int64
	// json: operations carry any values, which judge looks at itself.
	json bool
	// packed: judge takes a packed history.
	packed bool
	// parts are a composed model's, none of which is composed.
	parts []Model
	// function: a ModelFunc.
	function bool
	// users is a ModelOf's.
	users porcupine.Model
	// readOnly and position are the arguments of its ReadOnly and InOrder, or nil.
	readOnly func(Call, Answer) bool
	position func(Call, Answer) (int64, bool)
	// ask are what Porcupine may be asked about a witness, in steps of the model's own.
	ask func(witness []history.Operation) []model.Form
	// step is what the model says of a few operations, if it has no ask.
	step stepFunc
	// engines are those that can decide the model, the preferred one first; nil if
	// there is no choice.
	engines []Engine
	// judge fills in a result's verdict, and what led to it. Options have no
	// zero fields, except Engine.
	judge func(ctx context.Context, run *history.Run, options Options, result *draft)
}

// String is the model's name.
func (m Model) String() string { return m.name }

// judgeEffort says whether the run tested enough, and adds the evidence that faults reached the system. A run whose
// faults could not is no pass, even if it shows anomalies that the claim allows. A broken claim stays broken.
func (r *Result) judgeEffort(run *history.Run, broken bool) {
	if effort := trial.EffortOf(run.Manifest); effort != nil {
		clients, runs := driverrun.Separate(run)
		vacuous, untested := effort(run, runs)
		r.NotTested = append(r.NotTested, untested...)
		if !broken {
			r.Vacuous = vacuous
		}
		r.addCoverage(clients, broken)
		return
	}
	if r.Verdict != Invalid || run.IsTrial() && !run.Manifest.Replayed && !broken { // a proven violation is one, however little else was tested
		r.Vacuous = trial.Vacuous(run, r.Statistics)
	}
	if !broken && r.Statistics.OK > 0 {
		r.NotTested = append(r.NotTested, trial.Untested(run, r.Statistics, r.Counter)...)
	}
	if run.IsTrial() {
		r.addCoverage(run, broken)
	}
}

// addCoverage adds the evidence that a trial's faults reached the system.
func (r *Result) addCoverage(run *history.Run, broken bool) {
	r.NotTested = append(trial.LeftOut(run, r.Statistics, r.firstLoss()), r.NotTested...)
	r.Coverage = append(trial.Coverage(run, r.Statistics, r.firstLoss()), sometimesCoverage(r.Assertions)...)
	vacuous, notes := trial.Unreached(run, r.firstLoss())
	switch {
	case vacuous == "":
	case broken || r.Vacuous != "":
		notes = slices.Insert(notes, 0, vacuous)
	default:
		r.Vacuous = vacuous
	}
	r.Notes = append(notes, r.Notes...)
}

// unpacked is the run with all its operations.
func unpacked(run *history.Run) *history.Run {
	if run.History.Packed == nil {
		return run
	}
	whole := *run
	whole.History = run.History.Unpacked()
	return &whole
}

// decide has the model judge a history, if it is one of its own.
func (m Model) decide(ctx context.Context, run *history.Run, options Options, result *draft) {
	if m.judge == nil {
		result.Verdict, result.Reason = Unknown, "no model was given; choose one, such as checker.Register"
		return
	}
	if reason := m.malformed(run.History.Operations); reason != "" {
		result.Verdict, result.Reason = Unknown, reason
		return
	}
	if options.Engine != "" && m.engines != nil && !slices.Contains(m.engines, options.Engine) {
		result.Verdict = Unknown
		result.Reason = fmt.Sprintf("engine %q cannot check the %s model; use one of %v, or leave the engine unset", options.Engine, m, m.engines)
		return
	}
	before := *result
	m.judge(ctx, run, options, result)
	m.withdrawBlame(ctx, run, options, before, result)
}

// malformed describes the first operation that the model does not understand. Those of a
// packed history are all of registers.
func (m Model) malformed(operations []history.Operation) string {
	own := m.kinds == nil
	wants := make([]history.Meaning, len(m.kinds)+1) // the last is of other kinds
	for i, kind := range m.kinds {
		wants[i] = history.Kinds(nil).Of(kind)
		if m.json {
			wants[i].Input, wants[i].Output = history.Any, history.Any
		}
		if m.versioned && wants[i].Reads {
			wants[i].Output++
		}
	}
	for i := range operations {
		o := &operations[i]
		var problem string
		kind := slices.Index(m.kinds, o.Kind)
		want := &wants[(kind+len(wants))%len(wants)]
		switch {
		case !own && kind < 0:
			problem = "has a kind that the model does not support"
		case !own && !m.json && !o.Input.IsInts():
			problem = fmt.Sprintf("has input %.40s (want integers)", o.Input)
		case !own && !m.json && !o.Output.IsInts():
			problem = fmt.Sprintf("has output %.40s (want integers)", o.Output)
		case !own && want.Input != history.Any && o.Input.Len() != want.Input:
			problem = fmt.Sprintf("has %d input values (want %d)", o.Input.Len(), want.Input)
		case !own && want.Output != history.Any && o.Output.Len() > want.Output:
			problem = fmt.Sprintf("has %d output values (want at most %d)", o.Output.Len(), want.Output)
		case o.Outcome > history.Fail:
			problem = fmt.Sprintf("has outcome %d (want ok, fail or info)", o.Outcome)
		case o.Invoke < 0 || max(o.Invoke, o.Complete) > latest:
			problem = "has a time out of range"
		case o.Outcome != history.Info && o.Complete < o.Invoke:
			problem = "completes before it is invoked"
		default:
			continue
		}
		return fmt.Sprintf("operation %d (p%d %q %q at %s) %s, so the %s model cannot check this history",
			i+1, o.Process, o.Kind, o.Key, timespan.InSeconds(o.Invoke), problem, m.name)
	}
	return ""
}

// foremost cuts violations to MaxViolations so that each anomaly keeps its
// earliest, and orders them by time.
func foremost(violations []anomaly.Violation) []anomaly.Violation {
	byTime := func(a, b anomaly.Violation) int { return cmp.Compare(a.At(), b.At()) }
	slices.SortStableFunc(violations, byTime)
	if len(violations) <= MaxViolations {
		return violations
	}
	type ranked struct {
		rank int
		anomaly.Violation
	}
	type kind struct {
		name     anomaly.Name
		realTime bool
		also     string
		known    string
	}
	seen := map[kind]int{}
	all := make([]ranked, len(violations))
	for i, v := range violations {
		k := kind{v.Anomaly, v.NeedsRealTime, fmt.Sprint(v.Also), v.Known}
		all[i] = ranked{seen[k], v}
		seen[k]++
	}
	slices.SortStableFunc(all, func(a, b ranked) int { return cmp.Compare(a.rank, b.rank) })
	kept := xslices.Map(all[:MaxViolations], func(r ranked) anomaly.Violation { return r.Violation })
	slices.SortStableFunc(kept, byTime)
	return kept
}

// LogsPart is the name of the Part that tells of the nodes' own logs.
const LogsPart = "the nodes' logs"

// judgeLogs adds what the nodes' own copies of a replicated log show, as a part of the
// verdict. Logs that are not whole leave it unknown.
func (r *Result) judgeLogs(run *history.Run) {
	if r.Parts == nil {
		r.Parts = []Part{{r.Model, r.Verdict, r.Reason}}
	}
	report, violations := replicas.Judge(run)
	r.Logs = &report
	part := Result{Verdict: Valid, Violations: violations, Parts: []Part{{Name: LogsPart, Verdict: Valid, Reason: report.String()}}}
	if report.Cut != "" {
		part.Parts[0].Verdict = Unknown
		r.leave("The nodes' logs are incomplete: " + report.Cut + ".")
	}
	if len(violations) > 0 {
		part.Verdict, part.Parts[0].Verdict = Invalid, Invalid
	}
	for i := range violations {
		violations[i].Part = LogsPart
	}
	r.join(part)
}

// judgeTrial adds what a trial shows besides one order of its operations.
func (r *Result) judgeTrial(run *history.Run, found trial.Findings) trial.Gaps {
	if run.Steps != nil {
		r.judgeLogs(run)
	}
	if len(found.Violations) > 0 {
		r.Verdict = Invalid
		r.Violations = append(r.Violations, found.Violations...)
	}
	if found.Unrecovered {
		r.Statistics.Recovery = -1
	}
	r.Uncovered = found.Uncovered
	r.leave(found.Gaps.All()...)
	r.Notes = append(r.Notes, found.Notes(run, r.Statistics)...)
	r.checkProbes(run)
	r.checkSharedTerms(run)
	return found.Gaps
}

// take enters what was found about the keys.
func (r *Result) take(a *model.Answer) {
	r.Keys, r.KeysInvalid, r.KeysUnknown = a.Keys, a.KeysInvalid, a.KeysUnknown
	for _, d := range a.Decisions {
		r.Decisions = append(r.Decisions, Decision{Engine(d.Engine), d.Why, d.Keys})
	}
	r.Violations, r.Reason = a.Violations, a.Reason
	r.StaleReads, r.Staleness = a.StaleReads, a.Staleness
	r.Majority, r.Minority = a.Majority, a.Minority
	switch {
	case a.KeysInvalid > 0:
		r.Verdict, r.FirstViolation = Invalid, a.First
	case a.KeysUnknown > 0:
		r.Verdict = Unknown
	case !a.Unordered: // An order explains every operation, so nothing that was only possible has happened.
		r.StaleReads.Possible = r.StaleReads.Certain
	}
}

// leave notes gaps, with which nothing is valid.
func (r *Result) leave(gaps ...string) {
	if len(gaps) == 0 {
		return
	}
	r.Gaps = append(r.Gaps, gaps...)
	if r.Verdict == Valid {
		r.Verdict = Unknown
	}
	r.Reason = strings.TrimSpace(r.Reason + " " + strings.Join(gaps, " "))
}
