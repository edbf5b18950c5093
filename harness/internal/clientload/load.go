// Package clientload runs the workers of a trial. They issue operations through clients, record them, and
// keep track of what the cluster has served.
package clientload

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/analysis/backoff"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
	"github.com/rashomon-io/rashomon/internal/trial/session"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
)

// stopBudget is how long client calls may take to return after their client is closed.
const stopBudget = 5 * time.Second

// Config is what the workers need.
type Config struct {
	Members     *membership.Cluster
	Roles       map[cluster.Node]string
	Recorder    *recording.Recorder
	Guard       *guard.Guard
	Calibration *pacing.Calibration
	Focus       *pacing.Focus // nil for an even load
	DefaultRate float64       // the rate that Throttle assumes if there is no limit

	// Patience, if not nil, returns the timeout of a request to a node that may be overloaded, given the usual one.
	Patience func(timeout time.Duration) time.Duration

	// Observers is the number of workers, the last ones, that stay at their nodes and take no part in the final rounds.
	Observers int
	// RoutesUpdates lets a worker whose node refuses updates hand them to one at a node that accepts them.
	RoutesUpdates bool

	Workload   string // its name
	Kinds      func() history.Kinds
	KeyPrefix  string
	LeaderOnly bool
	Sparing    bool // whether operations cost so much that repeated rounds are spaced out; see Rest
	TCPBackoff bool // whether connections may stay silent for a while after a fault

	// NodeAt returns the node that has an address, or "".
	NodeAt func(address string) cluster.Node

	// Open opens a client for a node, and Completed receives every completed operation. Both are
	// called concurrently.
	Open      func(context.Context, cluster.Node) (*session.Session, error)
	Completed func(*history.Operation)
}

// A Load is all the workers of a trial.
type Load struct {
	Config
	// Generators has one generator for each worker. The caller sets it before Start. They outlive
	// Stop, so that no value is written twice.
	Generators []Generator
	// Observe, if not nil, receives every completed operation. The caller sets it before Start.
	Observe func(*history.Operation)
	// Beside, if not nil, is closed when another load has ended. Until then, this one is not done unless it is stopped.
	Beside <-chan struct{}
	// Describe, if not nil, replaces the counts of operations in a line of progress.
	Describe  func() string
	Ledger    *service.Ledger
	Situation Situation
	Settling  *settle.Tracker

	seats      []*seat
	guests     guests
	slots      int // the number of nodes that served at the start
	counts     counts
	waiting    waiters
	keys       failingKeys
	slowKinds  sync.Map // of history.Kind; see noteLatency
	routes     routes
	strain     strain
	unrecorded atomic.Bool    // whether operations stay out of the history; it changes only between rounds
	withheld   atomic.Uint64  // the bits of the share of the rate that is not offered for now
	throttled  atomic.Int64   // since when some has been withheld, or 0
	hung       sync.WaitGroup // client calls that have not returned, including Close

	lastRound atomic.Int64 // the number of operations in the last round
	lacked    bool         // whether some final read has lacked an update

	cancel context.CancelFunc // of the last Start
	done   chan struct{}      // closed when all workers of the last Start have stopped
}

// New returns a load with one worker for each of the sessions, which may be nil.
func New(c Config, sessions []*session.Session) *Load {
	l := &Load{Config: c, Ledger: service.NewLedger(c.LeaderOnly), Settling: settle.NewTracker(c.Kinds(), !c.LeaderOnly)}
	l.keys.tracker, l.slots = service.NewKeys(), len(l.Serving())
	if c.TCPBackoff {
		l.Situation.backoff = backoff.NewTracker(c.Members.Cluster.Nodes())
	}
	for i, session := range sessions {
		l.seats = append(l.seats, &seat{
			load: l, lane: c.Recorder.Lane(), index: i, home: c.Members.Home(i), node: c.Members.Home(i),
			process: i, session: session, search: leaderSearch{habit: habitOf(i)},
		})
	}
	return l
}

// ownSeats returns the workers that are no observers.
func (l *Load) ownSeats() []*seat { return l.seats[:len(l.seats)-l.Observers] }

// Node returns the node that a worker uses. The workers must not be running.
func (l *Load) Node(worker int) cluster.Node { return l.seats[worker].node }

// Serving returns the nodes that clients may use.
func (l *Load) Serving() []cluster.Node { return l.Members.Serving() }

// Note records an event and updates the Situation.
func (l *Load) Note(event history.Event) {
	if event.Phase == history.Faults {
		l.Ledger.EndWarmUp(l.Roles)
	}
	if event.Case != "" {
		l.Calibration.Share()
	}
	l.Recorder.Event(event)
	now := l.Recorder.Now()
	l.Situation.Note(event, now)
	l.Focus.Note(now, event)
}

