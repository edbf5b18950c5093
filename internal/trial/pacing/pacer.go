package pacing

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
)

const (
	// Poll is the longest time between two decisions of a wait.
	Poll = 20 * time.Millisecond
	// minDelay is the least delay of a step that postpones the later ones.
	minDelay = 250 * time.Millisecond
	// waitsPerCause limits the waits for failovers, and likewise those for service, in failover timeouts.
	waitsPerCause = 3
	// MaxWaits limits all waits of a run together, in failover timeouts.
	MaxWaits = 2*waitsPerCause + maxEssential
	// patientAfter is how long a failover may take before the clients wait longer for answers, in case those are only slow.
	patientAfter = 15 * time.Second
	// announceAfter is how long a wait takes before it is announced.
	announceAfter = 2 * time.Second
	// fullLoad is for how long the waits of a run keep the full load. After n times as long, they
	// have 1/n of it, so the data that they add grows only with the logarithm of their length.
	fullLoad = 3 * time.Second
)

// The causes of a wait.
const (
	forFailover = history.ForFailover
	forService  = history.ForService
	prescribed  = ""
)

// Config describes a trial to a [Pacer].
type Config struct {
	// Began is when the faults phase began.
	Began time.Duration
	// Ledger says what the system has served.
	Ledger *service.Ledger
	// Extends means that waits lengthen the faults phase. Otherwise they take at most Allowance of
	// it, and the schedule is not paced if that is not positive.
	Extends   bool
	Allowance time.Duration
	// Limit is the failover timeout, which limits each wait, and LimitText names it in messages.
	Limit     time.Duration
	LimitText string
	// Recovery, if not nil, returns the recovery timeout. One wait for a system that serves nothing then outlasts that,
	// so that the next fault cannot hide the outage.
	Recovery func() time.Duration
	// Undecided, if not nil, reports whether the next fault could hide a violation. It then waits as for service.
	Undecided func(next history.Event) bool
	// Bound, if positive, is a claimed limit on outages.
	Bound time.Duration
	// Outlast, if positive, is how long one absence lasts that the other nodes must survive, so that it tests a claimed bound.
	Outlast time.Duration
	// MustSurvive reports whether the other nodes have to serve under a fault. If it is nil, they never do.
	MustSurvive func(fault history.Event) bool
	// Aftereffects, if not nil, reports whether a fault that was healed may still explain an outage.
	Aftereffects func() bool
	// Overlap is how long a partition that is held lasts after the election, so that the old leader can outlast a claimed bound.
	Overlap time.Duration
	// Led, if not nil, returns when a node last led. That stands for service in a trial without requests.
	Led func() time.Duration
	// Timeout is that of a client call.
	Timeout time.Duration
	// Waits, if not nil, are the only waits, whatever the system does.
	Waits []history.Wait
	Kinds history.Kinds
	// HasLeader means that the system names its leaders, and NoFailover that it never replaces one.
	HasLeader, NoFailover bool
	// Stateless are the nodes among which no leader is suspected, unless the system names one or an outage shows it.
	Stateless []cluster.Node
	// Cuts means that the schedule has partitions.
	Cuts bool
	// Observe means that failovers are recorded even if the schedule is not paced.
	Observe bool
	// RealTime means that the user waits as long as the schedule does.
	RealTime bool
}

// A Pacer decides when a fault schedule waits. Its methods may be called concurrently, but
// [Pacer.Decide] only for one step at a time.
type Pacer struct {
	config Config

	mu      sync.Mutex
	leaders leaders
	active  []*disruption
	beside  []history.Event // the other active faults, with the times of their injections
	healed  time.Duration   // when the last fault was
	stalled time.Duration   // when the harness last stood still

	experience
	degraded       bool          // a wait for all nodes to serve has reached its limit
	unserved       time.Duration // the heal after which a wait for service last reached its limit
	unservedReason string
	outlasted      bool // a wait for service has outlasted the recovery timeout

	adapting bool
	load     float64 // of the last decision
	stage    stage
	current  *wait // nil if the schedule is not waiting
	waits    []history.Wait
	waited   map[string]time.Duration // in finished waits, by cause
}

// A stage is what a step considers next.
type stage int

const (
	arriving stage = iota
	holding
	outlastingBound
	awaitingService
	proceeding
)

