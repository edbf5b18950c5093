package harness

import (
	"cmp"
	"context"
	cryptorand "crypto/rand"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/internal/oneline"
	"github.com/rashomon-io/rashomon/internal/pacing"
	"github.com/rashomon-io/rashomon/internal/runenv"
)

const (
	finalBudget   = 60 * time.Second       // for the final operations
	stopBudget    = 5 * time.Second        // for client calls to return after their client was closed
	lastLook      = 250 * time.Millisecond // for a node to end that the last operations bring down
	progressEvery = 2 * time.Second        // while the cluster is not ready
)

// Run runs the trial and judges it. What it recorded stays in trial.Dir, also
// when it fails or ctx ends; the returned run has that directory's name. An
// error means that the trial could not be carried out, not that the target
// misbehaved: that is what the result says. An error beside a result that has a
// verdict is of what came after: the report could not be written, or the cluster not
// be removed.
func Run(ctx context.Context, trial Trial) (*history.Run, checker.Result, error) {
	none := checker.Result{}
	if err := trial.complete(ctx); err != nil {
		return nil, none, err
	}
	if err := trial.makeDir(); err != nil {
		return nil, none, err
	}
	if !trial.deadline.IsZero() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadlineCause(ctx, trial.deadline.Add(-closeReserve), errOutOfTime)
		defer cancel()
	}
	defer trial.watchGarbage()()
	recorded, result, left, err := newRun(&trial).live(ctx)
	if left == nil && trial.fallBack(err) {
		recorded, result, left, err = newRun(&trial).live(ctx)
	}
	if err != nil {
		return recorded, result, errors.Join(err, left)
	}
	if trial.Report != nil {
		if err := trial.Report(trial.Dir); err != nil {
			return recorded, result, errors.Join(fmt.Errorf("write the report for %s: %w", trial.Dir, err), left)
		}
	}
	return recorded, result, left
}

// makeDir makes the run directory, if that is not another run's already.
func (t *Trial) makeDir() error {
	if t.Dir == "" {
		dir, err := history.CreateRunDir("runs", t.Target.String()+"-"+t.Workload.Name(), time.Now())
		if err != nil {
			return err
		}
		t.Dir = dir
	}
	if _, err := os.Stat(filepath.Join(t.Dir, history.HistoryFile)); err == nil {
		return fmt.Errorf("trial: %s already contains a run; choose another directory", t.Dir)
	}
	return os.MkdirAll(filepath.Join(t.Dir, history.LogsDir), 0o755)
}

