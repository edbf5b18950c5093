package keyvalues

import (
	"context"
	"slices"
	"sort"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

// mostInsertions limits the search for one group of tests.
const mostInsertions = 100_000

const errTooManyUnknown = court.Reason("too many updates of unknown outcome could explain a result; raise --timeout, so that fewer are unknown")

// A candidate is a branch of an update of unknown outcome and unknown revision, with its step for one key.
type candidate struct {
	op        *op
	succeeded bool
	step      kv.Step
	after     place // it began after the op at this place had completed
	// anonymous means that no test can distinguish it from other anonymous ones of its kind.
	anonymous bool
}

// A placement inserts candidates into a timeline so that its tests pass.
//
// The search is complete. If a test fails, every solution has one more update that meets a need of the mismatch, after
// the key's present last version and before the test. The search tries each of those, and then the tests that it affects.
type placement struct {
	*timeline
	candidates map[string][]candidate // by key, in the order of invocation
	inserted   []*test
	byMark     map[int][]*test // the same, by place
	used       map[*op]bool
	budget     int
}

func newPlacement(t *timeline) *placement {
	p := &placement{timeline: t, candidates: map[string][]candidate{}, byMark: map[int][]*test{}, used: map[*op]bool{}}
	compared := map[int64]bool{}
	for _, o := range t.ops {
		for _, c := range o.If {
			compared[c.Operand] = true
		}
	}
	for _, o := range t.ops {
		if o.Outcome != history.Info || o.revision != 0 {
			continue
		}
		for _, succeeded := range []bool{true, false} {
			for _, step := range o.branch(succeeded) {
				if !kvop.IsRead(step) && (!o.decided || o.succeeded == succeeded) {
					c := candidate{op: o, succeeded: succeeded, step: step, after: t.place(t.reached(o.Invoke).position)}
					c.anonymous = o.Kind == kv.Delete || o.Kind == kv.Put && !o.decided && !compared[step.Value]
					p.candidates[step.Key] = append(p.candidates[step.Key], c)
				}
			}
		}
	}
	return p
}

// A solution is the number of insertions that had been made before a test was explained.
type solution struct {
	test   *test
	before int
}

// explain goes through the tests that fail without insertions, which are ignored until it is their turn.
func (p *placement) explain(ctx context.Context, failed []*test) (err error) {
	var solved []solution
	for _, x := range failed {
		if p.isSettled() {
			break
		}
		var problem error
		solved, problem = p.explainOne(ctx, solved, x)
		if ctx.Err() != nil {
			return ctx.Err()
		} else if problem != nil {
			err = problem
		}
	}
	return err
}

// isSettled reports whether further violations would change neither the verdict nor what the claim makes of it.
func (p *placement) isSettled() bool {
	return !p.wants(anomaly.WrongResult) && (!p.claim.Allows(anomaly.WrongResult) || p.claim.Allows(anomaly.PhantomEvent) || len(p.streams) == 0)
}

// explainOne adds a test to the solved ones, or reports it. If earlier insertions are in its way, it solves
// twice as many of the latest tests together each time. A group that fails even without the other tests is a violation.
func (p *placement) explainOne(ctx context.Context, solved []solution, x *test) ([]solution, error) {
	var original []*test // the insertions that have been undone
	kept := len(p.inserted)
	for size := 0; ; size = max(2*size, 1) {
		first, group := max(len(solved)-size, 0), []*test{x}
		for _, s := range solved[first:] {
			group = append(group, s.test)
		}
		if first < len(solved) {
			original = slices.Concat(p.inserted[solved[first].before:kept], original)
			kept = solved[first].before
		}
		p.truncate(kept)
		x.ignored, p.budget = false, mostInsertions
		if p.solve(ctx, group) {
			for i := range solved[first:] {
				solved[first+i].before = kept
			}
			return append(solved, solution{x, kept}), nil
		}
		if exhausted := p.budget < 0; exhausted || p.refutes(ctx, solved[:first], group) {
			x.ignored = true
			for _, y := range original {
				p.insert(y)
			}
			if exhausted {
				return solved, errTooManyUnknown
			}
			return solved, nil
		}
	}
}

// refutes reports the first test of the group, and returns true, if the group fails even without the other solved tests.
func (p *placement) refutes(ctx context.Context, others []solution, group []*test) bool {
	kept := slices.Clone(p.inserted)
	p.truncate(0)
	for _, s := range others {
		s.test.ignored = true
	}
	p.budget = mostInsertions
	refuted := !p.solve(ctx, group) && p.budget >= 0
	p.truncate(0)
	if refuted {
		p.reportTest(group[0])
	}
	for _, s := range others {
		s.test.ignored = false
	}
	for _, x := range kept {
		p.insert(x)
	}
	return refuted
}

// solve inserts candidates until the pending tests pass. If it cannot, it leaves the timeline as it was.
func (p *placement) solve(ctx context.Context, pending []*test) bool {
	var m *mismatch
	for ; len(pending) > 0; pending = pending[:len(pending)-1] {
		m = p.evaluate(pending[len(pending)-1])
		if m != nil {
			break
		}
	}
	if m == nil {
		return true
	}
	failing := pending[len(pending)-1]
	for _, n := range m.needs {
		for at := range p.slots(failing, n) {
			for c := range p.meeting(n, at) {
				p.budget--
				if p.budget < 0 || ctx.Err() != nil {
					p.budget = -1
					return false
				}
				x := &test{at: at, op: c.op, succeeded: c.succeeded}
				p.insert(x)
				if p.solve(ctx, slices.Concat(pending, p.affected(x), []*test{x})) {
					return true
				}
				p.truncate(len(p.inserted) - 1)
			}
		}
	}
	return false
}

// slots yields the free places at which an update could meet the need of a test, the latest first.
func (p *placement) slots(x *test, n need) func(func(place) bool) {
	low, high := p.before(n.key, x.at).at, x.at
	switch {
	case x.event != nil && n.delete:
		low = max(low, place(x.at.mark()))
	case x.event != nil: // the key must exist before its delete
		low, high = p.before(n.key, low).at, low
	}
	return func(yield func(place) bool) {
		for mark := high.mark(); mark >= low.mark(); mark-- {
			if p.free[mark] <= 0 {
				continue
			}
			bounds := []place{place(mark)}
			for _, y := range p.byMark[mark] {
				bounds = append(bounds, y.at)
			}
			bounds = append(bounds, place(mark)+updatePlace)
			for i := len(bounds) - 1; i > 0; i-- {
				if at := (bounds[i-1] + bounds[i]) / 2; low < at && at < high && !yield(at) {
					return
				}
			}
		}
	}
}

// meeting yields the unused candidates that meet a need at a place, the latest first. Of the anonymous ones only
// the latest is needed, because an earlier one can replace it anywhere else.
func (p *placement) meeting(n need, at place) func(func(candidate) bool) {
	all := p.candidates[n.key]
	all = all[:sort.Search(len(all), func(i int) bool { return all[i].after > at })]
	return func(yield func(candidate) bool) {
		tried := map[history.Kind]bool{}
		for _, c := range slices.Backward(all) {
			meets := c.step.Kind == kv.Delete && n.delete || c.step.Kind == kv.Put && n.put && (n.value == nil || *n.value == c.step.Value)
			if !meets || p.used[c.op] || c.anonymous && tried[c.step.Kind] {
				continue
			}
			tried[c.step.Kind] = tried[c.step.Kind] || c.anonymous
			if !yield(c) {
				return
			}
		}
	}
}

// affected returns the tests that can see a version of an inserted update.
func (p *placement) affected(x *test) (tests []*test) {
	end := x.at
	for _, step := range x.op.branch(x.succeeded) {
		if !kvop.IsRead(step) {
			end = max(end, place(p.after(step.Key, x.at).mark())+readPlace)
		}
	}
	for _, y := range p.tests[sort.Search(len(p.tests), func(i int) bool { return p.tests[i].at > x.at }):] {
		if y.at > end {
			break
		}
		if !y.ignored {
			tests = append(tests, y)
		}
	}
	for mark := x.at.mark(); mark <= end.mark(); mark++ {
		tests = append(tests, p.byMark[mark]...)
	}
	slices.Reverse(tests) // solve begins at the end, and the nearest are likeliest to fail
	return tests
}

func (p *placement) insert(x *test) {
	p.write(p.assumed, x)
	others := p.byMark[x.at.mark()]
	p.byMark[x.at.mark()] = slices.Insert(others, sort.Search(len(others), func(i int) bool { return others[i].at > x.at }), x)
	p.inserted, p.used[x.op] = append(p.inserted, x), true
}

// truncate undoes all but the first insertions.
func (p *placement) truncate(kept int) {
	for _, x := range slices.Backward(p.inserted[kept:]) {
		p.unwrite(x)
		p.byMark[x.at.mark()] = slices.DeleteFunc(p.byMark[x.at.mark()], func(y *test) bool { return y == x })
		delete(p.used, x.op)
	}
	p.inserted = p.inserted[:kept]
}
