package definitions

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A system generates histories of one model, and defines their anomalies.
type system struct {
	name     string
	model    checker.Model
	draw     func(s *simulation, size int) sample
	findings func(sample) findings
	names    []anomaly.Name // that the model reports
	defects  []anomaly.Name // that draw can plant
	// pure are the defects that never look like another anomaly. A lost write of a register is not
	// among them: two swaps of one value, of which the first is lost, are a double swap.
	pure []anomaly.Name
}

type names = []anomaly.Name

var (
	ofRegisters = names{anomaly.StaleRead, anomaly.DirtyRead, anomaly.LostCommit, anomaly.PhantomRead, anomaly.DoubleSwap, anomaly.Resurrected, anomaly.Disorder}
	ofVersions  = names{anomaly.StaleRead, anomaly.PhantomRead, anomaly.Disorder, anomaly.LostCommit}
	ofSets      = names{anomaly.StaleRead, anomaly.LostCommit, anomaly.PhantomRead}
	ofCounters  = names{anomaly.StaleRead, anomaly.LostCommit, anomaly.WrongCount}
	ofQueues    = names{anomaly.OutOfOrder, anomaly.DequeuedTwice, anomaly.PhantomRead, anomaly.LostCommit}
	ofLocks     = names{anomaly.HeldTwice, anomaly.TokenWentBack, anomaly.FenceBroken}
	ofIDs       = names{anomaly.DuplicateID}
	ofLogs      = names{anomaly.StaleRead, anomaly.Gap, anomaly.LostCommit, anomaly.PhantomRead, anomaly.OffsetReused, anomaly.AppendedTwice, anomaly.OffsetWentBack}
)

var systems = []system{
	{
		"register", checker.Register, func(s *simulation, size int) sample { return drawRegisters(s, size, false) }, registerFindings,
		ofRegisters, registerDefects, names{anomaly.StaleRead, anomaly.StaleRead, anomaly.PhantomRead, anomaly.DoubleSwap, anomaly.Disorder},
	},
	{
		"versioned register", checker.VersionedRegister, func(s *simulation, size int) sample { return drawRegisters(s, size, true) }, registerFindings,
		ofVersions, names{anomaly.StaleRead, anomaly.PhantomRead, anomaly.Resurrected, anomaly.LostCommit}, ofVersions[:2],
	},
	{"set", checker.Set, drawSet, setFindings, ofSets, append(names{forks, guesses}, ofSets...), ofSets},
	{"counter", checker.Counter, drawCounter, counterFindings, append(names{anomaly.Disorder}, ofCounters...), append(names{guesses}, ofCounters...), ofCounters},
	{"queue", checker.Queue, drawQueue, queueFindings, ofQueues, ofQueues, ofQueues},
	{"lock", checker.Lock, drawLock, lockFindings, ofLocks, ofLocks, ofLocks},
	{"ids", checker.IDs, drawIDs, idFindings, ofIDs, ofIDs, ofIDs},
	{"log", checker.Log, drawLog, logFindings, ofLogs, ofLogs, ofLogs[:2]},
}

// forks is the defect of a set whose reads miss one recent element.
const forks anomaly.Name = "reads miss an element"

func is(kind history.Kind) func(operation) bool {
	return func(o operation) bool { return o.Kind == kind && acknowledged(o) }
}

// update returns the operation that added an element and did not fail.
func (s sample) update(element int64) (operation, bool) {
	i := slices.IndexFunc(s.operations, func(o operation) bool {
		return o.Input.Len() == 1 && o.Input.At(0) == element && o.Outcome != history.Fail
	})
	if i < 0 {
		return operation{}, false
	}
	return s.operations[i], true
}

// early reports whether an operation returned an element that was not added by then.
func (s sample) early(o operation, element int64) bool {
	update, ok := s.update(element)
	return !ok || before(o, update)
}

// past returns the current state, or an earlier one if reads are stale.
func past[T any](s *simulation, states []T) T {
	if s.strikes(anomaly.StaleRead) || s.final && slices.Contains(s.defects, diverges) {
		return pick(s, states...)
	}
	return states[len(states)-1]
}

