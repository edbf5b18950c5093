package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"github.com/rashomon-io/rashomon/harness/internal/leading"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/assertions"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/coverage"
	"github.com/rashomon-io/rashomon/harness/internal/driving"
	"github.com/rashomon-io/rashomon/harness/internal/evidence"
	"github.com/rashomon-io/rashomon/harness/internal/guard"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/harness/internal/supervise"
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
	"github.com/rashomon-io/rashomon/internal/record/logtimes"
	"github.com/rashomon-io/rashomon/internal/world/inputs"
	"github.com/rashomon-io/rashomon/internal/world/runenv"
	"github.com/rashomon-io/rashomon/internal/world/worldrules"
)

// A run takes one trial through its phases. It creates the components and calls them in order. No
// component points back to it.
type run struct {
	*Trial
	files    string                      // the run directory's name inside the world; see cluster.Virtual
	aside    func(func(context.Context)) // calls a function in real time
	guard    *guard.Guard                // its Fail ends the trial
	redactor *evidence.Redactor
	versions *Versions // nil if the target has no upgrade
	progress progressClock

	// Set by build.
	members *membership.Cluster
	watch   *watch
	clients *clients
	drivers *driving.Runner  // nil if the target has none
	leaders *leaderQuery     // nil if the system has no leader
	sampler *probing.Sampler // nil if the target has no probe
	tally   *assertions.Tally

	// Set by record.
	recorder *history.Recorder
	evidence *evidence.Collector
	gated    gated // the cluster as the nemesis sees it
	changer  *membership.Changer
	prober   *probing.Prober
	load     *clientload.Load
	source   source
	pacer    *faultPacer
	recovery *recovery.Waiter
	meter    *coverage.Meter
	leading  *leading.Watcher        // nil unless the trial records who leads
	catchUp  func() *history.CatchUp // waits for the replicas, once

	firstTraffic func() driving.Traffic    // of the drivers, until the first fault
	tried        map[history.Counter]int64 // what they have tried since then
	stopWatching func()                    // the restarted nodes
	stopLeaders  func()

	manifest  history.Manifest // as it was last written
	startup   time.Duration    // until the cluster served
	phase     history.Phase    // the last one that began
	loadEnded bool             // whether the workload or Operations ended the faults phase
	measured  bool             // the trial only measured the system for a comparison
	healed    time.Duration    // when the last fault was healed
	writable  *writable        // after the steps of a scenario; nil unless that was tried
	unparsed  unparsedAnswers
	programs  *programs
}

func newRun(trial *Trial) *run {
	r := &run{Trial: trial, files: trial.Dir, guard: trial.newGuard()}
	r.redactor = &evidence.Redactor{Secrets: trial.secrets, LogFiles: trial.Target.LogFiles}
	for _, program := range trial.Target.Services.Companions {
		r.redactor.AddProgram(program)
	}
	if trial.Target.Upgrade != nil {
		r.versions = &Versions{upgrade: *trial.Target.Upgrade}
	}
	return r
}

// execute records the trial and checks it, and keeps the nodes' data if the target broke its claim.
// left reports what could not be removed of the cluster.
func (r *run) execute(ctx context.Context) (_ *history.Run, _ checker.Result, left, err error) {
	recorded, result := &history.Run{Dir: r.Dir}, checker.Result{}
	if err := r.writeManifest(); err != nil {
		return recorded, result, nil, err
	}
	left, err = r.visit(ctx, func(ctx context.Context) (err error) {
		if err := r.record(ctx); err != nil {
			return err
		}
		r.aside(func(ctx context.Context) {
			var checked *history.Run
			checked, result, err = r.check(ctx)
			if checked != nil {
				recorded = checked
			}
		})
		if err == nil && result.AsClaimed == checker.NotAsClaimed {
			r.evidence.KeepData(ctx)
		} else if err == nil {
			err = r.unparsed.err()
		}
		return err
	})
	if errors.As(err, new(unfinished)) { // the function above may still set recorded and result
		return &history.Run{Dir: r.Dir}, checker.Result{}, nil, r.partial(err)
	}
	if r.replay.dir != "" {
		if changes := inputs.Changes(filepath.Join(r.replay.dir, history.LogsDir), filepath.Join(r.Dir, history.LogsDir)); changes != "" {
			r.tell("the replay may differ, because %s", changes)
		}
	}
	return recorded, result, left, err
}

