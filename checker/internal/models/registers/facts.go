package registers

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/models/ledger"
	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// facts are the anomalies of one key that follow directly from the definitions in package
// anomaly. Unlike the form of a witness, they take every operation of the key into account.
type facts struct {
	*object
	// overBy is, for each write, when it and the earlier writes of its value were certainly over.
	overBy []int64
	// effective are the updates that certainly took effect.
	effective []bool
	// phantom are the observers without a source.
	phantom map[int32]bool
	// unfounded are the values that no chain of updates from a plain write produces.
	unfounded []bool
	// twin maps each swap of a double swap to another one.
	twin map[int32]int32
	// outdated maps a swap that took effect to an acknowledged update that it saw older than.
	outdated map[int32]int32
	// lost maps each lost commit to when its value was last seen.
	lost map[int32]time.Duration
	// missedAtEnd maps those that all final reads lack to one of these reads.
	missedAtEnd map[int32]int32
}

func (h *object) facts(measured *ledger.Counts) *facts {
	f := &facts{object: h, lost: map[int32]time.Duration{}, missedAtEnd: map[int32]int32{}}
	f.findPhantoms()
	f.date()
	f.findTwins()
	f.findOutdated()
	for i := range int32(len(h.steps)) {
		read, atEnd := measured.MissedAtEnd[h.operation(i)]
		if atEnd {
			f.missedAtEnd[i] = h.stepOf(read)
		}
		if seen, lost := measured.CertainlyLost[h.operation(i)]; lost && (!f.doubled(i) || atEnd) {
			f.lost[i] = seen
		}
	}
	return f
}

func (f *facts) doubled(i int32) bool {
	_, ok := f.twin[i]
	return ok
}

// findPhantoms computes when each value can first have been present. A swap cannot write before
// the value that it expects is there. If that never is, an acknowledged swap counts as a write.
func (f *facts) findPhantoms() {
	since := slices.Repeat([]int64{register.Never}, f.values)
	since[register.Nothing] = math.MinInt64
	var open []register.Value
	reach := func(v register.Value, at int64) {
		if at < since[v] {
			since[v], open = at, append(open, v)
		}
	}
	spread := func(seed func(*register.Step) bool) {
		var seeds []int32 // chosen first, because reach changes what seed returns
		for i := range int32(len(f.steps)) {
			if s := &f.steps[i]; s.Writes() && seed(s) {
				seeds = append(seeds, i)
			}
		}
		for _, i := range seeds {
			reach(f.steps[i].To, f.steps[i].Call)
		}
		for ; len(open) > 0; open = open[1:] {
			for _, i := range f.index.Swaps(open[0]) {
				reach(f.steps[i].To, max(f.steps[i].Call, since[open[0]]))
			}
		}
	}
	spread(func(s *register.Step) bool { return !s.Observes() })
	f.unfounded = xslices.Map(since, func(at int64) bool { return at == register.Never })
	spread(func(s *register.Step) bool {
		return s.Observes() && s.Ret != register.Never && since[s.From] == register.Never
	})
	f.phantom = map[int32]bool{}
	for i := range int32(len(f.steps)) {
		if f.observed(i) && since[f.steps[i].From] > f.steps[i].Ret {
			f.phantom[i] = true
		}
	}
}

// sourcesOf returns the writes of the value that step i observed, as far as they were called
// before it returned.
func (f *facts) sourcesOf(i int32) []int32 {
	writers := f.index.Writers(f.steps[i].From)
	return writers[:sort.Search(len(writers), func(n int) bool { return f.steps[writers[n]].Call > f.steps[i].Ret })]
}

