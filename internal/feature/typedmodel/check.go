package typedmodel

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/claims"
)

// recorded is the state of one check. It translates a checker.Call or Answer to the model's own types.
type recorded struct {
	*Workload
	inputValues, outputValues map[string]any // by their JSON
	first                     any            // the history's first operation
	guesses                   []any          // outputs to try for operations of unknown outcome
	// lenient lets an operation of unknown outcome lead to the state anything.
	lenient bool
}

// witnessTime is for the other partitions once one is invalid, and again for the witnesses.
const witnessTime = 2 * time.Second

// anything is a state that accepts every operation.
type anything struct{}

// Check implements harness.Workload.
func (w *Workload) Check(ctx context.Context, run *history.Run, options checker.Options) checker.Result {
	unpacked := *run
	unpacked.History, run = run.History.Unpacked(), &unpacked
	r := &recorded{Workload: w, inputValues: map[string]any{}, outputValues: map[string]any{}}
	_, operations := checker.ForPorcupine(porcupine.Model{}, run.History.Operations)
	if len(operations) > 0 {
		r.first = operations[0].Metadata
	}
	var parts [][]porcupine.Operation
	err := r.decode(operations)
	if err == nil {
		parts, err = r.partition(operations)
	}
	if err != nil {
		return checker.Check(ctx, run, checker.ModelFunc(w.Name(), func(context.Context, *history.Run) ([]anomaly.Violation, error) { return nil, err }), options)
	}
	updates := xslices.FlatMap(parts, func(part []porcupine.Operation) []update { return r.replay(ctx, part) })
	var doubt string
	if w.Unknown == nil {
		doubt = r.guess(ctx, updates, operations)
	}
	options.Budget.Witness = cmp.Or(options.Budget.Witness, witnessTime)
	parts = r.prune(ctx, parts, doubt == "", options)
	result := checker.Check(ctx, run, r.adapted(parts), options)
	switch {
	case result.KeysInvalid > 0 && doubt != "":
		strict := result
		r.lenient = true
		if result = checker.Check(ctx, run, r.adapted(parts), options); result.KeysInvalid < strict.KeysInvalid {
			result.KeysUnknown += strict.KeysInvalid - result.KeysInvalid
			result.Reason = "No ordering was found, but operations with unknown outcome may explain that: " + doubt +
				". Set the model's Unknown to an output that its Step accepts in place of any other."
			withholdPass(&result, claims.Consistent, result.Reason)
			if result.Verdict == checker.Valid {
				result.Verdict = checker.Unknown
			}
		}
	case result.Verdict == checker.Valid && len(updates) == 0 && run.IsTrial() && !run.Manifest.Replayed:
		result.Vacuous = cmp.Or(result.Vacuous, "No acknowledged operation changed the model's state, so there was nothing to lose. Check the client errors.")
		withholdPass(&result, claims.TestedEnough, result.Vacuous)
	}
	if result.KeysInvalid > 0 && len(updates) == 0 {
		result.Warnings = append(result.Warnings, "The model accepted no update. Check that Input and Run return the types that it expects.")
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
		v.Key, v.Witness[i].Kind = o.Key, history.Kind(r.describe(checker.Call{Input: o.Input}, checker.Answer{Outcome: o.Outcome, Output: o.Output}))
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

func (r *recorded) decode(operations []porcupine.Operation) (err error) {
	for _, o := range operations {
		input, answer := o.Input.(checker.Call).Input, o.Output.(checker.Answer)
		if r.inputValues[input.String()], err = r.inputs.decode(input); err != nil {
			return fmt.Errorf("cannot read the input %s as a %s: %w", input, r.In, err)
		}
		if answer.Outcome == history.Fail {
			return fmt.Errorf("the operation %s returned ErrPrecondition; return the model's output for it instead", input)
		} else if answer.Outcome == history.Info {
			continue
		}
		if r.outputValues[answer.Output.String()], err = r.outputs.decode(answer.Output); err != nil {
			return fmt.Errorf("cannot read the output %s as a %s: %w", answer.Output, r.Out, err)
		}
	}
	return nil
}

func (r *recorded) input(call any) any { return r.inputValues[call.(checker.Call).Input.String()] }

func (r *recorded) output(answer any) any {
	return r.outputValues[answer.(checker.Answer).Output.String()]
}

func isUnknown(answer any) bool { return answer.(checker.Answer).Outcome == history.Info }

// partition groups the operations by key if each is an instance of the model, and then as the model does.
func (r *recorded) partition(operations []porcupine.Operation) (parts [][]porcupine.Operation, err error) {
	groups := map[string][]porcupine.Operation{}
	for _, o := range operations {
		key := ""
		if r.PerKey {
			key = o.Input.(checker.Call).Key
		}
		groups[key] = append(groups[key], o)
	}
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		indices, err := r.model.partition(xslices.Map(groups[key], r.typed))
		if err != nil {
			return nil, fmt.Errorf("the model's Partition failed: %w", err)
		}
		for _, part := range indices {
			parts = append(parts, xslices.Pick(groups[key], part))
		}
	}
	return parts, nil
}

func (r *recorded) typed(o porcupine.Operation) porcupine.Operation {
	answer := o.Output
	if o.Input = r.input(o.Input); isUnknown(answer) {
		o.Output = r.placeholder(o.Input)
	} else {
		o.Output = r.output(answer)
	}
	return o
}

func (r *recorded) describe(call, answer any) string {
	input := r.input(call)
	if !isUnknown(answer) {
		return r.model.DescribeOperation(input, r.output(answer))
	} else if r.Unknown != nil {
		return r.model.DescribeOperation(input, r.Unknown(input))
	}
	return fmt.Sprintf("%+v -> unknown", input)
}

func (r *recorded) step(ctx context.Context, state, call, answer any) (after []any) {
	input := r.input(call)
	switch {
	case call.(checker.Call).Kind == pruned:
	case state == anything{}:
		return []any{state}
	case !isUnknown(answer):
		after, _ = r.model.step(ctx, state, input, r.output(answer))
	case r.ReadOnly != nil && r.ReadOnly(input):
	case r.lenient:
		return []any{anything{}}
	case r.Unknown != nil:
		after, _ = r.model.step(ctx, state, input, r.Unknown(input))
	default: // the checker itself considers that it had no effect
		after, _ = r.model.effects(ctx, state, input, r.guesses)
	}
	return after
}

// adapted returns the model for package checker, which must be given the history of the parts or a witness from it.
func (r *recorded) adapted(parts [][]porcupine.Operation) checker.Model {
	model := r.sets()
	model.Partition = func(operations []porcupine.Operation) [][]porcupine.Operation {
		if len(operations) > 0 && operations[0].Metadata != r.first { // a witness, which has copies
			return [][]porcupine.Operation{operations}
		}
		return parts
	}
	adapted := checker.ModelOf(r.Name(), model)
	if r.ReadOnly != nil {
		return adapted.ReadOnly(func(call checker.Call, _ checker.Answer) bool { return r.ReadOnly(r.input(call)) })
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
