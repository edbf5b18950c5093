// Package programs installs and builds what the nodes of a trial run, and remembers which software that was.
package programs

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
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/versions"
)

// Programs are those of one cluster.
type Programs struct {
	// Of and Installer are the target's Program and Install. BuildsClients means that the clients need the latter too.
	Of            func(cluster.Place) cluster.Program
	Installer     func(ctx context.Context, world string, progress func(step string)) error
	BuildsClients bool
	// ArgsAt returns the arguments with which this very binary runs a node that is a Go function.
	ArgsAt   func(cluster.Place) []string
	Settings map[string]string
	Versions *versions.Versions // nil if the target has no upgrade

	World           string
	Virtual, Shared bool
	Aside           func(func(context.Context)) // calls a function in real time
	Guard           *guard.Guard
	Redactor        *evidence.Redactor
	// The caller sets these before the world asks for a program.
	Members    *membership.Cluster
	Supervisor *supervise.Cluster

	place    atomic.Pointer[cluster.Place] // of the node that was last started
	traced   atomic.Bool                   // whether a node is an executable or an image in the simulation
	embedded atomic.Bool                   // whether a node is a Program.Main

	mu         sync.Mutex
	byNode     map[cluster.Node]placedProgram // of the nodes whose programs are Go packages
	paths      []string                       // of the nodes' executables; found has the first identified of them
	identified int
	found      []history.Software
}

// LastPlace returns the place of the node that was last started, or nil.
func (p *Programs) LastPlace() *cluster.Place { return p.place.Load() }

// Traced reports whether a node is an executable or an image in the simulation, which makes each system call expensive.
func (p *Programs) Traced() bool { return p.traced.Load() }

// Embedded reports whether a node is a Program.Main.
func (p *Programs) Embedded() bool { return p.embedded.Load() }

// Program implements cluster.Spec.Program. If the target's Program panics, the result has a path that
// does not exist, because an empty path would mean this binary.
func (p *Programs) Program(place cluster.Place) (program cluster.Program) {
	var err error
	defer func() {
		if err != nil {
			program = cluster.Program{Path: err.Error()}
		}
	}()
	defer p.Guard.Recover("the target's Program", &err)
	place.Members, place.Settings = p.Members.FoundBy(place.Node), maps.Clone(p.Settings)
	program = p.Versions.ProgramAt(p.Of, place)
	p.place.Store(&place)
	if p.Virtual && nodekind.Of(program) == nodekind.Traced {
		p.traced.Store(true)
	}
	if nodekind.Of(program) == nodekind.Main {
		p.embedded.Store(true)
	}
	p.Supervisor.Configure(place.Node, program)
	p.note(place, program)
	p.noteSoftware(program)
	p.Redactor.AddNode(place, program)
	if nodekind.Of(program).IsFunction() && program.Path == "" && program.Args == nil && program.Container.Image == "" {
		if !p.Virtual { // the node is another process of this binary
			program.Args = p.ArgsAt(place)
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

// Install calls the target's Install. If that builds the clients, it runs in real
// time and also for an attached cluster.
func (p *Programs) Install(ctx context.Context, progress func(string)) (err error) {
	switch {
	case p.Installer == nil:
	case p.BuildsClients:
		p.Aside(func(ctx context.Context) { err = p.Installer(ctx, p.World, progress) })
	case !p.Shared:
		err = p.Guard.Do(ctx, "the target's Install", func(ctx context.Context) error { return p.Installer(ctx, p.World, progress) })
	}
	return err
}

type placedProgram struct {
	place   cluster.Place
	program cluster.Program
}

func (p *Programs) note(place cluster.Place, program cluster.Program) {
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

// BuildPackages builds the packages that the world has asked about, and their upgrades, so that no
// start has to wait for the compiler.
func (p *Programs) BuildPackages(progress func(string)) (err error) {
	p.mu.Lock()
	byNode := maps.Clone(p.byNode)
	p.mu.Unlock()
	var programs []cluster.Program
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		programs = append(programs, byNode[node].program)
		if p.Versions != nil {
			next, err := cluster.Spec{Program: p.Versions.Upgraded}.ProgramAt(byNode[node].place)
			if err != nil {
				return err
			}
			programs = append(programs, next)
		}
	}
	if len(programs) > 0 && p.World != worldrules.Docker { // which builds them for its containers
		p.Aside(func(ctx context.Context) {
			for _, program := range programs {
				if program.Package == "" { // an upgrade to an executable
					continue
				}
				var executable string
				if executable, err = gobuild.Executable(ctx, program, p.Virtual, progress); err != nil {
					return
				}
				p.notePackage(program.Package, executable)
			}
		})
	}
	return err
}
