package definitions

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// writes returns the value that an operation leaves behind if it takes effect. A compare-and-set
// of a value to itself changes nothing, unless it gets a new version.
func (s sample) writes(o operation) (value int64, ok bool) {
	switch {
	case o.Outcome == history.Fail || o.Kind == history.Read:
		return 0, false
	case o.Kind == history.Delete:
		return absent, true
	}
	return o.Input.At(o.Input.Len() - 1), o.Kind == history.Write || s.versioned || o.Input.At(0) != o.Input.At(1)
}

func (s sample) isUpdate(o operation) bool {
	_, ok := s.writes(o)
	return ok
}

// sees returns the value that an operation finds if it takes effect.
func (s sample) sees(o operation) (value int64, ok bool) {
	output := o.Output.Ints()
	switch {
	case o.Kind == history.CompareAndSet && o.Outcome != history.Fail:
		return o.Input.At(0), acknowledged(o) || s.isUpdate(o)
	case o.Kind == history.CompareAndSet && len(output) > 0:
		return output[0], true
	case o.Kind != history.Read || !acknowledged(o):
		return 0, false
	case len(output) == 0 || s.versioned && len(output) == 1:
		return absent, true
	}
	return output[len(output)-1], true
}

// isRead reports whether an operation saw a value and wrote nothing.
func (s sample) isRead(o operation) bool {
	_, ok := s.sees(o)
	return ok && !s.isUpdate(o)
}

// isRefusal reports whether an operation says only that the register did not hold a value.
func (s sample) isRefusal(o operation) bool {
	return o.Kind == history.CompareAndSet && o.Outcome == history.Fail && o.Error == "" && o.Output.Len() == 0 && !s.versioned
}

func (s sample) version(o operation) (int64, bool) {
	if !s.versioned || !acknowledged(o) || o.Output.Len() == 0 {
		return 0, false
	}
	return o.Output.At(0), true
}

// A window holds the latest states of a register, the newest first.
type window [3]struct {
	state
	exact bool // otherwise nobody has reported the version, and it is a lower bound
}

func (s sample) start() (w window) {
	for i := range w {
		w[i].value = s.initial
	}
	return w
}

// reporting returns the window after somebody reported the version of one state, if that is possible.
func (w window) reporting(i int, version int64) (window, bool) {
	possible := version == w[i].version || version > w[i].version && !w[i].exact
	w[i].version, w[i].exact = version, true
	for i--; i >= 0; i-- {
		possible = possible && (!w[i].exact || w[i].version > version)
		w[i].version = max(w[i].version, version+1)
	}
	return w, possible
}

// apply is the definition of a register whose reads may be some versions behind.
func (s sample) apply(behind int) func(window, operation) (window, bool) {
	return func(w window, o operation) (window, bool) {
		seen, sees := s.sees(o)
		version, reported := s.version(o)
		if value, writes := s.writes(o); writes {
			next := window{{state{value, version}, reported}, w[0], w[1]}
			if s.versioned && !reported {
				next[0].version = w[0].version + 1
			}
			return next, (!sees || seen == w[0].value) && (!reported || version > w[0].version)
		}
		for i, held := range w[:behind+1] {
			if s.isRefusal(o) && held.value == o.Input.At(0) || sees && held.value != seen {
				continue
			}
			if !reported {
				return w, true
			}
			if next, ok := w.reporting(i, version); ok {
				return next, true
			}
		}
		return w, false
	}
}

// byVersion reports whether versions put a before b. A read that may be some versions behind
// can follow newer operations.
func (s sample) byVersion(a, b operation, behind int) bool {
	x, ok := s.version(a)
	y, ok2 := s.version(b)
	return ok && ok2 && a.Key == b.Key && x < y && (behind == 0 || s.isUpdate(a))
}

// staleBy reports whether there is an order in real time once reads may be stale by a time and by
// some versions.
func (s sample) staleBy(age time.Duration, behind int) bool {
	s.operations = slices.Clone(s.operations)
	for i, o := range s.operations {
		if !s.isUpdate(o) {
			s.operations[i].Invoke -= age
		}
	}
	return s.everyKey(func(s sample) bool {
		return ordered(s.operations, func(i, j int) bool {
			return before(s.operations[i], s.operations[j]) || s.byVersion(s.operations[i], s.operations[j], behind)
		}, s.start(), s.apply(behind))
	})
}

