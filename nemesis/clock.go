package nemesis

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// clock lies to nodes about the time of day, as a bad NTP server, a virtual
// machine that was suspended or an administrator does. Monotonic clocks stay
// right. When it is healed, the clock jumps back to the right time, so each of
// these faults is two.
var clock = implement(family.Clock, Family{
	Doc:    "skew the wall clock on nodes",
	action: "skew the clock on",
	Shapes: Roles(),
	Modes: []Mode{
		{Name: jumpMode, Doc: "move a clock forward or back by 0.5 s to 10 years, usually by seconds", Draw: func(rng *rand.Rand) Effect { return wrong(cluster.Clock{Offset: jump(rng)}) }},
		{Name: driftMode, Doc: "make a clock run 1 to 20% fast or slow", Draw: func(rng *rand.Rand) Effect { return wrong(cluster.Clock{Drift: drift(rng)}) }},
		{Name: "strobe", Doc: "toggle a clock between the right and a wrong time every 10 to 500 ms", Draw: func(rng *rand.Rand) Effect {
			return wrong(cluster.Clock{
				Offset: sign(rng, logDuration(rng, 100*time.Millisecond, 10*time.Second)),
				Strobe: logDuration(rng, 10*time.Millisecond, 500*time.Millisecond),
			})
		}},
		{Name: "mixed", Doc: "make a clock both jump and drift", Draw: func(rng *rand.Rand) Effect { return wrong(cluster.Clock{Offset: jump(rng), Drift: drift(rng)}) }},
	},
})

const (
	jumpMode  = "jump"
	driftMode = "drift"
)

// validateOffset rejects offset= where it would have no effect.
func (p pick) validateOffset() error {
	if p.Offset != 0 && (!p.family.row().Takes(family.Offset) || len(p.modes) == 0) {
		return errors.New("offset= applies only to a clock that jumps")
	}
	return nil
}

func wrong(c cluster.Clock) Effect { return Effect{Clock: c} }

// jump draws seconds three times of four: leases and time-outs are about as
// long, and are wrong only while they last. Else up to ten years, at which
// certificates expire and arithmetic overflows.
func jump(rng *rand.Rand) time.Duration {
	if rng.IntN(4) > 0 {
		return sign(rng, logDuration(rng, 500*time.Millisecond, time.Minute))
	}
	return sign(rng, logDuration(rng, time.Minute, 10*365*24*time.Hour).Round(time.Second))
}

// longJump draws the size of a jump that exceeds a failover, so that it can extend or end any lease.
func longJump(rng *rand.Rand) time.Duration {
	return logDuration(rng, 2*time.Minute, 24*time.Hour).Round(time.Second)
}

// drift draws 1 to 20 %, fast or slow.
func drift(rng *rand.Rand) float64 {
	return math.Copysign(percent(rng, 1, 20), rng.Float64()-0.5)
}

func sign(rng *rand.Rand, d time.Duration) time.Duration {
	if rng.IntN(2) == 0 {
		return -d
	}
	return d
}

// limitClockErrors keeps the errors of the faults that begin before a time far below the life of a register's key.
func (s Schedule) limitClockErrors(faults []fault, until time.Duration) {
	const maxOffset, maxDrift = 200 * time.Millisecond, 0.02
	if slices.ContainsFunc(s.picks, func(p pick) bool { return p.family.row().BoundedSkew && len(p.modes) == 1 }) {
		return
	}
	for i := range faults {
		if f := &faults[i]; f.family.row().BoundedSkew && f.begin < until {
			f.Clock.Offset = min(max(f.Clock.Offset, -maxOffset), maxOffset)
			f.Clock.Drift = min(max(f.Clock.Drift, -maxDrift), maxDrift)
		}
	}
}

// skewClocks injects a clock fault. If one node refuses it, the fault is skipped,
// so the other nodes get their previous clocks back.
func (p *player) skewClocks(ctx context.Context, f fault) error {
	err := p.setClocks(ctx, f.hit.Nodes, 0)
	if errors.Is(err, errors.ErrUnsupported) {
		return join(err, p.setClocks(ctx, f.hit.Nodes, f.number))
	}
	return err
}

// setClocks gives each of the nodes the clock of the last fault in force that
// hits it, but for the one of that number, or the right one. Clocks do not add
// up as links' troubles do: a strobe and a jump make no third clock.
func (p *player) setClocks(ctx context.Context, nodes []cluster.Node, without int) error {
	want := map[cluster.Node]cluster.Clock{}
	for _, f := range p.others(without) {
		if f.family.On == history.OnClocks {
			for _, node := range f.hit.Nodes {
				want[node] = f.Clock
			}
		}
	}
	var changed []cluster.Node
	for _, node := range nodes {
		if p.clocks[node] != want[node] {
			changed = append(changed, node)
			p.clocks[node] = unsureClock
		}
	}
	err := each(ctx, changed, func(ctx context.Context, node cluster.Node) error {
		return p.stage.Cluster.SetClock(ctx, node, want[node])
	})
	if err != nil {
		return err
	}
	for _, node := range changed {
		p.clocks[node] = want[node]
	}
	return nil
}

// unsureClock is what is known of a clock after SetClock has failed on it, or on
// another: nothing that a fault could ask for.
var unsureClock = cluster.Clock{Strobe: -1}
