package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/coverage"
	"github.com/rashomon-io/rashomon/harness/internal/evidence"
	"github.com/rashomon-io/rashomon/harness/internal/guard"
	"github.com/rashomon-io/rashomon/harness/internal/load"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/internal/runenv"
)

// A run is a trial while it is carried out. What it is made of is there once the step
// that needs it begins.
type run struct {
	*Trial
	files        string                      // names the run directory where the trial lives: see cluster.Virtual
	aside        func(func(context.Context)) // calls a function in real time
	guard        *guard.Guard                // whose Fail ends the trial
	watch        *watch
	members      *membership.Cluster
	changer      *membership.Changer
	evidence     *evidence.Collector
	prober       *probing.Prober
	cluster      cluster.Cluster
	startup      time.Duration // until that served
	gated        gated         // the nemesis's way to the cluster
	recorder     *history.Recorder
	load         *load.Load
	clients      *clients
	pacer        *faultPacer
	availability availability
	unparsed     unparsedAnswers
	restarts     startRestarts
	packages     nodePackages
	env          *runenv.Env
	logbook      *evidence.Logbook // of the nodes' own logs
	versions     *Versions         // that nodes run; nil if the target has but one

	manifest  history.Manifest // as it was last written
	phase     history.Phase    // the last one that began
	loadEnded bool             // whether the workload or Operations ended the faults phase
	leaders   *leaderQuery     // nil if the system has no leader
	sampler   *probing.Sampler // nil if the target has no probe
	healed    time.Duration    // when the last fault was healed
}

func newRun(trial *Trial) *run {
	r := &run{Trial: trial, files: trial.Dir, guard: trial.newGuard(), logbook: evidence.NewLogbook()}
	if trial.Target.Upgrade != nil {
		r.versions = &Versions{upgrade: *trial.Target.Upgrade}
	}
	return r
}

// live carries the trial out in its world's own time, if that has one.
func (r *run) live(ctx context.Context) (recorded *history.Run, result checker.Result, left, err error) {
	_, isVirtual := r.World.(cluster.Virtual)
	if err := r.writeManifest(isVirtual); err != nil {
		return &history.Run{Dir: r.Dir}, result, nil, err
	}
	type outcome struct {
		recorded  *history.Run
		result    checker.Result
		left, err error
	}
	told := make(chan outcome, 1)
	standstill := r.inWorldTime(ctx, func(ctx context.Context) {
		var o outcome
		o.recorded, o.result, o.left, o.err = r.carryOut(ctx)
		told <- o
	})
	select {
	case o := <-told:
		if standstill != nil {
			o.left = errors.Join(o.left, standstill)
		}
		return o.recorded, o.result, o.left, o.err
	default: // it goes on, without time
		return &history.Run{Dir: r.Dir}, result, nil, fmt.Errorf("%w; the partial run is in %s", standstill, r.Dir)
	}
}

// carryOut records the trial, judges it, and keeps the nodes' data if the target has broken its
// claim. What of the cluster could not be removed is left.
func (r *run) carryOut(ctx context.Context) (recorded *history.Run, result checker.Result, left, err error) {
	recorded = &history.Run{Dir: r.Dir}
	left, err = r.onCluster(ctx, func(ctx context.Context) (err error) {
		if err := r.record(ctx); err != nil {
			return err
		}
		r.aside(func(ctx context.Context) {
			var judged *history.Run
			if judged, result, err = r.judge(ctx); judged != nil {
				recorded = judged
			}
		})
		if err == nil && result.AsClaimed == checker.NotAsClaimed {
			r.evidence.KeepData(ctx)
		} else if err == nil {
			err = r.unparsed.err()
		}
		return err
	})
	return recorded, result, left, err
}

// onCluster calls do once a cluster of the trial's own serves, and removes that then. What could not be
// removed is left.
func (r *run) onCluster(ctx context.Context, do func(context.Context) error) (left, err error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	r.guard.Fail = fail
	defer r.trimLogs()()
	r.env = &runenv.Env{Settings: r.Settings, Logs: filepath.Join(r.files, history.LogsDir)}
	if err := r.build(ctx); err != nil {
		return nil, whyNot(ctx, err)
	}
	defer func() {
		r.watch.end()
		if err := r.env.Close(); err != nil {
			r.tell("%v", err)
		}
		left = r.cluster.Close()
	}()
	err = r.start(ctx)
	if _, stormed := stormOf(ctx); err != nil && !stormed { // a storm is a violation even at the start
		return nil, whyNot(ctx, err)
	}
	if err := r.checkLinks(ctx); err != nil {
		return nil, err
	}
	return nil, do(ctx)
}

