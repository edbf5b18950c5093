package harness

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/evidence"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/analysis/backoff"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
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
	if target.Elected != nil && target.Elected.SubexpIndex(shardGroup) <= 0 {
		r.evidence.Elected = target.Elected
	}

	injector := r.evidence.SaveLogs(r.members)
	if target.ReplicatedLog.Forgets {
		injector = r.evidence.Reread(injector)
	}
	if r.sampler != nil {
		injector = r.sampler.Notify(injector)
	}
	r.gated = gated{ungated{r.members}, newGate(injector)}

	timeout := r.waits.membership()
	r.changer = membership.NewChanger(membership.ChangerConfig{
		Members: r.members, Gated: r.gated, Guard: r.guard, Recorder: r.recorder,
		Join: target.Join, Leave: target.Leave, List: target.Members, Joining: r.versions.joins, HarmsDisks: t.harmsDisks,
		Timeout: timeout, TimeoutText: t.describeTimeout("Membership", timeout), ListTimeout: max(minLeaderTimeout, t.Timeouts.Leader),
	})

	r.prober = &probing.Prober{
		Members: r.members, Guard: r.guard, Now: r.recorder.Now, Dir: r.files, Sampler: r.sampler, Timeout: r.waits.recovery,
		AtMost: t.args.Inspection.CatchUpLimit,
		List:   target.Members, MaxLag: target.Probe.MaxLag, DurableTerm: target.Probe.DurableTerm, Tally: r.tally, Driven: target.Drivers != nil,
	}
	if target.ReplicatedLog.Read != nil && !t.isShared() {
		r.prober.ReadLog = r.evidence.ReadLog
	}
}

// assembleLoad creates the load and the components that follow it.
func (r *run) assembleLoad(sessions []*clientload.Session) {
	t := r.trial
	r.pacer = &faultPacer{trial: t, measured: r.measured}
	config := clientload.Config{
		Members: r.members, Recorder: r.recorder, Guard: r.guard, DefaultRate: defaultRate,
		Calibration: pacing.NewCalibration(t.Timeout, t.Rate, history.Derived{Timeout: t.automatic.timeout, Rate: t.automatic.rate}),
		Workload:    t.Workload.Name(), Kinds: t.kinds, KeyPrefix: t.keyPrefix, LeaderOnly: t.Target.LeaderOnly,
		Roles:      t.layout.Roles,
		TCPBackoff: backoff.Applies(t.World.Name()),
		Sparing:    r.sparesOperations(),
		Observers:  t.observerCount(), RoutesUpdates: t.routesUpdates(),
		NodeAt: func(address string) cluster.Node {
			return nodeAt(address, r.members, t.Target.Ports, r.programs.place.Load())
		},
		Open: func(ctx context.Context, node cluster.Node) (*clientload.Session, error) {
			return r.clients.session(ctx, node, false)
		},
		Completed: func(o *history.Operation) {
			if err := r.unparsed.add(o); err != nil {
				r.guard.Fail(err)
			}
			r.load.Calibration.Observe(o)
			r.pacer.inform(o)
			r.leases.observe(o)
		},
	}
	if t.hasEpisodes() && t.Rate > 0 {
		config.Focus = pacing.NewLightFocus()
	} else if r.focusesLoad() {
		config.Focus = pacing.NewFocus()
		r.measured.focused = true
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
	r.leases = t.newLeaseWatch(r.load)
	r.pacer.load = r.load
	r.waits.load = r.load
	r.course = &course{recorder: r.recorder, load: r.load, logf: t.tell, partial: t.partial}
	health := healthChecks{roles: t.Target.Roles, roleOf: t.layout.Roles, cluster: r.members, guard: r.guard, drivers: r.drivers}
	r.recovery = &recovery.Waiter{
		Load: r.load, Limits: t.limits(), Timeout: r.waits.recovery, Ledger: r.load.Ledger,
		Nodes: &recovery.Nodes{Load: r.load, Topology: t.layout.Topology, Ports: t.Target.Ports, Health: health.of},
		Logs:  logsIn(r.files), Elected: t.Target.Elected, Logf: t.tell,
	}
	r.replicas = &replicaChecks{prober: r.prober, load: r.load, waiter: r.recovery, waits: r.waits, course: r.course}
	r.pacer.recovery = r.recovery
	if t.Timeouts.Failover == 0 {
		r.pacer.recoveryTimeout = r.recovery.Patience
	}
}

// routesUpdates reports whether a node that refuses updates may be taken for a replica. That would hide the refusals of one
// that must answer.
func (t *trialPlan) routesUpdates() bool {
	return t.heartbeat() != nil && t.policy.Available() != history.OnEveryNode
}
