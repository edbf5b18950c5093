package pacing

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
)

// The bounds of a derived client timeout, and of the time by which the warm-up is extended.
const (
	MinTimeout = 250 * time.Millisecond
	MaxTimeout = 16 * time.Second
	MaxWarmUp  = 2 * time.Minute
)

const (
	// timeoutFactor is the ratio of the derived timeout to the 90th percentile of latency. It is
	// also the step by which the warm-up raises the timeout.
	timeoutFactor = 4
	// While the harness waits for service, a derived timeout doubles every relaxEvery, at most maxRelax times.
	relaxEvery = 5 * time.Second
	maxRelax   = 4
	// maxDoublings takes MinTimeout to MaxTimeout.
	maxDoublings = 6
	// backOffRate is the highest rate while the harness waits for service after the last fault. Once the
	// timeout has stopped growing, it is lastRate.
	backOffRate, lastRate = 10, 2
	// enoughAnswers is the number of answers that show that the timeout suits a kind of operation.
	enoughAnswers = 3
	// enoughFailures is the number of unanswered operations that show that a client does not work.
	enoughFailures = 10
	// maxSamples limits the latencies that are kept per kind of operation.
	maxSamples = 10_000

	// answerTimeout is how long the warm-up continues, after Quiet and after the last change of the
	// timeout, for answers to arrive.
	answerTimeout = 10 * time.Second
)

// A Calibration holds the current timeout and rate, and derives them from the operations of the
// warm-up. Its methods may be called concurrently.
type Calibration struct {
	timeout   atomic.Int64  // a time.Duration
	rate      atomic.Uint64 // the bits of a float64
	relaxed   atomic.Int64  // how often the timeout is doubled for now
	active    atomic.Bool
	shared    atomic.Bool // see Share
	backedOff atomic.Bool // whether the rate is limited to backOffRate for now
	eased     atomic.Bool // likewise; see Ease

	derived history.Derived
	mu      sync.Mutex
	raised  time.Duration // when the timeout was last raised
	kinds   map[history.Kind]*samples
	spent   spending // when the nodes were last within maxExpense, or the rate was lowered
}

// samples describe the operations of one kind.
type samples struct {
	latencies          []time.Duration // of answered operations
	suspect            bool            // whether one has ever timed out
	answered, timedOut int             // under the current timeout
}

// NewCalibration starts from the given timeout and rate, and changes those that are derived.
func NewCalibration(timeout time.Duration, rate float64, derived history.Derived) *Calibration {
	c := &Calibration{derived: derived, kinds: map[history.Kind]*samples{}}
	c.timeout.Store(int64(timeout))
	c.rate.Store(math.Float64bits(rate))
	c.active.Store(derived.Timeout || derived.Rate)
	return c
}

// Timeout returns the current timeout of a client call.
func (c *Calibration) Timeout() time.Duration { return time.Duration(c.timeout.Load()) }

// Rate returns the current number of operations per second.
func (c *Calibration) Rate() float64 { return math.Float64frombits(c.rate.Load()) }

// CallTimeout returns the timeout of an operation's try-th attempt, from 1. A derived timeout doubles
// with each retry of a final operation, which may read far more than any operation of the warm-up did.
func (c *Calibration) CallTimeout(try int) time.Duration {
	if c.derived.Timeout || c.shared.Load() && c.Timeout() < MaxTimeout {
		return min(c.Timeout()<<min(try-1, maxDoublings)<<c.relaxed.Load(), MaxTimeout)
	}
	return c.Timeout()
}

// Share declares that a comparison has fixed the timeout for the sake of its figures. After the faults it then grows
// as a derived one does, so that the verdict is that of a single run.
func (c *Calibration) Share() { c.shared.Store(true) }

// Relax raises a derived timeout for a system that has not served for the given time, or restores it
// if that is zero. A timeout that suited the warm-up may be too short for reconnecting, or for a
// machine that has become busy, and the system would seem never to recover.
func (c *Calibration) Relax(unserved time.Duration) {
	c.relaxed.Store(min(int64(unserved/relaxEvery), maxRelax))
}

// BackOff is like Relax, but also lowers the rate. Clients that time out and send again can keep a
// correct but saturated system from working off the backlog of an outage.
func (c *Calibration) BackOff(unserved time.Duration) {
	c.Relax(unserved)
	c.backedOff.Store(unserved >= relaxEvery)
}

// Ease lowers the rate, or restores it, and leaves the timeout as it is.
func (c *Calibration) Ease(lower bool) { c.eased.Store(lower) }

