package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/final"
	"github.com/rashomon-io/rashomon/harness/internal/guard"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/readback"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/execution/caller"
	"github.com/rashomon-io/rashomon/internal/execution/pacing"
	"github.com/rashomon-io/rashomon/internal/record/cases"
	"github.com/rashomon-io/rashomon/internal/world/aging"
)

// phases plays quiet, faults, recovery and final. The first two end with clean,
// which the first violation ends.
func (r *run) phases(ctx, clean context.Context) error {
	defer r.showProgress()()

	workers := &workers{trial: r.Trial, load: r.load, adaptRate: r.limitExpense}
	if err := workers.plan(r.guard); err != nil {
		return err
	}
	if !r.isVirtual() {
		defer detectStalls(r.recorder.Now, r.pacer.recordStall)()
	}
	r.begin(history.Quiet)
	var sample *readback.Sample
	if r.aging.Ages {
		sample = readback.NewSample(r.Workload.Name(), r.load.Generators, MaxConcurrency)
	}
	r.watchLeaders(ctx)
	defer r.stopLeaders()
	r.source = r.startDrivers(ctx, workers)
	r.load.Start(ctx)
	defer r.load.Stop()
	if r.aging.Ages {
		a := ager{r.members, r.load, r.aside, filepath.Join(r.files, oldDisks), r.aging.Until, aging.Progress{ValueSize: r.ValueSize}, sample}
		return a.run(ctx)
	}
	endSurvey, stopSurvey := r.recovery.Nodes.Survey(ctx, xslices.Filter(r.members.Nodes(), r.surveys))
	defer stopSurvey()
	r.load.Wait(clean, r.Quiet, r.Operations)
	unanswered := r.source.calibrate(clean)
	if unanswered == nil {
		unanswered = r.awaitFirstLeader(clean)
	}
	endSurvey()
	if r.Age > 0 && r.watch.sawCrash() { // which is a violation, and explains the silence
		unanswered = nil
	}
	if err := cmp.Or(r.failure(ctx), r.clients.crashes.endWarmUp(), unanswered, r.updateManifest()); err != nil {
		return err
	}

	if r.Age > 0 {
		for _, node := range absentNodes(r.members.Nodes()) {
			if err := r.gated.Start(ctx, node); err != nil {
				return err
			}
		}
	}
	r.stopWatching = sync.OnceFunc(concurrently.Start(ctx, r.recovery.Watch))
	defer r.stopWatching()
	heal := func() error { return nil }
	if clean.Err() == nil {
		if r.leaders == nil {
			var release func()
			r.leaders, release = r.observedLeaders(ctx)
			defer release()
		}
		heal = r.faults(ctx, clean)
	}
	if errors.Is(context.Cause(clean), limits.ErrOutOfTime) && ctx.Err() == nil {
		r.tell("stopping the workload early at %.1f s: %v", r.recorder.Now().Seconds(), limits.ErrOutOfTime)
	}
	if violation, ok := errors.AsType[violated](context.Cause(clean)); ok {
		r.stopAt(ctx, violation)
	}
	if err := heal(); errors.As(err, new(*guard.Panic)) {
		return r.failure(ctx)
	} else if err != nil {
		return errors.Join(r.failure(ctx), fmt.Errorf("nemesis %q: %w", r.Nemesis.Name(), err))
	}

	if err := r.updateManifest(); err != nil {
		return err
	}
	r.healed = r.recorder.Now()
	if r.drivers != nil {
		r.drivers.Healed(r.healed)
	}
	if r.endIfCollapsed(clean) {
		return r.failure(ctx)
	}
	if r.inspection.EndsWithFaults() {
		r.load.Stop()
		r.begin(history.Final)
		return r.failure(ctx)
	}
	r.compareMembersBeforeRetry(ctx)
	if err := r.changer.Settle(ctx, r.limits().AtMost(r.changer.Timeout, r.Recovery+limits.ForFinalReads)); err != nil {
		r.tell("%v", err)
	}
	r.begin(history.Recovery)
	healed := r.recorder.Now()
	if r.idlesDuringSteps() {
		r.load.Stop()
		r.load.Start(ctx)
	}
	r.load.Wait(ctx, r.Recovery, 0)
	if !r.watch.sawCrash() || len(r.layout.Roles) > 0 {
		r.recovery.AwaitStable(ctx, healed, r.watch.supervisor)
	}
	return r.source.finish(ctx, clean, healed)
}

