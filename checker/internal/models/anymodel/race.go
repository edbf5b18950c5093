package anymodel

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/search"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A race is between those who decide: of each object Porcupine, a search depth first, and
// one breadth first.
type race struct {
	contests []*contest
	began    time.Time
	budget   Budget // of which Witness and Others are for the others when an object is invalid
	invalid  sync.Once
	hurried  *time.Timer // nil unless one is
	cancel   context.CancelCauseFunc

	court     *court.Memory
	memory    *search.Memory
	lent      int64         // bytes, by each side to the other once it is over
	searching atomic.Int64  // searches that are not over
	asked     chan struct{} // is closed when Porcupine is over
}

const (
	// headStart is how long Porcupine is left alone. That suffices for most histories, which then cost nothing more.
	headStart = 100 * time.Millisecond
	// Searches that hold more than lightBytes take the processors' caches and the time of the garbage collector from Porcupine.
	lightBytes = 8 << 20
	// heavyRest is how many times longer such a search rests than it has run.
	heavyRest = 3
	// turnEffort is that of a few milliseconds, after which a search may rest.
	turnEffort = 1 << 15
)

// compete decides objects. Porcupine is left alone for a while; it and the searches have half
// of the memory each, and all of it once the others are over.
func compete(outer context.Context, objects []*object, who Who, budget Budget, aloneFor time.Duration) {
	ctx, cancel := context.WithCancelCause(outer)
	defer cancel(nil)
	r := &race{began: time.Now(), budget: budget, cancel: cancel, court: court.NewMemory(budget.MemoryBytes), asked: make(chan struct{})}
	if who == All {
		r.lent = int64(budget.MemoryBytes / 2)
	}
	r.memory = search.NewMemory(budget.MemoryBytes - uint64(r.lent))
	r.court.TryAcquire(r.lent)
	for _, o := range objects {
		c := &contest{object: o, race: r}
		c.ctx, c.cancel = context.WithCancel(ctx)
		defer c.cancel()
		r.contests = append(r.contests, c)
	}

	var porcupines sync.WaitGroup
	if who != Searches {
		for _, c := range r.contests {
			porcupines.Go(c.askPorcupine)
		}
	}
	alone := time.NewTimer(aloneFor)
	defer alone.Stop()
	go func() {
		porcupines.Wait()
		r.memory.Grow(r.lent)
		close(r.asked)
	}()
	if who == All && len(objects) < runtime.GOMAXPROCS(0) {
		for _, c := range r.contests {
			c.tryQuickly()
		}
	}
	select {
	case <-r.asked:
	case <-alone.C:
	}
	tasks := []court.Task{taken(r.asked)}
	for _, c := range r.contests {
		if who != Porcupine && c.ctx.Err() == nil {
			tasks = append(tasks, &attempt{contest: c, found: &c.depth, begin: search.NewDepthFirst[any]})
			tasks = append(tasks, &attempt{contest: c, found: &c.breadth, begin: search.NewGeneric[any]})
		}
	}
	r.searching.Store(int64(len(tasks) - 1))
	court.Dovetail(ctx, max(2, runtime.GOMAXPROCS(0)), tasks)
	if r.hurried != nil {
		r.hurried.Stop()
	}
	for _, c := range r.contests {
		c.conclude(context.Cause(ctx))
	}
}

// taken is a processor until Porcupine is over, so that this is hardly slower than alone.
type taken chan struct{}

// Run implements court.Task.
func (t taken) Run(context.Context, int) (over bool) {
	<-t
	return true
}

// A contest is about one object. It ends with its context, once that is decided.
type contest struct {
	*object
	race   *race
	ctx    context.Context
	cancel context.CancelFunc

	mu                        sync.Mutex
	porcupine, depth, breadth search.Answer

	complete []int // the order that Porcupine has found, if any
}

func (c *contest) askPorcupine() {
	answer, order := c.runner(c.ctx).whole(c.race.court)
	c.complete = order
	c.note(&c.porcupine, answer)
}

// quickEffort is that of half a millisecond.
const quickEffort = 1 << 13