func drawSet(s *simulation, size int) sample {
	states := [][]int64{nil}
	return s.generate(size, 2, func(o *operation) {
		if !s.final && s.IntN(2) == 0 {
			o.Kind, o.Input = history.Add, history.Ints(s.fresh())
			if s.takesEffect(o) && !s.strikes(anomaly.LostCommit) {
				states = append(states, append(slices.Clone(states[len(states)-1]), s.last))
			}
			return
		}
		seen := slices.Clone(past(s, states))
		switch {
		case s.strikes(anomaly.PhantomRead):
			seen = append(seen, 1000+s.fresh())
		case s.strikes(guesses):
			seen = append(seen, s.last+1)
		case s.strikes(forks) && len(seen) > 1:
			seen = slices.Delete(seen, len(seen)-2, len(seen)-1)
		}
		o.Kind = history.ReadAll
		if acknowledged(*o) {
			o.Output = history.Ints(seen...)
		}
	})
}

func setFindings(s sample) (f findings) {
	reads := s.where(is(history.ReadAll))
	var sound uint64 // the elements that are neither phantoms nor lost
	for e := range int64(64) {
		shows := func(o operation) bool { return slices.Contains(o.Output.Ints(), e) }
		misses := func(r operation) bool {
			return !shows(r) && s.some(func(o operation) bool { return before(o, r) && (shows(o) || is(history.Add)(o) && o.Input.At(0) == e) })
		}
		gone := func(r operation) bool {
			return misses(r) && !reads.some(func(o operation) bool { return shows(o) && o.Complete >= min(r.Invoke, s.final) })
		}
		switch {
		case reads.some(func(r operation) bool { return shows(r) && s.early(r, e) }):
			if reads.some(gone) { // a phantom can be added later, and then lost
				f.may = append(f.may, anomaly.LostCommit)
			}
		case reads.some(gone):
			f.is(anomaly.LostCommit, true)
			f.is(anomaly.StaleRead, reads.some(func(r operation) bool { return misses(r) && !gone(r) }))
		default:
			sound |= 1 << e
		}
	}
	f.is(anomaly.PhantomRead, reads.some(func(r operation) bool {
		return slices.ContainsFunc(r.Output.Ints(), func(e int64) bool { return s.early(r, e) })
	}))
	f.is(anomaly.StaleRead, !inRealTime(s, 0, func(held uint64, o operation) (uint64, bool) {
		if o.Kind == history.Add && o.Outcome != history.Fail {
			return held | 1<<o.Input.At(0)&sound, true
		}
		var seen uint64
		for _, e := range o.Output.Ints() {
			seen |= 1 << e & sound
		}
		return held, !is(history.ReadAll)(o) || seen == held
	}))
	return f
}

func drawCounter(s *simulation, size int) sample {
	sums, amounts := []int64{0}, pick(s, []int64{1}, []int64{1, 2, 5})
	return s.generate(min(size, 20), 2, func(o *operation) {
		if !s.final && s.IntN(2) == 0 {
			o.Kind, o.Input = history.Increment, history.Ints(pick(s, amounts...))
			if s.takesEffect(o) && !s.strikes(anomaly.LostCommit) {
				sums = append(sums, sums[len(sums)-1]+o.Input.At(0))
			}
			return
		}
		seen := past(s, sums)
		if s.strikes(anomaly.WrongCount) {
			seen += 1000
		} else if s.strikes(guesses) {
			seen++
		}
		o.Kind = history.Read
		if acknowledged(*o) && (seen != 0 || s.IntN(2) == 0) {
			o.Output = history.Ints(seen)
		}
	})
}