// finishClients waits until the system has recovered for the clients and any drivers, and issues the final operations.
func (r *run) finishClients(ctx, clean context.Context, healed time.Duration, workers *workers) error {
	decided := func() bool { return r.inspection.EndsEarly() && (r.watch.sawCrash() || r.recovery.Failed()) }
	if !decided() {
		recovering, release := untilCollapse(ctx, clean)
		r.recovery.Await(recovering, healed)
		release()
	}
	r.stopWatching()
	r.load.Stop()
	if err := r.failure(ctx); err != nil {
		return err
	} else if r.endIfCollapsed(clean) {
		return nil
	} else if decided() {
		r.begin(history.Final)
		return nil
	}
	r.awaitOneLeader(ctx)
	if r.drivers != nil && !r.measured {
		r.checkDrivers(ctx, r.awaitDrivers(ctx))
	}
	r.tryWritesAfterSteps(ctx)
	if !r.measured && !r.recovery.Failed() && !r.watch.sawCrash() {
		healthyPhase{r.Trial, r.load, workers, r.recoveryTimeout()}.run(ctx)
	}
	workers.recordUnbegun()
	workers.ended = r.recorder.Now()
	reads := r.finalReads(r.load, workers)
	var readBack final.ReadBack
	if !r.measured { // Otherwise, the compared trial makes these checks.
		if r.automatic.duration {
			reads.OutlastBounds(ctx, min(r.Quiet, r.healed), r.restartsAtEnd()) // The warm-up may have ended early.
		}
		reads.AwaitRepeats(ctx)
		reads.DetectReadRepair(ctx, workers.unread.Keys())
		reads.Decides = r.decidedByFinalReads
		readBack = r.readBack(reads)
	}
	if reads.Run(ctx, readBack) {
		r.phase = history.Final
	}
	return r.failure(ctx)
}

// endIfCollapsed skips the rest of the trial if clean has ended with errCollapsed, and reports whether it has.
func (r *run) endIfCollapsed(clean context.Context) bool {
	if !errors.Is(context.Cause(clean), errCollapsed) {
		return false
	}
	r.load.Stop()
	r.recorder.Event(history.Event{Type: history.Stop, Reason: errCollapsed.Error()})
	r.tell("stopped at %.1f s: %v", r.recorder.Now().Seconds(), errCollapsed)
	r.begin(history.Final)
	return true
}

// calibrate extends the quiet phase if necessary, and fixes the timeout and the rate. It returns an error if no
// answer arrives, because faults would then show nothing.
func (r *run) calibrate(ctx context.Context) error {
	calibration := r.load.Calibration
	planned := r.recorder.Now()
	state := func(now time.Duration) pacing.WarmUp {
		counts := r.load.Counts()
		return pacing.WarmUp{Now: now, Planned: planned, Completed: counts.All(), Answered: counts.Answered, Pending: r.load.Pending()}
	}
	if w := state(planned); w.Silent() && ctx.Err() == nil {
		r.tell("none of the first %d operations got an answer, for example %s; extending the warm-up …", w.Completed, r.load.Counts().Example)
	}
	for now := planned; ctx.Err() == nil && calibration.Extends(state(now)); now = r.recorder.Now() {
		if !r.load.Wait(ctx, 10*time.Millisecond, r.Operations) && r.load.Counts().Answered > 0 || r.load.Finished() {
			break
		}
		r.Quiet = max(r.Quiet, r.recorder.Now().Round(time.Millisecond))
	}
	if state(r.recorder.Now()).Silent() && ctx.Err() == nil {
		counts := r.load.Counts()
		return fmt.Errorf("none of the %d operations in the warm-up got an answer: %d failed and %d have an unknown outcome, for example %s; check the client, the setup of the cluster, and the timeout of %v",
			counts.All(), counts.Failed, counts.Unknown, counts.Example, calibration.Timeout())
	}
	if only := r.load.Ledger.OnlyServer(); only != "" {
		r.tell("only %s answers requests; if only the leader serves, set %s", only, r.leaderOnlySetting())
	}
	calibration.Finish(r.Concurrency - r.observerCount())
	timeout, rate := calibration.Timeout(), calibration.Rate()
	if timeout != r.Timeout || rate != r.Rate {
		r.tell("the system responds slowly; using a timeout of %v and a rate of %g operations/s", timeout, rate)
	}
	r.Timeout, r.Rate = timeout, rate
	return nil
}

