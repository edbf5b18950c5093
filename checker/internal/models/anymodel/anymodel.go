// Package anymodel decides histories of any model, which is Porcupine's. It returns a
// plain answer, with a witness, and tells nothing.
//
// # Who decides
//
// Porcupine is asked at once, about all problems, as it would be without us. That decides
// most. After a moment, two searches join in, which go different ways and share no code but
// that of the model: one depth first, as Porcupine does, but in smaller steps
// (search.NewDepthFirst); and one breadth first (search.NewGeneric). They take turns, and
// leave Porcupine a processor. If one is idle, the first of them tries for half a
// millisecond at once. Searches that hold much memory would slow Porcupine down even so,
// and therefore rest most of the time while it runs.
//
// An order that one of the three finds is one. That there is none, Porcupine must say, or
// both searches. If two contradict each other, there is no verdict. Who was stopped, or has
// spent its budget, has said nothing.
package anymodel

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"math"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/search"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Problem is a history of one object, and its model.
type Problem struct {
	Model      porcupine.Model
	Operations []porcupine.Operation
	// ReadOnly declares of operations that they leave every state that accepts them;
	// nil if nothing is known of any. An answer of unknown outcome is among these, if
	// it is declared.
	ReadOnly func(input, output any) bool
	// Never reports of an output that the operation may not have taken effect, and
	// never does; nil if all of them do.
	Never func(output any) bool
	// Alike is of two operations the same comparable value if the model cannot tell
	// them apart; nil if that is what == says of their inputs and outputs.
	Alike func(input, output any) any
	// WantsOrder asks for Answer.Order.
	WantsOrder bool
}

// An Answer is what was found of a problem.
type Answer struct {
	Verdict search.Verdict
	// Err says why the verdict is Unknown.
	Err error
	// Witness are operations that no order explains, by Call; Last is the index in
	// Problem.Operations of the one that returned last.
	Witness []Operation
	Last    int
	// Shortest means that there is no shorter beginning that no order explains, and
	// that no read-only operation may be left out; otherwise the time did not suffice
	// to know.
	Shortest bool
	// ByPorcupine means that Porcupine reached the verdict. Searched means that a search found no order either:
	// one beside Porcupine, or a second one.
	ByPorcupine, Searched bool
	// Order is the longest valid order that was found, as indices of Problem.Operations.
	Order []int
}

// An Operation is one of a witness.
type Operation struct {
	Index int  // in Problem.Operations
	Open  bool // it may have taken effect or not
}

// Who decides.
type Who uint8

const (
	All       Who = iota
	Searches      // both, and they need to agree
	Porcupine     // alone
)

// A Budget bounds Judge. Once a problem is known to be invalid, Witness is the time for the
// other problems, and after that again for witnesses: 0 is as long as the verdict took,
// and at least a second; if it is negative, the others are left unknown, and a witness is
// the whole history. Unless it is, Others is the least time for the other problems.
type Budget struct {
	court.Budget
	Witness, Others time.Duration
}

// minDetails is the time for details, however fast the verdict was.
const minDetails = time.Second

// Judge decides problems, several at the same time. The context bounds the verdicts. No
// goroutine outlives the call.
func Judge(ctx context.Context, problems []Problem, who Who, budget Budget) []Answer {
	began := time.Now()
	bounded, cancel := context.WithTimeout(ctx, budget.Time)
	objects := xslices.Map(problems, newObject)
	compete(bounded, objects, who, budget, headStart)
	cancel()
	if budget.Witness == 0 {
		budget.Witness = max(minDetails, time.Since(began))
	}
	bounded, cancel = context.WithTimeout(ctx, max(0, budget.Witness))
	defer cancel()
	answers := make([]Answer, len(objects))
	for i, o := range objects {
		answers[i] = Answer{Verdict: o.verdict, Err: o.err}
		if o.verdict == search.Invalid {
			share, cancel := court.Share(bounded, len(objects)-i)
			answers[i] = o.witness(share, budget.MemoryBytes)
			cancel()
		}
		answers[i].ByPorcupine, answers[i].Searched = o.byPorcupine, o.refuted >= 0
	}
	for i, o := range objects { // Orders get the time that the witnesses have left.
		if o.WantsOrder {
			o.findOrder(bounded, budget.MemoryBytes)
			answers[i].Order = o.best.operations
		}
	}
	return answers
}

