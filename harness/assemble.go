package harness

import (
	"cmp"
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/evidence"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/execution/pacing"
	"github.com/rashomon-io/rashomon/internal/record/backoff"
	"github.com/rashomon-io/rashomon/internal/world/aging"
)

// assemble creates the components that need the recorder, and gives each what it needs of the trial.
func (r *run) assemble() {
	target := &r.Target
	r.evidence = &evidence.Collector{
		Members: r.members, Recorder: r.recorder, Guard: r.guard, Logf: r.tell, Secrets: r.secrets,
		Dir: r.Dir, Files: r.files, Virtual: r.isVirtual(), Shared: r.isShared(), HarmsDisks: r.harmsDisks,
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

	timeout := cmp.Or(r.Timeouts.Membership, max(defaultMembershipTimeout, startupFactor*r.startup))
	r.changer = membership.NewChanger(membership.ChangerConfig{
		Members: r.members, Gated: r.gated, Guard: r.guard, Recorder: r.recorder,
		Join: target.Join, Leave: target.Leave, List: target.Members, Joining: r.versions.joins, HarmsDisks: r.harmsDisks,
		Timeout: timeout, TimeoutText: r.describeTimeout("Membership", timeout), ListTimeout: max(minLeaderTimeout, r.Timeouts.Leader),
	})

	r.prober = &probing.Prober{
		Members: r.members, Guard: r.guard, Now: r.recorder.Now, Dir: r.files, Sampler: r.sampler, Timeout: r.recoveryTimeout,
		AtMost: func(wait time.Duration) time.Duration {
			return r.limits().AtMost(r.inspection.CatchUpLimit(wait), limits.ForCheck)
		},
		List: target.Members, MaxLag: target.Probe.MaxLag, DurableTerm: target.Probe.DurableTerm, Tally: r.tally, Driven: target.Drivers != nil,
	}
	if target.ReplicatedLog.Read != nil && !r.isShared() {
		r.prober.ReadLog = r.evidence.ReadLog
	}
}

// assembleLoad creates the load and the components that follow it.
func (r *run) assembleLoad(sessions []*clientload.Session) {
	r.pacer = &faultPacer{trial: r.Trial, plannedQuiet: r.Quiet}
	config := clientload.Config{
		Members: r.members, Recorder: r.recorder, Guard: r.guard, DefaultRate: defaultRate, Secrets: r.secrets,
		Calibration: pacing.NewCalibration(r.Timeout, r.Rate, history.Derived{Timeout: r.automatic.timeout, Rate: r.automatic.rate}),
		Workload:    r.Workload.Name(), Kinds: r.kinds, KeyPrefix: r.keyPrefix, LeaderOnly: r.Target.LeaderOnly,
		Roles:      r.layout.Roles,
		TCPBackoff: backoff.Applies(r.World.Name()),
		Sparing:    r.sparesOperations(),
		Observers:  r.observerCount(), RoutesUpdates: r.heartbeat() != nil,
		NodeAt: func(address string) cluster.Node {
			return nodeAt(address, r.members, r.Target.Ports, r.programs.place.Load())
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
		},
	}
	if r.focusesLoad() {
		config.Focus = pacing.NewFocus()
		r.manifest.Derived.Focused = true
	}
	if r.aging.Ages {
		config.KeyPrefix = aging.KeyPrefix
	}
	r.load = clientload.New(config, sessions)
	r.pacer.load = r.load
	r.recovery = &recovery.Waiter{
		Load: r.load, Limits: r.limits(), Timeout: r.recoveryTimeout, Ledger: r.load.Ledger,
		Nodes: &recovery.Nodes{Load: r.load, Topology: r.layout.Topology, Ports: r.Target.Ports, Health: r.health},
		Logs:  logsIn(r.files), Elected: r.Target.Elected, Logf: r.tell,
	}
	r.pacer.recovery = r.recovery
	if r.Timeouts.Failover == 0 {
		r.pacer.recoveryTimeout = r.recovery.Patience
	}
}
