package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/assertions"
	"github.com/rashomon-io/rashomon/harness/internal/evidence"
	"github.com/rashomon-io/rashomon/harness/internal/exits"
	"github.com/rashomon-io/rashomon/harness/internal/leading"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/harness/internal/programs"
	"github.com/rashomon-io/rashomon/harness/internal/starting"
	"github.com/rashomon-io/rashomon/harness/internal/supervise"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
	"github.com/rashomon-io/rashomon/internal/trial/versions"
)

// A deployment is one cluster of a plan, with the components that last as long as it does.
type deployment struct {
	*site
	measured *limits.Measurements
	waits    *limits.Waits
	versions *versions.Versions // nil if the target has no upgrade

	// Set by build.
	members  *membership.Cluster
	programs *programs.Programs
	watch    *exits.Watch
	clients  *clients
	leaders  *leading.Query   // nil unless the target has functions that name leaders
	sampler  *probing.Sampler // nil if the target has no probe
	tally    *assertions.Tally
}

func newDeployment(s *site) *deployment {
	t := s.trial
	d := &deployment{site: s, measured: &limits.Measurements{Quiet: t.Quiet, Timeout: t.Timeout, Rate: t.Rate, Faults: t.Duration}}
	d.waits = &limits.Waits{Planned: t.limits(), Measured: d.measured, Inspection: t.args.Inspection}
	if u := t.Target.Upgrade; u != nil {
		d.versions = &versions.Versions{From: u.From, To: u.To, Upgraded: u.Program, Final: u.Final}
	}
	d.watch = exits.NewWatch(exits.Config{
		Nodes: t.Nodes, Topology: t.layout.Topology, Services: t.Target.Services, StartRestarts: t.Target.StartRestarts,
		HarmsDisks: t.harmsDisks, Logs: logwatch.In(s.files), Secrets: t.secrets, Guard: s.guard, Logf: t.tell,
	})
	d.programs = &programs.Programs{
		Of: t.Target.Program, Installer: t.Target.Install, BuildsClients: caller.TraitsOf(&t.Target).InstallBuildsClients,
		ArgsAt: t.Target.runs, Settings: t.Settings, Versions: d.versions,
		World: t.World.Name(), Virtual: t.isVirtual(), Shared: t.isShared(), Aside: s.aside, Guard: s.guard, Redactor: s.redactor,
	}
	return d
}

// build installs the target and has the world create the nodes, without starting them.
func (d *deployment) build(ctx context.Context, env *runenv.Env) error {
	t, logs := d.trial, logwatch.In(d.files)
	t.announceCluster()
	if err := t.validateFixedPorts(); err != nil {
		return err
	}
	progress := func(step string) { t.tell("%s", step) }
	if err := d.programs.Install(ctx, progress); err != nil {
		return fmt.Errorf("install %s: %w", t.Target, err)
	}
	d.members = membership.New(membership.Config{
		Nodes: t.Nodes, Topology: t.layout.Topology, Workers: t.Concurrency, Logs: logs, Env: env,
		Spares: t.spares(), Role: t.Target.MembersRole,
	})
	nodes := cluster.Names(t.Nodes + len(d.members.Spares()))
	supervisor := supervise.New(nodes)
	d.programs.Members, d.programs.Supervisor = d.members, supervisor
	d.watch.Members, d.watch.Supervisor = d.members, supervisor
	built, err := t.World.Build(ctx, cluster.Spec{
		Nodes:        nodes,
		Roles:        t.layout.Roles,
		Ports:        t.Target.Ports,
		Services:     t.services(),
		Dependencies: t.layout.Dependencies,
		Program:      d.programs.Program,
		Faults:       t.worldFaults(ctx),
		Logs:         string(logs),
		Exited:       d.watch.Exited,
		Lost:         d.watch.Lost,
		Stormed:      d.watch.Stormed,
		Progress:     progress,
		SyncTime:     cmp.Or(t.SyncTime, DefaultSyncTime),
	})
	if err != nil {
		return fmt.Errorf("build a %d-node cluster of %s: %w", t.Nodes, t.Target, err)
	}
	if err := d.programs.BuildPackages(progress); err != nil {
		return errors.Join(err, built.Close())
	}
	d.members.Cluster = built
	d.leaders = d.leaderConfig().Asking(d.leaderFunctions())
	d.clients = newClients(t, d.members, d.guard)
	d.sampler = t.Target.Probe.sampler(d.members, d.guard, d.waits.Probe())
	d.useSupervisor(supervisor)
	d.tally = assertions.NewTally(t.Target.Sometimes, t.secrets)
	return nil
}

