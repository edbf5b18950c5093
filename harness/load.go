package harness

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"
)

// A load is all the workers of a trial.
type load struct {
	seats       []*seat
	generators  []Generator // of the seats; they outlive a stop, so that no value is written twice
	counts      counts
	situation   situation
	calibration *calibration
	hung        sync.WaitGroup
	phased      [][]*barrier // behind each of the phases of the plans that have some

	cancel context.CancelFunc // of what was started last
	done   chan struct{}      // closed when every call of that has come home
}

func newLoad(r *run, sessions []*session) *load {
	load := &load{calibration: newCalibration(r.Trial)}
	for i := range r.Concurrency {
		load.seats = append(load.seats, &seat{
			trial: r, lane: r.recorder.Lane(), home: r.members.home(i), process: i, session: sessions[i],
			worker: Worker{Index: i, Of: r.Concurrency, Node: r.members.home(i), Rand: random(r.Seed, uint64(i)+1), load: load},
			counts: &load.counts, hung: &load.hung,
		})
	}
	return load
}

// start lets the workers issue the workload's operations, at the trial's rate.
func (l *load) start(ctx context.Context) {
	ctx, l.cancel = context.WithCancel(ctx)
	done := make(chan struct{})
	l.done = done
	go func() {
		defer close(done)
		l.run(ctx, func(worker Worker) Generator { return l.generators[worker.Index] }, 1, 0)
	}()
}

// stop returns when every worker has stopped. It may be called again.
func (l *load) stop() {
	l.cancel()
	<-l.done
}

// run lets every worker issue its generator's operations, and returns when all
// of them have come home.
func (l *load) run(ctx context.Context, generator func(Worker) Generator, tries int, patience time.Duration) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var working sync.WaitGroup
	for _, seat := range l.seats {
		working.Add(1)
		go seat.run(&round{ctx: ctx, stop: stop, now: seat.trial.recorder.Now, generator: generator(seat.worker), tries: tries, patience: patience, ended: working.Done}, nil)
	}
	working.Wait()
}

// finished reports whether all workers have run out of operations.
func (l *load) finished() bool {
	select {
	case <-l.done:
		return true
	default:
		return false
	}
}

// busy reports whether an operation is waiting for its answer.
func (l *load) busy() bool {
	return slices.ContainsFunc(l.seats, func(s *seat) bool { return s.lately.open.Load() })
}

// lastUpdate returns when the last acknowledged update was invoked.
func (l *load) lastUpdate() (last time.Duration) {
	for _, s := range l.seats {
		last = max(last, time.Duration(s.lately.updates.answered.Load()))
	}
	return last
}

// updatedSince reports whether an update that was invoked after the given time has been
// acknowledged. Any answer counts if the workload has issued no updates.
func (l *load) updatedSince(moment time.Duration) bool {
	updates := slices.ContainsFunc(l.seats, func(s *seat) bool { return s.lately.updates.askedSince(0) })
	return slices.ContainsFunc(l.seats, func(s *seat) bool {
		return s.lately.updates.answeredSince(moment) || !updates && s.lately.all.answeredSince(moment)
	})
}

// wait returns when the time is up, ctx ends, the workers are done, or, if
// operations > 0, so many are complete. It reports whether the time is up.
func (l *load) wait(ctx context.Context, length time.Duration, operations int) bool {
	timer := time.NewTimer(length)
	defer timer.Stop()
	var poll <-chan time.Time
	if operations > 0 {
		ticker := time.NewTicker(5 * time.Millisecond)
		defer ticker.Stop()
		poll = ticker.C
	}
	for {
		select {
		case <-timer.C:
			return true
		case <-ctx.Done():
			return false
		case <-l.done:
			return false
		case <-poll:
			if l.counts.all() >= int64(operations) {
				return false
			}
		}
	}
}

// close closes every client and waits, for a while, for calls that hang.
func (l *load) close() error {
	for _, seat := range l.seats {
		seat.leave()
	}
	home := make(chan struct{})
	go func() { l.hung.Wait(); close(home) }()
	timer := time.NewTimer(stopBudget)
	defer timer.Stop()
	select {
	case <-home:
		return nil
	case <-timer.C:
		return fmt.Errorf("some client calls ignored context cancellation and Close, and are still blocked after %v", stopBudget)
	}
}
