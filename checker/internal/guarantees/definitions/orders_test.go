package definitions

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

type operation = history.Operation

// absent is the value of a register that does not exist.
const absent = math.MinInt64

// A sample is a generated history.
type sample struct {
	operations []operation // by invocation
	initial    int64       // of every register
	versioned  bool
	final      time.Duration // when the final phase begins, or history.Never
}

// run returns the sample as the checker takes it, with the initial values as the importer records them.
func (s sample) run(claim history.Claim) *history.Run {
	run := &history.Run{}
	run.Manifest.Claim = claim
	if s.initial != absent {
		for i, key := range s.keys() {
			run.History.Operations = append(run.History.Operations,
				operation{Process: 1000 + i, Kind: history.Write, Key: key, Input: history.Ints(s.initial), Outcome: history.OK})
		}
	}
	for _, o := range s.operations {
		if o.Kind == history.CompareAndSet && o.Input.At(0) == absent { // which is the definition of a create
			o.Kind, o.Input = history.CreateIfAbsent, history.Ints(o.Input.At(1))
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	if s.final != history.Never {
		run.Events = []history.Event{
			{Type: history.PhaseBegins, Phase: history.Recovery, Time: s.final - recovery},
			{Type: history.PhaseBegins, Phase: history.Final, Time: s.final},
		}
	}
	return run
}

// recovery is the time from the healing of all faults to the final phase.
const recovery = 6

func (s sample) keys() (keys []string) {
	for _, o := range s.operations {
		if !slices.Contains(keys, o.Key) {
			keys = append(keys, o.Key)
		}
	}
	return keys
}

// where returns the sample with only some operations.
func (s sample) where(keep func(operation) bool) sample {
	s.operations = slices.DeleteFunc(slices.Clone(s.operations), func(o operation) bool { return !keep(o) })
	return s
}

// everyKey reports whether something holds for each key alone.
func (s sample) everyKey(holds func(sample) bool) bool {
	return !slices.ContainsFunc(s.keys(), func(key string) bool {
		return !holds(s.where(func(o operation) bool { return o.Key == key }))
	})
}

func (s sample) some(is func(operation) bool) bool { return slices.ContainsFunc(s.operations, is) }

// somePair reports whether something holds for two different operations.
func (s sample) somePair(are func(a, b operation) bool) bool {
	for i, a := range s.operations {
		for j, b := range s.operations {
			if i != j && are(a, b) {
				return true
			}
		}
	}
	return false
}

func (s sample) String() string {
	var text strings.Builder
	for _, o := range s.operations {
		fmt.Fprintf(&text, "p%d %s %s %s %v -> %v [%d,%d] %s %s\n", o.Process, o.Node, o.Kind, o.Key, o.Input.Ints(), o.Output.Ints(), o.Invoke, o.Complete, o.Outcome, o.Error)
	}
	if s.initial != absent {
		fmt.Fprintln(&text, "initial value", s.initial)
	}
	if s.final != history.Never {
		fmt.Fprintln(&text, "final at", int64(s.final))
	}
	return text.String()
}

func acknowledged(o operation) bool { return o.Outcome == history.OK }

// before reports whether a returned before b was invoked.
func before(a, b operation) bool { return a.Outcome != history.Info && a.Complete < b.Invoke }

// ordered reports whether the operations can be applied one after another, each after those that
// precede it. An operation of unknown outcome may be left out.
func ordered[S comparable](operations []operation, precedes func(i, j int) bool, start S, apply func(S, operation) (S, bool)) bool {
	type place struct {
		done  uint64
		state S
	}
	failed := map[place]bool{}
	var from func(place) bool
	from = func(p place) bool {
		if failed[p] {
			return false
		}
		finished := true
		for j, o := range operations {
			if p.done>>j&1 != 0 {
				continue
			}
			finished = finished && o.Outcome == history.Info
			ready := true
			for i := range operations {
				ready = ready && (i == j || p.done>>i&1 != 0 || !precedes(i, j))
			}
			if !ready {
				continue
			}
			if state, ok := apply(p.state, o); ok && from(place{p.done | 1<<j, state}) {
				return true
			}
		}
		failed[p] = !finished
		return finished
	}
	return from(place{0, start})
}

// inRealTime is like ordered, in an order that respects real time.
func inRealTime[S comparable](s sample, start S, apply func(S, operation) (S, bool)) bool {
	return ordered(s.operations, func(i, j int) bool { return before(s.operations[i], s.operations[j]) }, start, apply)
}

// someChoice reports whether holds is true for some choice of one of the options at each index.
func someChoice(options [][]int, holds func(chosen []int) bool) bool {
	var choose func(chosen []int) bool
	choose = func(chosen []int) bool {
		if len(chosen) == len(options) {
			return holds(chosen)
		}
		return slices.ContainsFunc(options[len(chosen)], func(option int) bool { return choose(append(chosen, option)) })
	}
	return choose(nil)
}

// somePermutation reports whether holds is true for some order of the items.
func somePermutation(items []int, holds func([]int) bool) bool {
	var permute func(fixed int) bool
	permute = func(fixed int) bool {
		for i := fixed; i < len(items); i++ {
			items[fixed], items[i] = items[i], items[fixed]
			found := permute(fixed + 1)
			items[fixed], items[i] = items[i], items[fixed]
			if found {
				return true
			}
		}
		return fixed == len(items) && holds(items)
	}
	return permute(0)
}