// start starts the nodes, and returns nil once the cluster can be used.
func (d *deployment) start(ctx context.Context, waiting *starting.Wait) error {
	s := d.newStarter(waiting)
	var err error
	if d.trial.Age > 0 {
		err = s.Resume(ctx, filepath.Join(d.files, oldDisks))
	} else {
		err = s.Start(ctx)
	}
	d.measured.Startup = s.Took
	if d.started != nil && !d.trial.isVirtual() { // This reads the executables, so it comes before the load.
		err = cmp.Or(err, d.started(d.programs.Software()))
	}
	if errors.Is(err, starting.ErrNotReady) {
		d.saveStacks(ctx)
	}
	if _, stormed := exits.StormOf(ctx); err != nil && !stormed { // A storm is a violation even at the start.
		return d.trial.checkPorts(ctx, exits.WhyNot(ctx, err))
	}
	return d.trial.checkLinks(ctx, d.members)
}

func (d *deployment) newStarter(waiting *starting.Wait) *starting.Starter {
	t, traits := d.trial, caller.TraitsOf(&d.trial.Target)
	s := &starting.Starter{
		Name: t.Target.String(), Stages: t.layout.stages, Ports: t.Target.Ports, LeaderOnly: t.Target.LeaderOnly,
		Prepare: t.Target.Prepare, PreparesFirst: traits.PrepareChecksReadiness, Fits: d.clients.fits, HarmsDisks: t.harmsDisks,
		Dir: t.Dir, Files: d.files, Temporary: t.args.Temporary, Limits: d.waits.Planned, Progress: t.Progress,
		ListenAdvice: func(port string) string { return listenAdvice(traits.OfSystem, d.programs.Embedded(), port) },
		Members:      d.members, Programs: d.programs, Watch: d.watch, Guard: d.guard, Waiting: waiting,
	}
	if !t.isShared() {
		s.Bootstrap = t.Target.Bootstrap
	}
	for i, role := range t.Target.Roles {
		if role.Health != nil {
			stage := t.layout.stages[i]
			s.Health = append(s.Health, starting.HealthCheck{What: stage.What, Nodes: stage.Nodes, Check: role.healthCheck(d.guard)})
		}
	}
	return s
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

// saveStacks saves the stack traces of real nodes that seem to hang. It may end their processes. A simulated node's come
// from a replay instead.
func (d *deployment) saveStacks(ctx context.Context) evidence.Stacks {
	ownsRealNodes := !d.trial.isVirtual() && !d.trial.isShared()
	if !ownsRealNodes || ctx.Err() != nil {
		return nil
	}
	d.watch.End()
	return evidence.SaveStacks(ctx, d.members, filepath.Join(d.files, history.LogsDir))
}

// useSupervisor puts the supervisor between the trial and the world's cluster.
func (d *deployment) useSupervisor(s *supervise.Cluster) {
	s.Cluster, s.Starter = d.members.Cluster, d.members.Cluster
	if d.sampler != nil {
		s.Starter = d.sampler.Notify(s.Starter)
	}
	s.Failed = func(node cluster.Node, err error) { d.watch.Lost(node, "could not be restarted: "+err.Error()) }
	d.members.Cluster = s
}