// onCluster starts a cluster, calls do, and removes the cluster. left reports what could not be removed.
func (r *run) onCluster(ctx context.Context, do func(context.Context) error) (left, err error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	r.guard.Fail = fail
	if !r.isVirtual() { // a virtual world trims the logs itself
		defer logsIn(r.files).StartTrimming(func(message string) { r.tell("%s", message) })()
		defer concurrently.Start(context.Background(), func(ctx context.Context) { logtimes.Poll(ctx, string(logsIn(r.files))) })()
	}
	waiting := &startWait{logf: r.tell}
	env := &runenv.Env{Settings: r.Settings, Secrets: r.secrets, Waiting: waiting.failed, Logs: filepath.Join(r.files, history.LogsDir)}
	env.Jobs = r.policy().Needs(guarantee.LateEffects)
	if err := r.build(ctx, env); err != nil {
		return nil, whyNot(ctx, err)
	}
	defer func() {
		r.watch.end()
		if err := env.Close(); err != nil {
			r.tell("%v", err)
		}
		left = r.members.Close()
	}()
	s := starter{trial: r.Trial, files: r.files, members: r.members, guard: r.guard, watch: r.watch, clients: r.clients, waiting: waiting, traced: r.programs.traced.Load}
	s.embedded = r.programs.embedded.Load
	err = s.start(ctx)
	if !r.isVirtual() { // Before the load, because it reads the executables, and also if the start has failed.
		err = cmp.Or(err, r.recordSoftware())
	}
	r.startup = s.took
	if errors.Is(err, errNotReady) {
		r.saveStacks(ctx)
	}
	if _, stormed := stormOf(ctx); err != nil && !stormed { // a storm is a violation even at the start
		return nil, r.checkPorts(ctx, whyNot(ctx, err))
	}
	if err := r.checkLinks(ctx, r.members); err != nil {
		return nil, err
	}
	return nil, do(ctx)
}

