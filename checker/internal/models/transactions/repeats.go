package transactions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	orders "github.com/rashomon-io/rashomon/checker/internal/models/search"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// errRepeats means that a value does not identify its write.
var errRepeats = errors.New("a value is written twice to a key, or a key is deleted")

const errRepeatsOpen = court.Reason("values repeat, and the search for the writes that the reads saw did not finish; raise --check-time, or write each value to a key only once")

const errRepeatsHide = court.Reason("values repeat, so the check finds one anomaly for each level, and an allowed one may hide others; claim a weaker level instead, or write each value to a key only once")

// spareEffort is the effort of an attribution for a level that is not claimed.
const spareEffort = 1 << 14

// A repeating history writes a value to a key more than once, or deletes a key.
type repeating struct {
	*parsed
	key     string
	claimed set
	memory  uint64 // bytes
	known   *levels
	found   []model.Candidate
}

// confirmed checks the history, and returns the violations that Porcupine confirms.
func (r *repeating) confirmed(ctx context.Context, memory *court.Memory, claim policy.Policy) (model.Confirmed, error) {
	searching, cancel := beforeConfirming(ctx)
	defer cancel()
	r.decide(searching)
	confirmed, err := model.Confirm(ctx, memory, r.found)
	r.known.confirm(confirmed.Candidates)
	if r.known.undecided()&r.claimed != 0 {
		return confirmed, cmp.Or(err, error(errRepeatsOpen))
	} else if err == court.ErrDisagree {
		return confirmed, err
	}
	if slices.ContainsFunc(confirmed.Candidates, func(c model.Candidate) bool { return claim.AllowsByName(c.Anomaly) }) {
		return confirmed, errRepeatsHide
	}
	return confirmed, nil
}

// decide finds the levels, and violations that refute the others.
//
// Strict serializability is linearizability of the whole store, so the ordinary search decides it without regard
// to who wrote what, and for much longer histories than an attribution can.
func (r *repeating) decide(ctx context.Context) {
	r.known.open = everyLevel
	whole := r.rewrite(r.everyone(), func(_ site, s step) (string, bool) { return s.value, true })
	strict, culprit := r.linearize(ctx, whole, 2)
	if strict == orders.Valid {
		r.known.prove(history.StrictSerializable)
		return
	}
	// A short witness is cheaper than an attribution of everything, and often the same violation.
	var members []int
	if strict == orders.Invalid {
		members = r.unserializable(ctx, culprit)
	}
	for _, level := range history.Isolation {
		if members == nil || scopeOf(level) < realTimes {
			r.attribute(ctx, level)
		}
	}
	if members == nil {
		return
	}
	witness := parse(model.Pointers(r.part(members, realTimes)))
	for _, level := range []string{history.StrongSnapshot, history.StrictSerializable} {
		a := witness.attribution(ctx, level, spareEffort)
		if _, refuted := a.decide(ctx); r.known.unknown(level) && (refuted || level == history.StrictSerializable) {
			r.refute(a.name(), members, realTimes)
		} else {
			r.attribute(ctx, level)
		}
	}
}

// unserializable returns few transactions that are not strictly serializable, given one whose return shows that.
func (r *repeating) unserializable(ctx context.Context, culprit *history.Operation) []int {
	refuted := func(ctx context.Context, part []history.Operation) bool {
		verdict, _ := r.linearize(ctx, part, 16)
		return verdict == orders.Invalid
	}
	begun := slices.DeleteFunc(r.everyone(), func(t int) bool { return r.operations[t].Invoke > culprit.Complete })
	for last := 16; last < len(begun) && ctx.Err() == nil; last *= 4 {
		// A transaction of unknown outcome may take effect at any later time.
		near := slices.DeleteFunc(slices.Clone(begun), func(t int) bool { return t < len(begun)-last && r.operations[t].Outcome != history.Info })
		if refuted(ctx, r.part(near, realTimes)) {
			return r.shrink(ctx, near, realTimes, refuted)
		}
	}
	return r.shrink(ctx, begun, realTimes, refuted)
}