// faults runs the faults phase, and returns a function that heals the faults.
func (r *run) faults(ctx, clean context.Context) (heal func() error) {
	r.begin(history.Faults)
	if r.drivers != nil {
		r.drivers.Ledger.EndWarmUp(nil)
	}
	began := r.recorder.Now()
	r.pacer.start(began, r.leaders, r.source)
	heal = func() error { return nil }
	phase, end := context.WithCancelCause(clean)
	defer end(nil)
	if r.Nemesis != nil {
		heal = r.play(ctx, clean, end)
	}
	if _, ok := r.Nemesis.(scenario); ok {
		concurrently.Sleep(phase, r.inspection.UntilEnd(history.Never/2))
		r.Duration = max(r.recorder.Now()-began, time.Millisecond)
		return heal
	}
	for left := r.inspection.UntilEnd(r.Duration); left > 0 && r.load.Wait(phase, max(left, time.Millisecond), r.Operations); {
		left = began + r.Duration + r.pacer.extension() - r.recorder.Now()
		if r.pacer.current.Load().Unfinished() { // its heal may be planned for the very end
			left = min(left+time.Second, time.Second/10)
		}
		left = r.inspection.UntilEnd(left)
	}
	if errors.Is(context.Cause(phase), cases.ErrMeasured) {
		r.Duration, r.measured = max(r.recorder.Now()-began, time.Millisecond), true
	}
	r.loadEnded = r.load.Finished() || r.Operations > 0 && r.load.Counts().All() >= int64(r.Operations)
	return heal
}

func (r *run) begin(phase history.Phase) {
	r.phase = phase
	event := history.Event{Type: history.PhaseBegins, Phase: phase}
	if phase == history.Quiet {
		event.Wall = time.Now().UTC()
	}
	r.load.Note(event)
}

// stopAt keeps the nodes' data of the moment of the violation, without load, which then
// goes on.
func (r *run) stopAt(ctx context.Context, violation violated) {
	r.load.Cancel() // and the calls that are open come home while the data are copied
	r.recorder.Event(history.Event{Type: history.Stop, Reason: violation.Error()})
	r.tell("stopped at %.1f s: %v; copying the nodes' data …", r.recorder.Now().Seconds(), violation)
	r.gated.freeze()
	r.evidence.Snapshot(context.WithoutCancel(ctx))
	r.gated.thaw()
	r.load.Stop()
	r.load.Start(ctx)
}

// failure returns why the trial cannot go on; nil if it can.
func (r *run) failure(ctx context.Context) error {
	if ctx.Err() == nil {
		return r.recorder.Err()
	}
	how := "interrupted"
	if cause := context.Cause(ctx); errors.As(cause, new(*guard.Panic)) || errors.As(cause, new(*clientload.UnkeyedError)) || errors.As(cause, new(misconfigured)) || errors.As(cause, new(lost)) {
		how = "aborted"
	}
	return r.partial(fmt.Errorf("%s at %.1f s: %w", how, r.recorder.Now().Seconds(), context.Cause(ctx)))
}

