package nemesis

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// pace lets the stage postpone the step, and reports whether to carry it out. The stage does not see
// faults whose functions are still running, so it is not consulted while there are any, except that
// it may hold a fault during a change of members. Background faults only move with the others.
func (p *player) pace(ctx context.Context, s *step) bool {
	if !p.paced {
		return true
	}
	unpaced := s.fault.background || s.heal && s.fault.quick
	if !unpaced && (len(p.busy) == 0 || s.heal && len(p.busy) == 1 && p.changing) {
		next := history.Event{Type: history.Inject, Fault: s.fault.number, Family: s.fault.family.Name, Own: s.fault.family.own(), Planned: s.at + p.postponed}
		if s.heal {
			next.Type = history.Heal
		}
		if p.anotherCutFollows(*s) {
			next.Detail = pacing.AnotherCutFollows
		}
		p.postponed += p.awaitStage(ctx, next)
	}
	s.fault.begin += p.postponed
	s.fault.end += p.postponed
	if f, active := p.inForce[s.fault.number]; active {
		f.end = s.fault.end
		p.inForce[f.number] = f
	}
	return ctx.Err() == nil
}

// longHold is how long a fault is held before the clocks that are wrong in the background are set right.
const longHold = 30 * time.Second

// awaitStage calls the stage's Pace. Time with a wrong clock does not count against a failover, so a long hold ends the
// background faults.
func (p *player) awaitStage(ctx context.Context, next history.Event) (postponed time.Duration) {
	background := xslices.Filter(p.others(0), func(f fault) bool { return f.background })
	if next.Type != history.Heal || len(background) == 0 {
		return p.stage.Pace(ctx, next)
	}
	stop := concurrently.Start(ctx, func(holding context.Context) {
		if !concurrently.Sleep(holding, longHold) {
			return
		}
		for _, f := range background {
			p.heal(ctx, f.number)
		}
	})
	defer stop()
	return p.stage.Pace(ctx, next)
}

// announce passes the time of the next step to the stage, ignoring background faults. Nobody knows when a fault's
// trigger will fire, or when a function that is still running will take effect.
func (p *player) announce() {
	if p.stage.Announce == nil {
		return
	}
	if len(p.waiting) > 0 || len(p.busy) > 0 {
		p.stage.Announce(0)
		return
	}
	at := p.stage.Duration
	if i := slices.IndexFunc(p.steps, func(s step) bool { return !s.fault.background }); i >= 0 {
		at = p.steps[i].at
	}
	p.stage.Announce(max(at+p.postponed-time.Since(p.began), 0))
}

// anotherCutFollows reports whether, in a system that names no leader, a later fault by itself cuts off
// a stand-in for the leader in both directions. The stage holds only one such partition on a guess,
// and saves that for the last, in case an earlier fault gives it a better reason to wait.
func (p *player) anotherCutFollows(current step) bool {
	if p.stage.Leader != nil {
		return false
	}
	active := map[int]bool{current.fault.number: true}
	for number, f := range p.inForce {
		if !f.background {
			active[number] = true
		}
	}
	if current.heal {
		delete(active, current.fault.number)
	}
	for _, s := range p.steps {
		if s.heal || s.call != nil || s.fault.background {
			delete(active, s.fault.number)
			continue
		}
		active[s.fault.number] = true
		f, order := s.fault, p.present(s.fault.order)
		if len(active) == 1 && f.family.Cuts && f.shape.Leader && len(order) >= max(1, f.shape.AtLeast) {
			f.hit = f.scope.choose(f.shape, order)
			if cut := f.event(history.Inject); pacing.Survivable(len(p.peers(f)), cut) && !pacing.IsOneWay(cut) {
				return true
			}
		}
	}
	return false
}
