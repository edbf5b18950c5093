package harness

import (
	"context"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/pacer"
	"github.com/rashomon-io/rashomon/harness/internal/phases"
	"github.com/rashomon-io/rashomon/harness/internal/readback"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

// The functions in this file give each phase its part of the plan, and the components that it uses.

func (r *run) newWarmUp(leaders *phases.LeaderWatch) phases.WarmUp {
	t := r.trial
	w := phases.WarmUp{
		Length: t.Quiet, Operations: t.Operations, LeaderOnly: t.leaderOnlySetting(),
		Load: r.load, Leaders: leaders, Measured: r.measured, Logf: t.tell,
	}
	if t.hasClients() {
		w.Clients = t.Concurrency - t.observerCount()
	}
	return w
}

func (r *run) newAger(sample *readback.Sample) *phases.Ager {
	return &phases.Ager{
		Members: r.members, Load: r.load, Aside: r.aside, Dir: filepath.Join(r.files, oldDisks),
		Until: r.trial.args.Aging.Until, Progress: aging.Progress{ValueSize: r.trial.ValueSize}, Sample: sample,
	}
}

// newFaultsPhase takes the context that ends a liveness check.
func (r *run) newFaultsPhase(clean context.Context, s pacer.Source, episodes *episodeLoad) *faultsPhase {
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
		CaughtUp:    r.replicas.CaughtUp,
		Lines: func(ctx context.Context, visit func(cluster.Node, string)) {
			logwatch.In(r.files).Follow(ctx, r.members.Nodes, r.logWrites(), visit)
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

func (r *run) newRecoveryPhase(stopWatching func()) *phases.Recovery {
	t := r.trial
	return &phases.Recovery{
		Length: t.Recovery, HasRoles: len(t.layout.Roles) > 0, WakesLoad: t.idlesDuringSteps(), Inspection: t.args.Inspection,
		Course: r.course, Load: r.load, Waiter: r.recovery, Waits: r.waits, Watch: r.watch, Changer: r.changer,
		Replicas: r.replicas, Leases: r.leases, StopWatching: stopWatching,
	}
}

// newFinalPhase takes the trial's context, within which the replicas may catch up.
func (r *run) newFinalPhase(trial context.Context, w *workers, leaders *phases.LeaderWatch) phases.Final {
	t := r.trial
	p := phases.Final{
		Course: r.course, Measured: r.measured, Waiter: r.recovery, Watch: r.watch, Workers: w, Leaders: leaders,
		AfterSteps: func(ctx context.Context, healed time.Duration) {
			r.writable = writeTest{r.deployment, r.load}.afterSteps(ctx, healed)
		},
		Healthy: r.newHealthyPhase(w),
		Reads: phases.FinalReads{
			OutlastsBounds: t.automatic.duration,
			Brief:          t.args.Temporary && t.replay.dir == "", // a seed of a hunt
			ReadBack:       r.newReadBack(trial),
			SoFar:          t.partialCheck(),
			Workers:        w, Waits: r.waits, Course: r.course, Aside: r.aside,
		},
	}
	if r.drivers != nil {
		p.Drivers = &phases.DriversEnd{Drivers: r.drivers, Course: r.course, Waiter: r.recovery, Recovery: t.Recovery}
	}
	return p
}

// A keyRetirer is a workload that moves to fresh keys on request, and not as time passes.
type keyRetirer interface{ RetireKeys() }

func (r *run) newHealthyPhase(w *workers) phases.Healthy {
	t := r.trial
	h := phases.Healthy{
		Workload: workloadtable.Of(t.Workload.Name()), Heartbeat: t.heartbeat, Faults: t.needs(),
		Slots: len(t.layout.serving), Concurrency: t.Concurrency,
		Load: r.load, Workers: w, Waits: r.waits, Logf: t.tell,
	}
	if retirer, ok := t.Workload.(keyRetirer); ok {
		h.RetireKeys = retirer.RetireKeys
	}
	if replay, ok := t.Workload.(again); ok {
		h.Replayed = replay.run
	}
	return h
}

func (r *run) newReadBack(trial context.Context) readback.Check {
	t := r.trial
	readBack := readback.Check{
		Recovery: r.recovery, Cluster: r.gated, Topology: t.layout.Topology, Meter: r.meter, Supervisor: r.watch.Supervisor,
		Attached: t.isShared(), Restarts: t.restartsAtEnd(), PowerLoss: t.finalPowerLoss(trial),
		MayRestart: func(ctx context.Context) bool {
			return !r.watch.SawCrash() && t.World.Supports(ctx, cluster.KillFault) == nil && !r.replicas.SeemToHang(trial)
		},
	}
	if t.Age > 0 {
		readBack.Aged = r.clients.aged(filepath.Join(r.files, oldDisks))
	}
	return readBack
}
