package weaker

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// keyRegisters has the keys of a key-value store as registers.
type keyRegisters struct {
	*judge
	originals map[call]*history.Operation
}

// A call identifies an operation.
type call struct {
	process int
	invoke  time.Duration
}

// keyValues applies a check of registers to each key of a key-value store.
func (j *judge) keyValues(ctx context.Context, g guarantee.Guarantee, check func(*judge, context.Context, guarantee.Guarantee) Finding) Finding {
	if j.eachKey == nil {
		j.eachKey = j.asRegisters(ctx)
	}
	incomplete := ctx.Err() != nil
	f := check(j.eachKey.judge, ctx, g)
	if incomplete {
		f.doubt(outOfTime)
	}
	if v := f.Violation; v != nil {
		v.Witness = xslices.Map(v.Witness, func(o history.Operation) history.Operation { return *j.eachKey.originals[call{o.Process, o.Invoke}] })
		v.Key = v.Witness[len(v.Witness)-1].Key
	}
	return f
}

func (j *judge) asRegisters(ctx context.Context) *keyRegisters {
	run, originals := *j.Run, map[call]*history.Operation{}
	run.History.Operations = nil
	for object := range loss.Objects(ctx, j.Run, account.Rules{}) {
		add := func(o *history.Operation, kind history.Kind, input, output history.Value) {
			originals[call{o.Process, o.Invoke}] = o
			single := *o
			single.Kind, single.Key, single.Input, single.Output = kind, object.Key+object.Part, input, output
			run.History.Operations = append(run.History.Operations, single)
		}
		for _, r := range object.Reads {
			add(r.Op, history.Read, history.Value{}, history.Ints(r.Values...))
		}
		for _, u := range object.Updates {
			if u.Removes {
				add(u.Op, history.Delete, history.Value{}, history.Value{})
			} else {
				add(u.Op, history.Write, history.Ints(u.Value), history.Value{})
			}
		}
	}
	t := j.Trial
	t.Run = &run
	t.Model = modeltable.Register
	keys := newJudge(t)
	j.noSessions() // which sets apart
	keys.noSessions, keys.apart, keys.ofKeyValues = j.noSessions, j.apart, true
	return &keyRegisters{keys, originals}
}