// build has the world lay out the cluster.
func (r *run) build(ctx context.Context) (err error) {
	if own := r.Target.World; r.Target.WorldReason != "" && own != nil && own.Name() == r.World.Name() {
		r.tell("using the %s world, because %s", own.Name(), r.Target.WorldReason)
	}
	r.tell("starting a %d-node cluster (world %s, seed %d) …", r.Nodes, r.World.Name(), r.Seed)
	for _, note := range r.Target.Notes {
		r.tell("%s", note)
	}
	r.watch = newWatch(r.Trial, logsIn(r.files))
	progress := func(step string) { r.tell("%s", step) }
	if err := r.install(ctx, progress); err != nil {
		return fmt.Errorf("install %s: %w", r.Target, err)
	}
	r.members = membership.New(membership.Config{
		Nodes: r.Nodes, Serving: r.layout.serving, Workers: r.Concurrency, Logs: logsIn(r.files), Env: r.env,
		Changes: slices.Contains(r.needs(), cluster.MembersFault) && r.changeable() == nil,
	})
	all, err := r.World.Build(ctx, cluster.Spec{
		Nodes: cluster.Names(r.Nodes + len(r.members.Spares())), Roles: r.layout.roles, Ports: r.Target.Ports, Services: r.Target.Services, Program: r.program, Faults: r.needs(), Logs: filepath.Join(r.files, history.LogsDir),
		Exited: r.exited, Lost: r.lost, Stormed: r.stormed, Progress: progress, SyncTime: cmp.Or(r.SyncTime, DefaultSyncTime),
	})
	if err != nil {
		return fmt.Errorf("build a %d-node cluster of %s: %w", r.Nodes, r.Target, err)
	}
	if err := r.buildPackages(progress); err != nil {
		return errors.Join(err, all.Close())
	}
	r.members.Cluster, r.cluster, r.leaders = all, r.members, r.queriedLeaders()
	r.clients = &clients{trial: r.Trial, cluster: r.members, guard: r.guard}
	r.sampler = r.Target.Probe.sampler(r.members, r.guard, r.probeTimeout())
	return nil
}

// record has the history and the events of the trial written, up to their end.
func (r *run) record(ctx context.Context) (err error) {
	sessions := r.clients.connectAll(ctx, r.members.Home)
	if r.leaders != nil && len(r.needs()) > 0 && !r.isVirtual() {
		r.leaders.measure(ctx)
	}
	var metered cluster.Metered
	if r.nemesisName() != "none" {
		metered, _ = r.members.Cluster.(cluster.Metered)
	}
	meter := coverage.Start(ctx, metered, r.tell)
	if r.recorder, err = history.NewRecorder(r.files); err != nil {
		for _, opened := range sessions {
			if opened != nil {
				opened.Close()
			}
		}
		return err
	}
	r.assemble()
	r.recorder.Annotate(func(e *history.Event) { meter.Annotate(ctx, e) })
	r.watch.recordBy(r.recorder.Event)
	clean, foul := context.WithCancelCause(ctx)
	defer foul(nil)
	if !r.deadline.IsZero() {
		var cancel context.CancelFunc
		clean, cancel = context.WithDeadlineCause(clean, r.deadline.Add(-r.afterFaults()), errOutOfTime)
		defer cancel()
	}
	var stream *checker.Stream
	var telling sync.WaitGroup
	defer telling.Wait()
	if r.watched {
		stream = r.Workload.(Streamer).Stream()
		r.recorder.Observe(&watching{stream, func(first violated) {
			if r.FailFast {
				foul(first)
			} else { // the recorder does not wait for a terminal that stands still
				telling.Go(func() { r.tell("%v", first) })
			}
		}})
	}
	r.clients.crashes.watching.Store(true)
	r.assembleLoad(sessions)
	stopSampling := r.prober.StartSampling(ctx)
	err = r.phases(ctx, clean)
	stopSampling()
	if hung := r.load.Close(); hung != nil {
		r.tell("%v", hung)
	}
	if err == nil {
		sleep(ctx, lastLook)
		catchUp := r.prober.AwaitCatchUp(ctx)
		r.compareMembers(ctx, catchUp)
		unlinked := r.cluster.Linked() // needs running nodes, whereas the disks are complete only afterwards
		r.evidence.EndWriting(ctx)
		if r.nemesisName() != "none" {
			r.recorder.Event(meter.Finish(ctx, unlinked, r.Target.LogFiles))
		}
		r.endDeterminism()
		r.evidence.SearchLogs(ctx, slices.Concat(DefaultLogPatterns, r.Target.LogPatterns), r.watch.quotes)
		r.evidence.KeepLogs(ctx)
		err = cmp.Or(r.failure(ctx), r.prober.Write(catchUp))
	}
	if s, stormed := stormOf(ctx); stormed {
		err = r.recordStorm(s)
	}
	if err == nil {
		r.recorder.Event(history.Event{Type: history.PhaseBegins, Phase: history.Done})
	}
	r.watch.end()
	if closeErr := r.recorder.Close(); closeErr != nil && !errors.Is(err, closeErr) {
		return errors.Join(err, fmt.Errorf("record the history in %s: %w", r.Dir, closeErr))
	}
	if r.FailFast && stream.Off() != "" {
		r.tell("the trial may have continued past its first violation: live checking was %s", stream.Off())
	}
	return err
}

// judge checks what was recorded, and writes the result.
func (r *run) judge(ctx context.Context) (recorded *history.Run, result checker.Result, err error) {
	defer func() {
		if value := recover(); value != nil {
			err = &guard.Panic{What: "the workload's Check", Value: value, Stack: guard.Stack()}
		}
	}()
	r.tell("checking …")
	defer live.To(r.Progress).Time(r.Target.String(), "checking, %.0f s …")()
	recorded, err = history.ReadOptions{Pack: r.Pack}.ReadRun(r.Dir)
	if err == nil {
		err = r.finishManifest(recorded)
	}
	if err != nil {
		return nil, result, err
	}
	if !r.deadline.IsZero() {
		r.Options.Budget.Time = min(cmp.Or(r.Options.Budget.Time, checker.DefaultBudget.Time), max(time.Until(r.deadline)-closeReserve, time.Second))
	}
	options := r.Options
	options.Drawing = filepath.Join(r.Dir, history.PorcupineFile)
	result = r.Workload.Check(ctx, recorded, options)
	return recorded, result, history.WriteJSON(filepath.Join(r.Dir, history.ResultFile), result)
}
