package weaker

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/guarantees/sessions"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A key is what the operations on one register say, by invocation.
type key struct {
	name string
	// initial is the write of the initial value, or nil. It is no step: its value is numbered
	// register.Nothing, which precedes every write in every order.
	initial  *history.Operation
	numbers  map[int64]register.Value
	last     register.Value // the greatest number in use
	missing  register.Value // see absent
	steps    []register.Step
	of       []int32 // the operation of each step, by index in the run
	versions []int64 // that each step told, or sessions.NoVersion
	read     []bool  // each step: it is a read, and no compare-and-set
}

// values are one more than the greatest.
func (k *key) values() int { return int(k.last) + 1 }

func (k *key) number(v int64) register.Value {
	n, known := k.numbers[v]
	if !known {
		k.last++
		n, k.numbers[v] = k.last, k.last
	}
	return n
}

// absent returns the value that a delete writes and a read of a missing key returns.
func (k *key) absent() register.Value {
	if k.initial != nil && k.missing == register.Nothing {
		k.last++
		k.missing = k.last
	}
	return k.missing
}

// observesInitial reports whether an operation of the run observed the key's first value, or that it was gone.
func (k *key) observesInitial(operation int32) bool {
	s := slices.Index(k.of, operation)
	return s >= 0 && (k.steps[s].From == register.Nothing || k.steps[s].From == k.missing)
}

func (k *key) title(run *history.Run) string {
	return sentence.Teller{Run: run, Key: k.name}.Name(history.Read)
}

// A place is where something stands: in which key, and at which step of it.
type place struct{ key, step int32 }

// session is the number of a process, in the order in which they are asked for.
func (j *judge) session(process int) int32 {
	n, known := j.processes[process]
	if !known {
		n = int32(len(j.processes))
		j.processes[process] = n
	}
	return n
}

// splitKeys fills keys and order. Operations of one process that were called at the same
// moment stay as they are.
func (j *judge) splitKeys() {
	operations := j.Run.History.Operations
	byInvoke := xslices.Indices[int32](len(operations))
	slices.SortStableFunc(byInvoke, func(a, b int32) int {
		x, y := &operations[a], &operations[b]
		return cmp.Or(cmp.Compare(x.Invoke, y.Invoke), cmp.Compare(x.Complete, y.Complete))
	})
	known, initials := map[string]int32{}, marks.InitialWrites(j.Run.History)
	for _, i := range byInvoke {
		o := &operations[i]
		at, found := known[o.Key]
		if !found {
			at = int32(len(j.keys))
			known[o.Key] = at
			j.keys = append(j.keys, &key{name: o.Key, numbers: map[int64]register.Value{}})
		}
		k := j.keys[at]
		if _, ok := initials[o.Key]; ok && o.Invoke == 0 {
			k.initial, k.numbers[o.Input.At(0)] = o, register.Nothing
			continue
		}
		s, version, says := k.step(o, j.Model.Versioned)
		if !says {
			continue
		}
		j.order = append(j.order, place{at, int32(len(k.steps))})
		k.steps, k.of, k.versions = append(k.steps, s), append(k.of, i), append(k.versions, version)
		k.read = append(k.read, o.Kind == history.Read)
	}
}

// step tells what an operation says, if it says anything: see the package comment of
// checker. The version is sessions.NoVersion if none was told.
func (k *key) step(o *history.Operation, versioned bool) (s register.Step, version int64, says bool) {
	s = register.Step{Call: int64(o.Invoke), Ret: int64(model.Returns(o)), From: register.None, To: register.None}
	version = sessions.NoVersion
	told := o.Output.Ints()
	if versioned && o.Outcome == history.OK && len(told) > 0 {
		if told[0] != history.NoVersion {
			version = told[0]
		}
		told = told[1:]
	}
	saw := func() register.Value {
		if len(told) == 0 {
			return k.absent()
		}
		return k.number(told[0])
	}
	switch {
	case versioned && o.Outcome == history.Fail:
		return s, version, false
	case o.Kind == history.Delete && o.Outcome != history.Fail:
		s.To = k.absent()
	case o.Kind == history.Write && o.Outcome != history.Fail:
		s.To = k.number(o.Input.At(0))
	case o.Kind == history.CompareAndSet && o.Outcome != history.Fail && o.Input.At(0) == o.Input.At(1) && !versioned:
		s.From = k.number(o.Input.At(0))
		return s, version, o.Outcome == history.OK
	case o.Kind == history.CompareAndSet && o.Outcome != history.Fail:
		s.From, s.To = k.number(o.Input.At(0)), k.number(o.Input.At(1))
	case o.Kind == history.CreateIfAbsent && o.Outcome != history.Fail:
		s.From, s.To = k.absent(), k.number(o.Input.At(0))
	case o.Kind == history.CreateIfAbsent && o.Output.Len() > 0:
		s.From = saw()
	case o.Kind == history.CreateIfAbsent && o.Error == "":
		s.Not, s.From = true, k.absent()
	case o.Kind == history.Read && o.Outcome == history.OK, o.Kind == history.CompareAndSet && o.Output.Len() > 0:
		s.From = saw()
	case o.Kind == history.CompareAndSet && o.Error == "":
		s.Not, s.From = true, k.number(o.Input.At(0))
	default:
		return s, version, false
	}
	return s, version, true
}

// checkProcesses says why processes are no sessions; empty if they are. It fills apart.
func (j *judge) checkProcesses() string {
	last := map[int]*history.Operation{}
	j.apart = true
	byInvoke := model.Pointers(j.Run.History.Operations)
	slices.SortStableFunc(byInvoke, func(a, b *history.Operation) int {
		return cmp.Or(cmp.Compare(a.Invoke, b.Invoke), cmp.Compare(a.Complete, b.Complete))
	})
	for _, o := range byInvoke {
		before := last[o.Process]
		last[o.Process] = o
		switch {
		case before == nil:
		case before.Outcome == history.Info:
			return fmt.Sprintf("p%d continues after an operation with unknown outcome, so it is not a session", o.Process)
		case o.Invoke < before.Complete:
			return fmt.Sprintf("p%d has overlapping operations, so it is not a session", o.Process)
		case o.Invoke == before.Complete:
			j.apart = false
		}
	}
	return ""
}

// sessionsOf is the key's history as the session guarantees see it, and the operation of
// each of its.
func (j *judge) sessionsOf(k *key, order sessions.Order) (sessions.History, []int32) {
	h := sessions.History{Values: k.values(), Order: order, Causal: true}
	var of []int32
	for i, s := range k.steps {
		o := sessions.Operation{
			Session: j.session(j.Run.History.Operations[k.of[i]].Process), Call: s.Call, Ret: s.Ret,
			Write: s.Writes(), Value: s.To, Version: k.versions[i],
		}
		switch {
		case o.Write && s.Observes() && s.Ret != register.Never:
			comparison := o
			comparison.Write, comparison.Compares, comparison.Value, comparison.Version = false, true, s.From, sessions.NoVersion
			h.Operations, of = append(h.Operations, comparison), append(of, k.of[i])
		case !o.Write && !k.read[i]:
			continue
		case !o.Write:
			o.Value = s.From
		}
		h.Operations = append(h.Operations, o)
		of = append(of, k.of[i])
	}
	return h, of
}