// build installs the target and has the world create the nodes, without starting them.
func (r *run) build(ctx context.Context, env *runenv.Env) error {
	if own := r.Target.World; r.Target.WorldReason != "" && own != nil && own.Name() == r.World.Name() {
		r.tell("using the %s world, because %s", own.Name(), r.Target.WorldReason)
	}
	r.tell("starting a %d-node cluster (world %s, seed %d) …", r.Nodes, r.World.Name(), r.Seed)
	for _, note := range r.Target.Notes {
		r.tell("%s", note)
	}
	if fixed := slices.IndexFunc(r.Target.Roles, func(role Role) bool { return role.Port != 0 }); fixed >= 0 && r.World.Name() == worldrules.Process {
		return fmt.Errorf("role %s has a fixed port, which local processes cannot have; use the netns, docker or sim world", r.Target.Roles[fixed].Name)
	}
	r.watch = newWatch(r.Trial, r.guard, logsIn(r.files))
	progress := func(step string) { r.tell("%s", step) }
	programs := &programs{trial: r.Trial, guard: r.guard, aside: r.aside, versions: r.versions, redactor: r.redactor}
	if err := programs.install(ctx, progress); err != nil {
		return fmt.Errorf("install %s: %w", r.Target, err)
	}
	r.members = membership.New(membership.Config{
		Nodes: r.Nodes, Topology: r.layout.Topology, Workers: r.Concurrency, Logs: logsIn(r.files), Env: env,
		Spares: r.spares(), Role: r.Target.MembersRole,
	})
	programs.members, r.watch.members, r.programs = r.members, r.members, programs
	nodes := cluster.Names(r.Nodes + len(r.members.Spares()))
	supervisor := supervise.New(nodes)
	programs.supervisor, r.watch.supervisor = supervisor, supervisor
	all, err := r.World.Build(ctx, cluster.Spec{
		Nodes: nodes, Roles: r.layout.Roles, Ports: r.Target.Ports, Services: r.services(),
		Dependencies: r.layout.Dependencies, Program: programs.program, Faults: r.worldFaults(ctx), Logs: filepath.Join(r.files, history.LogsDir),
		Exited: r.watch.exited, Lost: r.watch.lost, Stormed: r.watch.stormed, Progress: progress, SyncTime: cmp.Or(r.SyncTime, DefaultSyncTime),
	})
	if err != nil {
		return fmt.Errorf("build a %d-node cluster of %s: %w", r.Nodes, r.Target, err)
	}
	if err := programs.buildPackages(progress); err != nil {
		return errors.Join(err, all.Close())
	}
	r.members.Cluster, r.leaders = all, r.queriedLeaders()
	r.clients = &clients{trial: r.Trial, cluster: r.members, guard: r.guard}
	r.sampler = r.Target.Probe.sampler(r.members, r.guard, r.probeTimeout())
	r.useSupervisor(supervisor)
	r.tally = assertions.NewTally(r.Target.Sometimes, r.secrets)
	return nil
}