// partial adds the run directory to the error that has ended the run, unless the directory is temporary.
func (r *run) partial(err error) error {
	if caller.ArgsOf(r.Trial).Temporary {
		return err
	}
	return fmt.Errorf("%w; the partial run is in %s", err, r.Dir)
}

// play lets the nemesis work until heal is called, which returns when all is
// healed. A liveness check ends with clean. A nemesis that has finished measuring calls endPhase.
func (r *run) play(trial, clean context.Context, endPhase func(cause error)) (heal func() error) {
	ctx, cancel := context.WithCancel(trial)
	var polling sync.WaitGroup
	stage := Stage{
		Cluster: r.gated, World: changeable{r.World, r.Trial}, Duration: r.Duration, Rand: random(r.Seed, 0),
		Lines: func(ctx context.Context, visit func(cluster.Node, string)) {
			logsIn(r.files).Follow(ctx, r.members.Nodes, r.logWrites(), visit)
		},
		Spares: r.members.Spares(), Versions: r.versions, Pace: r.pacer.pace, Liveness: r.liveness(clean, r.recovery, r.source),
		Record: func(event history.Event) { r.pacer.recordFault(ctx, event, &polling) },

		Roles: r.Target.Roles, Maintenance: r.Target.Maintenance, Serves: r.source.serves, Updated: r.source.updated, CaughtUp: r.caughtUp,
		AwaitsFailover: func(fault int) bool { return r.pacer.current.Load().AwaitsFailover(r.recorder.Now(), fault) },
	}
	if r.leaders != nil {
		stage.Leader, stage.Leaders, stage.LeaderTimeout = r.leaders.leader, r.leaders.all, r.leaders.slow
	}
	if focus := r.load.Focus; focus != nil {
		stage.Announce = func(in time.Duration) { focus.Expect(r.recorder.Now() + in) }
	}
	stage.Change = func(ctx context.Context, joins int, leaving []cluster.Node) ([]cluster.Node, error) {
		ctx, cancel := during(trial, ctx)
		defer cancel()
		return r.changer.Change(ctx, joins, leaving)
	}
	stage.Attempt = func(ctx context.Context, leaving cluster.Node) (cluster.Node, bool, error) {
		ctx, cancel := during(trial, ctx)
		defer cancel()
		return r.changer.Attempt(ctx, leaving)
	}
	stage.Join = func(ctx context.Context) (cluster.Node, error) {
		joining, err := stage.Change(ctx, 1, nil)
		return cmp.Or(joining...), err
	}
	stage.Leave = func(ctx context.Context, node cluster.Node) error {
		_, err := stage.Change(ctx, 0, []cluster.Node{node})
		return err
	}
	played := make(chan error, 1)
	go func() {
		var err error
		defer func() { played <- err }()
		defer r.guard.Recover("the nemesis", &err)
		if s, ok := r.Nemesis.(scenario); ok {
			defer endPhase(errStepsEnded)
			err = r.playSteps(ctx, s, stage)
			return
		}
		err = r.Nemesis.Play(ctx, stage)
		if errors.Is(err, cases.ErrMeasured) {
			endPhase(err)
			err = nil
		}
	}()
	return func() error {
		cancel()
		defer polling.Wait()
		return <-played
	}
}

// logWrites returns a function whose result grows with the nodes' logs, or nil if the world has none.
func (r *run) logWrites() func() int64 {
	if counter, ok := cluster.As[interface{ LogWrites() int64 }](r.members); ok {
		return counter.LogWrites
	}
	return nil
}

// during returns ctx, which now ends with the trial, too. A nemesis does not cut its actions short, and
// a change of members may take long.
func during(trial, ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(trial, cancel)
	return ctx, func() { stop(); cancel() }
}

// random returns a stream of its own for each seed and user.
func random(seed, user uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, user)) }