// A wait postpones one step.
type wait struct {
	cause        string
	began, limit time.Duration
	reason       string // to report if it reaches the limit
	announced    bool

	done    func(now time.Duration, recovered bool) bool
	end     func() time.Duration // when it will be done, or history.Never if that is unknown; may be nil
	quiet   func() bool          // whether the awaited change has not begun; nil for a prescribed wait
	met     func() bool          // whether reaching the limit only cuts the wait's last part short; may be nil
	expired func()               // called if it reaches the limit otherwise; may be nil
}

// New returns a pacer for one faults phase.
func New(config Config) *Pacer {
	return &Pacer{
		config: config, load: 1, waited: map[string]time.Duration{},
		experience: experience{
			injected: map[string]int{}, rests: map[string]int{}, tested: map[string]bool{},
			slowest: map[faultClass]time.Duration{}, fruitless: map[holdClass]bool{},
		},
	}
}

// A Decision says what the harness does next about a step.
type Decision struct {
	// Sleep is how long to wait before calling Decide again. If it is zero, the step goes ahead.
	Sleep time.Duration
	// Step is when the step will go ahead, as far as that is known.
	Step time.Duration
	// Load is the share of the request rate that clients offer meanwhile, up to 1.
	Load float64
	// Unserved is for how long the system has not served. In a wait for a failover, the first patientAfter does not count.
	Unserved time.Duration
	// Stalled is the part of Unserved in which no fault was active and no node served anything.
	Stalled time.Duration
	// Events are to be recorded, and Notice is to be shown if it is not empty.
	Events []history.Event
	Notice string
}

// Decide is called before the schedule injects or heals a fault, and again with the same step until
// the step goes ahead. The argument recovered says whether every node has served since the last heal.
func (p *Pacer) Decide(now time.Duration, next history.Event, recovered bool) Decision {
	p.mu.Lock()
	defer p.mu.Unlock()
	decision := Decision{Load: 1, Step: now}
	for {
		if w := p.current; w != nil {
			done := w.done(now, recovered)
			if left := w.began + w.limit - now; !done && left > 0 {
				p.keepWaiting(now, w, left, &decision)
				p.load = decision.Load
				return decision
			}
			decision.Events = append(decision.Events, p.finish(now, next, done)...)
		}
		switch {
		case p.stage == arriving:
			p.current = p.arrive(now, next)
		case p.stage == holding && p.adapting:
			p.current = p.hold(now, next.Detail != AnotherCutFollows)
		case p.stage == outlastingBound && p.adapting && next.Type == history.Heal:
			p.current = p.outlastBound(now, next)
		case p.stage == awaitingService && p.adapting && next.Type == history.Inject:
			p.current = p.awaitService(now, next, recovered)
		case p.stage == proceeding:
			p.stage, p.load = arriving, 1
			return decision
		}
		p.stage++
	}
}

// Abandon ends the current wait because the faults phase is over, and returns the events to record.
func (p *Pacer) Abandon(now time.Duration, next history.Event) []history.Event {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stage = arriving
	if p.current == nil {
		return nil
	}
	return p.finish(now, next, true)
}

// arrive postpones the schedule if the previous step was slow, as a restart of containers can be.
// Otherwise the following faults would be too short, or would not take place. It returns the step's
// prescribed wait, if it has one.
func (p *Pacer) arrive(now time.Duration, next history.Event) *wait {
	delay := max(0, now-p.config.Began-next.Planned).Round(time.Millisecond)
	if p.config.Waits == nil {
		p.adapting = p.config.Extends || p.config.Allowance > 0
		delay = min(delay, p.left(now, forService, false))
		if p.adapting && delay >= minDelay {
			p.add(next, forService, delay)
		}
		return nil
	}
	i := slices.IndexFunc(p.config.Waits, func(w history.Wait) bool { return w == waitBefore(next, w.Length) })
	if i < 0 {
		return nil
	}
	length := p.config.Waits[i].Length
	p.add(next, prescribed, min(delay, length))
	return &wait{began: now, limit: length - min(delay, length), done: func(time.Duration, bool) bool { return false }}
}

func waitBefore(step history.Event, length time.Duration) history.Wait {
	return history.Wait{Fault: step.Fault, Heal: step.Type == history.Heal, Length: length}
}