// attribute decides a level, unless it is known. Only one that is claimed gets more than spareEffort.
func (r *repeating) attribute(ctx context.Context, level string) {
	if !r.known.unknown(level) {
		return
	}
	effort := spareEffort
	if r.claimed.has(level) {
		effort = math.MaxInt
	}
	share, cancel := court.Share(ctx, 2)
	defer cancel()
	a := r.attribution(share, level, effort)
	held, refuted := a.decide(share)
	r.known.open &^= held
	if !refuted {
		return
	}
	used := effort - a.effort
	members := r.shrink(ctx, r.everyone(), scopeOf(level), func(ctx context.Context, part []history.Operation) bool {
		smaller := parse(model.Pointers(part)).attribution(ctx, level, 2*used+spareEffort)
		_, refuted := smaller.decide(ctx)
		if refuted {
			a = smaller
		}
		return refuted
	})
	r.refute(a.name(), members, scopeOf(level))
}

// linearize searches for a strictly serial order in an nth of the time that is left. If there is none, no
// order gets past the culprit's return.
func (r *repeating) linearize(ctx context.Context, operations []history.Operation, n int) (verdict orders.Verdict, culprit *history.Operation) {
	ctx, cancel := court.Share(ctx, n)
	defer cancel()
	all := retell(operations, realTimes)
	intervals := make([]orders.Operation, len(all))
	// The intervals keep the order of each process, unless they touch. The state then has to.
	touch := slices.ContainsFunc(all, func(t *retold) bool {
		return len(t.after) > 0 && operations[t.after[len(t.after)-1]].Complete >= t.Invoke
	})
	for i, t := range all {
		intervals[i] = orders.Operation{Call: int64(t.Invoke), Ret: int64(model.Returns(t.Operation))}
		if !touch {
			t.scope = anyOrder
		}
	}
	store := orders.Comparable(situation{}, func(s situation, i int) (situation, bool) { return all[i].Apply(s) })
	store.Bytes = func(s situation) int { return len(s.contents) + len(s.over) }
	store.ReadOnly = func(i int) bool {
		c := newCursor(all[i].Input)
		_, writes := c.write()
		return !writes && !touch
	}
	s := orders.NewDepthFirst(store, intervals, orders.NewMemory(r.memory))
	for !s.Run(ctx, math.MaxInt) {
	}
	verdict = s.Answer().Verdict
	if verdict == orders.Invalid {
		culprit = all[s.Answer().Step].Operation
	}
	return verdict, culprit
}

// shrink returns few transactions that are refuted, like the members. It takes a quarter of the time at most.
func (r *repeating) shrink(ctx context.Context, members []int, within scope, refuted func(context.Context, []history.Operation) bool) []int {
	ctx, cancel := court.Share(ctx, 4)
	defer cancel()
	model.LeavePieces(ctx, len(members), func(from, to int) int {
		if fewer := slices.Delete(slices.Clone(members), from, to); refuted(ctx, r.part(fewer, within)) {
			members = fewer
		}
		return len(members)
	})
	return members
}

// refute records a violation.
func (r *repeating) refute(name anomaly.Name, members []int, within scope) {
	r.known.refute(name)
	c := model.Candidate{Anomaly: name, Key: r.key}
	var told []int32
	for i, shown := range r.part(members, within) {
		o := r.operations[members[i]]
		c.Abridge(o, shown)
		c.Told, told = append(c.Told, o), append(told, int32(members[i]))
	}
	c.During = sentence.SpanOf(c.Told...)
	c.Text = func(t sentence.Teller) string {
		n := &narrator{Teller: t, observation: &observation{operations: r.operations}, told: told, met: map[int32]bool{}}
		names := sentence.Several(len(told), "transaction")
		if len(told) <= mostNamed {
			names = n.all(told)
		}
		return fmt.Sprintf("no ordering explains what %s read and wrote%s, whichever write each read saw", names, target{scope: within}.condition())
	}
	r.found = append(r.found, model.ByWitness[situation](c, func(operations []history.Operation) []*retold { return retell(operations, within) }))
}

// mostNamed bounds the transactions that a sentence names.
const mostNamed = 8
