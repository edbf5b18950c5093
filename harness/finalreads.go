package harness

import (
	"cmp"
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/readback"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

// restartsAtEnd reports whether the system must keep its data when all nodes are killed: the claim lets
// no data vanish, and the nemesis may kill them all or the cluster has started from old disks.
func (t *trialPlan) restartsAtEnd() bool {
	isDue := t.faults.killsAll || t.Age > 0 || t.replay.restarts
	keepsData := !t.limits().AllowsLoss() || t.policy.LimitsLoss()
	return isDue && keepsData && t.policy.SurvivesRestart() && t.args.Inspection.KeepsRestart()
}

// finalPowerLoss returns the mode in which the nodes lose power at that restart, or "" if they are only killed.
func (t *trialPlan) finalPowerLoss(ctx context.Context) cluster.Harm {
	if !t.harmsDisks(ctx) {
		return ""
	}
	return cmp.Or(t.replay.powerLoss, t.requestedFaults().FinalPowerLoss)
}

// aged describes the data whose sample is in dir. It is read with the workload that wrote it.
func (c *clients) aged(dir string) *readback.Aged {
	workload, _ := c.trial.args.AgedBy.(Workload)
	readers := c.forWorkload(workload)
	aged := &readback.Aged{Dir: dir, LeaderOnly: c.trial.Target.LeaderOnly}
	if workload != nil {
		aged.Workload = workload.Name()
	}
	aged.Open = func(ctx context.Context, node cluster.Node) (*session.Session, error) {
		return readers.session(ctx, node, false)
	}
	return aged
}