func (s sample) linearizable() bool { return s.staleBy(0, 0) }

func (s sample) linearizableWrites() bool { return s.where(s.isUpdate).linearizable() }

func (s sample) sequential() bool {
	keys := s.keys()
	return ordered(s.operations, func(i, j int) bool {
		return i < j && s.operations[i].Process == s.operations[j].Process || s.byVersion(s.operations[i], s.operations[j], 0)
	}, [2]window{s.start(), s.start()}, func(all [2]window, o operation) (_ [2]window, ok bool) {
		key := slices.Index(keys, o.Key)
		all[key], ok = s.apply(0)(all[key], o)
		return all, ok
	})
}

// isComparison reports whether an operation of sessionSteps is the first half of a compare-and-set.
func isComparison(o operation) bool { return o.Outcome == history.Fail }

// sessionSteps keeps the reads and updates, and puts a comparison before each acknowledged compare-and-set.
func (s sample) sessionSteps() sample {
	var steps []operation
	for _, o := range s.operations {
		if o.Kind == history.CompareAndSet && acknowledged(o) && s.isUpdate(o) {
			comparison := o
			comparison.Outcome, comparison.Output = history.Fail, history.Ints(o.Input.At(0))
			steps = append(steps, comparison)
		}
		if s.isUpdate(o) || o.Kind == history.Read && acknowledged(o) {
			steps = append(steps, o)
		}
	}
	s.operations = steps
	return s
}

// applies reports whether a guarantee orders two steps of one process.
func (s sample) applies(guarantee string, first, second operation) bool {
	switch guarantee {
	case history.MonotonicReads:
		return first.Kind == history.Read && !s.isUpdate(second)
	case history.ReadYourWrites:
		return s.isUpdate(first) && !s.isUpdate(second)
	case history.MonotonicWrites:
		return s.isUpdate(first) && (s.isUpdate(second) || isComparison(second))
	case history.WritesFollowReads:
		return !s.isUpdate(first) && (s.isUpdate(second) || isComparison(second))
	}
	return false
}

// theInitial stands for the initial state among the indices of writes.
const theInitial = -1

// A writeOrder says what makes one write newer than another.
type writeOrder struct {
	realTime, versions bool
	causal             bool // a write is newer than all that its process wrote or saw before
}

// sessions reports whether the guarantees hold for each key, and whether every key's writes have an
// order. If the sources of the order contradict each other, the guarantees must hold for each alone.
func (s sample) sessions(guarantees []string, realTime bool) (hold, ordered bool) {
	ordered = true
	hold = true
	s.everyKey(func(s sample) bool {
		orders := []writeOrder{{realTime: realTime, versions: true, causal: true}}
		if !s.hasOrder(nil, orders[0]) {
			orders = []writeOrder{{causal: true}, {versions: true}}
		}
		for _, order := range orders {
			exists := s.hasOrder(nil, order)
			ordered, hold = ordered && exists, hold && (!exists || s.hasOrder(guarantees, order))
		}
		return true
	})
	return hold, ordered
}

// hasOrder reports whether one key has an order of its writes, and a write for each read, that
// satisfy the guarantees. Phantom reads are ignored, because they fail a run anyway.
func (s sample) hasOrder(guarantees []string, by writeOrder) bool {
	s = s.sessionSteps()
	var writes []int
	options := make([][]int, len(s.operations)) // the writes that each operation may stand for
	for i, o := range s.operations {
		options[i] = s.visible(i, by.realTime)
		if s.isUpdate(o) {
			writes, options[i] = append(writes, i), []int{i}
		}
	}
	rank := map[int]int{theInitial: -1}
	return somePermutation(writes, func(order []int) bool {
		for n, w := range order {
			rank[w] = n
		}
		return someChoice(options, func(source []int) bool { return s.satisfies(guarantees, by, source, rank) })
	})
}

