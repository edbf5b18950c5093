package clientload

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	// roamEvery is how long a roaming client stays on a leader during a fault.
	roamEvery = 500 * time.Millisecond
	// firstPatience is how many operations in a row may time out unsent before a client moves on.
	firstPatience = 4
)

// A habit is how a client of a system in which only the leader serves chooses its node. All clients
// leave a node that has not served them. They differ in when they leave a leader.
type habit int

const (
	// A following client leaves at the first failure, as an application would.
	following habit = iota
	// A staying client remains on a deposed leader until that refuses a read, because only then can
	// it no longer return stale values.
	staying
	// A roaming client also tries the other nodes during a fault. It finds a new leader while the old
	// one still serves.
	roaming
)

// habitOf returns the habit of the worker with the given index.
func habitOf(worker int) habit {
	habits := []habit{following, staying, roaming}
	return habits[worker%len(habits)]
}

// A leaderSearch decides when one client moves to the next node.
type leaderSearch struct {
	habit   habit
	arrived time.Duration // when the node first served the client; zero if it has not
	led     bool          // whether the node has acknowledged one of its updates
	// unsent counts the consecutive operations that timed out before anything was sent. The client may
	// still be starting, and a move would start it again, so each such move doubles the patience.
	unsent int
}

// leaves takes note of an operation, and reports whether the client should move.
func (s *leaderSearch) leaves(o *history.Operation, meaning history.Meaning, timeout time.Duration, faulty bool) (leaves bool) {
	refused, unsent := o.Complete-o.Invoke < timeout*4/5, s.unsent
	s.unsent = 0
	switch {
	case kvop.IsLocal(o.Kind): // which goes to no node
	case o.Answered():
		s.led = s.led || meaning.Updates
		if s.arrived == 0 {
			s.arrived = o.Complete
		}
		leaves = s.habit == roaming && faulty && o.Complete-s.arrived >= roamEvery && o.Kind != history.Acquire // it must release the lock first
	case s.habit == staying && s.led && faulty:
		leaves = refused && meaning.Observes()
	case o.Outcome == history.Fail && !refused:
		s.unsent = unsent + 1
		leaves = s.unsent >= firstPatience && s.unsent&(s.unsent-1) == 0
	default:
		leaves = true
	}
	if leaves {
		*s = leaderSearch{habit: s.habit, unsent: s.unsent}
	}
	return leaves
}

// seekLeader moves the seat to the next node if its last operation calls for that.
func (s *seat) seekLeader(last *history.Operation) {
	l := s.load
	s.closeFormer()
	if !l.LeaderOnly || s.observes() || !s.search.leaves(last, l.Kinds().OfOperation(last), l.Calibration.Timeout(), l.Situation.Faulty()) {
		return
	}
	nodes := xslices.Filter(l.Serving(), func(node cluster.Node) bool { return node == s.node || !l.Situation.separates(s.home, node) })
	if len(nodes) == 0 {
		return
	}
	if next := nodes[(slices.Index(nodes, s.node)+1)%len(nodes)]; next != s.node {
		s.former, s.session = s.session, nil
		s.sit(next)
	}
}

// closeFormer closes the client of the node that the seat has left. That is put off until the next
// operation is over, because clients may share connections or processes that end with the last one.
func (s *seat) closeFormer() {
	if former := s.former; former != nil {
		s.former = nil
		s.load.hung.Go(former.Close)
	}
}
