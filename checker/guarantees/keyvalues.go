package guarantees

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/account"
)

// keyValues checks the session guarantees and staleness bounds of a key-value store, with each key as a register.
func (j *judge) keyValues(ctx context.Context) {
	type call struct {
		process int
		invoke  time.Duration
	}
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
	noSessions := j.noSessions()
	keys := *j
	keys.Run, keys.claimed = &run, slices.Clone(j.claimed)
	for i, g := range j.claimed {
		if !ofReads(g) {
			keys.claimed[i] = history.Guarantee{}
		} else if ctx.Err() != nil {
			j.unknown(i, outOfTime)
		}
	}
	keys.registers(ctx, noSessions)
	for i, g := range j.claimed {
		if v := j.results[i].Violation; v != nil && ofReads(g) {
			for n, o := range v.Witness {
				v.Witness[n] = *originals[call{o.Process, o.Invoke}]
				v.Key = v.Witness[n].Key
			}
		}
	}
}
