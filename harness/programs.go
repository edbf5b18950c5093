package harness

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/evidence"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/supervise"
	"github.com/rashomon-io/rashomon/internal/base/testflags"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/node/nodekind"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

// programs installs and builds what the nodes run.
type programs struct {
	trial      *trialPlan
	guard      *guard.Guard
	aside      func(func(context.Context)) // calls a function in real time
	members    *membership.Cluster
	supervisor *supervise.Cluster
	versions   *Versions
	redactor   *evidence.Redactor
	place      atomic.Pointer[cluster.Place] // of the node that was last started
	traced     atomic.Bool                   // whether a node is an executable or an image in the simulation
	embedded   atomic.Bool                   // whether a node is a Program.Main

	mu         sync.Mutex
	byNode     map[cluster.Node]placedProgram // of the nodes whose programs are Go packages
	paths      []string                       // of the nodes' executables; found has the first identified of them
	identified int
	found      []history.Software
}

// program implements cluster.Spec.Program. If the target's Program panics, the result has a path that
// does not exist, because an empty path would mean this binary.
func (p *programs) program(place cluster.Place) (program cluster.Program) {
	var err error
	defer func() {
		if err != nil {
			program = cluster.Program{Path: err.Error()}
		}
	}()
	defer p.guard.Recover("the target's Program", &err)
	place.Members, place.Settings = p.members.FoundBy(place.Node), maps.Clone(p.trial.Settings)
	program = p.versions.program(p.trial.Target, place)
	p.place.Store(&place)
	if p.trial.isVirtual() && nodekind.Of(program) == nodekind.Traced {
		p.traced.Store(true)
	}
	if nodekind.Of(program) == nodekind.Main {
		p.embedded.Store(true)
	}
	p.supervisor.Configure(place.Node, program)
	p.note(place, program)
	p.noteSoftware(program)
	p.redactor.AddNode(place, program)
	if nodekind.Of(program).IsFunction() && program.Path == "" && program.Args == nil && program.Container.Image == "" {
		if !p.trial.isVirtual() { // the node is another process of this binary
			program.Args = p.trial.Target.runs(place)
			program.Env = slices.Concat(program.Env, testflags.Environ())
		}
	}
	if run := program.Run; run != nil && (place.Members != nil || place.Settings != nil) {
		program.Run = func(ctx context.Context, e cluster.Env) error {
			e.Place.Members, e.Place.Settings = place.Members, place.Settings
			return run(ctx, e)
		}
	}
	if main := program.Main; main != nil {
		program.Main = func(cluster.Place) error { return main(place) } // with Members and Settings
	}
	return program
}

// install calls the target's Install. If that builds the clients, it runs in real
// time and also for an attached cluster.
func (p *programs) install(ctx context.Context, progress func(string)) (err error) {
	switch {
	case p.trial.Target.Install == nil:
	case caller.TraitsOf(&p.trial.Target).InstallBuildsClients:
		p.aside(func(ctx context.Context) { err = p.trial.Target.Install(ctx, p.trial.World.Name(), progress) })
	case !p.trial.isShared():
		err = p.guard.Do(ctx, "the target's Install", func(ctx context.Context) error { return p.trial.Target.Install(ctx, p.trial.World.Name(), progress) })
	}
	return err
}

type placedProgram struct {
	place   cluster.Place
	program cluster.Program
}

func (p *programs) note(place cluster.Place, program cluster.Program) {
	if program.Package == "" {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byNode == nil {
		p.byNode = map[cluster.Node]placedProgram{}
	}
	p.byNode[place.Node] = placedProgram{place, program}
}

// buildPackages builds the packages that the world has asked about, and their upgrades, so that no
// start has to wait for the compiler.
func (p *programs) buildPackages(progress func(string)) (err error) {
	p.mu.Lock()
	byNode := maps.Clone(p.byNode)
	p.mu.Unlock()
	var programs []cluster.Program
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		programs = append(programs, byNode[node].program)
		if upgrade := p.trial.Target.Upgrade; upgrade != nil {
			next, err := cluster.Spec{Program: upgrade.Program}.ProgramAt(byNode[node].place)
			if err != nil {
				return err
			}
			programs = append(programs, next)
		}
	}
	if len(programs) > 0 && p.trial.World.Name() != worldrules.Docker { // which builds them for its containers
		p.aside(func(ctx context.Context) {
			for _, program := range programs {
				if program.Package == "" { // an upgrade to an executable
					continue
				}
				var executable string
				if executable, err = gobuild.Executable(ctx, program, p.trial.isVirtual(), progress); err != nil {
					return
				}
				p.notePackage(program.Package, executable)
			}
		})
	}
	return err
}