// OfferedRate is the rate at which clients send now.
func (c *Calibration) OfferedRate() float64 {
	if c.backedOff.Load() && c.relaxed.Load() == maxRelax {
		return min(c.Rate(), lastRate)
	} else if c.backedOff.Load() || c.eased.Load() {
		return min(c.Rate(), backOffRate)
	}
	return c.Rate()
}

// Observe takes a completed operation into account. It raises the timeout when more than a tenth of
// the operations of one kind reach it.
func (c *Calibration) Observe(o *history.Operation) {
	if !c.active.Load() || kvop.IsLocal(o.Kind) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.active.Load() || o.Invoke < c.raised {
		return
	}
	s := c.kinds[o.Kind]
	if s == nil {
		s = &samples{}
		c.kinds[o.Kind] = s
	}
	latency, timeout := o.Complete-o.Invoke, c.Timeout()
	switch {
	case o.Answered():
		s.answered++
		if len(s.latencies) < maxSamples {
			s.latencies = append(s.latencies, latency)
		}
	case c.derived.Timeout && latency >= timeout*4/5: // some clients give up shortly before the deadline
		s.suspect = true
		s.timedOut++
		if s.timedOut < 2 || 10*s.timedOut <= s.answered+s.timedOut || timeout >= MaxTimeout {
			return
		}
		c.timeout.Store(int64(timeout * timeoutFactor))
		c.raised = o.Complete
		for _, s := range c.kinds {
			s.answered, s.timedOut = 0, 0
		}
	}
}

// state reports whether every kind of operation that timed out has been answered under the current
// timeout, and when that timeout was set.
func (c *Calibration) state() (settled bool, raised time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.kinds {
		if s.suspect && s.answered < enoughAnswers {
			return false, c.raised
		}
	}
	return true, c.raised
}

// Finish ends the calibration. The timeout becomes a multiple of the latency of the slowest kind of
// operation. The rate is lowered until clients are idle at least half of the time, so that they do
// not saturate the system.
func (c *Calibration) Finish(clients int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.active.Swap(false) {
		return
	}
	var all []time.Duration
	var slowest time.Duration
	for _, s := range c.kinds {
		warm := slices.Sorted(slices.Values(s.latencies[len(s.latencies)/2:])) // the first ones include connecting and cold caches
		slowest = max(slowest, statistics.Percentile(warm, 90))
		all = append(all, warm...)
	}
	if c.derived.Timeout {
		timeout := time.Duration(twoDigits(float64(timeoutFactor * slowest)))
		c.timeout.Store(int64(min(max(timeout, MinTimeout), MaxTimeout)))
	}
	slices.Sort(all)
	if median := statistics.Percentile(all, 50); c.derived.Rate && median > 0 {
		c.rate.Store(math.Float64bits(min(twoDigits(float64(clients)/median.Seconds()), c.Rate())))
	}
}

// twoDigits rounds to two significant digits.
func twoDigits(x float64) float64 {
	if x <= 0 {
		return 0
	}
	exponent := int(math.Floor(math.Log10(x))) - 1
	if exponent < 0 { // dividing by a power of ten is exact where multiplying by its inverse is not
		return math.Round(x*math.Pow10(-exponent)) / math.Pow10(-exponent)
	}
	return math.Round(x/math.Pow10(exponent)) * math.Pow10(exponent)
}

// WarmUp is the state of the load at one moment of the warm-up.
type WarmUp struct {
	// Planned is when the warm-up would have ended without an extension.
	Now, Planned time.Duration
	// Completed counts the operations so far, and Answered those among them that got an answer.
	Completed, Answered int64
	// Pending counts the operations that are waiting for their answers.
	Pending int64
}

// Silent reports whether so many operations went unanswered that the client seems not to work.
func (w WarmUp) Silent() bool { return w.Answered == 0 && w.Completed >= enoughFailures }

// Extends reports whether the warm-up should go on, because hardly any operations have been answered
// or the timeout is still being raised.
func (c *Calibration) Extends(w WarmUp) bool {
	settled, raised := c.state()
	awaited := w.Answered == 0 && c.derived.Timeout && (w.Now > w.Planned || w.Pending > 0)
	invoked := w.Completed + w.Pending // the pending ones may still time out
	scarce := invoked >= enoughFailures && 10*w.Answered < invoked
	// One or two answers among failures may be the last before an election. More failures would follow before the first fault.
	doubtful := w.Answered > 0 && w.Answered < enoughAnswers && w.Completed > w.Answered
	deadline := max(w.Planned, raised) + max(answerTimeout, enoughAnswers*c.Timeout())
	return (!settled || awaited || scarce || doubtful) && w.Now < min(deadline, w.Planned+MaxWarmUp)
}
