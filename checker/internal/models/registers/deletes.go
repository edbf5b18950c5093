package registers

import (
	"context"
	"math"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A rewrite is a history in which absence is an ordinary value for the keys that are deleted: it
// is written before all operations, a delete writes it again, and a read of nothing returns it.
// The two histories have the same linearizations. The value repeats, so zones leaves these keys
// to the search, which is exact for them. A key with an initial value is absent only after a delete.
//
// The same holds for the keys that are created, and a create is a compare-and-set that expects absence.
// Without a delete the value is written once, so zones decides those keys.
type rewrite struct {
	run     history.Run
	absent  int64
	deleted map[string]bool // by key
	// initials are the recorded writes of initial values, by key.
	initials map[string]history.Operation
	// original maps a changed operation to the recorded one, and an initial write to nil.
	original map[*history.Operation]*history.Operation
}

const whyDeleted = "a delete makes the initial state recur"

func deletes(o history.Operation) bool { return o.Kind == history.Delete && o.Outcome != history.Fail }

func creates(o history.Operation) bool { return o.Kind == history.CreateIfAbsent }

// withoutCreates returns a run without creates that has the same linearizations, and its rewrite if it needed one.
func withoutCreates(run *history.Run) (*history.Run, *rewrite) {
	if !slices.ContainsFunc(run.History.Operations, creates) {
		return run, nil
	}
	r := newRewrite(run)
	return &r.run, r
}

func findsNothing(o *history.Operation) bool {
	return o.Kind == history.Read && o.Outcome == history.OK && o.Output.Len() == 0
}

// missesInitial reports whether a read found nothing in a key that has an initial value.
func missesInitial(h history.History) bool {
	initials := marks.InitialWrites(h)
	if len(initials) == 0 {
		return false
	}
	return model.AnyOperation(h, func(o *history.Operation) bool {
		_, ok := initials[o.Key]
		return ok && findsNothing(o)
	})
}

// decideWithDeletes is Decide for a history that needs a rewrite.
func decideWithDeletes(ctx context.Context, run *history.Run, memory *court.Memory, budget court.Budget, engine string) *model.Answer {
	if run.History.Packed != nil {
		whole := *run
		whole.History, run = run.History.Unpacked(), &whole
	}
	if engine == model.Zones && slices.ContainsFunc(run.History.Operations, deletes) {
		answer := model.NewAnswer()
		answer.Left(court.Reason("the zones engine cannot check deletes; leave the engine unset"), "the history", 0, budget)
		return answer
	}
	r := newRewrite(run)
	objects, verdicts, hard := byZones(ctx, &r.run, memory, engine)
	bySearches(ctx, memory, budget, engine, objects, verdicts, hard)
	for i, h := range objects {
		r.nameResurrections(ctx, memory, h, &verdicts[i])
	}
	all := findings(run, objects, verdicts, r)
	for i := range all {
		if f := &all[i]; r.deleted[f.key] && f.why == whyRepeated {
			f.why = whyDeleted
		}
	}
	return answerOf(budget, all)
}

func newRewrite(run *history.Run) *rewrite {
	recorded := run.History.Operations
	r := &rewrite{run: *run, absent: math.MinInt64, original: map[*history.Operation]*history.Operation{}}
	used, rewritten := map[int64]bool{}, map[string]bool{}
	r.deleted = map[string]bool{}
	initials := marks.InitialWrites(run.History)
	r.initials = initials
	var first []history.Operation
	for _, o := range recorded {
		for _, v := range slices.Concat(o.Input.Ints(), o.Output.Ints()) {
			if v < math.MinInt64+3*int64(len(recorded)) { // no greater value can be the first unused one
				used[v] = true
			}
		}
		if deletes(o) {
			r.deleted[o.Key] = true
		}
		if (deletes(o) || creates(o)) && !rewritten[o.Key] {
			rewritten[o.Key] = true
			if _, ok := initials[o.Key]; !ok {
				first = append(first, history.Operation{Kind: history.Delete, Key: o.Key, Invoke: -1, Complete: -1, Outcome: history.OK})
			}
		}
	}
	for used[r.absent] {
		r.absent++
	}
	absent := history.Ints(r.absent)
	r.run.History.Operations = slices.Concat(first, recorded)
	for i := range r.run.History.Operations {
		o := &r.run.History.Operations[i]
		switch {
		case o.Kind == history.Delete:
			o.Kind, o.Input = history.Write, absent
		case o.Kind == history.CreateIfAbsent:
			o.Kind, o.Input = history.CompareAndSet, history.Ints(r.absent, o.Input.At(0))
		case findsNothing(o) && (rewritten[o.Key] || initials[o.Key].Kind != ""):
			o.Output = absent
		default:
			continue
		}
		r.original[o] = nil
		if i >= len(first) {
			r.original[o] = &recorded[i-len(first)]
		}
	}
	return r
}

// recorded returns the operation that o stands for, or nil for an initial write. A nil rewrite changes nothing.
func (r *rewrite) recorded(o *history.Operation) *history.Operation {
	if r == nil {
		return o
	}
	if original, changed := r.original[o]; changed {
		return original
	}
	return o
}

// restore returns a violation in terms of the recorded operations.
func (r *rewrite) restore(c confirmed) confirmed {
	all := func(operations []*history.Operation) []*history.Operation { return xslices.Map(operations, r.recorded) }
	isNil := func(o *history.Operation) bool { return o == nil }
	c.told, c.witness = all(c.told), slices.DeleteFunc(all(c.witness), isNil)
	switch {
	case c.anomaly == anomaly.Disorder:
		c.told = slices.DeleteFunc(c.told, isNil)
	case c.anomaly == refused && c.told[0] != nil: // its sentence can do without the initial write
	case c.told[0] == nil, c.anomaly != anomaly.PhantomRead && c.told[1] == nil:
		c.anomaly, c.told = anomaly.Disorder, c.witness // the narrower explanation needs the initial write
	}
	if v := c.reversal; v != nil {
		v.write, v.read, v.later = r.recorded(v.write), r.recorded(v.read), r.recorded(v.later)
	}
	return c
}

// withInitial adds the write of a key's initial value to a witness that would be legal if the key were absent at first.
func (r *rewrite) withInitial(c confirmed, key string) confirmed {
	initial, ok := r.initials[key]
	if !ok || c.witness[0].Invoke == initial.Invoke {
		return c
	}
	missesIt := c.anomaly == anomaly.PhantomRead && findsNothing(c.told[0])
	if missesIt || slices.ContainsFunc(c.witness, created) {
		c.witness = slices.Insert(c.witness, 0, &initial)
	}
	return c
}
