package nemesis

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// wipe restarts nodes with empty disks, under their old names.
var wipe = implement(family.Wipe, Family{
	Doc:    "kill a node and restart it later with an empty disk",
	action: "wipe the disk of",
	Shapes: Roles("one", "leader", "follower"),
	Inject: func(ctx context.Context, hit Hit) (string, error) { return "", harmDead(ctx, hit, cluster.Wiped) },
	Heal:   restart,
})

// errCatchingUp is why a wipe is skipped. No system survives losing its copies faster than it can replace them.
var errCatchingUp = errors.New("the last wiped node may not have caught up yet")

// A catchUp follows the victims of the last wipe from their restart on.
type catchUp struct {
	nodes     []cluster.Node
	restarted time.Time
	calm      time.Duration // how long there has been no outage since then
	counted   time.Time     // the end of the time that calm covers
}

// countCalm must be called before a fault is injected or healed.
func (p *player) countCalm() {
	c := &p.catchUp
	if c.nodes == nil {
		return
	}
	isOutage := func(f fault) bool { return f.family.Away || f.family.Cuts || f.family.Exits }
	if !slices.ContainsFunc(p.others(0), isOutage) {
		c.calm += time.Since(c.counted)
	}
	c.counted = time.Now()
}

// healed removes a fault from those in force.
func (p *player) healed(f fault) {
	p.countCalm()
	delete(p.inForce, f.number)
	if f.family.row().Empties {
		p.catchUp = catchUp{nodes: f.hit.Nodes, restarted: time.Now(), counted: time.Now()}
	}
}

// isCatchingUp reports whether a member that was wiped may still lack data.
func (p *player) isCatchingUp() bool {
	if slices.ContainsFunc(p.others(0), func(f fault) bool { return f.family.row().Empties }) {
		return true
	}
	c := p.catchUp
	return p.stage.CaughtUp != nil && slices.ContainsFunc(p.present(c.nodes), func(node cluster.Node) bool {
		return !p.stage.CaughtUp(node, time.Since(c.restarted), c.calm)
	})
}