func counterFindings(s sample) (f findings) {
	add := func(sum int64, o operation) (int64, bool) {
		if o.Kind == history.Increment && o.Outcome != history.Fail {
			return sum + o.Input.At(0), true
		}
		return sum, !is(history.Read)(o) || count(o) == sum
	}
	// reachable reports whether some of the increments invoked in time add up to a read, and whether all reach it.
	reachable := func(r operation) (exactly, atMost bool) {
		sums := []int64{0}
		for _, o := range s.operations {
			if o.Kind == history.Increment && o.Outcome != history.Fail && !before(r, o) {
				for _, sum := range sums {
					sums = append(sums, sum+o.Input.At(0))
				}
			}
		}
		return slices.Contains(sums, count(r)), count(r) <= slices.Max(sums)
	}
	reads := s.where(is(history.Read))
	wrong := reads.some(func(r operation) bool { exactly, _ := reachable(r); return !exactly })
	f.needs(reads.some(func(r operation) bool { _, atMost := reachable(r); return !atMost }), anomaly.WrongCount)
	f.needs(wrong, anomaly.WrongCount, anomaly.Disorder)
	f.permits(wrong, anomaly.WrongCount)
	rest := s.where(func(o operation) bool { _, atMost := reachable(o); return o.Kind != history.Read || atMost })
	exact := s.where(func(o operation) bool { exactly, _ := reachable(o); return o.Kind != history.Read || exactly })
	f.permits(!inRealTime(rest, 0, add), anomaly.StaleRead, anomaly.Disorder)
	f.needs(!inRealTime(exact, 0, add), anomaly.StaleRead, anomaly.LostCommit, anomaly.Disorder)
	// An increment is lost if the final reads are below a sum that the counter must have reached.
	atLeast := func(sum int64, o operation) (int64, bool) {
		if is(history.Read)(o) {
			return max(sum, count(o)), o.Invoke < s.final || sum <= count(o)
		}
		return add(sum, o)
	}
	lost := !inRealTime(rest, 0, atLeast)
	f.permits(lost, anomaly.LostCommit)
	f.alternatives = append(f.alternatives, anomaly.LostCommit) // increments of unknown outcome can make up for it
	f.needs(!inRealTime(rest.where(func(o operation) bool { return o.Kind != history.Read || o.Invoke >= s.final }), 0, atLeast), anomaly.LostCommit)
	return f
}

func drawQueue(s *simulation, size int) sample {
	var inside, taken []int64
	made := s.generate(size, 0, func(o *operation) {
		if s.IntN(2) == 0 || o.Outcome == history.Info {
			o.Kind, o.Input = history.Enqueue, history.Ints(s.fresh())
			if s.takesEffect(o) && !s.strikes(anomaly.LostCommit) {
				inside = append(inside, s.last)
			}
			return
		}
		o.Kind = history.Dequeue
		switch at := 0; {
		case s.strikes(anomaly.PhantomRead):
			o.Output = history.Ints(1000 + s.fresh())
		case s.strikes(anomaly.DequeuedTwice) && len(taken) > 0:
			o.Output = history.Ints(pick(s, taken...))
		case len(inside) > 0:
			if s.strikes(anomaly.OutOfOrder) {
				at = s.IntN(len(inside))
			}
			o.Output, taken = history.Ints(inside[at]), append(taken, inside[at])
			inside = slices.Delete(inside, at, at+1)
		}
	})
	for i := range len(inside) + 1 { // drain it
		at := time.Duration(forever + 2*i)
		made.operations = append(made.operations, operation{
			Process: 500, Kind: history.Dequeue, Output: history.Ints(inside[i:min(i+1, len(inside))]...), Invoke: at, Complete: at + 1, Outcome: history.OK,
		})
	}
	return made
}

