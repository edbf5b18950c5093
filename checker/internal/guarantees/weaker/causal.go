package weaker

import (
	"cmp"
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/checker/internal/models/transactions"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// Causal checks causal consistency. A history of registers has it if it does with each operation as a transaction, so
// the guarantee means the same for both.
func (j *judge) Causal(ctx context.Context, g guarantee.Guarantee) (f Finding) {
	if !j.hasRegisters() {
		return j.Isolation(ctx, g)
	}
	if j.noSessions() != "" {
		return Finding{Undecided: j.noSessions()}
	}
	f = j.withSessions(f)
	if j.Ordered.Clean() && j.apart {
		return f
	}
	run, originals := j.asTransactions()
	answer, levels := transactions.Decide(ctx, run, j.Budget)
	for _, v := range answer.Violations {
		if policy.Refutes(v.Anomaly, history.Causal) {
			f.refute(j.notCausal(g, xslices.Map(v.Witness, func(o history.Operation) int32 { return originals[call{o.Process, o.Invoke}] })))
		}
	}
	if !slices.Contains(levels.Held, history.Causal) {
		f.doubt(cmp.Or(answer.Reason, NoVerdict))
	}
	return f
}

// asTransactions returns a history with a transaction for each read and each update, and the index of each original.
// A compare-and-set that failed is left out, as for the session guarantees.
func (j *judge) asTransactions() (*history.Run, map[call]int32) {
	j.split()
	run, originals := &history.Run{}, map[call]int32{}
	run.Manifest.Claim = history.Claim{Guarantees: []string{history.Causal}}
	for _, p := range j.order {
		k := j.keys[p.key]
		s, o := k.steps[p.step], j.Run.History.Operations[k.of[p.step]]
		if !s.Writes() && !k.read[p.step] {
			continue
		}
		var asked, answered [][]any
		if s.Observes() {
			asked, answered = append(asked, microOp("r", p.key, register.Nothing)), append(answered, microOp("r", p.key, s.From))
		}
		if s.Writes() {
			asked, answered = append(asked, microOp("w", p.key, s.To)), append(answered, microOp("w", p.key, s.To))
		}
		o.Kind, o.Key, o.Input, o.Output = history.Transact, "", history.JSON(asked), history.Value{}
		if o.Outcome == history.OK {
			o.Output = history.JSON(answered)
		}
		originals[call{o.Process, o.Invoke}] = k.of[p.step]
		run.History.Operations = append(run.History.Operations, o)
	}
	return run, originals
}

// microOp returns a step of a transaction. The first value of a register is that of a key that does not exist.
func microOp(does string, key int32, value register.Value) []any {
	if value == register.Nothing {
		return []any{does, key, nil}
	}
	return []any{does, key, value}
}

func (j *judge) notCausal(g guarantee.Guarantee, witness []int32) *anomaly.Violation {
	slices.Sort(witness)
	key := func(o int32) string { return j.Run.History.Operations[o].Key }
	return j.violation(g, "", witness, "no order of the writes lets each process see all that its operations depend on: "+j.told(key, witness))
}
