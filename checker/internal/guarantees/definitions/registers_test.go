package definitions

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// findings are what the definitions say about a history. A run fails if none of the names of one
// entry of must is allowed, and the checker may report only the names in may. The two differ where
// a history fits several explanations.
type findings struct {
	must [][]anomaly.Name
	may  []anomaly.Name
	// alternatives may be reported only if the claim allows them.
	alternatives []anomaly.Name
}

// is records that the history has an anomaly exactly if it holds.
func (f *findings) is(name anomaly.Name, holds bool) {
	f.needs(holds, name)
	f.permits(holds, name)
}

func (f *findings) needs(holds bool, oneOf ...anomaly.Name) {
	if holds {
		f.must = append(f.must, oneOf)
	}
}

func (f *findings) permits(holds bool, names ...anomaly.Name) {
	if holds {
		f.may = append(f.may, names...)
	}
}

// forever is longer than any generated history.
const forever = 1000

// isPhantom reports whether an operation saw a value that no chain of updates can have produced
// before it returned. A compare-and-set that is itself a phantom still produces its value.
func (s sample) isPhantom(o operation) bool {
	value, sees := s.sees(o)
	return sees && o.Outcome != history.Info && !s.produces(value, o.Complete, true, len(s.operations))
}

func (s sample) produces(value int64, by time.Duration, trusting bool, depth int) bool {
	return value == s.initial || depth > 0 && s.some(func(w operation) bool {
		written, writes := s.writes(w)
		expected, swaps := s.sees(w)
		return writes && written == value && w.Invoke <= by && (!swaps || s.produces(expected, by, trusting, depth-1) ||
			trusting && acknowledged(w) && !s.produces(expected, forever, false, min(depth, 4)))
	})
}

// isUnwritten reports whether an operation saw a value that it cannot have seen even without real time.
func (s sample) isUnwritten(o operation) bool {
	var exists func(value int64, depth int, counts func(operation) bool) bool
	exists = func(value int64, depth int, counts func(operation) bool) bool {
		return value == s.initial || depth > 0 && s.some(func(w operation) bool {
			written, writes := s.writes(w)
			expected, swaps := s.sees(w)
			return w.Key == o.Key && writes && written == value && (!swaps || expected != written) && counts(w) &&
				(!swaps || acknowledged(w) || exists(expected, depth-1, func(operation) bool { return true }))
		})
	}
	value, sees := s.sees(o)
	return sees && o.Outcome != history.Info && !exists(value, 4, func(w operation) bool { return w.Process != o.Process || w.Invoke <= o.Invoke })
}

// excusing returns the sample in which some operations observe nothing.
func (s sample) excusing(excused func(operation) bool) sample {
	rest := s.where(func(o operation) bool { return s.isUpdate(o) || !excused(o) })
	for i, o := range rest.operations {
		if o.Kind == history.CompareAndSet && excused(o) {
			rest.operations[i].Kind, rest.operations[i].Input = history.Write, history.Ints(o.Input.At(1))
		}
	}
	return rest
}

// A choice settles which write each observer saw, as a case does in package anomaly.
type choice struct {
	sample
	source []int
}

// inEveryCase reports whether something holds whichever writes the observers saw.
func (s sample) inEveryCase(holds func(choice) bool) bool {
	options := make([][]int, len(s.operations))
	for i, o := range s.operations {
		value, sees := s.sees(o)
		sees = sees && o.Outcome != history.Info
		if sees && value == s.initial {
			options[i] = append(options[i], theInitial)
		}
		for j, w := range s.operations {
			if written, writes := s.writes(w); sees && writes && written == value && !before(o, w) {
				options[i] = append(options[i], j)
			}
		}
		if options[i] == nil {
			options[i] = []int{ignored}
		}
	}
	return !someChoice(options, func(source []int) bool { return !holds(choice{s, source}) })
}

// sawOlder reports whether observer i saw a write that was over before update w was invoked.
func (c choice) sawOlder(i, w int) bool {
	source := c.source[i]
	if source < 0 {
		return source == theInitial
	}
	for j, o := range c.operations {
		if (j == source || c.source[j] == source) && before(o, c.operations[w]) {
			return true
		}
	}
	return false
}

// lostAtEnd reports whether all final reads saw older than update w.
func (c choice) lostAtEnd(w int) bool {
	found := false
	for i, o := range c.operations {
		if c.isRead(o) && o.Invoke >= c.final {
			found = true
			if !c.sawOlder(i, w) && (c.source[w] == ignored || c.source[w] != c.source[i]) {
				return false
			}
		}
	}
	return found
}

