package clientload

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

const (
	// finalTries limits how often a final operation is tried.
	finalTries = 20
)

// A seat is one worker. It runs one process after another, each with its own client.
type seat struct {
	load  *Load
	lane  *recording.Lane
	index int
	host  *seat // the worker that has the index, if this seat is only a guest; see Load.Do

	home       cluster.Node // where the worker was pinned when it last looked
	node       cluster.Node // where its client is now
	process    int
	processes  atomic.Int64     // how many it has had after its first
	session    *session.Session // nil if no client is open
	previous   *history.Operation
	search     leaderSearch     // used if only the leader serves
	former     *session.Session // at the node that the search has just left
	calling    atomic.Bool      // whether an operation waits for its answer
	answered   time.Duration    // when the last one that got an answer was invoked
	unanswered int              // how many operations in a row got no answer
}

func (s *seat) observes() bool { return s.index >= len(s.load.ownSeats()) }

// callTimeout returns the timeout of a round's next attempt. An observer keeps its pace while the others wait longer, unless
// only those get answers. Its failures would then make a slow system look like one that fails most requests.
func (s *seat) callTimeout(r *Round) time.Duration {
	timeout := s.load.Calibration.CallTimeout(r.try)
	if s.load.isSlow(r.operation.Kind) { // The usual timeout would only fail again.
		timeout = s.load.Calibration.CallTimeout(r.try + 1)
	} else if s.observes() {
		timeout = s.load.Calibration.Timeout()
	}
	if s.load.isStrained(s.node) {
		return max(timeout, s.load.patience())
	}
	return timeout
}

func (l *Load) isSlow(kind history.Kind) bool {
	_, slow := l.slowKinds.Load(kind)
	return slow
}

// noteLatency remembers whether the last answer to a kind of operation came only after the ordinary timeout.
func (l *Load) noteLatency(answered *history.Operation) {
	if answered.Complete-answered.Invoke > l.Calibration.Timeout() {
		l.slowKinds.Store(answered.Kind, true)
	} else if l.isSlow(answered.Kind) {
		l.slowKinds.Delete(answered.Kind)
	}
}

// run continues the round until its generator or context ends, or nothing more can be recorded. It calls
// the client on its own goroutine, because a handoff would cost as much as a fast call. If a call hangs,
// that goroutine is abandoned and another calls run, with the abandoned operation as last.
func (s *seat) run(r *Round, last *history.Operation) {
	var err error
	calling := false
	defer func() {
		abandoned := calling && errors.Is(err, guard.ErrGoexit) // like any call that does not return
		if err != nil && !abandoned {
			r.ended()
		}
	}()
	defer s.load.Guard.Recover("the workload's generator", &err)
	r.timer = time.NewTimer(0)
	defer r.timer.Stop()
	for s.next(r, last) {
		c := &call{seat: s, round: r, timeout: s.callTimeout(r)}
		calling = true
		if !c.run() {
			return // another goroutine has taken over
		}
		calling = false
		last = &c.operation
	}
	r.ended()
}

// next sets the round's operation to a retry of last or to a new one. It returns false if there is none.
func (s *seat) next(r *Round, last *history.Operation) bool {
	if r.delegate != nil {
		r.delegate.done <- last
		r.delegate = nil
		return s.await(r, r.planned) && (!s.route(r) || s.generate(r))
	}
	if last != nil {
		s.previous = last
		r.End(last)
		s.seekLeader(last)
		failed := !last.Answered() && (last.Outcome == history.Fail || r.tries > 1)
		if failed && !s.observes() && !r.sleep(s.retryPause(r)) {
			return false
		}
		switch {
		case r.stranded:
			if !last.Answered() {
				r.wasted += s.load.Recorder.Now() - last.Invoke
			}
			if r.wasted > r.patience {
				return false
			}
		case !last.Answered() && s.outOfPatience(r):
			r.try = 1
			if s.move(r) {
				return true
			}
			r.stranded = true
		case last.Outcome != history.OK && r.try < r.tries && r.ctx.Err() == nil:
			r.try++
			return true
		}
	}
	return s.generate(r)
}

