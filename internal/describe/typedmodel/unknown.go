package typedmodel

import (
	"cmp"
	"context"
	"reflect"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
)

// Step needs an output, and an operation of unknown outcome has none. Unless the user names one, several are tried.
// Each that the model accepts is an answer that the system could have given, so an order that uses it is legal. But
// the lost answer may be none of them, so a failure to find an order counts only if the same outputs suffice to
// predict the effects of the acknowledged operations.

const (
	// maxGuesses is how many recorded outputs are tried, of updates and again of all operations.
	maxGuesses = 6
	// minRepeats is how often an output must occur to be tried. A rarer one suggests that there are others.
	minRepeats = 3
	// replaySteps and lookahead bound the replay of each partition.
	replaySteps, lookahead = 200, 50
)

// basicOutputs returns the zero value, and that value with each of its booleans set, such as "ok" or "unknown".
func basicOutputs(t reflect.Type) (outputs []any) {
	switch t.Kind() {
	case reflect.Pointer:
		for _, output := range basicOutputs(t.Elem()) {
			pointer := reflect.New(t.Elem())
			if output != nil {
				pointer.Elem().Set(reflect.ValueOf(output))
			}
			outputs = append(outputs, pointer.Convert(t).Interface())
		}
		return outputs
	case reflect.Bool:
		return []any{reflect.Zero(t).Interface(), reflect.ValueOf(true).Convert(t).Interface()}
	case reflect.Interface:
		if t.NumMethod() == 0 {
			return []any{nil, false, true}
		}
	case reflect.Struct:
		for field := range t.Fields() {
			if field.Type.Kind() == reflect.Bool {
				v := reflect.New(t).Elem()
				exposed(v.Field(field.Index[0])).SetBool(true)
				outputs = append(outputs, v.Interface())
			}
		}
	}
	return append([]any{reflect.Zero(t).Interface()}, outputs...)
}

// effects returns the other states that an operation with one of the outputs can lead to, and whether the model accepts
// any of them. If it accepts none, the effect is the state that it returns nevertheless, as "return output == n+1, n+1" does.
func (m model) effects(ctx context.Context, state, input any, outputs []any) (others []any, accepted bool) {
	var unaccepted []any
	for _, output := range outputs {
		_ = try(func() { // a model need not expect the output of another operation
			after, refused := m.step(ctx, state, input, output)
			accepted = accepted || len(after) > 0
			for _, next := range after {
				if !m.Equal(next, state) && !m.has(others, next) {
					others = append(others, next)
				}
			}
			if unaccepted == nil && reflect.TypeOf(refused) == reflect.TypeOf(state) && !m.Equal(refused, state) {
				unaccepted = []any{refused}
			}
		})
	}
	if !accepted {
		return unaccepted, false
	}
	return others, true
}

func try(f func()) (err error) {
	defer catch(&err)
	f()
	return nil
}

// An update is an acknowledged operation that changed the state in a replay.
type update struct {
	porcupine.Operation
	before any
	after  []any
}

// replay applies acknowledged operations in the first order that the model accepts, as far as that goes.
func (r *recorded) replay(ctx context.Context, part []porcupine.Operation) (updates []update) {
	pending := slices.DeleteFunc(slices.Clone(part), func(o porcupine.Operation) bool { return o.Output.(checker.Answer).Outcome != history.OK })
	slices.SortStableFunc(pending, func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) })
	state := r.model.Init()[0]
	for i := 0; i < len(pending) && len(updates) < replaySteps && ctx.Err() == nil; i++ {
		var after []any
		_ = try(func() { after, _ = r.model.step(ctx, state, r.input(pending[i].Input), r.output(pending[i].Input)) }) // the check reports it
		if len(after) == 0 {
			continue
		}
		if next := slices.IndexFunc(after, func(next any) bool { return !r.model.Equal(next, state) }); next >= 0 {
			updates, state = append(updates, update{pending[i], state, after}), after[next]
		}
		pending, i = slices.Delete(pending, i, i+1), max(i-lookahead, 0)-1
	}
	return updates
}

// guess chooses the outputs to try. It returns why they may not suffice, or "".
func (r *recorded) guess(ctx context.Context, updates []update) (doubt string) {
	ofUpdates, ofAll := map[string]int{}, map[string]int{}
	outputs := map[string]any{} // by their JSON
	for _, u := range updates {
		ofUpdates[r.valueAt(u.Input, outputIndex).content.String()]++
	}
	anyUnknown := false
	for _, o := range slices.Concat(r.parts...) {
		if isUnknown(o.Output) {
			anyUnknown = true
			continue
		}
		output := r.valueAt(o.Input, outputIndex)
		ofAll[output.content.String()]++
		outputs[output.content.String()] = output.own
	}
	if !anyUnknown {
		return ""
	}
	r.guesses = slices.Clone(r.basics)
	for _, counts := range []map[string]int{ofUpdates, ofAll} {
		for i, text := range frequency.Ranked(counts) {
			output := outputs[text]
			if i < maxGuesses && counts[text] >= minRepeats && !slices.ContainsFunc(r.guesses, func(g any) bool { return reflect.DeepEqual(g, output) }) {
				r.guesses = append(r.guesses, output)
			}
		}
	}
	doubted := r.learnEchoes(ctx, updates)
	if len(doubted) > 0 {
		return "the effect of " + r.describe(doubted[0].Input, doubted[0].Output) + " cannot be predicted without its output"
	}
	if r.hasUnplaced {
		return "Partition needs their outputs"
	}
	if len(updates) == 0 {
		return "no acknowledged update shows what they may have returned"
	}
	return ""
}

// guessedEffects returns the other states that an operation can lead to, without using its output.
func (r *recorded) guessedEffects(ctx context.Context, state, call any) []any {
	others, accepted := r.model.effects(ctx, state, r.input(call), r.guesses)
	if accepted && len(others) > 0 {
		return others
	}
	echoed, accepted := r.model.effects(ctx, state, r.input(call), r.echoes[partOf(call)])
	if accepted && len(echoed) > 0 {
		return echoed
	}
	return others
}

// predicts reports whether the guesses would have found the update's effect.
func (r *recorded) predicts(ctx context.Context, u update) bool {
	if ctx.Err() != nil {
		return false
	}
	predicted := r.guessedEffects(ctx, u.before, u.Input)
	return !slices.ContainsFunc(u.after, func(next any) bool { return !r.model.Equal(next, u.before) && !r.model.has(predicted, next) })
}