// date fills overBy and effective.
func (f *facts) date() {
	f.overBy, f.effective = make([]int64, len(f.steps)), make([]bool, len(f.steps))
	var certain []int32 // steps that took effect
	for i := range int32(len(f.steps)) {
		f.overBy[i] = f.steps[i].Ret
		f.effective[i] = f.steps[i].Ret != register.Never
		if f.effective[i] {
			certain = append(certain, i)
		}
	}
	for k := 0; k < len(certain); k++ {
		i := certain[k]
		if !f.steps[i].Observes() {
			continue
		}
		if sources := f.sourcesOf(i); len(sources) == 1 {
			w := sources[0]
			f.overBy[w] = min(f.overBy[w], f.steps[i].Ret)
			if !f.effective[w] && !f.phantom[i] {
				f.effective[w], certain = true, append(certain, w)
			}
		}
	}
	for v := range f.values {
		writers := f.index.Writers(register.Value(v))
		for n := 1; n < len(writers); n++ {
			f.overBy[writers[n]] = max(f.overBy[writers[n]], f.overBy[writers[n-1]])
		}
	}
}

// over returns when the write that step i observed was over, whichever it was.
func (f *facts) over(i int32) int64 {
	if f.steps[i].From == register.Nothing {
		return math.MinInt64
	}
	sources := f.sourcesOf(i)
	if len(sources) == 0 {
		return register.Never
	}
	return f.overBy[sources[len(sources)-1]]
}

// older reports whether an observer saw older than the acknowledged update w.
func (f *facts) older(observer, w int32) bool {
	return f.over(observer) < f.steps[w].Call ||
		f.steps[w].From == f.steps[observer].From && len(f.sourcesOf(observer)) == 1 && len(f.sourcesOf(w)) == 1
}

// findTwins finds the swaps that took effect and can only have replaced the same write. It leaves
// out a swap of unknown outcome that was read before the other began, which is a dirty read.
func (f *facts) findTwins() {
	origins, replacing := f.origins(), map[int32][]int32{}
	for i := range int32(len(f.steps)) {
		if s := &f.steps[i]; !s.Observes() || !s.Writes() || !f.effective[i] || f.phantom[i] {
			continue
		}
		var source int32
		if sources := f.sourcesOf(i); len(sources) == 1 {
			source = sources[0]
		} else {
			source = origins.onlySource(i)
			if source < 0 {
				continue
			}
		}
		replacing[source] = append(replacing[source], i)
	}
	f.twin = map[int32]int32{}
	for _, swaps := range replacing {
		lastCall := int64(math.MinInt64)
		for _, i := range swaps {
			if f.steps[i].Ret != register.Never {
				lastCall = max(lastCall, f.steps[i].Call)
			}
		}
		swaps = slices.DeleteFunc(swaps, func(i int32) bool { return f.rolledBack(i, lastCall) })
		for n := 1; n < len(swaps); n++ {
			f.twin[swaps[n]], f.twin[swaps[0]] = swaps[0], swaps[1]
		}
	}
}

// rolledBack reports whether a swap of unknown outcome was only read, and first before a time.
func (f *facts) rolledBack(i int32, before int64) bool {
	s := &f.steps[i]
	return s.Ret == register.Never && len(f.index.Writers(s.To)) == 1 && f.overBy[i] < before &&
		!slices.ContainsFunc(f.index.Swaps(s.To), func(next int32) bool { return f.effective[next] })
}

// findOutdated fills outdated. The swaps of double swaps do not outdate each other.
func (f *facts) findOutdated() {
	var all, single []int32
	for i := range int32(len(f.steps)) {
		if s := &f.steps[i]; s.Writes() && s.Ret != register.Never {
			all = append(all, i)
			if !f.doubled(i) {
				single = append(single, i)
			}
		}
	}
	ofAll, ofSingle := f.frontier(all), f.frontier(single)
	f.outdated = map[int32]int32{}
	for i := range int32(len(f.steps)) {
		s := &f.steps[i]
		if !s.Observes() || !s.Writes() || !f.effective[i] {
			continue
		}
		newer := ofAll.before(s.Call)
		if f.doubled(i) {
			newer = ofSingle.before(s.Call)
		}
		if newer >= 0 && f.over(i) < f.steps[newer].Call {
			f.outdated[i] = newer
		}
	}
}

// goneAt returns the time after which a read that misses the lost commit w is part of that loss.
func (f *facts) goneAt(w int32) int64 {
	if seen := int64(f.lost[w]); seen >= f.steps[w].Call {
		return min(seen, int64(f.final)-1)
	}
	return f.steps[w].Ret
}

