package nemesis

import (
	"errors"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

const (
	// rollingWait limits how long a rolling restart waits for a node to serve again.
	rollingWait = 30 * time.Second
	// rollingPoll is the pause between two checks whether it does.
	rollingPoll = 20 * time.Millisecond
)

// rolling is the shape of a rolling restart. The player turns one planned fault into a fault for each node,
// so reports, replays and shrinking see ordinary stops.
var rolling = Shape{Name: "rolling", Doc: "every node in turn, each once the previous one serves again", AtLeast: 1, Choose: first, byName: true, rolls: true}

// A roll is a rolling restart in progress.
type roll struct {
	current   fault          // of the node whose turn it is
	remaining []cluster.Node // the nodes after it
	downtime  time.Duration  // of each node
}

// beginRoll starts a rolling restart if f is a planned one. Without for=, the nodes share the fault's length.
func (p *player) beginRoll(f fault) error {
	switch {
	case !f.shape.rolls || p.isRolling(f):
		return nil
	case p.roll != nil:
		return errors.New("another rolling restart is in progress")
	}
	order := p.present(f.order)
	p.roll = &roll{current: f, remaining: order[1:], downtime: max(min(f.end, p.stage.Duration+p.postponed)-f.begin, 0)}
	if f.Length == 0 {
		p.roll.downtime /= time.Duration(len(order))
		p.insert(step{at: p.now() + p.roll.downtime, heal: true, fault: f})
	}
	return nil
}

// isRolling reports whether f is the current fault of a rolling restart.
func (p *player) isRolling(f fault) bool { return p.roll != nil && p.roll.current.number == f.number }

// continueRoll is called when f has been healed or skipped. If f is part of a rolling restart, it waits for
// the restarted nodes and then schedules the next node's fault.
func (p *player) continueRoll(f fault, restarted []cluster.Node) {
	if !p.isRolling(f) {
		return
	}
	p.roll.current.number = 0 // so that a repeated heal does not continue it twice
	since := time.Now()
	var check func()
	check = func() {
		waited := time.Since(since)
		isStarting := func(node cluster.Node) bool { return !p.stage.Serves(node, waited) }
		switch {
		case p.now()+rollingPoll >= p.stage.Duration:
			p.roll = nil
		case p.stage.Serves != nil && waited < rollingWait && slices.ContainsFunc(p.present(restarted), isStarting):
			p.insert(step{at: p.now() + rollingPoll, call: check})
		default:
			p.rollNext()
		}
	}
	check()
}

// rollNext schedules the fault of the next node, or ends the rolling restart.
func (p *player) rollNext() {
	r := p.roll
	order := p.present(r.remaining)
	if len(order) == 0 {
		p.roll = nil
		return
	}
	p.lastFault++
	f := &r.current
	f.number, f.order, f.moment, r.remaining = p.lastFault, order[:1], noMoment, order[1:]
	f.begin = p.now()
	f.end = min(f.begin+r.downtime, p.stage.Duration)
	p.insert(step{at: f.end, heal: true, fault: *f})
	p.insert(step{at: f.begin, fault: *f})
}

// now returns the current time on the scale of the steps, which leaves out what the stage has postponed.
func (p *player) now() time.Duration { return time.Since(p.began) - p.postponed }
