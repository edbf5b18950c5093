package harness

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/backoff"
	"github.com/rashomon-io/rashomon/harness/internal/settle"
	"github.com/rashomon-io/rashomon/internal/pacing"
)

// A load is all the workers of a trial.
type load struct {
	seats       []*seat
	generators  []Generator // of the seats; they outlive a stop, so that no value is written twice
	counts      counts
	situation   situation
	calibration *pacing.Calibration
	settling    *settle.Tracker
	unrecorded  atomic.Bool   // whether operations stay out of the history; it changes only between rounds
	withheld    atomic.Uint64 // the bits of the share of the rate that is not offered for now
	hung        sync.WaitGroup
	phased      [][]*barrier // behind each of the phases of the plans that have some

	cancel context.CancelFunc // of what was started last
	done   chan struct{}      // closed when every call of that has come home
}

func newLoad(r *run, sessions []*session) *load {
	load := &load{
		calibration: pacing.NewCalibration(r.Timeout, r.Rate, history.Derived{Timeout: r.automatic.timeout, Rate: r.automatic.rate}),
		settling:    settle.NewTracker(r.kinds(), !r.Target.LeaderOnly),
	}
	if r.World.Name() != "process" { // whose proxies resume at once
		load.situation.backoff = backoff.NewTracker(r.members.Cluster.Nodes())
	}
	for i := range r.Concurrency {
		load.seats = append(load.seats, &seat{
			trial: r, lane: r.recorder.Lane(), home: r.members.Home(i), process: i, session: sessions[i],
			worker: Worker{Index: i, Of: r.Concurrency, Node: r.members.Home(i), Rand: random(r.Seed, uint64(i)+1), load: load},
			counts: &load.counts, hung: &load.hung, search: leaderSearch{habit: habitOf(i)},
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

// minThrottledRate is the rate below which throttle does not lower the load.
const minThrottledRate = 20

// nominalRate is the trial's rate, or the default one if that is unlimited.
func (l *load) nominalRate() float64 {
	if rate := l.calibration.Rate(); rate > 0 {
		return rate
	}
	return defaultRate
}

// throttle makes the workers offer only the given share of the rate.
func (l *load) throttle(share float64) {
	l.withheld.Store(math.Float64bits(1 - min(max(share, minThrottledRate/l.nominalRate()), 1)))
}

// throttled makes a worker sit out some of its turns while the load is throttled. It does not draw
// longer pauses instead, because the worker must resume at once when the throttle is lifted.
func (l *load) throttled(generator Generator) Generator {
	credit := 0.0
	return GeneratorFunc(func(turn *Turn) (history.Operation, bool) {
		for {
			if credit += 1 - math.Float64frombits(l.withheld.Load()); credit >= 1 {
				credit--
				return generator.Next(turn)
			}
			if !turn.reach(turn.Now + time.Duration(float64(len(l.seats))/l.nominalRate()*float64(time.Second))) {
				return history.Operation{}, false
			}
		}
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
		seat.closeFormer()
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
