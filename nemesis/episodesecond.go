package nemesis

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/node/portlinks"
)

// injectSecond injects the episode's second fault, and returns its number.
func (d *director) injectSecond(ctx context.Context, e episodePick, order []cluster.Node, hit blow) (number int, err error) {
	d.part.Purpose = episode.Second
	row := e.second.family.row()
	if row.LosesReply {
		return 0, d.loseReplies(ctx, *e.second, order)
	}
	shape, err := e.second.family.these(hit.victims)
	if err != nil {
		return 0, err
	}
	if e.Victims == episode.All && row.On == family.OnLinks { // There are no links between the victims and the rest.
		shape.Choose = isolated
	}
	faults := []fault{d.draw(*e.second, shape, order)}
	f := &faults[0]
	f.leader = hit.leader
	switch {
	case e.With == episode.ClockBack:
		f.Clock.Offset = -longJump(d.random)
	case e.With == episode.ClockForward:
		f.Clock.Offset = longJump(d.random)
	case row.Takes(family.Delay): // Some messages then arrive after the timeouts that wait for them.
		delay := logDuration(d.random, d.usualFailover()/20, d.usualFailover()/2)
		f.Condition = cluster.Condition{Delay: delay, Jitter: delay / 2}
	}
	d.schedule.limitClocks(faults, d.stage.Duration)
	if number, err = d.start(ctx, *f); err == nil && row.OnlyDelays && e.Moment == episode.Recovered {
		d.rest(ctx, 2*burst) // so that some work has piled up
	}
	return number, err
}

// loseReplies discards some replies to the first node of the order, one after another. The load is full meanwhile, so
// the node has requests to forward.
func (d *director) loseReplies(ctx context.Context, p pick, order []cluster.Node) error {
	if !d.keeps(ctx, episode.Second) {
		return nil
	}
	lost := 0
	ports := []string{""}
	if p.Port = portlinks.Main; p.unsupported(ctx, d.stage.World) == nil { // Forwarded requests are rare among those of a protocol.
		ports = []string{portlinks.Main, ""}
	}
	for i := 0; i < lostReplies && len(ports) > 0; i++ {
		turn := i % len(ports)
		p.Port = ports[turn]
		f := d.draw(p, p.shapes[0], order)
		f.write.Skipped = 0
		f.end = f.begin + logDuration(d.random, burst, d.usualFailover())
		d.inject(ctx, f)
		d.until(ctx, serviceLimit, func(time.Duration) bool { _, inForce := d.inForce[f.number]; return !inForce })
		if !d.injected[f.number] {
			ports = slices.Delete(ports, turn, turn+1)
			continue
		}
		lost++
		d.rest(ctx, burst)
	}
	d.calm = time.Now()
	if lost == 0 {
		return errors.New("no reply came to its victim")
	}
	return nil
}
