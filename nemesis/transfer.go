package nemesis

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// transferWait limits how long a successful transfer is watched for a new leader.
const transferWait = 2 * time.Second

// transfer asks the leader to hand over to the victim. The victim is the successor and not the leader, so
// that a replay makes the same node lead.
var transfer = implement(family.Transfer, Family{
	Doc:    "transfer the leadership to another node, if the target supports it",
	action: "transfer the leadership to",
	Shapes: []Shape{
		{Name: "follower", Doc: "one follower", Follower: true, AtLeast: 2, Choose: first},
		{Name: "one", Doc: "one random node, unless it leads; only if named", AtLeast: 2, Choose: first, byName: true},
	},
	Inject: transferLeadership,

	definedBy: func(m harness.Maintenance) bool { return m.Transfer != nil },
})

// aimTransfer finds the leader that is to hand over, or returns why there can be no transfer.
func (p *player) aimTransfer(ctx context.Context, f *fault) (err error) {
	if p.stage.Leader == nil {
		return errors.New("the target does not say which node leads")
	}
	if f.leader == "" {
		if f.leader, err = p.awaitLeader(ctx, *f); err != nil {
			return err
		}
	}
	f.hit.Nodes = without(f.hit.Nodes, []cluster.Node{f.leader})
	if len(f.hit.Nodes) == 0 {
		return fmt.Errorf("%s leads already", f.leader)
	}
	return nil
}

func transferLeadership(ctx context.Context, hit Hit) (note string, err error) {
	do := func(m harness.Maintenance) operation {
		if m.Transfer == nil {
			return nil
		}
		return func(ctx context.Context, c cluster.Cluster, successor cluster.Node) error {
			return m.Transfer(ctx, c, hit.leader, successor)
		}
	}
	if note, err = hit.operate(ctx, do); err != nil {
		return "", err
	}
	note = "from " + hit.leader + ", " + note
	hit.counts[history.LeaderChanges] = 0
	if hit.counts[history.Successes] == 0 {
		return note, nil
	}
	ctx, cancel := context.WithTimeout(ctx, max(transferWait, hit.stage.LeaderTimeout))
	defer cancel()
	for {
		if leader, err := hit.stage.Leader(ctx); err == nil && leader != hit.leader {
			hit.counts[history.LeaderChanges] = 1
			return note + ", and " + leader + " leads", nil
		}
		if !concurrently.Sleep(ctx, leaderPoll) {
			return note + ", but no new leader was seen", nil
		}
	}
}