// record runs the phases, and writes the history and the events.
func (r *run) record(ctx context.Context) (err error) {
	defer r.closeDrivers()
	if err := r.prepareDrivers(ctx); err != nil {
		return err
	}
	sessions := r.clients.fitObservers(ctx, r.clients.connectAll(ctx, r.members.Home))
	if r.leaders != nil && len(r.needs()) > 0 && !r.isVirtual() {
		r.leaders.measure(ctx)
	}
	var metered cluster.Metered
	if r.nemesisName() != "none" || r.Age > 0 {
		metered, _ = cluster.As[cluster.Metered](r.members.Cluster)
	}
	r.meter = coverage.Start(ctx, metered, r.tell)
	r.catchUp = sync.OnceValue(func() *history.CatchUp {
		catchUp := r.prober.AwaitCatchUp(ctx)
		r.compareMembers(ctx, catchUp)
		return catchUp
	})
	if r.recorder, err = history.NewRecorder(r.files); err != nil {
		for _, opened := range sessions {
			if opened != nil {
				opened.Close()
			}
		}
		return err
	}
	r.inspection.Begin()
	r.assemble()
	r.recorder.Annotate(func(e *history.Event) { r.annotate(ctx, e) })
	clean, endClean := context.WithCancelCause(ctx)
	defer endClean(nil)
	if !r.deadline.IsZero() {
		var cancel context.CancelFunc
		clean, cancel = context.WithDeadlineCause(clean, r.deadline.Add(-r.afterFaults()), limits.ErrOutOfTime)
		defer cancel()
	}
	if !r.isVirtual() {
		check := r.partialCheck()
		defer concurrently.Start(ctx, func(ctx context.Context) {
			if awaitCollapse(ctx, r.watch.recent, r.members, check) {
				endClean(errCollapsed)
			}
		})()
	}
	var stream *checker.Stream
	var reporting sync.WaitGroup
	defer reporting.Wait()
	if r.watched {
		stream = r.Workload.(Streamer).Stream()
		r.recorder.Observe(&watching{stream, func(first violated) {
			if r.FailFast {
				endClean(first)
			} else { // the recorder must not wait for a blocked terminal
				reporting.Go(func() { r.tell("%v", first) })
			}
		}})
	}
	r.clients.crashes.watching.Store(true)
	r.assembleLoad(sessions)
	r.watch.recordBy(r.recordCrash)
	if _, steps := r.Nemesis.(scenario); r.isUnloaded() || steps && !r.hasClients() && r.Rate < 0 {
		r.load.Describe = func() string { return "no load" }
	} else if !r.hasClients() {
		r.load.Describe = r.drivers.Describe
	}
	stopSampling := r.prober.StartSampling(ctx)
	err = r.phases(ctx, clean)
	r.closeDrivers()
	stopSampling()
	if hung := r.load.Close(); hung != nil {
		r.tell("%v", hung)
	}
	if err == nil {
		err = r.collect(ctx)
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

// annotate adds what the world knows to the event of a fault.
func (r *run) annotate(ctx context.Context, e *history.Event) {
	r.meter.Annotate(ctx, e)
	if r.drivers != nil {
		r.firstTraffic()
	}
	r.noteFailedAssertions(ctx, e)
	network, ok := cluster.As[interface{ LongestBackoff() time.Duration }](r.members)
	if ok && e.Type == history.Heal && r.policy().Needs(guarantee.LongFault) {
		e.Resumed = e.Time + network.LongestBackoff()
	}
}

// collect inspects the idle cluster after the final reads. The nodes are not used afterwards.
func (r *run) collect(ctx context.Context) error {
	concurrently.Sleep(ctx, lastLook) // a node that the last operations bring down takes a moment to exit
	catchUp := r.catchUp()
	unlinked := r.members.Linked() // needs running nodes, whereas the disks are complete only afterwards
	var stacks evidence.Stacks
	if r.seemsToHang(catchUp) {
		stacks = r.saveStacks(ctx)
	}
	uncollected := r.collectAssertions(ctx)
	r.evidence.EndWriting(ctx)
	if r.nemesisName() != "none" {
		used := r.meter.Finish(ctx, unlinked, r.Target.LogFiles)
		maps.Copy(used.Activity.Counts, r.tried)
		r.recorder.Event(used)
	}
	recordUntested(r.members.Cluster, r.recorder)
	r.endDeterminism()
	r.evidence.SearchLogs(ctx, slices.Concat(DefaultLogPatterns, r.Target.LogPatterns), r.Target.Claim, func(node cluster.Node, line string) bool {
		return r.layout.IsDependency(node) || r.watch.quotes(node, line) || stacks.Has(node, line)
	})
	r.evidence.KeepLogs(ctx)
	return cmp.Or(r.failure(ctx), uncollected, r.prober.Write(catchUp), writeDeviations(r.members.Cluster, r.recorder, r.Dir))
}

// check checks what was recorded, and writes the result.
func (r *run) check(ctx context.Context) (recorded *history.Run, result checker.Result, err error) {
	defer func() {
		if value := recover(); value != nil {
			err = &guard.Panic{What: "the workload's Check", Value: value, Stack: guard.Stack()}
		}
	}()
	defer live.To(r.Progress).Time(r.Target.String(), "checking, %.0f s …")()
	recorded, err = history.ReadOptions{Pack: r.Pack, LeaveSteps: true}.ReadRun(r.Dir)
	if err == nil {
		err = cmp.Or(r.markSupervised(recorded), r.finishManifest(recorded))
	}
	if err != nil {
		return nil, result, err
	}
	if !r.deadline.IsZero() {
		r.Options.Budget.Time = min(cmp.Or(r.Options.Budget.Time, checker.DefaultBudget.Time), max(time.Until(r.deadline)-limits.ForClosing, time.Second))
	}
	options := r.Options
	options.Drawing = filepath.Join(r.Dir, history.PorcupineFile)
	result = r.Workload.Check(ctx, recorded, options)
	r.watch.restarts.report(&result)
	if r.drivers != nil {
		result.Warnings = append(result.Warnings, r.drivers.Warnings()...)
	}
	return recorded, result, history.WriteJSON(filepath.Join(r.Dir, history.ResultFile), result)
}
