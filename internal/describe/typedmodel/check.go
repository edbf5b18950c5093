package typedmodel

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// recorded is the state of one check. It translates a checker.Call or Answer to the model's own types.
type recorded struct {
	*Workload
	parts       [][]porcupine.Operation
	values      []value
	interned    map[string]int64 // indices of values, by their JSON
	origins     []*history.Operation
	dropped     int // acknowledged operations that are in no partition
	hasUnplaced bool

	// Outputs to try for operations of unknown outcome: in all partitions, and in each.
	guesses []any
	echoes  map[int][]any
	// lenient lets an operation of unknown outcome lead to the state anything.
	lenient bool
}

// witnessTime is for the other partitions once one is invalid, and again for the witnesses.
const witnessTime = 2 * time.Second

// anything is a state that accepts every operation.
type anything struct{}

// Check implements harness.Workload.
func (w *Workload) Check(ctx context.Context, run *history.Run, options checker.Options) checker.Result {
	return w.Recheck(ctx, run, options, checker.Unknown)
}

// Recheck is Check for a run that had the stored verdict with its original values. If those have pointers that this
// process can only copy, any other verdict is withheld, because the copies may have caused it.
func (w *Workload) Recheck(ctx context.Context, run *history.Run, options checker.Options, stored checker.Verdict) checker.Result {
	unpacked := *run
	unpacked.History, run = run.History.Unpacked(), &unpacked
	values := &loader{workload: w}
	result := w.check(ctx, run, options, values)
	if values.modified {
		const advice = "an input or output was modified after it was recorded; have Input and Run return values that nothing changes later"
		if result.KeysInvalid > 0 && w.check(ctx, run, options, &loader{workload: w, latest: true}).KeysInvalid == 0 {
			return undecided(ctx, run, options, errors.New(advice))
		}
		result.Notes = append(result.Notes, "The verdict may differ from Porcupine's, because "+advice+".")
	}
	if values.worst == exact || result.Verdict == checker.Unknown {
		return result
	}
	if result.Verdict != stored {
		return undecided(ctx, run, options, fmt.Errorf("the history is %s with copies of its pointers, but was %s with the originals; "+
			"the copies differ only if the model compares addresses, so run the trial again to be sure", result.Verdict, stored))
	}
	return result
}

// undecided returns the result of a run to which the model cannot be applied.
func undecided(ctx context.Context, run *history.Run, options checker.Options, reason error) checker.Result {
	model := checker.ModelFunc(Name, func(context.Context, *history.Run) ([]anomaly.Violation, error) { return nil, reason })
	return checker.Check(ctx, run, model, options)
}

func (w *Workload) check(ctx context.Context, run *history.Run, options checker.Options, values *loader) checker.Result {
	r := &recorded{Workload: w, interned: map[string]int64{}, echoes: map[int][]any{}}
	clients, _ := driverrun.Separate(run)
	_, operations := checker.ForPorcupine(porcupine.Model{}, clients.History.Operations)
	operations, err := values.typed(operations)
	if err == nil {
		err = r.partition(operations)
	}
	if err != nil {
		return undecided(ctx, run, options, err)
	}
	updates := xslices.FlatMap(r.parts, func(part []porcupine.Operation) []update { return r.replay(ctx, part) })
	var doubt string
	if w.Unknown == nil {
		doubt = r.guess(ctx, updates)
	}
	options.Budget.Witness = cmp.Or(options.Budget.Witness, witnessTime)
	r.prune(ctx, doubt == "", options)
	parts := xslices.Filter(r.parts, func(part []porcupine.Operation) bool { return len(part) > 0 })
	result := checker.Check(ctx, run, r.adapted(parts), options)
	switch {
	case result.KeysInvalid > 0 && doubt != "":
		strict := result
		r.lenient = true
		result = checker.Check(ctx, run, r.adapted(parts), options)
		if result.KeysInvalid < strict.KeysInvalid {
			result.KeysUnknown += strict.KeysInvalid - result.KeysInvalid
			result.Reason = "No ordering was found, but operations with unknown outcome may explain that: " + doubt +
				". Set the model's Unknown to an output that its Step accepts in place of any other."
			withholdPass(&result, claims.Consistent, result.Reason)
			if result.Verdict == checker.Valid {
				result.Verdict = checker.Unknown
			}
		}
	case result.Verdict == checker.Valid && len(updates) == 0 && run.IsTrial() && !run.Manifest.Replayed && !driverrun.IsScenario(run.Manifest):
		result.Vacuous = cmp.Or(result.Vacuous, "No acknowledged operation changed the model's state, so there was nothing to lose. Check the client errors.")
		withholdPass(&result, claims.TestedEnough, result.Vacuous)
	}
	if result.KeysInvalid > 0 && len(updates) == 0 {
		result.Notes = append(result.Notes, "The model accepted no update. Check that Input and Run return the types that it expects.")
	}
	if r.dropped > 0 {
		result.Gaps = append(result.Gaps, "The model's Partition left out "+plural.Count(r.dropped, "acknowledged operation")+", which went unchecked.")
		withholdPass(&result, claims.Consistent, strings.Join(result.Gaps, " "))
	}
	for i := range result.Violations {
		r.label(&result.Violations[i])
	}
	// An undecided partition can hide only what the claim allows.
	if result.KeysInvalid > 0 && result.AsClaimed == checker.Undecided && result.Vacuous == "" && len(result.Gaps) == 0 && len(result.Guarantees) == 0 {
		revise(&result, checker.Promise{Name: claims.Consistent, Status: checker.Held, Required: true, Evidence: result.Statistics.OK, Unit: "operation"})
	}
	return result
}

