package nemesis

import (
	"context"
	"errors"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

const (
	// startTime lets a victim get through the work of its start before it hears from the others.
	startTime = 150 * time.Millisecond
	// catchUpLimit limits the wait for a victim's steps on its disk. Leaders back off for up to ten seconds from a node that has failed.
	catchUpLimit = 12 * time.Second
)

// crashPoints has, for each crash of a victim that catches up, the range of the step on its disk at which it comes. Low numbers
// meet each step of work that goes on where it was interrupted, and growing ones each step of work that starts again.
// The last crash makes the node read what it has stored by then.
var crashPoints = [...]struct{ first, last int }{{1, 1}, {1, 2}, {2, 3}, {3, 6}, {7, 20}}

// interruptCatchUp ends an episode's outage, and crashes the victim several times while it catches up. It returns the number
// of the fault that then keeps the victim away, or 0.
func (d *director) interruptCatchUp(ctx context.Context, crash pick, hit blow) (absence int, err error) {
	d.give(cue.Light)
	d.part.Purpose = episode.Crashes
	victim := hit.victims[0]
	absence = hit.outage
	for i, point := range crashPoints {
		absence = d.startAlone(ctx, victim, absence)
		step := point.first + d.random.IntN(point.last-point.first+1)
		absence = d.crashAfter(ctx, crash, victim, absence, step)
		if absence == 0 && i == 0 {
			return 0, errors.New("its victim could not be crashed while it caught up")
		}
		if absence == 0 || inspect.Of(ctx).EndsCrashes(absence) {
			break
		}
	}
	return absence, nil
}

// startAlone replaces a fault that has ended the victim by a partition, and returns the fault that then keeps it away.
func (d *director) startAlone(ctx context.Context, victim cluster.Node, absence int) int {
	f, inForce := d.inForce[absence]
	if !inForce || !f.family.row().Ends || !d.canCutOff() {
		return absence
	}
	isolation, err := d.cutOff(ctx, victim)
	if err != nil {
		return absence
	}
	d.finish(ctx, absence)
	d.rest(ctx, startTime)
	return isolation
}

// crashAfter heals the victim's absence, and crashes it at a later step on its disk. If those cannot be seen, or none comes, it goes by the
// time instead. It returns the number of the crash, or 0.
func (d *director) crashAfter(ctx context.Context, crash pick, victim cluster.Node, absence, step int) int {
	shape, err := crash.family.these([]cluster.Node{victim})
	if err != nil {
		d.finish(ctx, absence)
		return 0
	}
	atStep, byTime := d.draw(crash, shape, d.stage.Cluster.Nodes()), d.draw(crash, shape, d.stage.Cluster.Nodes())
	atStep.moment = history.Moment{Node: victim, Site: d.pointAfter(crash, step).String()}
	atStep.scope, byTime.scope = scope{}, scope{}
	d.give(cue.Poll, victim)
	if d.seesNoSteps || !stopsAtSites(d.stage.Cluster) {
		d.finish(ctx, absence)
		d.rest(ctx, logDuration(d.random, time.Millisecond, d.usualFailover()/2)*time.Duration(step))
	} else {
		came := d.arm(atStep)
		d.rest(ctx, 0) // which sets the breakpoint
		d.finish(ctx, absence)
		hasExited := func() bool { return d.stage.Cluster.State(victim) == cluster.Exited }
		d.seesNoSteps = !d.until(ctx, catchUpLimit, func(time.Duration) bool { return came(0) || hasExited() })
		if _, inForce := d.disarm(atStep.number); inForce {
			return atStep.number
		}
		if !d.seesNoSteps {
			return 0
		}
	}
	if d.isOver(ctx) {
		return 0
	}
	number, _ := d.start(ctx, byTime) // The player has recorded why it was skipped.
	return number
}

// pointAfter returns the point at which a victim has taken some steps on its disk. A step is what outlasts the crash.
func (d *director) pointAfter(crash pick, steps int) faulttext.Point {
	if crash.family.row().LosesUnsyncedData { // Just before its sync, a step may be stored in part.
		return faulttext.Point{Any: faulttext.Syncs, After: d.random.IntN(2) == 0, Visit: steps}
	}
	// By its next change, the victim may also have created or emptied a file by opening it.
	return faulttext.Point{Any: faulttext.Changes, Visit: steps + 1}
}
