package nemesis

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
)

// arm makes a fault wait for its moment. The result reports whether the wait is over.
func (d *director) arm(f fault) (came func(time.Duration) bool) {
	f.pinned = false
	delete(d.late, f.moment)
	d.waiting = append(d.waiting, f)
	d.scheduleBreakpoint(f.moment)
	return func(time.Duration) bool {
		return !slices.ContainsFunc(d.waiting, func(other fault) bool { return other.number == f.number })
	}
}

// disarm ends the wait of a fault, and returns the fault if it is in force.
func (d *director) disarm(number int) (f fault, inForce bool) {
	d.waiting = slices.DeleteFunc(d.waiting, func(other fault) bool { return other.number == number })
	f, inForce = d.inForce[number]
	return f, inForce
}

// strikeAtTrigger arms the outage, and waits until it has begun. Rare steps follow other faults, so it does not wait for service.
func (d *director) strikeAtTrigger(ctx context.Context, e episodePick) (hit blow, err error) {
	d.part.Purpose = episode.Outage
	f := d.draw(*e.outage, e.outage.shapes[0], shuffled(d.random, d.stage.Cluster.Nodes()))
	f.scope = scope{} // The writer may have any role.
	came := d.arm(f)
	if !d.until(ctx, d.usualFailover()/2, came) {
		d.provoke(ctx, came)
	}
	struck, inForce := d.disarm(f.number)
	if !inForce {
		return hit, errors.New("its trigger did not come in time")
	}
	return blow{victims: []cluster.Node{struck.sighting.node}, leader: d.deposedWriter(ctx, struck), outage: f.number}, nil
}

// deposedWriter returns the victim of a trigger if no other node leads. Whether it has led is not known, but the others must
// then fail over as if it had.
func (d *director) deposedWriter(ctx context.Context, struck fault) cluster.Node {
	if d.stage.Leader == nil || d.leaderBesides(ctx, struck.sighting.node) != "" {
		return ""
	}
	return struck.sighting.node
}

// provoke makes the system take its rare steps, until a trigger has come. It cuts the leader off, lets the others elect a
// new one and work on, and then lets the old one catch up.
func (d *director) provoke(ctx context.Context, came func(time.Duration) bool) {
	if !d.canCutOff() || !d.awaitService(ctx) || came(0) {
		return
	}
	absent := shuffled(d.random, d.nodes())[0]
	if leader, _ := d.awaitAnyLeader(ctx); leader != "" && !d.stuck { // Without a leader, any node will do.
		absent = leader
	}
	d.part.Purpose = episode.Prelude
	isolation, err := d.cutOff(ctx, absent)
	if err != nil {
		return
	}
	away := []cluster.Node{absent}
	d.until(ctx, d.failoverLimit(), func(waited time.Duration) bool { return came(0) || d.othersUpdated(away, waited) })
	d.give(cue.Full)
	d.until(ctx, manyUpdates, came)
	d.give(cue.Light)
	d.until(ctx, snapshotDelay, came)
	d.finish(ctx, isolation)
	d.until(ctx, d.failoverLimit(), came)
}

func (d *director) canCutOff() bool {
	return len(d.stage.Cluster.Nodes()) > 1 && !d.refused(injection{family: &partition, optional: true})
}

// cutOff cuts a node's links to all others.
func (d *director) cutOff(ctx context.Context, node cluster.Node) (number int, err error) {
	alone := []cluster.Node{node}
	links := between(alone, without(d.stage.Cluster.Nodes(), alone))
	shape := Shape{Name: "one", Choose: func([]cluster.Node) Victims { return Victims{Nodes: alone, Links: links} }}
	f := d.draw(resettingCut(), shape, alone)
	f.scope = scope{}
	return d.start(ctx, f)
}

// resettingCut returns a partition that resets its connections, so that they are usable as soon as it is healed.
func resettingCut() pick {
	p := everything(&partition)
	p.modes = slices.DeleteFunc(slices.Clone(p.modes), func(m Mode) bool { return m.Name != string(cluster.Reset) })
	return p
}