// An object is a problem, and what is known of it.
type object struct {
	Problem
	model porcupine.Model // with Equal
	// hash is of states; nil if they have none.
	hash    func(any) uint64
	shallow bool // states are compared by ==

	// Searches need these, and witnesses; Porcupine does not. They are made by prepare.
	prepare    func()
	order      []int                 // of each operation, by Call: its index in Problem
	operations []porcupine.Operation // by Call
	spans      []search.Operation    // of each: its interval, by the ranks of the times
	classes    func() []int32        // of each: the same number as of its equals

	// What the race finds.
	verdict search.Verdict
	err     error
	// refuted is the operation at whose return no order was left; -1 if nobody knows.
	refuted int
	agreed  bool // both searches say so
	// byPorcupine is as in Answer.
	byPorcupine bool
	best        ordering
}

func newObject(problem Problem) *object {
	o := &object{Problem: problem, model: problem.Model, hash: problem.Model.Hash, shallow: problem.Model.Equal == nil, refuted: -1}
	if o.shallow {
		o.model.Equal = func(a, b any) bool { return a == b }
		if o.hash == nil {
			seed := maphash.MakeSeed()
			o.hash = func(state any) uint64 { return maphash.Comparable(seed, state) }
		}
	}
	o.prepare = sync.OnceFunc(o.sort)
	o.classes = sync.OnceValue(o.classify)
	return o
}

// sort puts the operations in order.
func (o *object) sort() {
	all := o.Operations
	o.order = make([]int, len(all))
	for i := range o.order {
		o.order[i] = i
	}
	slices.SortStableFunc(o.order, func(a, b int) int { return cmp.Compare(all[a].Call, all[b].Call) })
	// Ranks have room for one more time, and are not math.MaxInt64, which means
	// something else to a search.
	times := make([]int64, 0, 2*len(all))
	for _, i := range o.order {
		o.operations = append(o.operations, all[i])
		times = append(times, all[i].Call, all[i].Return)
	}
	slices.Sort(times)
	times = slices.Compact(times)
	call := 0
	for _, made := range o.operations {
		for times[call] < made.Call {
			call++
		}
		soon := 1 // most return soon
		for call+soon < len(times) && times[call+soon] < made.Return {
			soon *= 2
		}
		ret, _ := slices.BinarySearch(times[call:min(call+soon+1, len(times))], made.Return)
		span := search.Operation{Call: int64(call), Ret: int64(call + ret)}
		if o.never(made.Output) {
			span.Ret = search.Never
		}
		o.spans = append(o.spans, span)
	}
}

// never reports of an output that the operation may not have taken effect.
func (o *object) never(output any) bool { return o.Never != nil && o.Never(output) }

// A runner takes steps of an object's model, until its context ends. It is for one
// goroutine.
type runner struct {
	*object
	ctx context.Context
	// stopped says why every step is refused since; what was found is then worth
	// nothing, unless it is an order.
	stopped    error
	sizes      court.Sizes
	comparable reflect.Type // of a state that == could compare, as it can all of this type
}

func (o *object) runner(ctx context.Context) *runner { return &runner{object: o, ctx: ctx} }

// step takes an operation's, unless it has to stop, as it does if the model panics.
func (r *runner) step(state, input, output any) (after any, possible bool) {
	if r.stopped == nil {
		r.stopped = r.ctx.Err()
	}
	return r.take(state, input, output)
}

// take is step for a caller that watches the context.
func (r *runner) take(state, input, output any) (after any, possible bool) {
	if r.stopped != nil {
		return nil, false
	}
	returned := false
	defer func() {
		if returned { // which is cheaper to know than that recover has nothing
			return
		}
		if problem := recover(); problem != nil {
			r.stopped = court.Reason(fmt.Sprintf("the model's Step panicked on %v -> %v in state %v: %v", input, output, state, problem))
			after, possible = nil, false
		}
	}()
	if r.model.StepContext == nil {
		possible, after = r.model.Step(state, input, output)
	} else if possible, after = r.model.StepContext(r.ctx, state, input, output); r.ctx.Err() != nil { // it may have been interrupted
		r.stopped = r.ctx.Err()
		return nil, false
	}
	returned = true
	if possible && r.shallow {
		possible = !r.incomparable(after)
	}
	return after, possible
}