func queueFindings(s sample) (f findings) {
	taken := s.where(func(o operation) bool { return o.Output.Len() > 0 })
	takes := func(e int64) func(operation) bool { return func(o operation) bool { return o.Output.At(0) == e } }
	f.is(anomaly.PhantomRead, taken.some(func(o operation) bool { return s.early(o, o.Output.At(0)) }))
	f.is(anomaly.DequeuedTwice, taken.somePair(func(a, b operation) bool { return takes(a.Output.At(0))(b) }))
	isLost := func(o operation) bool { return is(history.Enqueue)(o) && !taken.some(takes(o.Input.At(0))) }
	f.is(anomaly.LostCommit, s.some(isLost)) // the history ends with a drain
	isPhantom := func(e int64) bool { return taken.where(takes(e)).some(func(o operation) bool { return s.early(o, e) }) }
	rest := s.where(func(o operation) bool {
		if o.Output.Len() == 0 {
			return !isLost(o) && o.Outcome != history.Fail && (o.Kind == history.Dequeue || !isPhantom(o.Input.At(0)))
		}
		first := taken.where(takes(o.Output.At(0))).operations[0]
		return !isPhantom(o.Output.At(0)) && first.Process == o.Process && first.Invoke == o.Invoke
	})
	f.is(anomaly.OutOfOrder, !inRealTime(rest, "", func(inside string, o operation) (string, bool) {
		switch {
		case o.Kind == history.Enqueue:
			return inside + string(rune(o.Input.At(0))), true
		case o.Output.Len() == 0 || inside == "":
			return inside, o.Output.Len() == 0 && inside == ""
		}
		return inside[1:], int64(inside[0]) == o.Output.At(0)
	}))
	return f
}

func drawLock(s *simulation, size int) sample {
	tokens := map[int]int64{} // of the processes that hold the lock
	return s.generate(size, 0, func(o *operation) {
		token, holds := tokens[o.Process]
		switch {
		case holds && (o.Outcome == history.Info || s.IntN(2) == 0):
			o.Kind = history.Release
			delete(tokens, o.Process)
		case holds:
			if s.strikes(anomaly.FenceBroken) {
				token = s.Int64N(token)
			} else {
				token = s.last * 100
				if slices.Contains(s.defects, anomaly.TokenWentBack) {
					token = 0
				}
			}
			o.Kind, o.Input = history.Use, history.Ints(token)
		case o.Outcome == history.Info:
			o.Kind = history.Acquire
		case len(tokens) > 0 && !s.strikes(anomaly.HeldTwice):
			o.Kind, o.Outcome = history.Acquire, history.Fail
		default:
			token = s.fresh() * 100
			if s.strikes(anomaly.TokenWentBack) {
				token = 100 - s.last
			}
			o.Kind, o.Output, tokens[o.Process] = history.Acquire, history.Ints(token), token
		}
	})
}

func lockFindings(s sample) (f findings) {
	until := func(acquire operation) operation { // the last sign that the process held the lock
		end := operation{Invoke: acquire.Complete}
		for _, o := range s.operations {
			switch {
			case o.Process != acquire.Process || o.Invoke <= acquire.Invoke:
			case o.Kind == history.Release:
				return o
			default:
				end.Invoke = o.Complete
			}
		}
		return end
	}
	holds := s.where(is(history.Acquire))
	f.is(anomaly.HeldTwice, holds.somePair(func(x, y operation) bool { return before(y, until(x)) && before(x, until(y)) }))
	// If the holds overlap only in the order of their tokens, either anomaly explains them.
	either := holds.somePair(func(x, y operation) bool {
		return before(y, until(x)) && x.Output.At(0) < y.Output.At(0) && !before(y, x)
	})
	f.needs(either, anomaly.HeldTwice, anomaly.TokenWentBack)
	f.permits(either, anomaly.HeldTwice, anomaly.TokenWentBack)
	f.is(anomaly.TokenWentBack, holds.somePair(func(x, y operation) bool {
		return x.Output.At(0) == y.Output.At(0) || before(x, y) && x.Output.At(0) > y.Output.At(0)
	}))
	f.is(anomaly.FenceBroken, s.where(is(history.Use)).somePair(func(x, y operation) bool { return before(x, y) && x.Input.At(0) > y.Input.At(0) }))
	return f
}

func drawIDs(s *simulation, size int) sample {
	return s.generate(size, 0, func(o *operation) {
		if !s.strikes(anomaly.DuplicateID) {
			s.fresh()
		}
		o.Kind = history.Generate
		if s.takesEffect(o) && acknowledged(*o) {
			o.Output = history.Ints(s.last)
		}
	})
}

func idFindings(s sample) (f findings) {
	f.is(anomaly.DuplicateID, s.where(acknowledged).somePair(func(a, b operation) bool { return a.Output.At(0) == b.Output.At(0) }))
	return f
}
