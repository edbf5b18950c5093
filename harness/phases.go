package harness

import (
	"cmp"
	"context"
	"math/rand/v2"
	"sync"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/pacer"
	"github.com/rashomon-io/rashomon/harness/internal/phases"
	"github.com/rashomon-io/rashomon/harness/internal/readback"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/node/aging"
)

// play plays quiet, faults, recovery and final. The first two end with clean,
// which the first violation ends.
func (r *run) play(ctx, clean context.Context) error {
	t := r.trial
	defer r.showProgress(r.load)()
	workers := &workers{trial: t, clients: r.clients, load: r.load, leases: r.leases, adaptRate: func() { r.limitExpense(r.load) }}
	if err := workers.plan(r.guard); err != nil {
		return err
	}
	episodes := newEpisodeLoad(workers)
	if !t.isVirtual() {
		defer pacer.DetectStalls(r.recorder.Now, r.pacer.RecordStall)()
	}
	r.course.Begin(history.Quiet)
	var sample *readback.Sample
	if t.args.Aging.Ages {
		sample = readback.NewSample(t.Workload.Name(), r.load.Generators, MaxConcurrency)
	}
	leaders := r.watchLeaders(ctx, r.load)
	defer leaders.Stop()
	source := r.startDrivers(ctx, leaders)
	r.load.Start(ctx)
	defer r.load.Stop()
	if t.args.Aging.Ages {
		return r.newAger(sample).Run(ctx)
	}

	endSurvey, stopSurvey := r.recovery.Nodes.Survey(ctx, t.surveyed(r.recovery.Nodes))
	defer stopSurvey()
	unanswered := r.newWarmUp(leaders).Run(clean)
	endSurvey()
	if err := r.endWarmUp(ctx, unanswered); err != nil {
		return err
	}

	stopWatching := sync.OnceFunc(concurrently.Start(ctx, r.recovery.Watch))
	defer stopWatching()
	faults, heal := r.newFaultsPhase(clean, source, episodes), func() error { return nil }
	if clean.Err() == nil {
		query, release := r.leaderQuery(ctx)
		defer release()
		heal = faults.inject(ctx, clean, query)
	}
	if err := faults.end(ctx, clean, heal); err != nil {
		return err
	}
	if err := r.manifest.update(r.deployment, r.pacer); err != nil {
		return err
	}
	return r.afterFaults(ctx, clean, r.newRecoveryPhase(stopWatching), r.newFinalPhase(ctx, workers, leaders))
}

// endWarmUp returns an error if the trial cannot go on to its faults. Otherwise it starts the node that an aged
// cluster has kept down.
func (r *run) endWarmUp(ctx context.Context, unanswered error) error {
	aged := r.trial.Age > 0
	if aged && r.watch.SawCrash() { // which is a violation, and explains the silence
		unanswered = nil
	}
	if err := cmp.Or(r.course.Failure(ctx), r.clients.crashes.EndWarmUp(), unanswered, r.manifest.update(r.deployment, r.pacer)); err != nil {
		return err
	}
	if aged {
		for _, node := range aging.Absent(r.members.Nodes()) {
			if err := r.gated.Start(ctx, node); err != nil {
				return err
			}
		}
	}
	return nil
}

// afterFaults plays the last two phases, unless the trial is already over.
func (r *run) afterFaults(ctx, clean context.Context, recovery *phases.Recovery, final phases.Final) error {
	r.course.Healed = r.course.Now()
	if r.drivers != nil {
		r.drivers.Healed(r.course.Healed)
	}
	switch {
	case r.course.EndIfCollapsed(clean):
	case r.trial.args.Inspection.EndsWithFaults():
		r.load.Stop()
		r.course.Begin(history.Final)
	case !r.trial.hasClients():
		recovery.Run(ctx)
		final.RunWithoutClients(ctx)
	default:
		recovery.Run(ctx)
		if goesOn, err := recovery.AwaitClients(ctx, clean); !goesOn {
			return err
		}
		final.RunWithClients(ctx)
	}
	return r.course.Failure(ctx)
}

// random returns a stream of its own for each seed and user.
func random(seed, user uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, user)) }
