package harness

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/final"
	"github.com/rashomon-io/rashomon/harness/internal/readback"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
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

// finalReads issues the workers' final operations, and reads the data back after a restart.
type finalReads struct {
	trial    *trialPlan
	workers  *workers
	measured *measurements
	waits    *waits
	course   *course
	aside    func(func(context.Context))
	readBack readback.Check // without its Reads and Restarts
}

func (f finalReads) run(ctx context.Context) {
	reads := f.reads()
	var readBack final.ReadBack
	if !f.measured.onlyMeasured { // Otherwise, the compared trial makes these checks.
		if f.trial.automatic.duration {
			warmUp := min(f.measured.quiet, f.course.healed) // It may have ended early.
			reads.OutlastBounds(ctx, warmUp, f.trial.restartsAtEnd())
		}
		reads.AwaitRepeats(ctx)
		reads.DetectReadRepair(ctx, f.workers.unread.Keys())
		reads.Decides = f.decides
		check := f.readBack
		check.Reads = reads
		check.Restarts = f.trial.restartsAtEnd()
		readBack = check.Run
	}
	if reads.Run(ctx, readBack) {
		f.course.phase = history.Final
	}
}

// reads returns the component that repeats the final operations until the system has settled.
func (f finalReads) reads() final.Reads {
	t, load := f.trial, f.workers.load
	hasFailed := func(ctx context.Context) bool {
		_, _, proven := t.partialCheck().violation(ctx)
		return proven
	}
	waits := f.waits.limits()
	waits.ClockError = load.Situation.ClockError()
	reads := final.Reads{Load: load, Limits: waits, Generator: f.workers.final, HasFailed: hasFailed, AfterFailure: time.Minute, Logf: t.tell}
	if t.args.Temporary && t.replay.dir == "" { // A seed of a hunt waits only as long as it takes to show a plain loss.
		reads.AfterFailure = waits.Settle() * 3 / 2
	}
	return reads
}

// decides is the Decides of a final.Reads.
func (f finalReads) decides(ctx context.Context, settling, final history.Event) (decided bool) {
	const untilWritten = 300 * time.Millisecond // The recorder writes the history every 100 ms.
	concurrently.Sleep(ctx, untilWritten)
	done := history.Event{Type: history.PhaseBegins, Phase: history.Done, Time: f.course.now()}
	f.aside(func(ctx context.Context) {
		check := f.trial.partialCheck()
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

// aged describes the data whose sample is in dir. It is read with the workload that wrote it.
func (c *clients) aged(dir string) *readback.Aged {
	workload, _ := c.trial.args.AgedBy.(Workload)
	readers := c.forWorkload(workload)
	aged := &readback.Aged{Dir: dir, LeaderOnly: c.trial.Target.LeaderOnly}
	if workload != nil {
		aged.Workload = workload.Name()
	}
	aged.Open = func(ctx context.Context, node cluster.Node) (*clientload.Session, error) {
		return readers.session(ctx, node, false)
	}
	return aged
}
