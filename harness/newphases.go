package harness

import (
	"context"
	"path/filepath"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/readback"
)

// The functions in this file give each phase its part of the plan, and the components that it uses.

func (r *run) newWarmUp(leaders *leaderWatch) warmUp {
	t := r.trial
	w := warmUp{
		length: t.Quiet, operations: t.Operations, leaderOnly: t.leaderOnlySetting(),
		load: r.load, leaders: leaders, measured: r.measured, logf: t.tell,
	}
	if t.hasClients() {
		w.clients = t.Concurrency - t.observerCount()
	}
	return w
}

// newFaultsPhase takes the context that ends a liveness check.
func (r *run) newFaultsPhase(clean context.Context, s source, episodes *episodeLoad) *faultsPhase {
	t := r.trial
	p := &faultsPhase{
		nemesis: t.Nemesis, length: t.Duration, operations: t.Operations, inspection: t.args.Inspection,
		source: s, course: r.course, load: r.load, drivers: r.drivers, episodes: episodes, pacer: r.pacer, changer: r.changer,
		gated: r.gated, evidence: r.evidence, guard: r.guard, measured: r.measured,
	}
	p.stage = Stage{
		World:       t.faultWorld(),
		Rand:        random(t.Seed, 0),
		Roles:       t.Target.Roles,
		Maintenance: t.Target.Maintenance,
		Spares:      r.members.Spares(),
		Versions:    r.versions,
		Liveness:    t.liveness(clean, r.recovery, s),
		CaughtUp:    catchUpTest{r.sampler, r.load, r.waits}.caughtUp,
		Lines: func(ctx context.Context, visit func(cluster.Node, string)) {
			logsIn(r.files).Follow(ctx, r.members.Nodes, r.logWrites(), visit)
		},
	}
	if s := t.faults.scenario; s != nil {
		p.steps = r.steps(s)
	}
	if episodes != nil && episodes.cued != nil {
		p.nemesis = episodes.cued.nemesis
		p.length = episodes.cued.length
		p.readReplicas = replicaReading{faultsPhase: p, trial: t, sampler: r.sampler}.run
	}
	return p
}

func (r *run) newRecoveryPhase(stopWatching func()) *recoveryPhase {
	t := r.trial
	return &recoveryPhase{
		length: t.Recovery, hasRoles: len(t.layout.Roles) > 0, wakesLoad: t.idlesDuringSteps(), inspection: t.args.Inspection,
		course: r.course, load: r.load, waiter: r.recovery, waits: r.waits, watch: r.watch, changer: r.changer,
		replicas: r.replicas, leases: r.leases, stopWatching: stopWatching,
	}
}

// newFinalPhase takes the trial's context, within which the replicas may catch up.
func (r *run) newFinalPhase(trial context.Context, w *workers, leaders *leaderWatch) finalPhase {
	t := r.trial
	readBack := readback.Check{
		Recovery: r.recovery, Cluster: r.gated, Topology: t.layout.Topology, Meter: r.meter, Supervisor: r.watch.supervisor,
		Attached: t.isShared(), PowerLoss: t.finalPowerLoss(trial),
		MayRestart: func(ctx context.Context) bool {
			return !r.watch.sawCrash() && t.World.Supports(ctx, cluster.KillFault) == nil && !r.replicas.seemToHang(trial)
		},
	}
	if t.Age > 0 {
		readBack.Aged = r.clients.aged(filepath.Join(r.files, oldDisks))
	}
	p := finalPhase{
		course: r.course, measured: r.measured, waiter: r.recovery, watch: r.watch, workers: w, leaders: leaders,
		writes:  writeTest{r.deployment, r.load},
		healthy: healthyPhase{trial: t, load: r.load, workers: w, waits: r.waits},
		reads:   finalReads{trial: t, workers: w, measured: r.measured, waits: r.waits, course: r.course, aside: r.aside, readBack: readBack},
	}
	if r.drivers != nil {
		p.drivers = &driversEnd{drivers: r.drivers, course: r.course, waiter: r.recovery, recovery: t.Recovery}
	}
	return p
}
