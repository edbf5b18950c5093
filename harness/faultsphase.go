package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/course"
	"github.com/rashomon-io/rashomon/harness/internal/evidence"
	"github.com/rashomon-io/rashomon/harness/internal/gate"
	"github.com/rashomon-io/rashomon/harness/internal/leading"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/pacer"
	"github.com/rashomon-io/rashomon/harness/internal/phases"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

// A faultsPhase lets the nemesis work under the load.
type faultsPhase struct {
	nemesis    Nemesis                            // nil if there is none
	steps      func(context.Context, Stage) error // plays the nemesis if that is a scenario, and is nil otherwise
	length     time.Duration                      // without the pacer's waits
	operations int                                // as in Trial
	inspection *inspect.Session                   // may be nil

	stage    Stage // without the fields that newStage sets
	source   pacer.Source
	course   *course.Course
	load     *clientload.Load
	drivers  *phases.Drivers // nil if the target has none
	episodes *episodeLoad    // nil if the nemesis gives no cues
	// readReplicas, if not nil, heals the faults and ends the phase with reads of their victims.
	readReplicas func(ctx context.Context, leaders *leading.Query, began time.Duration, heal func() error) error

	pacer    *pacer.Pacer
	changer  *membership.Changer
	gated    gate.Cluster
	evidence *evidence.Collector
	guard    *guard.Guard
	measured *limits.Measurements
}

// inject runs the phase until its time is over or clean ends, and returns a function that heals the faults.
// The leaders are nil if the system has none.
func (p *faultsPhase) inject(ctx, clean context.Context, leaders *leading.Query) (heal func() error) {
	p.course.Begin(history.Faults)
	if p.drivers != nil {
		p.drivers.Ledger.EndWarmUp(nil)
	}
	began := p.course.Now()
	p.pacer.Start(began, leaders, p.source)
	heal = func() error { return nil }
	phase, end := context.WithCancelCause(clean)
	defer end(nil)
	if p.nemesis != nil {
		heal = p.play(ctx, leaders, end)
	}
	elapsed := func() time.Duration { return max(p.course.Now()-began, time.Millisecond) }
	if p.steps != nil {
		concurrently.Sleep(phase, p.inspection.UntilEnd(history.Never/2))
		p.measured.Faults = elapsed()
		return heal
	}
	p.await(phase, began)
	p.measured.OnlyMeasured = errors.Is(context.Cause(phase), cases.ErrMeasured)
	if p.measured.OnlyMeasured || errors.Is(context.Cause(phase), errEpisodesEnded) {
		p.measured.Faults = elapsed()
	}
	usedUp := p.operations > 0 && p.load.Counts().All() >= int64(p.operations)
	p.measured.LoadEnded = usedUp || p.load.Finished()
	hadWholeLength := phase.Err() == nil && !p.measured.LoadEnded
	if p.readReplicas == nil || !hadWholeLength {
		return heal
	}
	err := p.readReplicas(phase, leaders, began, heal)
	return func() error { return err }
}

// await returns when the phase has had its length, which the pacer may extend, or when the load has ended.
func (p *faultsPhase) await(ctx context.Context, began time.Duration) {
	left := p.inspection.UntilEnd(p.length)
	for left > 0 && p.load.Wait(ctx, max(left, time.Millisecond), p.operations) {
		left = began + p.length + p.pacer.Extension() - p.course.Now()
		if p.pacer.Current().Unfinished() { // Its heal may be planned for the very end.
			left = min(left+time.Second, time.Second/10)
		}
		left = p.inspection.UntilEnd(left)
	}
}

// end reports why the phase has ended early, if it has, and heals the faults.
func (p *faultsPhase) end(ctx, clean context.Context, heal func() error) error {
	if violation, ok := errors.AsType[violated](context.Cause(clean)); ok {
		p.keepData(ctx, violation)
	}
	err := heal()
	switch {
	case err == nil:
		return nil
	case errors.As(err, new(*guard.Panic)): // which has ended ctx
		return cmp.Or(p.course.Failure(ctx), err)
	}
	return errors.Join(p.course.Failure(ctx), fmt.Errorf("nemesis %q: %w", p.nemesis.Name(), err))
}

