package harness

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/checker/statistics"
	"github.com/rashomon-io/rashomon/harness/history"
)

const (
	defaultTimeout = 250 * time.Millisecond // also the lowest derived timeout
	maxTimeout     = 16 * time.Second       // the highest derived timeout
	defaultRate    = 600                    // also the highest derived rate

	// timeoutFactor is the ratio of the derived timeout to the 90th percentile of latency. It is
	// also the step by which the warm-up raises the timeout.
	timeoutFactor = 4
	// While the harness waits for service, a derived timeout doubles every relaxEvery, at most maxRelax times.
	relaxEvery = 5 * time.Second
	maxRelax   = 4
	// backOffRate is the highest rate while the harness waits for service after the last fault.
	backOffRate = 10
	// enoughAnswers is the number of answers that show that the timeout suits a kind of operation.
	enoughAnswers = 3
	// enoughFailures is the number of unanswered operations that show that a client does not work.
	enoughFailures = 10
	// maxSamples limits the latencies that are kept per kind of operation.
	maxSamples = 10_000

	// answerTimeout is how long the warm-up continues, after Quiet and after the last change of the
	// timeout, for answers to arrive. maxWarmUp limits the whole extension.
	answerTimeout = 10 * time.Second
	maxWarmUp     = 2 * time.Minute
)

// A calibration holds the current timeout and rate, and derives them from the operations of the
// warm-up. Its methods may be called concurrently.
type calibration struct {
	timeout   atomic.Int64  // a time.Duration
	rate      atomic.Uint64 // the bits of a float64
	relaxed   atomic.Int64  // how often the timeout is doubled for now
	active    atomic.Bool
	backedOff atomic.Bool // whether the rate is limited to backOffRate for now

	automatic automatic
	mu        sync.Mutex
	raised    time.Duration // when the timeout was last raised
	kinds     map[history.Kind]*samples
}

// samples describe the operations of one kind.
type samples struct {
	latencies          []time.Duration // of answered operations
	suspect            bool            // whether one has ever timed out
	answered, timedOut int             // under the current timeout
}

func newCalibration(t *Trial) *calibration {
	c := &calibration{automatic: t.automatic, kinds: map[history.Kind]*samples{}}
	c.timeout.Store(int64(t.Timeout))
	c.rate.Store(math.Float64bits(t.Rate))
	c.active.Store(t.automatic.timeout || t.automatic.rate)
	return c
}

func (c *calibration) currentTimeout() time.Duration { return time.Duration(c.timeout.Load()) }

func (c *calibration) currentRate() float64 { return math.Float64frombits(c.rate.Load()) }

// relax raises a derived timeout for a system that has not served for the given time, or restores it
// if that is zero. A timeout that suited the warm-up may be too short for reconnecting, or for a
// machine that has become busy, and the system would seem never to recover.
func (c *calibration) relax(unserved time.Duration) {
	c.relaxed.Store(min(int64(unserved/relaxEvery), maxRelax))
}

// backOff is like relax, but also lowers the rate. Clients that time out and send again can keep a
// correct but saturated system from working off the backlog of an outage.
func (c *calibration) backOff(unserved time.Duration) {
	c.relax(unserved)
	c.backedOff.Store(unserved >= relaxEvery)
}

// offeredRate is the rate at which clients send now.
func (c *calibration) offeredRate() float64 {
	if c.backedOff.Load() {
		return min(c.currentRate(), backOffRate)
	}
	return c.currentRate()
}

// observe takes a completed operation into account. It raises the timeout when more than a tenth of
// the operations of one kind reach it.
func (c *calibration) observe(o *history.Operation) {
	if !c.active.Load() || o.Kind == history.Use { // a use of a lock does not go to a node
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
	latency, timeout := o.Complete-o.Invoke, c.currentTimeout()
	switch {
	case o.Answered():
		s.answered++
		if len(s.latencies) < maxSamples {
			s.latencies = append(s.latencies, latency)
		}
	case c.automatic.timeout && latency >= timeout*4/5: // some clients give up shortly before the deadline
		s.suspect = true
		s.timedOut++
		if s.timedOut < 2 || 10*s.timedOut <= s.answered+s.timedOut || timeout >= maxTimeout {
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
func (c *calibration) state() (settled bool, raised time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.kinds {
		if s.suspect && s.answered < enoughAnswers {
			return false, c.raised
		}
	}
	return true, c.raised
}

// finish ends the calibration. The timeout becomes a multiple of the latency of the slowest kind of
// operation. The rate is lowered until clients are idle at least half of the time, so that they do
// not saturate the system.
func (c *calibration) finish(clients int) {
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
	if c.automatic.timeout {
		timeout := time.Duration(twoDigits(float64(timeoutFactor * slowest)))
		c.timeout.Store(int64(min(max(timeout, defaultTimeout), maxTimeout)))
	}
	slices.Sort(all)
	if median := statistics.Percentile(all, 50); c.automatic.rate && median > 0 {
		c.rate.Store(math.Float64bits(min(twoDigits(float64(clients)/median.Seconds()), c.currentRate())))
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

// warmUp runs the quiet phase and then fixes the timeout and the rate. The phase lasts longer than
// Quiet while hardly any operations have been answered or the timeout is still being raised. It returns an
// error if no answer arrives, because faults would then show nothing.
func (r *run) warmUp(ctx context.Context) error {
	r.load.wait(ctx, r.Quiet, r.Operations)
	counts, calibration := &r.load.counts, r.load.calibration
	planned := r.recorder.Now()
	for first := true; ctx.Err() == nil; first = false {
		settled, raised := calibration.state()
		unanswered := counts.answered.Load() == 0 && (counts.all() >= enoughFailures || r.automatic.timeout && (!first || r.load.busy()))
		scarce := counts.all() >= enoughFailures && 10*counts.answered.Load() < counts.all()
		if settled && !unanswered && !scarce {
			break
		}
		if first && counts.answered.Load() == 0 && counts.all() >= enoughFailures {
			r.tell("none of the first %d operations got an answer, for example %s; extending the warm-up …", counts.all(), counts.example.Load())
		}
		deadline := max(planned, raised) + max(answerTimeout, enoughAnswers*calibration.currentTimeout())
		if r.recorder.Now() >= min(deadline, planned+maxWarmUp) || !r.load.wait(ctx, 10*time.Millisecond, r.Operations) && counts.answered.Load() > 0 || r.load.finished() {
			break
		}
		r.Quiet = max(r.Quiet, r.recorder.Now().Round(time.Millisecond))
	}
	if counts.answered.Load() == 0 && counts.all() >= enoughFailures && ctx.Err() == nil {
		return fmt.Errorf("none of the %d operations in the warm-up got an answer: %d failed and %d have an unknown outcome, for example %s; check the client, the target's Ready and Prepare, and the timeout of %v",
			counts.all(), counts.failed.Load(), counts.unknown.Load(), counts.example.Load(), calibration.currentTimeout())
	}
	calibration.finish(r.Concurrency)
	timeout, rate := calibration.currentTimeout(), calibration.currentRate()
	if timeout != r.Timeout || rate != r.Rate {
		r.tell("the system responds slowly; using a timeout of %v and a rate of %g operations/s", timeout, rate)
	}
	r.Timeout, r.Rate = timeout, rate
	return nil
}
