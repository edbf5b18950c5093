package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/course"
	"github.com/rashomon-io/rashomon/harness/internal/coverage"
	"github.com/rashomon-io/rashomon/harness/internal/evidence"
	"github.com/rashomon-io/rashomon/harness/internal/exits"
	"github.com/rashomon-io/rashomon/harness/internal/garbage"
	"github.com/rashomon-io/rashomon/harness/internal/gate"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/pacer"
	"github.com/rashomon-io/rashomon/harness/internal/phases"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A run takes one attempt at a trial through its phases. It creates the components and calls them in order. No
// component points back to it.
type run struct {
	*deployment
	manifest *manifestFile
	garbage  garbage.Watch

	// Set by record.
	drivers  *phases.Drivers // nil if the target has none
	meter    *coverage.Meter
	recorder *recording.Recorder

	// Set by assemble.
	evidence *evidence.Collector
	gated    gate.Cluster // the cluster as the nemesis sees it
	changer  *membership.Changer
	prober   *probing.Prober

	// Set by assembleLoad.
	load     *clientload.Load
	course   *course.Course
	pacer    *pacer.Pacer
	recovery *recovery.Waiter
	replicas *phases.Replicas
	leases   *phases.Leases // may be nil
	unparsed course.UnparsedAnswers

	writable *writable // after the steps of a scenario; nil unless that was tried
}

// record runs the phases, and writes the history and the events.
func (r *run) record(ctx context.Context) (err error) {
	t := r.trial
	if r.drivers, err = prepareDrivers(ctx, r.deployment); err != nil {
		return err
	}
	defer r.drivers.Stop()
	sessions := r.clients.fitObservers(ctx, r.clients.connectAll(ctx, r.members.Home))
	if r.leaders != nil && len(t.needs()) > 0 && !t.isVirtual() {
		r.leaders.Measure(ctx)
	}
	var metered worlds.Metered
	if t.nemesisName() != "none" || t.Age > 0 {
		metered, _ = cluster.As[worlds.Metered](r.members.Cluster)
	}
	r.meter = coverage.Start(ctx, metered, t.tell)
	if r.recorder, err = recording.New(r.files, t.secrets); err != nil {
		for _, opened := range sessions {
			if opened != nil {
				opened.Close()
			}
		}
		return err
	}
	t.args.Inspection.Begin()
	r.assemble()
	events := annotator{trial: t, members: r.members, meter: r.meter, prober: r.prober, drivers: r.drivers}
	r.recorder.Annotate(func(e *history.Event) { events.annotate(ctx, e) })
	early := r.watchForEarlyEnd(ctx, r.recorder)
	defer early.stop()
	r.clients.crashes.BeginWarmUp()
	r.assembleLoad(sessions)
	r.watch.RecordBy(r.course.RecordCrash)
	stopSampling := r.prober.StartSampling(ctx)
	err = r.play(ctx, early.clean)
	r.drivers.Stop()
	stopSampling()
	if hung := r.load.Close(); hung != nil {
		t.tell("%v", hung)
	}
	if err == nil {
		err = r.collect(ctx)
	}
	err = r.closeHistory(ctx, err)
	if t.FailFast && early.stream.Off() != "" {
		t.tell("the trial may have continued past its first violation: live checking was %s", early.stream.Off())
	}
	return err
}

// collect inspects the idle cluster after the final reads. The nodes are not used afterwards.
func (r *run) collect(ctx context.Context) error {
	t := r.trial
	concurrently.Sleep(ctx, caller.LastLook) // a node that the last operations bring down takes a moment to exit
	catchUp := r.replicas.AwaitCatchUp(ctx)
	unlinked := r.members.Linked() // needs running nodes, whereas the disks are complete only afterwards
	var stacks evidence.Stacks
	if r.replicas.SeemToHang(ctx) {
		stacks = r.saveStacks(ctx)
	}
	if s := t.faults.scenario; s != nil {
		s.End(ctx)
	}
	uncollected := collectAssertions(ctx, r.members, t.Target.Services)
	r.evidence.EndWriting(ctx)
	if t.nemesisName() != "none" {
		used := r.meter.Finish(ctx, unlinked, t.Target.LogFiles)
		if r.drivers != nil {
			maps.Copy(used.Activity.Counts, r.drivers.Tried)
		}
		r.recorder.Event(used)
	}
	evidence.RecordUntested(r.members.Cluster, r.recorder)
	r.garbage.EndDeterminism(r.recorder, r.files, t.tell)
	r.evidence.SearchLogs(ctx, slices.Concat(logwatch.DefaultPatterns, t.Target.LogPatterns), t.Target.Claim, func(node cluster.Node, line string) bool {
		return t.layout.IsDependency(node) || r.watch.Quotes(node, line) || stacks.Has(node, line)
	})
	r.evidence.FindSharedTerms(t.Target.Elected, t.layout.Topology, r.sampler.Samples())
	r.evidence.KeepLogs(ctx)
	return cmp.Or(r.course.Failure(ctx), uncollected, r.prober.Write(catchUp), evidence.WriteDeviations(r.members.Cluster, r.recorder, t.Dir))
}

// closeHistory takes the error of the phases, records how they have ended, and returns the error of the recording.
func (r *run) closeHistory(ctx context.Context, err error) error {
	if s, stormed := exits.StormOf(ctx); stormed {
		r.watch.End() // The world has cut all links, so a crash would prove nothing.
		r.course.RecordStorm(s, r.trial.Recovery)
		err = r.manifest.update(r.deployment, r.pacer)
	}
	if err == nil {
		r.recorder.Event(history.Event{Type: history.PhaseBegins, Phase: history.Done})
	}
	r.watch.End()
	if closeErr := r.recorder.Close(); closeErr != nil && !errors.Is(err, closeErr) {
		return errors.Join(err, fmt.Errorf("record the history in %s: %w", r.trial.Dir, closeErr))
	}
	return err
}

// check checks what was recorded, and writes the result.
func (r *run) check(ctx context.Context) (recorded *history.Run, result checker.Result, err error) {
	t := r.trial
	defer func() {
		if value := recover(); value != nil {
			err = &guard.Panic{What: "the workload's Check", Value: value, Stack: guard.Stack()}
		}
	}()
	defer live.To(t.Progress).Time(t.Target.String(), "checking, %.0f s …")()
	recorded, err = history.ReadOptions{Pack: t.args.Pack, LeaveSteps: true}.ReadRun(t.Dir)
	if err == nil {
		err = r.manifest.finish(recorded, r.measured)
	}
	if err != nil {
		return nil, result, err
	}
	options := t.Options
	options.Drawing = filepath.Join(t.Dir, history.PorcupineFile)
	result = t.Workload.Check(ctx, recorded, options)
	r.watch.ReportRestarts(&result)
	if r.drivers != nil {
		result.Notes = append(result.Notes, r.drivers.Notes()...)
	}
	return recorded, result, runfiles.WriteJSON(filepath.Join(t.Dir, history.ResultFile), result)
}