// complete fills in the defaults and refuses what cannot be run.
func (t *Trial) complete(ctx context.Context) error {
	standing, _ := cmp.Or(t.World, t.Target.World).(cluster.Standing)
	if t.Target.Program == nil && standing == nil || t.Target.Open == nil {
		return errors.New("trial: the target must set Program and Open")
	}
	if t.Workload == nil {
		return errors.New("trial: Workload is not set; use one such as workloads.Register{}")
	}
	if err := t.validateClaim(); err != nil {
		return err
	}
	if err := t.Target.Probe.validate(); err != nil {
		return err
	}
	if _, err := NewValueCodec(t.ValueSize); err != nil {
		return fmt.Errorf("trial: %w", err)
	}
	if err := t.completeSettings(); err != nil {
		return err
	}
	if t.FailFast {
		if err := CanFailFast(t.Workload); err != nil {
			return fmt.Errorf("trial: %w", err)
		}
	}
	t.World = cmp.Or(t.World, t.Target.World)
	if t.World == nil {
		return fmt.Errorf("trial: no world to run %s in; set World, for example to process.World()", t.Target)
	}
	if standing != nil {
		// The word is the trial's own, as what the one before has written is there still.
		t.keyPrefix = standing.KeyPrefix() + strings.ToLower(cryptorand.Text()[:10]) + "."
		t.Nodes = cmp.Or(t.Nodes, standing.Size())
	}
	if err := t.applyDefaults(); err != nil {
		return err
	}
	t.Nodes = cmp.Or(t.Nodes, 5)
	if t.Nodes < 1 || t.Nodes > MaxNodes {
		return fmt.Errorf("trial: invalid node count %d (want 1 to %d)", t.Nodes, MaxNodes)
	}
	var err error
	if t.layout, err = t.Target.layOut(t.Nodes); err != nil {
		return err
	}
	t.Concurrency = cmp.Or(t.Concurrency, 4*len(t.layout.serving))
	if t.Concurrency < 1 || t.Concurrency > MaxConcurrency {
		return fmt.Errorf("trial: invalid client count %d (want 1 to %d)", t.Concurrency, MaxConcurrency)
	}
	t.Rate = cmp.Or(t.Rate, defaultRateFor(t.ValueSize))
	if math.IsNaN(t.Rate) || math.IsInf(t.Rate, 0) {
		return fmt.Errorf("trial: invalid rate %v (want operations per second, or a negative number for no limit)", t.Rate)
	}
	t.Quiet = cmp.Or(t.Quiet, 2*time.Second)
	t.Duration = cmp.Or(t.Duration, DefaultDuration)
	t.Recovery = cmp.Or(t.Recovery, 3*time.Second)
	t.Timeout = cmp.Or(t.Timeout, defaultTimeout)
	if min(t.Quiet, t.Duration, t.Recovery, t.Timeout) < 0 {
		return errors.New("trial: the warm-up, duration, recovery and timeout must not be negative")
	}
	for _, pattern := range t.Target.LogFiles {
		if _, err := path.Match(pattern, ""); err != nil {
			return fmt.Errorf("trial: invalid pattern %q in the target's LogFiles (see path.Match for the syntax)", pattern)
		}
	}
	t.Seed = cmp.Or(t.Seed, rand.Uint64N(1_000_000))
	_, virtual := t.World.(cluster.Virtual) // where the watch would be one more goroutine, and the history another
	t.watched = t.FailFast || t.Progress != nil && !virtual && CanFailFast(t.Workload) == nil
	if t.Progress == nil {
		t.Progress = io.Discard
	}
	progress := live.To(t.Progress) // which takes lines from several goroutines
	t.Progress = progress
	return cmp.Or(t.canInject(ctx, progress), t.inTime())
}

// canInject refuses a nemesis that could not do anything.
func (t *Trial) canInject(ctx context.Context, progress *live.Display) error {
	if t.Nemesis == nil {
		return nil
	}
	if limited, ok := t.Nemesis.(interface{ CheckDuration(time.Duration) error }); ok {
		if err := limited.CheckDuration(t.Duration); err != nil {
			return err
		}
	}
	defer progress.Time(t.Target.String()+": checking which faults can be injected", "%.0f s so far …")()
	if err := t.Nemesis.Possible(ctx, changeable{t.World, t}, cluster.Names(t.Nodes), t.layout.roles); err != nil {
		return fmt.Errorf("nemesis %q cannot inject any fault: %w", t.Nemesis.Name(), err)
	}
	return nil
}

// validateClaim refuses a claim of what nobody can judge.
func (t *Trial) validateClaim() error {
	if err := t.Target.Claim.Validate(); err != nil {
		return fmt.Errorf("trial: invalid claim for %s: %w", t.Target, err)
	}
	anomalies := anomaly.All
	if own, ok := t.Workload.(OwnAnomalies); ok {
		anomalies = slices.Concat(anomalies, own.Anomalies())
	}
	for _, name := range slices.Concat(t.Target.Claim.Expect, t.Target.Claim.Allow, t.Target.Claim.Forbid) {
		if !slices.Contains(anomalies, anomaly.Name(name)) {
			return fmt.Errorf("trial: the claim of %s expects the unknown anomaly %q (available: %q)", t.Target, name, anomalies)
		}
	}
	return nil
}

func (t *Trial) nemesisName() string {
	if t.Nemesis == nil {
		return "none"
	}
	return t.Nemesis.Name()
}

func (t *Trial) needs() []cluster.Fault {
	if t.Nemesis == nil {
		return nil
	}
	return t.Nemesis.Needs()
}

// harmsDisks returns whether there may be faults of disks.
func (t *Trial) harmsDisks(ctx context.Context) bool {
	return slices.Contains(t.needs(), cluster.DiskFault) && t.World.Supports(ctx, cluster.DiskFault) == nil
}

// kinds are what the workload's own kinds mean.
func (t *Trial) kinds() history.Kinds {
	if own, ok := t.Workload.(OwnKinds); ok {
		return own.Kinds()
	}
	return nil
}

func (t *Trial) tell(format string, arguments ...any) {
	oneline.Fprintf(t.Progress, "%s: %s\n", t.Target, fmt.Sprintf(format, arguments...))
}

