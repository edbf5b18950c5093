package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/assertions"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/harness/internal/supervise"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

// A deployment is one cluster of a plan, with the components that last as long as it does.
type deployment struct {
	*site
	measured *measurements
	waits    *waits
	versions *Versions // nil if the target has no upgrade

	// Set by build.
	members  *membership.Cluster
	programs *programs
	watch    *watch
	clients  *clients
	leaders  *leaderQuery     // nil unless the target has functions that name leaders
	sampler  *probing.Sampler // nil if the target has no probe
	tally    *assertions.Tally
}

func newDeployment(s *site) *deployment {
	d := &deployment{site: s, measured: newMeasurements(s.trial)}
	d.waits = &waits{trial: s.trial, measured: d.measured}
	if upgrade := s.trial.Target.Upgrade; upgrade != nil {
		d.versions = &Versions{upgrade: *upgrade}
	}
	return d
}

// build installs the target and has the world create the nodes, without starting them.
func (d *deployment) build(ctx context.Context, env *runenv.Env) error {
	t, logs := d.trial, logsIn(d.files)
	t.announceCluster()
	if err := t.validateFixedPorts(); err != nil {
		return err
	}
	progress := func(step string) { t.tell("%s", step) }
	d.watch = newWatch(t, d.guard, logs)
	d.programs = &programs{trial: t, guard: d.guard, aside: d.aside, versions: d.versions, redactor: d.redactor}
	if err := d.programs.install(ctx, progress); err != nil {
		return fmt.Errorf("install %s: %w", t.Target, err)
	}
	d.members = membership.New(membership.Config{
		Nodes: t.Nodes, Topology: t.layout.Topology, Workers: t.Concurrency, Logs: logs, Env: env,
		Spares: t.spares(), Role: t.Target.MembersRole,
	})
	nodes := cluster.Names(t.Nodes + len(d.members.Spares()))
	supervisor := supervise.New(nodes)
	d.programs.members, d.programs.supervisor = d.members, supervisor
	d.watch.members, d.watch.supervisor = d.members, supervisor
	built, err := t.World.Build(ctx, cluster.Spec{
		Nodes:        nodes,
		Roles:        t.layout.Roles,
		Ports:        t.Target.Ports,
		Services:     t.services(),
		Dependencies: t.layout.Dependencies,
		Program:      d.programs.program,
		Faults:       t.worldFaults(ctx),
		Logs:         string(logs),
		Exited:       d.watch.exited,
		Lost:         d.watch.lost,
		Stormed:      d.watch.stormed,
		Progress:     progress,
		SyncTime:     cmp.Or(t.SyncTime, DefaultSyncTime),
	})
	if err != nil {
		return fmt.Errorf("build a %d-node cluster of %s: %w", t.Nodes, t.Target, err)
	}
	if err := d.programs.buildPackages(progress); err != nil {
		return errors.Join(err, built.Close())
	}
	d.members.Cluster = built
	d.leaders = queriedLeaders(t, d.members, d.guard)
	d.clients = newClients(t, d.members, d.guard)
	d.sampler = t.Target.Probe.sampler(d.members, d.guard, d.waits.probe())
	d.useSupervisor(supervisor)
	d.tally = assertions.NewTally(t.Target.Sometimes, t.secrets)
	return nil
}

// start starts the nodes, and returns nil once the cluster can be used.
func (d *deployment) start(ctx context.Context, waiting *startWait) error {
	s := starter{
		trial: d.trial, files: d.files, members: d.members, guard: d.guard, watch: d.watch, clients: d.clients,
		waiting: waiting, traced: d.programs.traced.Load, embedded: d.programs.embedded.Load,
	}
	err := s.start(ctx)
	d.measured.startup = s.took
	if d.started != nil && !d.trial.isVirtual() { // This reads the executables, so it comes before the load.
		err = cmp.Or(err, d.started(d.programs.software()))
	}
	if errors.Is(err, errNotReady) {
		d.saveStacks(ctx)
	}
	if _, stormed := stormOf(ctx); err != nil && !stormed { // A storm is a violation even at the start.
		return d.trial.checkPorts(ctx, whyNot(ctx, err))
	}
	return d.trial.checkLinks(ctx, d.members)
}

// logWrites returns a function whose result grows with the nodes' logs, or nil if the world has none.
func (d *deployment) logWrites() func() int64 {
	if counter, ok := cluster.As[interface{ LogWrites() int64 }](d.members); ok {
		return counter.LogWrites
	}
	return nil
}

// announceCluster prints what is about to be started.
func (t *trialPlan) announceCluster() {
	own := t.Target.World
	inOwnWorld := own != nil && own.Name() == t.World.Name()
	if inOwnWorld && t.Target.WorldReason != "" {
		t.tell("using the %s world, because %s", own.Name(), t.Target.WorldReason)
	}
	t.tell("starting a %d-node cluster (world %s, seed %d) …", t.Nodes, t.World.Name(), t.Seed)
	for _, note := range t.Target.Notes {
		t.tell("%s", note)
	}
}

func (t *trialPlan) validateFixedPorts() error {
	for _, role := range t.Target.Roles {
		if role.Port != 0 && t.World.Name() == worldrules.Process {
			return fmt.Errorf("role %s has a fixed port, which local processes cannot have; use the netns, docker or sim world", role.Name)
		}
	}
	return nil
}

// services returns the target's services. A simulation gives programs addresses of their own only if they have a fixed
// port, as they have in the netns world.
func (t *trialPlan) services() cluster.Services {
	services := t.withRolePorts(t.Target.Services)
	if own := t.Target.World; t.isVirtual() && own != nil && own.Name() == worldrules.Netns {
		services.Port = cmp.Or(services.Port, worldrules.UsualPort)
	}
	return services
}
