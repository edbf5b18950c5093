package locks

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/checker/internal/models/search"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// DecideMutex checks a history of mutexes, which never expire and have no owner: acquires and
// releases must alternate, starting with an acquire.
//
// Each operation takes effect as late as possible, at its return. If the mutex is in the wrong
// state then, a pending operation of the other kind goes first: the one that returns soonest, or
// one with unknown outcome if there is no other. This is exact. Pending operations of one kind
// differ only in their deadlines, and any further pair that could take effect now is still
// pending, and can take effect, at the next return.
func DecideMutex(ctx context.Context, run *history.Run, budget court.Budget) (*model.Answer, *counts.Lock) {
	answer, total := model.NewAnswer(), &counts.Lock{}
	answer.EachKey(ctx, run, budget, "lock", func(ctx context.Context, memory *court.Memory, key string, operations []*history.Operation) (model.Confirmed, error) {
		answer.Decided(model.Polynomial, "acquires and releases must alternate", key)
		var leases counts.Lock
		var candidates []model.Candidate
		if slices.ContainsFunc(operations, func(o *history.Operation) bool { return o.Kind == history.Acquire && o.Output.Len() > 0 }) {
			candidates = slices.DeleteFunc(Candidates(key, false, operations, &leases), func(c model.Candidate) bool { return c.Anomaly != anomaly.TokenWentBack })
		}
		total.TokenWentBack += leases.TokenWentBack
		var all []turn
		for _, o := range operations {
			if o.Outcome != history.Fail {
				all = append(all, turn{o, model.Returns(o)})
			}
			if o.Outcome == history.OK && o.Kind == history.Acquire {
				total.Holds++
			}
		}
		if stuck, last := alternate(all, false); stuck != nil {
			candidates = append(candidates, mutexCandidate(key, all, stuck, last, budget))
			if stuck.Kind == history.Acquire {
				total.HeldTwice++
			}
		}
		return model.Confirm(ctx, memory, candidates)
	})
	return answer, total
}

// A turn is an acquire or release that must take effect by its deadline. It is optional if the
// deadline is history.Never.
type turn struct {
	*history.Operation
	deadline time.Duration
}

func (t turn) acquires() bool { return t.Kind == history.Acquire }

// alternate orders turns, which are sorted by invocation. It returns the first one that cannot
// take effect, or nil, and the last one that did before it.
func alternate(turns []turn, held bool) (stuck, last *history.Operation) {
	var due []int
	for i, t := range turns {
		if t.deadline != history.Never {
			due = append(due, i)
		}
	}
	sort.SliceStable(due, func(a, b int) bool { return turns[due[a]].deadline < turns[due[b]].deadline })
	rank := make([]int, len(turns))
	for r, i := range due {
		rank[i] = r
	}
	var acquires, releases pending
	waiting := map[bool]*pending{true: &acquires, false: &releases}
	done, called := make([]bool, len(due)), 0
	for r, i := range due {
		t := turns[i]
		for ; called < len(turns) && turns[called].Invoke <= t.deadline; called++ {
			p := waiting[turns[called].acquires()]
			if turns[called].deadline == history.Never {
				p.optional++
				continue
			}
			at, _ := slices.BinarySearch(p.ranks, rank[called])
			p.ranks = slices.Insert(p.ranks, at, rank[called])
		}
		if done[r] {
			continue
		}
		own, other := waiting[t.acquires()], waiting[!t.acquires()]
		switch {
		case held != t.acquires():
		case len(other.ranks) > 0:
			done[other.ranks[0]], other.ranks = true, other.ranks[1:]
		case other.optional > 0:
			other.optional--
		default:
			return t.Operation, last
		}
		own.ranks, held, last = own.ranks[1:], t.acquires(), t.Operation
	}
	return nil, nil
}

// pending holds the turns of one kind that were invoked and have not taken effect.
type pending struct {
	ranks    []int // by deadline, ascending
	optional int
}