// lostBySwap reports whether a later compare-and-set saw older than update w. Unless alike, it must
// have expected another value than w.
func (c choice) lostBySwap(w int, alike bool) bool {
	for i, o := range c.operations {
		if c.isUpdate(o) && before(c.operations[w], o) && (c.sawOlder(i, w) || c.source[i] != ignored && c.source[i] == c.source[w]) &&
			(alike || !c.hasRival(c.operations[w]) || !c.hasRival(o)) {
			return true
		}
	}
	return false
}

// hasRival reports whether another compare-and-set expected the same value.
func (s sample) hasRival(o operation) bool {
	return o.Kind == history.CompareAndSet && s.some(func(p operation) bool {
		return p.Kind == o.Kind && s.isUpdate(p) && p.Input.At(0) == o.Input.At(0) && (p.Process != o.Process || p.Invoke != o.Invoke)
	})
}

// someCommit reports whether something holds for one acknowledged update in every case.
func (s sample) someCommit(holds func(c choice, w int) bool) bool {
	for w, o := range s.operations {
		if acknowledged(o) && s.isUpdate(o) && s.inEveryCase(func(c choice) bool { return holds(c, w) }) {
			return true
		}
	}
	return false
}

// doubleSwap reports whether two acknowledged compare-and-sets replaced the same write in every case.
func (s sample) doubleSwap() bool {
	for i, a := range s.operations {
		for j, b := range s.operations[:i] {
			if s.isUpdate(a) && s.isUpdate(b) && !s.isPhantom(a) && !s.isPhantom(b) &&
				s.inEveryCase(func(c choice) bool { return c.source[i] != ignored && c.source[i] == c.source[j] }) {
				return true
			}
		}
	}
	return false
}

// missedSurvivor reports whether, in every case, one read saw older than an acknowledged update that
// is not lost.
func (s sample) missedSurvivor() bool {
	for i, read := range s.operations {
		if s.isRead(read) && !s.isPhantom(read) && s.someCommit(func(c choice, w int) bool {
			return before(s.operations[w], read) && c.sawOlder(i, w) && !c.lostAtEnd(w) && !c.lostBySwap(w, true)
		}) {
			return true
		}
	}
	return false
}

// readsAtOdds reports whether the reads contradict updates that are linearizable by themselves,
// after excusing any of the compare-and-sets.
func (s sample) readsAtOdds() bool {
	options := make([][]int, len(s.operations))
	for i, o := range s.operations {
		options[i] = []int{0}
		if o.Kind == history.CompareAndSet && !s.isRead(o) {
			options[i] = []int{0, 1}
		}
	}
	return someChoice(options, func(excused []int) bool {
		rest := s.excusing(func(o operation) bool {
			return excused[slices.IndexFunc(s.operations, func(p operation) bool { return p.Process == o.Process && p.Invoke == o.Invoke })] == 1
		})
		return !rest.linearizable() && rest.excusing(rest.isRead).linearizable()
	})
}

// dirtyRead reports whether a read returned a write of unknown outcome, and a later operation an
// older value. If certain, the history must also show that the write was rolled back.
func (s sample) dirtyRead(certain bool) bool {
	writers := func(value int64) []operation {
		return s.where(func(o operation) bool { written, ok := s.writes(o); return ok && written == value }).operations
	}
	return s.somePair(func(read, later operation) bool {
		value, _ := s.sees(read)
		older, sees := s.sees(later)
		w := writers(value)
		if !s.isRead(read) || s.isPhantom(read) || value == s.initial || len(w) != 1 || acknowledged(w[0]) || !sees || later.Outcome == history.Info || !before(read, later) {
			return false
		}
		expected, swaps := s.sees(w[0])
		earlier := writers(older)
		isOlder := older == s.initial && len(earlier) == 0 || older != s.initial && len(earlier) == 1 && (swaps && older == expected || before(earlier[0], w[0]))
		return isOlder && (!certain || s.isUpdate(later) && !s.isPhantom(later))
	})
}