// Start lets the workers issue the operations of their Generators.
func (l *Load) Start(ctx context.Context) {
	ctx, l.cancel = context.WithCancel(ctx)
	done := make(chan struct{})
	l.done = done
	go func() {
		defer close(done)
		l.run(ctx, l.seats, func(worker int) Generator { return l.Generators[worker] }, 1, 0)
		if l.Beside != nil {
			select {
			case <-l.Beside:
			case <-ctx.Done():
			}
		}
	}()
}

// Cancel stops the workers without waiting for their open calls.
func (l *Load) Cancel() { l.cancel() }

// Done returns a channel that is closed when all workers have stopped.
func (l *Load) Done() <-chan struct{} { return l.done }

// Stop returns when every worker has stopped. It may be called again.
func (l *Load) Stop() {
	l.cancel()
	<-l.done
}

// Reconnect closes all clients between two rounds. A client whose reads merely fail is otherwise never replaced.
func (l *Load) Reconnect() {
	for _, seat := range l.seats {
		seat.leave()
	}
}

// FinalRound runs one round of final operations, which stay out of the history unless recorded is set.
// A worker moves to another node if its own answers nothing for as long as patience.
func (l *Load) FinalRound(ctx context.Context, generator func(worker int) Generator, recorded bool, patience time.Duration) settle.Result {
	l.Settling.Begin()
	l.unrecorded.Store(!recorded)
	for _, seat := range l.seats {
		// If only the leader serves, workers stay where they were answered, until that node lacks an update.
		if seat.node != seat.home && (!l.LeaderOnly || l.lacked) {
			seat.sit(seat.home)
		}
	}
	tries := finalTries
	if l.LeaderOnly { // most tries go to other nodes
		tries = max(tries, 4*len(l.Serving()))
	}
	l.run(ctx, l.ownSeats(), generator, tries, patience)
	round := l.Settling.End()
	l.lacked = l.lacked || round.Missing
	return round
}

// run lets the workers issue their generators' operations, and returns when all have stopped.
func (l *Load) run(ctx context.Context, seats []*seat, generator func(worker int) Generator, tries int, patience time.Duration) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	before := l.Counts().All()
	var working sync.WaitGroup
	for _, seat := range seats {
		working.Add(1)
		go seat.run(&Round{ctx: ctx, stop: stop, now: l.Recorder.Now, generator: generator(seat.index), tries: tries, patience: patience, ended: working.Done}, nil)
	}
	working.Wait()
	l.lastRound.Store(l.Counts().All() - before)
}

// Finished reports whether all workers have run out of operations.
func (l *Load) Finished() bool {
	select {
	case <-l.done:
		return true
	default:
		return false
	}
}

// Pending returns the number of operations that are waiting for their answers.
func (l *Load) Pending() (count int64) {
	return int64(xslices.Count(l.seats, func(s *seat) bool { return s.calling.Load() }))
}

// minThrottledRate is the rate below which Throttle does not lower the load.
const minThrottledRate = 20

// nominalRate is the trial's rate, or the default one if that is unlimited.
func (l *Load) nominalRate() float64 {
	if rate := l.Calibration.Rate(); rate > 0 {
		return rate
	}
	return l.DefaultRate
}

// Throttle makes the workers offer only the given share of the rate, unless a Focus already thins the load.
func (l *Load) Throttle(share float64) {
	if l.Focus != nil {
		return
	}
	if share >= 1 {
		l.throttled.Store(0)
	} else {
		l.throttled.CompareAndSwap(0, int64(l.Recorder.Now()))
	}
	l.withheld.Store(math.Float64bits(1 - min(max(share, minThrottledRate/l.nominalRate()), 1)))
}

// Share returns the share of the rate that the workers should offer now.
func (l *Load) Share() float64 { return 1 - math.Float64frombits(l.withheld.Load()) }

// Interval returns the mean time between two operations of one worker at the full rate.
func (l *Load) Interval() time.Duration {
	return time.Duration(float64(len(l.ownSeats())) / l.nominalRate() * float64(time.Second))
}

// Wait returns when the time is up, ctx ends, the workers are done, or, if operations > 0, that many
// are complete. It reports whether the time is up.
func (l *Load) Wait(ctx context.Context, length time.Duration, operations int) bool {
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
			if l.Counts().All() >= int64(operations) {
				return false
			}
		}
	}
}

// Close closes every client, and waits a limited time for calls that hang.
func (l *Load) Close() error {
	for _, seat := range slices.Concat(l.seats, l.guests.idle) {
		seat.leave()
		seat.closeFormer()
	}
	returned := make(chan struct{})
	go func() { l.hung.Wait(); close(returned) }()
	timer := time.NewTimer(stopBudget)
	defer timer.Stop()
	select {
	case <-returned:
		return nil
	case <-timer.C:
		return fmt.Errorf("some client calls ignored context cancellation and Close, and are still blocked after %v", stopBudget)
	}
}
