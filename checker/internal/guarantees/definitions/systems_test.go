package definitions

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A simulation holds what all generated systems have in common.
type simulation struct {
	*rand.Rand
	defects []anomaly.Name
	rate    float64 // of the operations that a defect affects
	final   bool    // the final phase has begun, in which reads are fresh
	last    int64   // value that fresh returned
}

func (s *simulation) fresh() int64 {
	s.last++
	return s.last
}

// strikes reports whether a defect affects the current operation.
func (s *simulation) strikes(defect anomaly.Name) bool {
	return !s.final && slices.Contains(s.defects, defect) && s.Float64() < s.rate
}

// takesEffect decides that for an update. A few updates fail.
func (s *simulation) takesEffect(o *operation) bool {
	if o.Outcome == history.OK && s.IntN(12) == 0 {
		o.Outcome, o.Error = history.Fail, "refused"
	}
	return o.Outcome == history.OK || o.Outcome == history.Info && s.IntN(2) == 0
}

// pick returns a random item.
func pick[T any](s *simulation, items ...T) T { return items[s.IntN(len(items))] }

// generate runs up to size operations of a few processes, and then some final reads. The system
// gives each operation its kind, input and result at the moment when it takes effect.
func (s *simulation) generate(size, finalReads int, system func(*operation)) sample {
	type client struct {
		process int
		free    time.Duration
	}
	clients := make([]client, 1+s.IntN(4))
	for i := range clients {
		clients[i] = client{i, 1}
	}
	unknown, gap := pick(s, 0, 0.1, 0.3), time.Duration(pick(s, 0, 1, 1))
	made := sample{operations: make([]operation, 1+s.IntN(size)), initial: absent, final: history.Never}
	effects, order, end := make([]float64, len(made.operations)), make([]int, len(made.operations)), time.Duration(0)
	for i := range made.operations {
		c := &clients[s.IntN(len(clients))]
		o := operation{Process: c.process, Node: fmt.Sprint("n", s.IntN(2)), Invoke: c.free + time.Duration(s.IntN(4)), Outcome: history.OK}
		o.Complete = o.Invoke + time.Duration(1+s.IntN(5))
		c.free, end = o.Complete+gap, max(end, o.Complete)
		span := float64(o.Complete - o.Invoke)
		if s.Float64() < unknown {
			o.Outcome, c.process, span = history.Info, c.process+len(clients), 2*span
		}
		made.operations[i], effects[i], order[i] = o, float64(o.Invoke)+span*s.Float64(), i
	}
	slices.SortFunc(order, func(i, j int) int { return cmp.Compare(effects[i], effects[j]) })
	for _, i := range order {
		system(&made.operations[i])
	}
	slices.SortStableFunc(made.operations, func(a, b operation) int { return cmp.Compare(a.Invoke, b.Invoke) })
	s.final = finalReads > 0
	if s.final {
		made.final = max(end+1, recovery+1) + time.Duration(s.IntN(recovery))
	}
	for i := range finalReads {
		at := made.final + time.Duration(2*i)
		o := operation{Process: 500 + i, Node: fmt.Sprint("n", i%2), Invoke: at, Complete: at + 1, Outcome: history.OK}
		system(&o)
		made.operations = append(made.operations, o)
	}
	return made
}

// joined returns the sample as if the logs of its processes had been concatenated.
func (s sample) joined() sample {
	s.operations, s.final = slices.Clone(s.operations), history.Never
	slices.SortStableFunc(s.operations, func(a, b operation) int { return cmp.Compare(a.Process, b.Process) })
	for i := range s.operations {
		s.operations[i].Invoke, s.operations[i].Complete = time.Duration(2*i+1), time.Duration(2*i+2)
	}
	return s
}

// A registers is a store of registers.
type registers struct {
	*simulation
	keys                      []string
	initial                   int64
	distinct                  int // values, or 0 if each is written once
	deletes, swaps, versioned bool
	states                    map[string][]state // all that each key has had
	version                   int64
	replaced                  map[string]int64 // by the last update of each key, if that is a swap
	replacedAt                map[string]time.Duration
	frozen                    bool // no update takes effect any more
}

type state struct{ value, version int64 }

// drawRegisters generates a history of registers with random features.
func drawRegisters(s *simulation, size int, versioned bool) sample {
	r := &registers{
		simulation: s, keys: pick(s, []string{"x"}, []string{"x"}, []string{"x", "y"}), initial: pick[int64](s, absent, 0),
		distinct: pick(s, 0, 0, 2, 3), deletes: !versioned && s.IntN(3) == 0, swaps: s.IntN(3) > 0, versioned: versioned,
		states: map[string][]state{}, replaced: map[string]int64{}, replacedAt: map[string]time.Duration{},
	}
	for _, key := range r.keys {
		r.states[key] = []state{{r.initial, 0}}
	}
	made := s.generate(size, pick(s, 0, 2), r.apply)
	made.initial, made.versioned = r.initial, versioned
	return made
}