// missingLost returns the reads that missed a lost commit after it was last seen, and the failed
// swaps that expected its value.
func (f *facts) missingLost() map[int32]bool {
	var lost []int32
	expected := map[register.Value]bool{}
	for w := range f.lost {
		lost, expected[f.steps[w].To] = append(lost, w), true
	}
	slices.SortFunc(lost, func(a, b int32) int { return cmp.Compare(f.goneAt(a), f.goneAt(b)) })
	missing, replacedBy, lastCall := map[int32]bool{}, map[register.Value]int32{}, int64(math.MinInt64)
	for i := range int32(len(f.steps)) {
		s := &f.steps[i]
		for ; len(lost) > 0 && f.goneAt(lost[0]) < s.Call; lost = lost[1:] {
			lastCall, replacedBy[f.steps[lost[0]].From] = max(lastCall, f.steps[lost[0]].Call), lost[0]
		}
		w, replaced := replacedBy[s.From]
		if s.Not && expected[s.From] || f.observed(i) && !s.Writes() && (f.over(i) < lastCall || replaced && f.older(i, w)) {
			missing[i] = true
		}
	}
	return missing
}

// missedSurvivor returns a read of a lost commit that saw older than an acknowledged update that is
// not lost, and that update. It returns -1 if there is none.
func (f *facts) missedSurvivor() (read, newer int32) {
	var survivors []int32
	lostValues := map[register.Value]bool{}
	for i := range int32(len(f.steps)) {
		if _, lost := f.lost[i]; lost {
			lostValues[f.steps[i].To] = true
		} else if f.steps[i].Writes() && f.steps[i].Ret != register.Never {
			survivors = append(survivors, i)
		}
	}
	frontier := f.frontier(survivors)
	for i := range int32(len(f.steps)) {
		s := &f.steps[i]
		if !f.observed(i) || s.Writes() || f.phantom[i] || !lostValues[s.From] {
			continue
		}
		if w := frontier.before(s.Call); w >= 0 && f.over(i) < f.steps[w].Call {
			return i, w
		}
	}
	return -1, -1
}

// dirtyReads returns, for each write that was read and then rolled back, the write, such a read
// and the last observer of an older value.
func (f *facts) dirtyReads(ctx context.Context) (found [][]int32) {
	oldest := make([]int64, len(f.steps)+1) // the earliest end of anything observed from each step on
	oldest[len(f.steps)] = register.Never
	for i := int32(len(f.steps)) - 1; i >= 0; i-- {
		oldest[i] = oldest[i+1]
		if f.observed(i) {
			oldest[i] = min(oldest[i], f.over(i))
		}
	}
	for w := int32(0); int(w) < len(f.steps) && ctx.Err() == nil; w++ {
		s := &f.steps[w]
		if !s.Writes() || s.Ret != register.Never {
			continue
		}
		for _, read := range f.index.Readers(s.To) {
			after := sort.Search(len(f.steps), func(i int) bool { return f.steps[i].Call > f.steps[read].Ret })
			if f.unacknowledgedSource(read) != w || f.phantom[read] || oldest[after] >= s.Call && !f.observedFrom(s.From, int32(after)) {
				continue
			}
			if later := f.lastOlder(w, int32(after)); later >= 0 && f.classify(w, read, later).rolledBack {
				found = append(found, []int32{w, read, later})
				break
			}
		}
	}
	return found
}

// observedFrom reports whether the given step or a later one observes v.
func (f *facts) observedFrom(v register.Value, step int32) bool {
	if v == register.None {
		return false
	}
	readers, swaps := f.index.Readers(v), f.index.Swaps(v)
	return len(readers) > 0 && readers[len(readers)-1] >= step || len(swaps) > 0 && swaps[len(swaps)-1] >= step
}

// lastOlder returns the last step, from the given one on, that observed a value older than w, or -1.
func (f *facts) lastOlder(w, from int32) int32 {
	for i := int32(len(f.steps)) - 1; i >= from; i-- {
		if f.sawOlder(i, w) {
			return i
		}
	}
	return -1
}