// label gives a violation of the model the key of its operations, and those the model's descriptions as their kinds,
// which reports show in place of the JSON.
func (r *recorded) label(v *anomaly.Violation) {
	if v.Anomaly != anomaly.Disorder {
		return
	}
	for i, o := range v.Witness {
		v.Key = o.Key
		v.Witness[i].Kind = history.Kind(r.describe(checker.Call{Input: o.Input}, checker.Answer{Outcome: o.Outcome}))
		v.Witness[i].Input = r.origins[o.Input.At(originIndex)].Input
	}
}

func withholdPass(result *checker.Result, promise, reason string) {
	revise(result, checker.Promise{Name: promise, Status: checker.NotChecked, Required: true, Detail: reason})
}

// revise replaces the promise of the same name, unless that is broken, and derives the verdict again.
func revise(result *checker.Result, revised checker.Promise) {
	for i, p := range result.Promises {
		if p.Name == revised.Name && p.Status != checker.Broken {
			result.Promises[i] = revised
		}
	}
	result.AsClaimed = result.Promises.Conformance()
}

func (r *recorded) describe(call, answer any) string {
	if isUnknown(answer) && r.Unknown == nil {
		return fmt.Sprintf("%+v -> unknown", r.input(call))
	}
	return r.model.DescribeOperation(r.input(call), r.output(call))
}

func (r *recorded) step(ctx context.Context, state, call, answer any) (after []any) {
	kind := call.(checker.Call).Kind
	switch {
	case kind == padding, state == anything{}:
		return []any{state}
	case !isUnknown(answer), r.Unknown != nil:
		defer r.explainPanic(call)
		after, _ = r.model.step(ctx, state, r.input(call), r.output(call))
	case isRead(call):
	case r.lenient:
		return []any{anything{}}
	case kind != unplaced: // the checker itself considers that it had no effect
		after = r.guessedEffects(ctx, state, call)
	}
	return after
}

// explainPanic adds the user's values to a panic of Step, because package checker knows only their indices.
func (r *recorded) explainPanic(call any) {
	if problem := recover(); problem != nil {
		panic(fmt.Errorf("%v (input %+v, output %+v)", problem, r.input(call), r.output(call)))
	}
}

// padding is the kind of an operation that does nothing. It replaces one that was left out, because package checker
// requires the partitions to have as many operations as the history.
const padding history.Kind = "padding"

// adapted returns the model for package checker, which checks the parts in place of the history that it is given.
func (r *recorded) adapted(parts [][]porcupine.Operation) checker.Model {
	model := r.sets()
	model.Partition = func(operations []porcupine.Operation) [][]porcupine.Operation {
		if len(operations) > 0 && operations[0].Input.(checker.Call).Input.Len() > originIndex { // a witness
			return [][]porcupine.Operation{operations}
		}
		var rest []porcupine.Operation
		for i := range int64(len(operations) - len(slices.Concat(parts...))) {
			rest = append(rest, porcupine.Operation{Input: checker.Call{Kind: padding}, Output: checker.Answer{Outcome: history.OK}, Call: i, Return: i})
		}
		if len(rest) == 0 {
			return parts
		}
		return append(slices.Clip(parts), rest)
	}
	adapted := checker.ModelOf(Name, model)
	if r.ReadOnly != nil {
		return adapted.ReadOnly(func(call checker.Call, _ checker.Answer) bool { return isRead(call) })
	}
	return adapted
}

// sets returns the model of a checker.Call and Answer. Its states are sets of the user's.
func (r *recorded) sets() porcupine.Model {
	sets := porcupine.NondeterministicModel{
		Init: r.model.Init, StepContext: r.step, DescribeOperation: r.describe,
		Equal: func(a, b any) bool {
			if a == (anything{}) || b == (anything{}) {
				return (a == anything{}) == (b == anything{})
			}
			return r.model.Equal(a, b)
		},
	}
	if !r.lenient {
		sets.Hash = r.model.Hash
	}
	model := sets.ToModel()
	model.DescribeState = func(states any) string {
		return strings.Join(xslices.Map(states.([]any), func(state any) string {
			if (state == anything{}) {
				return "anything"
			}
			return r.model.DescribeState(state)
		}), " or ")
	}
	return model
}