func (r *registers) value() int64 {
	if r.distinct > 0 {
		return int64(r.IntN(r.distinct))
	}
	return r.fresh()
}

func (r *registers) apply(o *operation) {
	o.Key = pick(r.simulation, r.keys...)
	states := r.states[o.Key]
	held := states[len(states)-1]
	switch kind := r.IntN(10); {
	case r.final || r.frozen || kind < 5:
		r.read(o, states)
	case kind < 8 && r.swaps:
		r.swap(o, held.value)
	case kind == 8 && r.deletes:
		o.Kind = history.Delete
		if r.takesEffect(o) {
			r.store(o, absent)
		}
	default:
		o.Kind, o.Input = history.Write, history.Ints(r.value())
		if r.takesEffect(o) {
			r.store(o, o.Input.At(0))
		}
	}
}

func (r *registers) store(o *operation, value int64) {
	r.version += 100 // so that unreported versions always fit between the others
	if r.versioned && o.Outcome == history.OK {
		o.Output = history.Ints(r.version)
	}
	delete(r.replaced, o.Key)
	if !r.strikes(anomaly.LostCommit) {
		r.states[o.Key] = append(r.states[o.Key], state{value, r.version})
	} else {
		r.frozen = r.IntN(4) > 0
	}
}

func (r *registers) read(o *operation, states []state) {
	seen := states[len(states)-1]
	switch {
	case r.strikes(anomaly.StaleRead), r.final && slices.Contains(r.defects, diverges) && r.IntN(2) == 0:
		seen = pick(r.simulation, states...)
	case r.strikes(anomaly.PhantomRead):
		seen.value = 99
	case r.strikes(guesses):
		seen.value = pick(r.simulation, r.last+1, r.last+2, int64(r.IntN(3)), absent)
	case r.strikes(anomaly.DirtyRead) && len(states) > 1:
		r.states[o.Key] = states[:len(states)-1]
	}
	o.Kind = history.Read
	if o.Outcome != history.OK {
		return
	}
	var output []int64
	if r.versioned {
		output = append(output, seen.version)
	}
	if seen.value != absent {
		output = append(output, seen.value)
	}
	o.Output = history.Ints(output...)
}

func (r *registers) swap(o *operation, held int64) {
	expected := pick(r.simulation, held, held, pick(r.simulation, r.states[o.Key]...).value)
	matches := expected == held
	if replaced, ok := r.replaced[o.Key]; ok && o.Invoke <= r.replacedAt[o.Key] && r.strikes(anomaly.DoubleSwap) {
		expected, matches = replaced, true
	} else if r.strikes(anomaly.Resurrected) {
		expected, matches = pick(r.simulation, r.states[o.Key]...).value, true
	}
	if expected == absent && r.versioned { // Otherwise it is a create; see sample.run.
		expected, matches = 77, false
	}
	o.Kind, o.Input = history.CompareAndSet, history.Ints(expected, r.value())
	switch spurious := matches && r.strikes(anomaly.Disorder); {
	case (!matches || spurious) && o.Outcome == history.OK:
		o.Outcome = history.Fail
		if !spurious && held != absent && !r.versioned && r.IntN(3) == 0 {
			o.Output = history.Ints(held)
		}
	case matches && r.takesEffect(o) && (expected != o.Input.At(1) || r.versioned):
		r.store(o, o.Input.At(1))
		if o.Outcome == history.OK && expected == held {
			r.replaced[o.Key], r.replacedAt[o.Key] = expected, o.Invoke
		}
	}
}

// Defects that are no anomalies.
const (
	guesses  anomaly.Name = "reads return any value"
	diverges anomaly.Name = "final reads are stale"
)

// anyDefects returns a simulation with a random choice of the given defects.
func anyDefects(seed uint64, defects ...anomaly.Name) *simulation {
	s := &simulation{Rand: rand.New(rand.NewPCG(seed, 43))}
	s.rate = pick(s, 0.2, 0.5)
	for range 1 + s.IntN(3) {
		s.defects = append(s.defects, pick(s, defects...))
	}
	return s
}

var registerDefects = []anomaly.Name{
	anomaly.StaleRead, anomaly.StaleRead, anomaly.StaleRead, anomaly.DirtyRead, anomaly.LostCommit, anomaly.PhantomRead,
	anomaly.DoubleSwap, anomaly.Resurrected, anomaly.Disorder, guesses, diverges,
}