// certain is step as Porcupine takes it: for it, all operations take effect. One of unknown
// outcome that never did is put at the end, where the state matters to nobody; so where
// it is not possible, it changes nothing.
func (r *runner) certain(state, input, output any) (any, bool) {
	after, possible := r.step(state, input, output)
	if !possible && r.stopped == nil && r.never(output) {
		return state, true
	}
	return after, possible
}

// incomparable states make it stop.
func (r *runner) incomparable(state any) bool {
	if !r.shallow {
		return false
	}
	is := reflect.TypeOf(state)
	if is == r.comparable {
		return false
	}
	if state != nil && !reflect.ValueOf(state).Comparable() {
		r.stopped = court.Reason(fmt.Sprintf("the model has a state of type %T, which == cannot compare; set the model's Equal function", state))
		return true
	}
	if plain(is) {
		r.comparable = is
	}
	return false
}

// plain: == compares all values of the type, and equal ones are the same. Interfaces may
// hold anything, and there are two zeros that are equal, and whose inverses are not.
func plain(t reflect.Type) bool {
	if t == nil {
		return false
	}
	switch t.Kind() {
	case reflect.Interface, reflect.Float32, reflect.Float64, reflect.Complex64, reflect.Complex128:
		return false
	case reflect.Array:
		return plain(t.Elem())
	case reflect.Struct:
		for i := range t.NumField() {
			if !plain(t.Field(i).Type) {
				return false
			}
		}
	}
	return t.Comparable()
}

// searched is the model for a search, without what is declared.
func (r *runner) searched() search.Model[any] {
	r.prepare()
	initial := r.model.Init()
	if r.incomparable(initial) {
		initial = nil // any will do: no step is taken
	}
	step := func(state any, i int) (any, bool) {
		return r.step(state, r.operations[i].Input, r.operations[i].Output)
	}
	return search.Model[any]{
		Init: initial, Step: step, Equal: r.model.Equal, Hash: r.hash, Bytes: r.sizes.Estimate,
	}
}

// knowing is the model for a search, with what is declared.
func (r *runner) knowing() search.Model[any] {
	model := r.searched()
	if r.ReadOnly != nil {
		model.ReadOnly = r.declared
	}
	model.Class = func(operation int) int32 { return r.classes()[operation] }
	return model
}

// declared is which operations are read-only.
func (o *object) declared(operation int) bool {
	return o.ReadOnly(o.operations[operation].Input, o.operations[operation].Output)
}

// answer runs a search of the runner's model to its end.
func (r *runner) answer(s *search.Search) search.Answer {
	for !s.Run(r.ctx, math.MaxInt) {
	}
	answer := s.Answer()
	if answer.Verdict == search.Invalid && r.stopped != nil {
		return search.Answer{Err: r.stopped, Order: answer.Order}
	}
	return answer
}

// classify numbers the operations so that equal numbers are of equal operations.
func (o *object) classify() []int32 {
	type effect struct{ input, output any }
	numbers := map[any]int32{}
	exact := map[reflect.Type]bool{}
	isExact := func(v any) bool {
		t := reflect.TypeOf(v)
		known, ok := exact[t]
		if !ok {
			known = t == nil || plain(t)
			exact[t] = known
		}
		return known
	}
	classes := make([]int32, len(o.operations))
	for i, made := range o.operations {
		var key any = i
		switch {
		case o.Alike != nil:
			key = o.Alike(made.Input, made.Output)
		case isExact(made.Input) && isExact(made.Output):
			key = effect{made.Input, made.Output}
		}
		number, ok := numbers[key]
		if !ok {
			number = int32(len(numbers))
			numbers[key] = number
		}
		classes[i] = number
	}
	return classes
}
