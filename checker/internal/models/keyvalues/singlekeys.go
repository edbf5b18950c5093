package keyvalues

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/registers"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// witnessTime limits the shrinking of a search's witness.
const witnessTime = 2 * time.Second

// projections returns, for each key, what the ops did to that key alone.
func (s *store) projections() map[string][]*op {
	byKey := map[string][]*op{}
	for _, o := range s.ops {
		for _, key := range s.keysOf(o) {
			own := xslices.Filter(o.If, func(c kv.Condition) bool { return c.Key == key })
			for _, succeeded := range []bool{true, false} {
				if o.decided && succeeded != o.succeeded {
					continue
				}
				p := *o
				p.Txn, p.results = kv.Txn{}, nil
				steps := p.project(o, succeeded, key)
				if succeeded || len(own) == len(o.If) { // otherwise another key may have failed the transaction
					p.If = own
				}
				p.succeeded = succeeded || len(p.If) == 0
				if p.succeeded {
					p.Then = steps
				} else {
					p.Else = steps
				}
				if o.decided && len(steps)+len(p.If) > 0 || !p.onlyReads() {
					byKey[key] = append(byKey[key], &p)
				}
			}
		}
	}
	return byKey
}

// project returns the steps of a branch of o that concern the key, and adds their results to p.
func (p *op) project(o *op, succeeded bool, key string) (steps []kv.Step) {
	for i, step := range o.branch(succeeded) {
		switch {
		case !kvop.IsRead(step) && step.Key == key:
			steps = append(steps, step)
			if o.results != nil {
				p.results = append(p.results, o.results[i])
			}
		case kvop.IsRead(step) && step.Revision == 0 && o.results != nil && covers(step.Query, o.results[i], key):
			steps = append(steps, kv.Step{Kind: kv.Get, Query: kv.Query{Key: key}})
			entries := xslices.Filter(o.results[i].Entries, func(e kv.Entry) bool { return e.Key == key })
			p.results = append(p.results, kv.Result{Entries: entries, Count: kv.Uncounted})
		}
	}
	return steps
}

// checkRegisters has the register checker look at each key. It is given less than the ops say, so what it finds is
// a violation, but it may miss one.
func (s *store) checkRegisters(ctx context.Context, budget court.Budget, byKey map[string][]*op) error {
	type call struct {
		process int
		invoke  time.Duration
	}
	run, originals := *s.run, map[call]*history.Operation{}
	run.History.Operations = nil
	for key, ops := range byKey {
		for _, o := range ops {
			if register, ok := o.asRegister(key); ok {
				run.History.Operations, originals[call{o.Process, o.Invoke}] = append(run.History.Operations, register), o.Operation
			}
		}
	}
	slices.SortFunc(run.History.Operations, func(a, b history.Operation) int { return history.ByInvocation(&a, &b) })
	answer := registers.Decide(ctx, &run, budget, "")
	s.stale.Certain = max(s.stale.Certain, answer.StaleReads.Certain)
	s.stale.Possible = max(s.stale.Possible, answer.StaleReads.Possible)
	for _, u := range answer.Lost.Updates {
		if u.Certain {
			u.Op = *originals[call{u.Op.Process, u.Op.Invoke}]
			s.lost = append(s.lost, u)
		}
	}
	for _, v := range answer.Violations {
		v.Witness, v.Omissions = xslices.Map(v.Witness, func(o history.Operation) history.Operation {
			if original := originals[call{o.Process, o.Invoke}]; original != nil {
				return *original
			}
			return o
		}), nil
		s.add(v)
	}
	if answer.KeysUnknown > 0 {
		return court.Reason(answer.Reason)
	}
	return nil
}

// asRegister returns the update of a projection, or else its read.
func (o *op) asRegister(key string) (history.Operation, bool) {
	register := *o.Operation
	register.Key, register.Input, register.Output = key, history.Value{}, history.Value{}
	steps := o.branch(o.succeeded)
	switch i := slices.IndexFunc(steps, func(step kv.Step) bool { return !kvop.IsRead(step) }); {
	case len(steps) == 0:
		return register, false
	case i < 0:
		register.Kind = history.Read
		if len(o.results[0].Entries) > 0 {
			register.Output = history.Ints(o.results[0].Entries[0].Value)
		}
	case steps[i].Kind == kv.Delete:
		register.Kind = history.Delete
	case o.succeeded && len(o.If) > 0 && o.If[0].Test == kv.HasValue:
		register.Kind, register.Input = history.CompareAndSet, history.Ints(o.If[0].Operand, steps[i].Value)
	default:
		register.Kind, register.Input = history.Write, history.Ints(steps[i].Value)
	}
	return register, true
}