// keepData copies the nodes' data as it is at a violation. The load pauses meanwhile.
func (p *faultsPhase) keepData(ctx context.Context, violation violated) {
	p.load.Cancel() // Open calls return while the data is copied.
	p.course.Recorder.Event(history.Event{Type: history.Stop, Reason: violation.Error()})
	p.course.Logf("stopped at %.1f s: %v; copying the nodes' data …", p.course.Now().Seconds(), violation)
	p.gated.Freeze()
	p.evidence.Snapshot(context.WithoutCancel(ctx))
	p.gated.Thaw()
	p.load.Stop()
	p.load.Start(ctx)
}

// play lets the nemesis work until heal is called, which returns when all is healed. A nemesis that has finished
// its steps or its measurements calls endPhase.
func (p *faultsPhase) play(trial context.Context, leaders *leading.Query, endPhase func(cause error)) (heal func() error) {
	ctx, cancel := context.WithCancel(trial)
	var polling sync.WaitGroup
	stage := p.newStage(trial, leaders)
	stage.Record = func(event history.Event) {
		if p.episodes != nil && cue.Of(event) != "" {
			p.episodes.follow(trial, event, endPhase)
		} else {
			p.pacer.RecordFault(ctx, event, &polling)
		}
	}
	played := make(chan error, 1)
	go func() {
		var err error
		defer func() { played <- err }()
		defer p.guard.Recover("the nemesis", &err)
		if p.steps != nil {
			defer endPhase(errStepsEnded)
			err = p.steps(ctx, stage)
			return
		}
		err = p.nemesis.Play(ctx, stage)
		if errors.Is(err, cases.ErrMeasured) {
			endPhase(err)
			err = nil
		}
	}()
	return func() error {
		cancel()
		defer polling.Wait()
		defer p.episodes.wait()
		return <-played
	}
}

// newStage adds the pacer, the load, the leaders and the changes of members to the stage.
func (p *faultsPhase) newStage(trial context.Context, leaders *leading.Query) Stage {
	stage := p.stage
	stage.Cluster = p.gated
	stage.Duration = p.length
	stage.Pace = p.pacer.Pace
	stage.AwaitsFailover = func(fault int) bool { return p.pacer.Current().AwaitsFailover(p.course.Now(), fault) }
	stage.Serves = p.source.Serves
	stage.Updated = p.source.Updated
	if focus := p.load.Focus; focus != nil {
		stage.Announce = func(in time.Duration) { focus.Expect(p.course.Now() + in) }
	}
	if leaders != nil {
		stage.Leader = leaders.Leader
		stage.Leaders = leaders.All
		stage.LeaderTimeout = leaders.Slow
	}
	stage.Change = func(ctx context.Context, joins int, leaving []cluster.Node) ([]cluster.Node, error) {
		ctx, cancel := during(trial, ctx)
		defer cancel()
		return p.changer.Change(ctx, joins, leaving)
	}
	stage.Attempt = func(ctx context.Context, leaving cluster.Node) (cluster.Node, bool, error) {
		ctx, cancel := during(trial, ctx)
		defer cancel()
		return p.changer.Attempt(ctx, leaving)
	}
	stage.Join = func(ctx context.Context) (cluster.Node, error) {
		joining, err := stage.Change(ctx, 1, nil)
		return cmp.Or(joining...), err
	}
	stage.Leave = func(ctx context.Context, node cluster.Node) error {
		_, err := stage.Change(ctx, 0, []cluster.Node{node})
		return err
	}
	return stage
}

// during returns ctx, which now ends with the trial, too. A nemesis does not cut its actions short, and
// a change of members may take long.
func during(trial, ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(trial, cancel)
	return ctx, func() { stop(); cancel() }
}