// tryQuickly searches on a processor that Porcupine has no use for. Where an order is easy to
// find, that often suffices.
func (c *contest) tryQuickly() {
	r := c.runner(c.ctx)
	model := r.knowing()
	model.Class = nil // takes longer to know
	s := search.NewDepthFirst(model, c.spans, c.race.memory)
	if s.Run(c.ctx, quickEffort) {
		c.note(&c.depth, r.answer(s))
	}
	s.Stop()
}

// An attempt is a search that takes turns with others.
type attempt struct {
	*contest
	found *search.Answer
	begin func(search.Model[any], []search.Operation, *search.Memory) *search.Search

	runner *runner
	search *search.Search
}

// Run implements court.Task.
func (a *attempt) Run(_ context.Context, effort int) (over bool) {
	if a.search == nil {
		a.runner = a.contest.runner(a.ctx)
		model := a.runner.knowing()
		a.search = a.begin(model, a.spans, a.race.memory)
	}
	for ; !over && effort > 0; effort -= turnEffort {
		over = a.turn(min(effort, turnEffort))
	}
	if !over {
		return false
	}
	a.note(a.found, a.runner.answer(a.search))
	if a.race.searching.Add(-1) == 0 {
		a.race.court.Release(a.race.lent)
	}
	return true
}

// turn runs the search, and reports whether it is over. One that hinders Porcupine then rests.
func (a *attempt) turn(effort int) (over bool) {
	began := time.Now()
	if a.search.Run(a.ctx, effort) {
		return true
	}
	if a.search.Bytes() > lightBytes {
		select {
		case <-time.After(heavyRest * time.Since(began)):
		case <-a.race.asked:
		case <-a.ctx.Done():
		}
	}
	return false
}

// note enters what one of them found, which may decide the object.
func (c *contest) note(by *search.Answer, found search.Answer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	*by = found
	valid, invalid := 0, 0
	for _, answer := range []search.Answer{c.porcupine, c.depth, c.breadth} {
		switch answer.Verdict {
		case search.Valid:
			valid++
		case search.Invalid:
			invalid++
		}
	}
	switch {
	case valid > 0 && invalid > 0:
		c.verdict, c.err = search.Unknown, court.ErrDisagree
		if c.ReadOnly != nil {
			c.err = errDeclared
		}
	case valid > 0:
		c.verdict = search.Valid
	case invalid == 2 || c.porcupine.Verdict == search.Invalid:
		c.verdict = search.Invalid
		c.race.invalid.Do(c.race.hurry)
	default:
		return
	}
	c.cancel()
}

const errDeclared = court.Reason("the engines disagree; check that no operation declared read-only changes the model's state")

// errDetails means that another object was known to be invalid.
const errDetails = court.Reason("not fully checked, because time ran out after a violation was found elsewhere; raise Budget.Witness")

// hurry gives the other objects the time for details, as one is invalid, and so is the whole.
func (r *race) hurry() {
	left := r.budget.Witness
	if left == 0 {
		left = max(minDetails, time.Since(r.began))
	}
	if left > 0 {
		left = max(left, r.budget.Others)
	}
	r.hurried = time.AfterFunc(max(0, left), func() { r.cancel(errDetails) })
}

// conclude says why nothing was decided, if so, and where the searches found no order.
func (c *contest) conclude(ended error) {
	c.byPorcupine = c.verdict != search.Unknown && c.porcupine.Verdict == c.verdict
	if c.porcupine.Verdict == search.Valid {
		c.best = ordering{c.complete, true}
	}
	c.noteOrder(c.depth)
	for _, answer := range []search.Answer{c.breadth, c.depth} {
		if answer.Verdict == search.Invalid {
			c.agreed = answer.Step == c.refuted
			c.refuted = answer.Step
		}
	}
	switch {
	case c.verdict != search.Unknown || c.err != nil:
	case c.refuted >= 0:
		c.err = court.ErrUnconfirmed
	default:
		c.err = cmp.Or(reasonIn(c.depth.Err, c.breadth.Err, c.porcupine.Err), ended, c.breadth.Err, c.depth.Err, c.porcupine.Err)
	}
}

// reasonIn is the first that is a court.Reason.
func reasonIn(all ...error) error {
	return xslices.Find(all, func(err error) bool { return errors.As(err, new(court.Reason)) })
}
