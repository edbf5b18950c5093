// Package shrink makes a run small in which something went wrong: as few faults, operations,
// clients and nodes, and as little time, as it takes to have the same again.
//
// A candidate is a history.Run that nobody has carried out yet: what it records is what is to
// be done. Whoever searches carries it out, and tells whether the same went wrong.
//
// What can be left out of faults, of operations and of time is found by delta debugging (Zeller
// & Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002), beginning with the
// few operations that the checker named as the witness.
//
// [Load] and [Finding.Shrink] shrink a run directory with worker processes. [Search] is the
// algorithm alone.
package shrink

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
)

// A Search is how candidates are tried.
type Search struct {
	// Violates carries out the trial that a run describes, and returns whether the same
	// went wrong. It may be called concurrently.
	Violates func(context.Context, *history.Run) bool
	// Tries is how often a candidate is tried at most, and Enough in how many of these it
	// must violate; if none does so often, once will do. Both are 1 where a trial goes the
	// same way each time.
	Tries, Enough int
	// Seeds is how many variants of a candidate are tried if it has not violated. Half have other
	// seeds and half slightly different times, so that the same faults and operations interleave
	// in other ways. It is 1 where seeds decide little.
	Seeds int
	// Parallel is how many candidates are tried at once.
	Parallel int
	// Better is called with each failing candidate that is smaller, or fails more reliably, than the last.
	Better func(*history.Run)

	// violationOf, if not nil, returns the violation in the replay of the candidate that Better was last called with.
	violationOf func(*history.Run) (anomaly.Violation, bool)
	// moments are those of the run that its explanation names.
	moments []time.Duration
	// needed, if not nil, has the numbers of faults with which the run is known to fail.
	needed []int
}

// Run returns the smallest failing run that it finds before ctx ends, or nil if the failure never
// recurs. The violations are the run's instances of that failure; the search starts from their
// witnesses.
//
// If ctx has a deadline, Run keeps trying further seeds and slightly different timings until then.
// It returns earlier only with at most one fault and two operations, none of which it can leave out.
// Without a deadline, it returns when no candidate succeeds under Seeds variants.
func (s Search) Run(ctx context.Context, run *history.Run, violations []anomaly.Violation) *history.Run {
	s.Seeds = max(s.Seeds, 1)
	run, violations = settle.OneRound(run, violations)
	search := &search{Search: s, ctx: ctx, failed: map[[sha256.Size]byte]bool{}}
	_, search.persistent = ctx.Deadline()
	if !search.begin(planned(run), violations) {
		return nil
	}
	parts := math.MaxInt
	if search.persistent {
		parts = 4 * quick.parts // finer cuts come later, so that no kind of edit takes all the time
	}
	for _, search.effort = range []effort{quick, {1, s.Seeds, parts}, {s.Seeds, s.Seeds, parts}} {
		for before := (extent{}); extentOf(search.best) != before && ctx.Err() == nil; {
			before = extentOf(search.best)
			search.pass()
		}
	}
	for search.persistent && !extentOf(search.best).minimal() && ctx.Err() == nil {
		search.effort.parts = min(2*search.effort.parts, math.MaxInt32/2)
		search.nextVariants(s.Seeds)
		search.pass()
	}
	return search.best
}

// A search is a Search under way.
type search struct {
	Search
	ctx        context.Context
	persistent bool // whether to continue until ctx ends
	best       *history.Run
	effort     effort
	variant    int                        // the first one that is tried of each candidate
	failed     map[[sha256.Size]byte]bool // what need not be tried again, by key
}

// An effort limits the work of one pass.
type effort struct {
	variants    int // of each candidate
	fewVariants int // of each candidate, if there are at most two
	parts       int // into which a list is cut
}

// quick is the effort of the first passes, which make later attempts cheaper.
var quick = effort{variants: 1, fewVariants: 1, parts: 8}

// pass tries each kind of edit.
func (s *search) pass() {
	s.neededFaults()
	s.usualSettings()
	s.focus()
	s.oneFault()
	s.fewerFaults()
	s.fewerOperations()
	s.shorter()
	s.gentler()
	s.fewerClients()
	s.fewerNodes()
}

// nextVariants skips the given number of variants, which have been tried.
func (s *search) nextVariants(tried int) {
	s.variant += tried
	clear(s.failed)
}