// A run is a trial while it is carried out. What it is made of is there once the step
// that needs it begins.
type run struct {
	*Trial
	files    string                      // names the run directory where the trial lives: see cluster.Virtual
	aside    func(func(context.Context)) // calls a function in real time
	fail     context.CancelCauseFunc     // ends it
	watch    *watch
	members  *membership
	cluster  cluster.Cluster
	startup  time.Duration // until that served
	gate     *gate         // the nemesis's way to the cluster
	recorder *history.Recorder
	load     *load
	unparsed unparsedAnswers
	crashes  clientCrashes
	restarts startRestarts
	packages nodePackages
	env      *runenv.Env
	logbook  *logbook  // of the nodes' own logs
	versions *Versions // that nodes run; nil if the target has but one

	manifest     history.Manifest // as it was last written
	phase        history.Phase    // the last one that began
	plannedQuiet time.Duration
	loadEnded    bool                         // whether the workload or Operations ended the faults phase
	connects     bool                         // whether the clients are Connectors
	leaders      *leaderQuery                 // nil if the system has no leader
	pacer        atomic.Pointer[pacing.Pacer] // nil before the faults phase
	sampler      *probing.Sampler             // nil if the target has no probe
	healed       time.Duration                // when the last fault was healed
	memberViews  *history.MemberViews         // the first lasting disagreement about the members
}

func newRun(trial *Trial) *run {
	r := &run{Trial: trial, files: trial.Dir, logbook: newLogbook(), plannedQuiet: trial.Quiet}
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
			r.keepData(ctx)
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
	ctx, r.fail = context.WithCancelCause(ctx)
	defer r.fail(nil)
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
	r.members = newMembership(r)
	all, err := r.World.Build(ctx, cluster.Spec{
		Nodes: cluster.Names(r.Nodes + len(r.members.spares)), Roles: r.layout.roles, Ports: r.Target.Ports, Services: r.Target.Services, Program: r.program, Faults: r.needs(), Logs: filepath.Join(r.files, history.LogsDir),
		Exited: r.exited, Lost: r.lost, Stormed: r.stormed, Progress: progress, SyncTime: cmp.Or(r.SyncTime, DefaultSyncTime),
	})
	if err != nil {
		return fmt.Errorf("build a %d-node cluster of %s: %w", r.Nodes, r.Target, err)
	}
	if err := r.buildPackages(progress); err != nil {
		return errors.Join(err, all.Close())
	}
	r.members.Cluster, r.cluster, r.leaders = all, r.members, r.queriedLeaders()
	r.gate = newGate(logSaver{r.cluster, r})
	if r.Target.ReplicatedLog.Forgets {
		r.gate = newGate(rereader{logSaver{r.cluster, r}, r})
	}
	if r.sampler = r.newSampler(); r.sampler != nil {
		r.gate = newGate(restartNotifier{r.gate.inner, r.sampler})
	}
	return nil
}

// record has the history and the events of the trial written, up to their end.
func (r *run) record(ctx context.Context) (err error) {
	sessions := r.connectClients(ctx)
	if r.leaders != nil && len(r.needs()) > 0 && !r.manifest.Virtual {
		r.leaders.measure(ctx)
	}
	meter := r.startMeter(ctx)
	if r.recorder, err = history.NewRecorder(r.files); err != nil {
		for _, opened := range sessions {
			if opened != nil {
				_ = r.shut(opened.client)
			}
		}
		return err
	}
	r.recorder.Annotate(func(e *history.Event) { meter.annotate(ctx, e) })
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
	r.crashes.watching.Store(true)
	r.load = newLoad(r, sessions)
	stopSampling := r.startSampling(ctx)
	err = r.phases(ctx, clean)
	stopSampling()
	if hung := r.load.close(); hung != nil {
		r.tell("%v", hung)
	}
	if err == nil {
		r.lookOn(ctx)
		catchUp := r.awaitCatchUp(ctx)
		r.compareMembers(ctx, catchUp)
		meter.finish(ctx)
		r.endDeterminism()
		r.searchLogs(ctx)
		r.keepLogs(ctx)
		err = cmp.Or(r.failure(ctx), r.writeProbes(catchUp))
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
			err = &panicked{"the workload's Check", value, stack()}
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