// registerFindings applies the definitions of package anomaly to each key.
func registerFindings(whole sample) (f findings) {
	whole.everyKey(func(s sample) bool {
		f.is(anomaly.PhantomRead, s.some(s.isPhantom))
		rest := s.excusing(s.isPhantom)
		if s.versioned { // its anomalies other than phantom reads are stale reads, lost commits and disorders
			relaxed := rest.staleBy(forever, 0)
			lost := rest.lostVersion()
			f.needs(lost, anomaly.LostCommit)
			f.permits(lost || !relaxed, anomaly.LostCommit)
			f.needs(relaxed && !rest.linearizable(), anomaly.StaleRead, anomaly.LostCommit)
			f.needs(relaxed && !rest.rollsBack(), anomaly.StaleRead)
			f.permits(!rest.linearizable(), anomaly.StaleRead)
			f.needs(!relaxed, anomaly.Disorder, anomaly.LostCommit)
			f.permits(!relaxed, anomaly.Disorder)
			f.alternatives = append(f.alternatives, anomaly.LostCommit)
			return true
		}
		ofUpdates := []anomaly.Name{anomaly.DoubleSwap, anomaly.LostCommit, anomaly.Resurrected, anomaly.Disorder}
		lost := s.someCommit(func(c choice, w int) bool { return c.lostAtEnd(w) || c.lostBySwap(w, true) })
		deletes := func(w int) bool { return s.operations[w].Kind == history.Delete }
		f.needs(s.someCommit(func(c choice, w int) bool { return !deletes(w) && (c.lostAtEnd(w) || c.lostBySwap(w, false)) }), anomaly.LostCommit)
		undeleted := s.someCommit(func(c choice, w int) bool { return deletes(w) && (c.lostAtEnd(w) || c.lostBySwap(w, false)) })
		f.needs(undeleted, anomaly.Resurrected, anomaly.LostCommit)
		f.permits(undeleted, anomaly.Resurrected)
		f.permits(lost, anomaly.LostCommit)
		f.needs(s.doubleSwap(), anomaly.DoubleSwap)
		updates := rest.excusing(s.isRead)
		f.needs(!updates.excusing(s.isRefusal).linearizable(), ofUpdates...)
		f.needs(!updates.linearizable(), append(ofUpdates, anomaly.StaleRead)...)
		if !rest.withStaleReads().linearizable() {
			f.permits(true, anomaly.LostCommit, anomaly.Resurrected, anomaly.Disorder)
			f.permits(s.some(s.hasRival), anomaly.DoubleSwap)
		}
		if !rest.linearizable() && s.some(s.isRefusal) {
			f.permits(true, anomaly.StaleRead)
			f.alternatives = append(f.alternatives, anomaly.Disorder)
		}
		if !rest.linearizable() {
			f.alternatives = append(f.alternatives, anomaly.LostCommit)
		}
		if !rest.linearizable() && s.some(s.hasRival) {
			f.alternatives = append(f.alternatives, anomaly.DoubleSwap)
		}
		plain := rest.excusing(func(o operation) bool { return !s.isRead(o) })
		f.needs(s.missedSurvivor(), anomaly.StaleRead, anomaly.LostCommit)
		f.needs(s.missedSurvivor() && !plain.rollsBack(), anomaly.StaleRead)
		f.needs(!lost && !plain.linearizable(), anomaly.StaleRead, anomaly.DirtyRead, anomaly.LostCommit)
		f.needs(!lost && !plain.rollsBack(), anomaly.StaleRead, anomaly.DirtyRead)
		f.needs(!lost && s.some(s.isRefusal) && rest.excusing(s.isRead).linearizable() && !rest.linearizable(), append(ofUpdates, anomaly.StaleRead, anomaly.DirtyRead)...)
		f.permits(rest.readsAtOdds() || s.missedSurvivor(), anomaly.StaleRead)
		excused := s.someCommit(func(c choice, w int) bool { return c.lostBySwap(w, true) }) // Such a swap counts as a write.
		f.needs(s.dirtyRead(true), anomaly.DirtyRead, anomaly.DoubleSwap, anomaly.LostCommit)
		f.needs(s.dirtyRead(true) && !excused, anomaly.DirtyRead, anomaly.DoubleSwap)
		f.needs(s.dirtyRead(true) && !excused && !s.some(s.hasRival), anomaly.DirtyRead)
		f.permits(s.dirtyRead(false), anomaly.DirtyRead)
		return true
	})
	return f
}

// withStaleReads returns the sample in which reads, but not failed compare-and-sets, may be arbitrarily stale.
func (s sample) withStaleReads() sample {
	s.operations = slices.Clone(s.operations)
	for i, o := range s.operations {
		if s.isRead(o) {
			s.operations[i].Invoke -= forever
		}
	}
	return s
}

// rollsBack reports whether the reads fit a register that may lose its latest updates at any time.
func (s sample) rollsBack() bool {
	entry := func(value int64) string { return fmt.Sprint("<", value, ">") }
	return inRealTime(s, entry(s.initial), func(values string, o operation) (string, bool) {
		if written, writes := s.writes(o); writes {
			return values + entry(written), true
		}
		if !s.isRead(o) {
			return values, true
		}
		seen, _ := s.sees(o)
		i := strings.LastIndex(values, entry(seen))
		return values[:max(i, 0)] + entry(seen), i >= 0
	})
}

// lostVersion reports whether all final reads have an older version than some operation before them.
func (s sample) lostVersion() bool {
	told := s.where(func(o operation) bool { return acknowledged(o) && o.Output.Len() > 0 })
	final := told.where(func(o operation) bool { return o.Invoke >= s.final })
	return len(final.operations) > 0 && told.some(func(o operation) bool {
		return !final.some(func(r operation) bool { return r.Output.At(0) >= o.Output.At(0) })
	})
}