// take makes the first of so many candidates that violates the best one, and returns which
// it is; -1 if none does. One variant of all is tried before the next one. If there are few,
// each leaves out much, and is worth more variants. Candidates are made when their turn comes, as
// there may be thousands of long ones.
func (s *search) take(count int, candidate func(int) *history.Run) int {
	tries := count * max(s.effort.variants, min(s.effort.fewVariants, 2*s.effort.fewVariants/max(count, 1)))
	if s.Seeds > 1 { // further variants cost nothing where they fill a batch
		tries = (tries + s.Parallel - 1) / s.Parallel * s.Parallel
	}
	for begin := 0; begin < tries && s.ctx.Err() == nil; begin += s.Parallel {
		batch := make([]*history.Run, min(s.Parallel, tries-begin))
		keys := make([][sha256.Size]byte, len(batch))
		violate := make([]bool, len(batch))
		var trying sync.WaitGroup
		for i := range batch {
			batch[i] = s.varied(candidate((begin+i)%count), s.variant+(begin+i)/count)
			keys[i] = key(batch[i])
			if !s.failed[keys[i]] {
				trying.Go(func() { violate[i] = s.often(batch[i], 0) })
			}
		}
		trying.Wait()
		for i := range batch {
			if violate[i] {
				s.accept(batch[i])
				return (begin + i) % count
			}
			s.failed[keys[i]] = true
		}
	}
	return -1
}

func (s *search) accept(candidate *history.Run) {
	s.best = candidate
	s.Better(candidate)
}

// takeOne makes the candidate the best one if it violates, and returns whether it does.
func (s *search) takeOne(candidate *history.Run) bool {
	return s.take(1, func(int) *history.Run { return candidate }) == 0
}

// key is the same for the same candidates.
func key(run *history.Run) [sha256.Size]byte {
	text, _ := json.Marshal([]any{run.Manifest, run.Events, run.History.Operations})
	return sha256.Sum256(text)
}

// often reports whether the candidate violates often enough, given how many tries it has had, all of
// which violated.
func (s *search) often(candidate *history.Run, violating int) bool {
	for left := s.Tries - violating; violating < s.Enough && violating+left >= s.Enough && s.ctx.Err() == nil; left-- {
		if s.Violates(s.ctx, candidate) {
			violating++
		}
	}
	return violating >= s.Enough
}

// minimize finds few of the items with which the candidate still violates. It leaves out halves,
// then quarters and so on, down to single items if the effort allows. The best candidate violates
// with all of them.
func minimize[T any](s *search, items []T, with func([]T) *history.Run) []T {
	if len(items) == 0 || s.takeOne(with(nil)) {
		return nil
	}
	for size := len(items); size > 1 && len(items)/size < s.effort.parts && s.ctx.Err() == nil; {
		size = (min(size, len(items)) + 1) / 2
		for from := 0; from < len(items) && size < len(items); {
			without := func(part int) []T {
				begin := from + part*size
				return slices.Concat(items[:begin], items[min(begin+size, len(items)):])
			}
			found := s.take((len(items)-from+size-1)/size, func(part int) *history.Run { return with(without(part)) })
			if found < 0 {
				break
			}
			items, from = without(found), from+found*size
		}
	}
	return items
}

// oneFault leaves one fault at most, if that will do.
func (s *search) oneFault() {
	if numbers := faults(s.best); len(numbers) > 0 && !s.takeOne(withFaults(s.best, nil)) && len(numbers) > 1 {
		s.takeAlone(singles(numbers))
	}
}

// fewerFaults leaves out what is not needed. Some are needed only so that others find the
// cluster as they do: then two may do on a cluster that is as it was.
func (s *search) fewerFaults() {
	run := s.best
	if left := minimize(s, faults(run), func(numbers []int) *history.Run { return withFaults(run, numbers) }); len(left) > 2 {
		s.takeAlone(pairs(left))
	}
}

// takeAlone makes the first of these sets of faults that does alone the best one's, whoever leads
// then. The effort limits how many sets are tried.
func (s *search) takeAlone(sets [][]int) {
	if s.effort == quick {
		return
	}
	sets = sets[:min(len(sets), s.effort.parts/quick.parts*3)]
	run := s.best
	nodes := run.Manifest.Nodes
	s.take(len(sets)*len(nodes), func(i int) *history.Run { return alone(run, sets[i%len(sets)], nodes[i/len(sets)]) })
}

// singles are the sets of one fault, and pairs those of two, the last ones first.
func singles(numbers []int) (sets [][]int) {
	for _, number := range slices.Backward(numbers) {
		sets = append(sets, []int{number})
	}
	return sets
}

func pairs(numbers []int) (sets [][]int) {
	for i := range slices.Backward(numbers) {
		for _, before := range slices.Backward(numbers[:i]) {
			sets = append(sets, []int{before, numbers[i]})
		}
	}
	return sets
}

// fewerOperations leaves out whole keys, then whole kinds, then single operations.
func (s *search) fewerOperations() {
	s.fewerGroups(func(o history.Operation) string { return o.Key })
	s.fewerGroups(func(o history.Operation) string { return string(o.Kind) })
	run := s.best
	minimize(s, run.History.Operations, func(operations []history.Operation) *history.Run { return withOperations(run, operations) })
}