// ignored is the source of a phantom read.
const ignored = -2

// visible returns the writes whose value operation i returned, or ignored if it can have seen none.
func (s sample) visible(i int, realTime bool) (sources []int) {
	read := s.operations[i]
	value, _ := s.sees(read)
	possible := value == s.initial
	if possible {
		sources = append(sources, theInitial)
	}
	for w, o := range s.operations {
		if written, ok := s.writes(o); ok && written == value {
			sources = append(sources, w)
			possible = possible || (o.Process != read.Process || w < i) && (!realTime || !before(read, o))
		}
	}
	if !possible {
		return []int{ignored}
	}
	return sources
}

func (s sample) satisfies(guarantees []string, by writeOrder, source []int, rank map[int]int) bool {
	for i, a := range s.operations {
		for j, b := range s.operations {
			if i == j || source[i] == ignored || source[j] == ignored {
				continue
			}
			inSession := i < j && a.Process == b.Process &&
				(by.causal && s.isUpdate(b) || slices.ContainsFunc(guarantees, func(g string) bool { return s.applies(g, a, b) }))
			x, reported := s.version(a)
			y, reported2 := s.version(b)
			byVersion := by.versions && reported && reported2 && (x < y || x == y && s.isUpdate(a))
			if !inSession && !byVersion && (!by.realTime || !s.isUpdate(b) || !before(a, b)) {
				continue
			}
			if older, newer := rank[source[i]], rank[source[j]]; older > newer || older == newer && (s.isUpdate(b) || byVersion && x < y) {
				return false
			}
		}
	}
	return true
}

// exercises reports whether the history has two operations to which a session guarantee applies.
func (s sample) exercises(guarantee string, realTime bool) bool {
	return !s.everyKey(func(s sample) bool {
		s = s.sessionSteps()
		counts := func(i int) bool { return s.isUpdate(s.operations[i]) || s.visible(i, realTime)[0] != ignored }
		for j, b := range s.operations {
			for i, a := range s.operations[:j] {
				if a.Process == b.Process && counts(i) && counts(j) && s.applies(guarantee, a, b) {
					return false
				}
			}
		}
		return true
	})
}

// converges reports whether the final reads of each key agree, apart from updates that may have
// taken effect less than the bound before them. Agree compares two reads, given these updates.
func (s sample) converges(bound time.Duration, agree func(a, b operation, late []operation) bool) bool {
	return s.everyKey(func(s sample) bool {
		isRead := func(o operation) bool { return o.Kind == history.Read || o.Kind == history.ReadAll }
		late := s.where(func(o operation) bool {
			return !isRead(o) && (o.Outcome == history.Info || acknowledged(o) && o.Complete > s.final-bound)
		})
		reads := s.where(func(o operation) bool { return isRead(o) && acknowledged(o) && o.Invoke >= s.final })
		return !reads.somePair(func(a, b operation) bool { return !agree(a, b, late.operations) })
	})
}

func (s sample) registersAgree(a, b operation, late []operation) bool {
	x, _ := s.sees(a)
	y, _ := s.sees(b)
	versionA, _ := s.version(a)
	versionB, _ := s.version(b)
	sameVersion := x == absent || versionA == versionB || min(versionA, versionB) == 0 // which means unknown
	return x == y && sameVersion || slices.ContainsFunc(late, func(o operation) bool {
		value, writes := s.writes(o)
		return writes && (value == x || value == y)
	})
}

func setsAgree(a, b operation, late []operation) bool {
	return !slices.ContainsFunc(a.Output.Ints(), func(e int64) bool {
		return !slices.Contains(b.Output.Ints(), e) && !slices.ContainsFunc(late, func(o operation) bool { return o.Input.At(0) == e })
	})
}

func countersAgree(a, b operation, late []operation) bool {
	difference := count(a) - count(b)
	for _, o := range late {
		difference -= max(o.Input.At(0), -o.Input.At(0))
	}
	return difference <= 0
}

// count returns what a read of a counter saw.
func count(o operation) int64 {
	if o.Output.Len() == 0 {
		return 0
	}
	return o.Output.At(0)
}