// window returns the turns that may take effect between two times. Those that may also take
// effect outside are optional, and only as many are kept as the others could need.
func window(all []turn, from, to time.Duration) []turn {
	var turns []turn
	required := map[bool]int{}
	for _, t := range all {
		switch {
		case t.deadline < from || t.Invoke > to:
			continue
		case t.Invoke < from || t.deadline > to:
			t.deadline = history.Never
		default:
			required[t.acquires()]++
		}
		turns = append(turns, t)
	}
	return slices.DeleteFunc(turns, func(t turn) bool {
		if t.deadline != history.Never {
			return false
		}
		required[!t.acquires()]--
		return required[!t.acquires()] < 0
	})
}

// mutexCandidate uses as its witness the shortest window before stuck that has no order, whether
// the mutex is held at its start or not. If there is none, it uses the history from its start.
func mutexCandidate(key string, all []turn, stuck, last *history.Operation, budget court.Budget) model.Candidate {
	orderable := func(i int) bool {
		turns := window(all, all[i].Invoke, stuck.Complete)
		ifFree, _ := alternate(turns, false)
		ifHeld, _ := alternate(turns, true)
		return ifFree == nil || ifHeld == nil
	}
	start, states := sort.Search(len(all), orderable)-1, []bool{false, true}
	if start < 0 {
		start, states = 0, states[:1]
	}
	turns := window(all, all[start].Invoke, stuck.Complete)
	witness := xslices.Map(turns[max(0, len(turns)-model.MaxWitness):], func(t turn) *history.Operation { return t.Operation })
	name := anomaly.HeldTwice
	if stuck.Kind == history.Release {
		name = anomaly.NotHeld
	}
	told := []*history.Operation{stuck, last}
	return model.Candidate{
		Anomaly: name, Key: key, Told: told, Witness: model.Copies(witness...), First: stuck.Complete, ConfirmedBy: model.Search,
		During: sentence.SpanOf(told...), Nodes: sentence.Nodes(told...),
		Text: func(t sentence.Teller) string { return mutexText(t, stuck, last, len(turns)) },
		Explained: func(ctx context.Context, _ *court.Memory) (bool, error) {
			for _, held := range states {
				if answer := search.Register(ctx, swaps(turns, held), search.NewMemory(budget.MemoryBytes)); answer.Verdict != search.Invalid {
					return answer.Verdict == search.Valid, answer.Err
				}
			}
			return false, nil
		},
	}
}

// swaps converts turns to compare-and-sets, so that the register search can confirm a witness.
func swaps(turns []turn, held bool) []register.Step {
	value := map[bool]register.Value{false: 1, true: 2}
	steps := []register.Step{{From: register.None, To: value[held]}}
	for _, t := range turns {
		s := register.Step{Call: int64(t.Invoke) + 1, Ret: register.Never, From: value[!t.acquires()], To: value[t.acquires()]}
		if t.deadline != history.Never {
			s.Ret = int64(t.deadline) + 1
		}
		steps = append(steps, s)
	}
	return steps
}

func mutexText(t sentence.Teller, stuck, last *history.Operation, operations int) string {
	text := t.Dated(stuck)
	switch {
	case last == nil:
		text += ", although no client had acquired it"
	case stuck.Kind == history.Release:
		text += fmt.Sprintf(", although p%d had released it%s and no client had acquired it again", last.Process, t.At(last.Complete))
	case last.Process == stuck.Process:
		text += fmt.Sprintf(", although it had held the lock%s%s and had not released it", withToken(last.Output), t.Since(last.Complete))
	default:
		text += fmt.Sprintf(", while p%d held it%s%s", last.Process, withToken(last.Output), t.Since(last.Complete))
	}
	if operations > 2 {
		text += fmt.Sprintf("; in no other ordering of the last %d operations do acquires and releases alternate either", operations)
	}
	return text
}