// newWait returns a wait that lasts at most the failover timeout, or what is left of the allowance if
// that is less. An essential wait that extends the phase always has the whole timeout.
func (p *Pacer) newWait(now time.Duration, cause string, essential, fullCut bool) *wait {
	w := &wait{cause: cause, began: now, limit: p.config.Limit, reason: p.timedOut(cause)}
	switch left := p.left(now, cause, fullCut); {
	case left >= w.limit || essential && p.config.Extends:
	case p.config.Extends:
		w.limit, w.reason = left, fmt.Sprintf("the waits for %s had used up %d times %s", cause, waitsPerCause, p.config.LimitText)
	default:
		w.limit, w.reason = left, fmt.Sprintf("no %s in the remaining wait time; use a longer --duration", cause)
	}
	return w
}

func (p *Pacer) timedOut(cause string) string {
	return fmt.Sprintf("no %s within %s", cause, p.config.LimitText)
}

// left returns how long waits for the cause may still take. In a phase of fixed length, part of the
// allowance is reserved for a full partition until one has caused a failover: a leader that is cut
// off but keeps running is the most likely to do harm.
func (p *Pacer) left(now time.Duration, cause string, fullCut bool) time.Duration {
	if p.config.Extends {
		return max(0, waitsPerCause*p.config.Limit-p.waited[cause])
	}
	left := p.config.Allowance - p.total(now)
	if !fullCut && !p.cutFailedOver && p.config.Cuts && !p.config.NoFailover {
		left -= min(p.config.Limit, p.config.Allowance/2)
	}
	return max(0, left)
}

// keepWaiting fills in the decision for a wait that goes on.
func (p *Pacer) keepWaiting(now time.Duration, w *wait, left time.Duration, decision *Decision) {
	decision.Sleep = min(Poll, left)
	decision.Step = now + left
	if w.end != nil {
		decision.Step = min(decision.Step, w.end())
	}
	quiet := left > maxLinger // the end of a wait has the full load, whatever ends it
	if w.quiet != nil {
		quiet = quiet && w.quiet()
	}
	if total := p.total(now); quiet && p.config.Extends && total > fullLoad {
		decision.Load = float64(fullLoad) / float64(total)
	}
	if w.cause == forService {
		decision.Unserved = now - p.healed
		decision.Stalled = now - max(w.began, p.served())
	} else {
		decision.Unserved = max(now-max(w.began, p.served())-patientAfter, 0)
	}
	if w.cause != prescribed && !w.announced && now-w.began > announceAfter {
		w.announced = true
		decision.Notice = fmt.Sprintf("waiting up to %v for %s …", w.limit.Round(time.Second), w.cause)
	}
}

// finish ends the current wait. It returns an event if the wait took time, or if a fault goes ahead
// without the service that it should have waited for.
func (p *Pacer) finish(now time.Duration, next history.Event, done bool) []history.Event {
	w := p.current
	p.current = nil
	took := min(now-w.began, w.limit).Round(time.Millisecond)
	p.add(next, w.cause, took)
	event := history.Event{Type: history.Waited, Fault: next.Fault, Mode: string(next.Type), Detail: w.cause, Took: took}
	if !done && (w.met == nil || !w.met()) {
		event.Reason = w.reason
		if w.expired != nil {
			w.expired()
		}
	}
	if took == 0 && (event.Reason == "" || w.cause != forService) {
		return nil
	}
	return []history.Event{event}
}

func (p *Pacer) add(next history.Event, cause string, length time.Duration) {
	wait := waitBefore(next, length)
	p.waited[cause] += length
	if last := len(p.waits) - 1; last >= 0 && p.waits[last].Fault == wait.Fault && p.waits[last].Heal == wait.Heal {
		p.waits[last].Length += length
	} else if length > 0 {
		p.waits = append(p.waits, wait)
	}
}

// Unfinished reports whether an active fault has removed a leader and its family has yet to be held.
// The faults phase should then leave the schedule a moment to ask for that.
func (p *Pacer) Unfinished() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.adapting && p.config.Extends && !p.config.NoFailover && slices.ContainsFunc(p.active, p.untested)
}

// Postponed returns by how much the schedule has been postponed so far.
func (p *Pacer) Postponed(now time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.total(now)
}

func (p *Pacer) total(now time.Duration) time.Duration {
	total := p.waited[forFailover] + p.waited[forService] + p.waited[prescribed]
	if p.current != nil {
		total += now - p.current.began
	}
	return total
}

// Waits returns the finished waits, and whether the system's behavior decided them.
func (p *Pacer) Waits() (waits []history.Wait, adapted bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.waits), p.adapting
}
