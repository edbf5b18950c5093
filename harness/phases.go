package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/guard"
)

// phases plays quiet, faults, recovery and final. The first two end with clean,
// which the first violation ends.
func (r *run) phases(ctx, clean context.Context) error {
	stopTelling := r.tellProgress()
	defer stopTelling()

	if err := r.plan(); err != nil {
		return err
	}
	if !r.manifest.Virtual {
		defer detectStalls(r.recorder.Now, r.recordStall)()
	}
	r.begin(history.Quiet)
	r.load.start(ctx)
	defer r.load.stop()
	unanswered := r.warmUp(clean)
	if err := cmp.Or(r.failure(ctx), r.crashes.endWarmUp(), unanswered, r.updateManifest()); err != nil {
		return err
	}

	heal := func() error { return nil }
	if clean.Err() == nil {
		if r.leaders == nil {
			var release func()
			r.leaders, release = r.observedLeaders(ctx)
			defer release()
		}
		r.begin(history.Faults)
		began := r.recorder.Now()
		r.startPacing(began)
		if r.Nemesis != nil {
			heal = r.play(ctx, clean)
		}
		for left := r.Duration; left > 0 && r.load.wait(clean, max(left, time.Millisecond), r.Operations); {
			left = began + r.Duration + r.extension() - r.recorder.Now()
			if r.pacer.Load().Unfinished() { // its heal may be planned for the very end
				left = min(left+time.Second, time.Second/10)
			}
		}
		r.loadEnded = r.load.finished() || r.Operations > 0 && r.load.counts.all() >= int64(r.Operations)
	}
	if errors.Is(context.Cause(clean), errOutOfTime) && ctx.Err() == nil {
		r.tell("stopping the workload early at %.1f s: %v", r.recorder.Now().Seconds(), errOutOfTime)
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
	r.compareMembersBeforeRetry(ctx)
	if err := r.changer.Settle(ctx, r.atMost(r.changer.Timeout, r.Recovery+finalReserve+checkReserve+closeReserve)); err != nil {
		r.tell("%v", err)
	}
	r.begin(history.Recovery)
	healed := r.recorder.Now()
	r.load.wait(ctx, r.Recovery, 0)
	r.awaitRecovery(ctx, healed)
	r.load.stop()
	if err := r.failure(ctx); err != nil {
		return err
	}
	r.tellUnbegun()
	r.final(ctx)
	return r.failure(ctx)
}

// note records the event, and has progress tell of it.
func (r *run) note(event history.Event) {
	r.recorder.Event(event)
	r.load.situation.note(event, r.recorder.Now())
}

func (r *run) begin(phase history.Phase) {
	r.phase = phase
	event := history.Event{Type: history.PhaseBegins, Phase: phase}
	if phase == history.Quiet {
		event.Wall = time.Now().UTC()
	}
	r.note(event)
}

// tellUnbegun records which phases of the workload's own the load did not come to.
func (r *run) tellUnbegun() {
	for _, gates := range r.load.phased {
		under := 1 + slices.IndexFunc(gates, func(b *barrier) bool { return b.missing.Load() > 0 }) // way; or 0
		if 0 < under && under < len(gates) {
			r.recorder.Event(history.Event{Type: history.Unbegun, Reason: fmt.Sprintf("phase %d of %d", under+1, len(gates))})
		}
	}
}

// stopAt keeps the nodes' data of the moment of the violation, without load, which then
// goes on.
func (r *run) stopAt(ctx context.Context, violation violated) {
	r.load.cancel() // and the calls that are open come home while the data are copied
	r.recorder.Event(history.Event{Type: history.Stop, Reason: violation.Error()})
	r.tell("stopped at %.1f s: %v; copying the nodes' data …", r.recorder.Now().Seconds(), violation)
	r.gated.freeze()
	r.evidence.Snapshot(context.WithoutCancel(ctx))
	r.gated.thaw()
	r.load.stop()
	r.load.start(ctx)
}

// failure returns why the trial cannot go on; nil if it can.
func (r *run) failure(ctx context.Context) error {
	if ctx.Err() == nil {
		return r.recorder.Err()
	}
	how := "interrupted"
	if cause := context.Cause(ctx); errors.As(cause, new(*guard.Panic)) || errors.As(cause, new(*unkeyed)) || errors.As(cause, new(misconfigured)) || errors.As(cause, new(lost)) {
		how = "aborted"
	}
	return fmt.Errorf("%s at %.1f s: %w; the partial run is in %s", how, r.recorder.Now().Seconds(), context.Cause(ctx), r.Dir)
}

// plan gives the load's workers what the workload wants of them, at the trial's rate.
func (r *run) plan() (err error) {
	defer r.guard.Recover("the workload's Generators", &err)
	var workers []Worker
	for _, seat := range r.load.seats {
		workers = append(workers, seat.worker)
	}
	rate := func() float64 { return r.load.calibration.OfferedRate() / float64(r.Concurrency) }
	for i, generator := range Plan(r.Workload.Generators).generators(workers) {
		r.load.generators = append(r.load.generators, r.load.throttled(variableRate(workers[i].Rand, rate, without(r.Target.Lacks, generator))))
	}
	return nil
}

// play lets the nemesis work until heal is called, which returns when all is
// healed. A liveness check ends with clean.
func (r *run) play(trial, clean context.Context) (heal func() error) {
	ctx, cancel := context.WithCancel(trial)
	var polling sync.WaitGroup
	stage := Stage{
		Cluster: r.gated, World: changeable{r.World, r.Trial}, Duration: r.Duration, Rand: random(r.Seed, 0),
		Lines: func(ctx context.Context, visit func(cluster.Node, string)) {
			logsIn(r.files).Follow(ctx, r.cluster.Nodes, visit)
		},
		Spares: r.members.Spares(), Versions: r.versions, Pace: r.pace, Liveness: r.liveness(clean),
		Record: func(event history.Event) { r.recordFault(ctx, event, &polling) },
	}
	if r.leaders != nil {
		stage.Leader, stage.LeaderTimeout = r.leaders.leader, r.leaders.slow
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
		err = r.Nemesis.Play(ctx, stage)
	}()
	return func() error {
		cancel()
		defer polling.Wait()
		return <-played
	}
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