// generate sets the round's operation to the next one that the seat must invoke, and waits until that is due.
// It returns false if there is none.
func (s *seat) generate(r *Round) bool {
	for {
		if s.load.Recorder.Err() != nil {
			r.stop() // others may wait for this seat
		}
		if r.ctx.Err() != nil {
			return false
		}
		now := r.now()
		r.arrived = cmp.Or(r.arrived, now)
		step, ok := r.generator(r, now, s.previous)
		if r.retires {
			r.retires = false
			s.sit(s.node)
		}
		if err := step.Operation.Input.Recordable(); err != nil {
			panic(err) // of the generator
		}
		if !ok {
			r.End(nil)
			return false
		}
		if !step.Elsewhere || !s.delegate(r, step.Operation, func(node cluster.Node) bool { return node != s.node }) {
			if !s.await(r, plannedStep{step.Operation, r.now() + step.Wait, step.Deferrable}) {
				return false
			}
			if !s.route(r) {
				return true
			}
		}
	}
}

// outOfPatience reports whether the seat's node is down or has been silent for too long.
func (s *seat) outOfPatience(r *Round) bool {
	if r.patience <= 0 || s.load.LeaderOnly {
		return false
	}
	since := max(r.arrived, s.answered)
	return s.load.Recorder.Now()-since > r.patience || s.load.Members.State(s.node) != cluster.Running
}

// move goes to the next running node that serves. It returns false if the round has tried them all, or is over.
func (s *seat) move(r *Round) bool {
	nodes := s.load.Serving()
	at := slices.Index(nodes, s.node)
	for r.moves < len(nodes)-1 && r.ctx.Err() == nil {
		r.moves++
		at = (at + 1) % len(nodes)
		if s.load.Members.State(nodes[at]) != cluster.Running {
			continue
		}
		s.sit(nodes[at])
		r.arrived = s.load.Recorder.Now()
		return true
	}
	return false
}

func (s *seat) newProcess() int {
	return s.index + len(s.load.seats)*int(cmp.Or(s.host, s).processes.Add(1))
}

// NewProcess returns the number of a process that no worker will have. It may be called concurrently.
func (l *Load) NewProcess() int { return l.seats[0].newProcess() }

// sit starts a new process at a node.
func (s *seat) sit(node cluster.Node) {
	s.leave()
	s.process = s.newProcess()
	s.node = node
}

// follow moves the seat if a membership change has pinned its worker to another node.
func (s *seat) follow() {
	home := s.load.Members.Home(s.index)
	if moved := home != s.home; moved {
		s.home = home
		s.sit(home)
	}
}

// complete records the end of an operation. An unknown outcome retires the process, because its
// operation stays open forever.
func (s *seat) complete(operation *history.Operation) {
	if s.load.unrecorded.Load() {
		operation.Complete = s.load.Recorder.Now()
	} else {
		s.lane.Complete(operation)
	}
	if !operation.Answered() {
		s.unanswered++
	} else if s.unanswered > 0 {
		s.unanswered = 0
		s.load.Focus.Resumed(operation.Complete, operation.Server())
	}
	s.calling.Store(false)
	kinds := s.load.Kinds()
	request, sent := opclass.RequestOf(operation, kinds, s.load.Calibration.Timeout())
	if sent && request.Reply == opclass.Answered {
		s.answered = operation.Invoke
		s.load.noteLatency(operation)
	}
	s.load.Ledger.Observe(operation, kinds, s.load.Calibration.Timeout())
	if sent {
		s.load.noteStrain(operation, request)
	}
	isWorker := s.host == nil // Observers must leave the keys of guests alone.
	if sent && isWorker {
		s.load.keys.observe(operation, request, s.load.ObservationInterval())
		s.load.routes.observe(operation, request)
	}
	if s.load.Observe != nil && isWorker {
		s.load.Observe(operation)
	}
	s.load.Completed(operation)
	s.load.Settling.Observe(s.index, operation)
	switch {
	case operation.Answered(): // also by a precondition that did not hold
		s.load.counts.answered.Add(1)
	case operation.Outcome == history.Fail:
		s.load.counts.failed.Add(1)
	default:
		s.load.counts.unknown.Add(1)
		s.process = s.newProcess()
		s.leave()
	}
	if operation.Error != "" {
		request := string(operation.Kind)
		if operation.Key != "" {
			request += fmt.Sprintf(" of %q", operation.Key)
		}
		s.load.counts.example.Store(fmt.Sprintf("%q (%s via %s)", operation.Error, request, operation.Node))
	}
}

// leave closes the seat's client without waiting.
func (s *seat) leave() {
	if s.session == nil {
		return
	}
	s.load.hung.Go(s.session.Close)
	s.session = nil
}
