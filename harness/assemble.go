package harness

import (
	"context"
	"slices"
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
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/analysis/backoff"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

// assemble creates the components that need the recorder, and gives each what it needs of the trial.
func (r *run) assemble() {
	t, target := r.trial, &r.trial.Target
	r.evidence = &evidence.Collector{
		Members: r.members, Recorder: r.recorder, Guard: r.guard, Logf: t.tell,
		Dir: t.Dir, Files: r.files, Virtual: t.isVirtual(), Shared: t.isShared(), HarmsDisks: t.harmsDisks,
		LogFiles: target.LogFiles, IgnoreLogs: target.IgnoreLogs,
		ReplicatedFiles: target.ReplicatedLog.Files, ReadReplicated: target.ReplicatedLog.Read, Logbook: evidence.NewLogbook(),
	}
	if target.Elected != nil && target.Elected.SubexpIndex(leading.ShardGroup) <= 0 {
		r.evidence.Elected = target.Elected
	}

	injector := r.evidence.SaveLogs(r.members)
	if target.ReplicatedLog.Forgets {
		injector = r.evidence.Reread(injector)
	}
	if r.sampler != nil {
		injector = r.sampler.Notify(injector)
	}
	r.gated = gate.New(r.members, injector)

	timeout := r.waits.Membership()
	r.changer = membership.NewChanger(membership.ChangerConfig{
		Members: r.members, Gated: r.gated, Guard: r.guard, Recorder: r.recorder,
		Join: target.Join, Leave: target.Leave, List: target.Members, Joining: r.versions.Joins, HarmsDisks: t.harmsDisks,
		Timeout: timeout, TimeoutText: t.describeTimeout("Membership", timeout), ListTimeout: max(limits.MinLeader, t.Timeouts.Leader),
	})

	r.prober = &probing.Prober{
		Members: r.members, Guard: r.guard, Now: r.recorder.Now, Dir: r.files, Sampler: r.sampler, Timeout: r.waits.Recovery,
		AtMost: t.args.Inspection.CatchUpLimit,
		List:   target.Members, MaxLag: target.Probe.MaxLag, DurableTerm: target.Probe.DurableTerm, Tally: r.tally, Driven: target.Drivers != nil,
	}
	if target.ReplicatedLog.Read != nil && !t.isShared() {
		r.prober.ReadLog = r.evidence.ReadLog
	}
}

// assembleLoad creates the load and the components that follow it.
func (r *run) assembleLoad(sessions []*session.Session) {
	t := r.trial
	config := clientload.Config{
		Members: r.members, Recorder: r.recorder, Guard: r.guard, DefaultRate: defaultRate,
		Calibration: pacing.NewCalibration(t.Timeout, t.Rate, history.Derived{Timeout: t.automatic.timeout, Rate: t.automatic.rate}),
		Workload:    t.Workload.Name(), Kinds: t.kinds, KeyPrefix: t.keyPrefix, LeaderOnly: t.Target.LeaderOnly,
		Roles:      t.layout.Roles,
		TCPBackoff: backoff.Applies(t.World.Name()),
		Sparing:    r.sparesOperations(),
		Observers:  t.observerCount(), RoutesUpdates: t.routesUpdates(),
		NodeAt: func(address string) cluster.Node {
			return nodeAt(address, r.members, t.Target.Ports, r.programs.LastPlace())
		},
		Open: func(ctx context.Context, node cluster.Node) (*session.Session, error) {
			return r.clients.session(ctx, node, false)
		},
		Completed: func(o *history.Operation) {
			if err := r.unparsed.Add(o); err != nil {
				r.guard.Fail(err)
			}
			r.load.Calibration.Observe(o)
			r.pacer.Inform(o)
			r.leases.Observe(o)
		},
	}
	if t.hasEpisodes() && t.Rate > 0 {
		config.Focus = pacing.NewLightFocus()
	} else if r.focusesLoad() {
		config.Focus = pacing.NewFocus()
		r.measured.Focused = true
	}
	if t.policy.Available() == history.OnEveryNode {
		config.Patience = func(timeout time.Duration) time.Duration { return service.Patience(t.isVirtual(), t.SyncTime, timeout) }
	}
	if t.args.Aging.Ages {
		config.KeyPrefix = aging.KeyPrefix
	}
	r.load = clientload.New(config, sessions)
	onlySteps := t.faults.scenario != nil && !t.hasClients() && t.Rate < 0
	if t.isUnloaded() || onlySteps {
		r.load.Describe = func() string { return "no load" }
	} else if !t.hasClients() {
		r.load.Describe = r.drivers.Describe
	}
	if _, replayed := t.Workload.(again); !replayed {
		r.leases = phases.NewLeases(r.load, t.limits())
	}
	r.waits.TCPResumed = r.load.Situation.TCPResumed
	r.course = &course.Course{Recorder: r.recorder, Load: r.load, Logf: t.tell, Partial: t.partial}
	health := healthChecks{roles: t.Target.Roles, roleOf: t.layout.Roles, cluster: r.members, guard: r.guard, drivers: r.drivers}
	r.recovery = &recovery.Waiter{
		Load: r.load, Limits: t.limits(), Timeout: r.waits.Recovery, Ledger: r.load.Ledger,
		Nodes: &recovery.Nodes{Load: r.load, Topology: t.layout.Topology, Ports: t.Target.Ports, Health: health.of},
		Logs:  logwatch.In(r.files), Elected: t.Target.Elected, Logf: t.tell,
	}
	r.replicas = &phases.Replicas{Prober: r.prober, Load: r.load, Waiter: r.recovery, Waits: r.waits, Course: r.course}
	r.pacer = &pacer.Pacer{
		Extends: t.automatic.duration, Allowance: t.Duration - DefaultDuration, Waits: t.Waits,
		Affords:  func(more time.Duration) bool { return t.affordsFaults(t.Duration + more) },
		Topology: t.layout.Topology, Stateless: t.frontNodes(), NoFailover: t.Target.NoFailover,
		ListsLeaders: t.Target.Leaderships != nil, Cuts: slices.Contains(t.needs(), cluster.CutFault),
		Limits: t.limits(), Measured: r.measured, Load: r.load, Recovery: r.recovery, Logf: t.tell,
	}
}

// routesUpdates reports whether a node that refuses updates may be taken for a replica. That would hide the refusals of one
// that must answer.
func (t *trialPlan) routesUpdates() bool {
	return t.heartbeat() != nil && t.policy.Available() != history.OnEveryNode
}