// fewerGroups leaves out the operations of as many groups as it can.
func (s *search) fewerGroups(groupOf func(history.Operation) string) {
	run := s.best
	groups := xslices.Map(run.History.Operations, groupOf)
	slices.Sort(groups)
	minimize(s, slices.Compact(groups), func(kept []string) *history.Run {
		return withOperations(run, slices.DeleteFunc(slices.Clone(run.History.Operations), func(o history.Operation) bool {
			_, found := slices.BinarySearch(kept, groupOf(o))
			return !found
		}))
	})
}

// cuts are by how much a pause that is needed may be cut down.
var cuts = []time.Duration{8, 4, 2}

// shorter leaves out the time that nothing needs, and half or more of what is needed.
func (s *search) shorter() {
	run := s.best
	needed := minimize(s, pauses(run), func(kept []pause) *history.Run { return squeezed(run, kept) })
	for i := 0; i < len(needed) && len(needed) <= s.effort.parts && s.ctx.Err() == nil; i++ {
		cut := func(part int) []pause {
			kept := slices.Clone(needed)
			kept[i].length /= cuts[part]
			return kept
		}
		if found := s.take(len(cuts), func(part int) *history.Run { return squeezed(run, cut(part)) }); found >= 0 {
			needed = cut(found)
		}
	}
}

// late is the delay that takes the place of a cut: longer than most time-outs.
const late = 300 * time.Millisecond

// gentler has faults hit fewer nodes or links, and delay what they cut.
func (s *search) gentler() {
	if len(faults(s.best)) > s.effort.parts/2 {
		return
	}
	for _, number := range faults(s.best) {
		run := s.best
		fault := injection(run, number)
		if fault.Of().Cuts {
			s.takeOne(withFault(run, number, func(e *history.Event) {
				e.Family, e.Mode, e.Condition = family.Latency.Name, "", &history.Condition{Delay: late}
			}))
			run = s.best
		}
		if len(fault.Links) > 0 {
			minimize(s, fault.Links, func(links []string) *history.Run {
				return withFault(run, number, func(e *history.Event) { hit(e, links) })
			})
			continue
		}
		minimize(s, fault.Nodes, func(nodes []string) *history.Run {
			return withFault(run, number, func(e *history.Event) { e.Nodes = nodes })
		})
	}
}

// fewerClients gives each node one client or, if that is too few, as many as it had.
func (s *search) fewerClients() {
	if !alike(s.best) {
		return
	}
	for _, one := range []bool{true, false} {
		fewer := withClients(s.best, one)
		if fewer.Manifest.Concurrency < s.best.Manifest.Concurrency && s.takeOne(fewer) {
			return
		}
	}
}

// neededFaults tries the faults that replays have shown to be enough, whoever leads when they come.
func (s *search) neededFaults() {
	run, all := s.best, faults(s.best)
	left := xslices.Filter(all, func(number int) bool { return slices.Contains(s.needed, number) })
	if s.needed == nil || len(left) == len(all) || len(left) < len(s.needed) {
		return
	}
	candidates := []*history.Run{withFaults(run, left)}
	if len(left) > 0 && injection(run, left[0]).Leader != "" {
		candidates = append(candidates, xslices.Map(run.Manifest.Nodes, func(leader string) *history.Run { return alone(run, left, leader) })...)
	}
	usual := s.effort
	s.effort.variants = max(usual.variants, s.Seeds/len(candidates)) // they are worth more than any other candidate
	s.take(len(candidates), func(i int) *history.Run { return candidates[i] })
	s.effort = usual
}

// usualSettings tries to do without old disks, which every replay would have to create again, and without other unusual settings.
func (s *search) usualSettings() {
	for _, reset := range []func(*history.Manifest) (changed bool){
		func(m *history.Manifest) bool { return exchange(&m.Age, 0) > 0 },
		func(m *history.Manifest) bool { return m.Age == 0 && exchange(&m.ValueSize, 0) > 0 },
		func(m *history.Manifest) bool { return exchange(&m.SyncTime, 0) > harness.DefaultSyncTime },
		func(m *history.Manifest) bool { return m.Age == 0 && len(exchange(&m.Settings, nil)) > 0 },
	} {
		if changed := *s.best; reset(&changed.Manifest) {
			s.takeOne(&changed)
		}
	}
}

// exchange sets a variable and returns its old value.
func exchange[T any](variable *T, value T) (old T) {
	old, *variable = *variable, value
	return old
}

func (s *search) fewerNodes() {
	if !alike(s.best) || s.best.Manifest.Age > 0 { // each size would have to be aged
		return
	}
	run := s.best
	least := max(1, len(used(run)))
	s.take(len(run.Manifest.Nodes)-least, func(i int) *history.Run { return withNodes(run, least+i) })
}
