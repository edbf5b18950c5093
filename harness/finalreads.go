package harness

import (
	"context"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/final"
	"github.com/rashomon-io/rashomon/harness/internal/readback"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/execution/caller"
)

// restartsAtEnd reports whether the system must keep its data when all nodes are killed: the claim lets
// no data vanish, and the nemesis may kill them all or the cluster has started from old disks.
func (t *Trial) restartsAtEnd() bool {
	schedule, ok := t.Nemesis.(interface{ KillsAll(nodes int) bool })
	keepsData := !t.limits().AllowsLoss() || t.policy().LimitsLoss()
	return (t.Age > 0 || t.replaysRestart || ok && schedule.KillsAll(t.Nodes)) && keepsData && t.inspection.KeepsRestart()
}

// finalReads returns the component that issues the workers' final operations.
func (t *Trial) finalReads(l *clientload.Load, w *workers) final.Reads {
	hasFailed := func(ctx context.Context) bool {
		_, _, proven := t.partialCheck().violation(ctx)
		return proven
	}
	waits := t.limits()
	waits.ClockError = l.Situation.ClockError()
	reads := final.Reads{Load: l, Limits: waits, Generator: w.final, HasFailed: hasFailed, AfterFailure: time.Minute, Logf: t.tell}
	if caller.ArgsOf(t).Temporary && t.replay.dir == "" { // A seed of a hunt waits only as long as it takes to show a plain loss.
		reads.AfterFailure = waits.Settle() * 3 / 2
	}
	return reads
}

// decidedByFinalReads is the Decides of a final.Reads.
func (r *run) decidedByFinalReads(ctx context.Context, settling, final history.Event) (decided bool) {
	const untilWritten = 300 * time.Millisecond // The recorder writes the history every 100 ms.
	concurrently.Sleep(ctx, untilWritten)
	done := history.Event{Type: history.PhaseBegins, Phase: history.Done, Time: r.recorder.Now()}
	r.aside(func(ctx context.Context) {
		check := r.partialCheck()
		_, ended := check.endingWith(ctx, settling, final, done)
		if ended.AsClaimed != checker.NotAsClaimed {
			decided = settling.Detail != "" && slices.ContainsFunc(ended.Promises, isInDoubt)
			return
		}
		_, unended := check.endingWith(ctx)
		decided = unended.AsClaimed != checker.NotAsClaimed // Otherwise the trial fails whatever is read later.
	})
	return decided
}

// isInDoubt reports whether a run may have broken a guarantee of its claim.
func isInDoubt(p checker.Promise) bool {
	return p.Named && p.Required && p.Status == checker.NotChecked && !p.Unexercised
}

// readBack returns the check that follows the final reads.
func (r *run) readBack(reads final.Reads) final.ReadBack {
	check := readback.Check{
		Reads: reads, Recovery: r.recovery, Cluster: r.gated, Topology: r.layout.Topology, Meter: r.meter,
		Dir: r.files, LogFiles: r.Target.LogFiles, Attached: r.isShared(), Restarts: r.restartsAtEnd(),
		Supervisor: r.watch.supervisor,
		MayRestart: func(ctx context.Context) bool {
			return !r.watch.sawCrash() && r.World.Supports(ctx, cluster.KillFault) == nil && !r.seemsToHang(r.catchUp())
		},
	}
	if r.Age > 0 {
		check.Aged = r.clients.aged(filepath.Join(r.files, oldDisks))
	}
	return check.Run
}

// aged describes the data whose sample is in dir. It is read with the workload that wrote it.
func (c *clients) aged(dir string) *readback.Aged {
	trial := *c.trial
	trial.Workload, _ = caller.ArgsOf(c.trial).AgedBy.(Workload)
	readers := &clients{trial: &trial, cluster: c.cluster, guard: c.guard}
	aged := &readback.Aged{Dir: dir, LeaderOnly: trial.Target.LeaderOnly}
	if trial.Workload != nil {
		aged.Workload = trial.Workload.Name()
	}
	aged.Open = func(ctx context.Context, node cluster.Node) (*clientload.Session, error) {
		return readers.session(ctx, node, false)
	}
	return aged
}
