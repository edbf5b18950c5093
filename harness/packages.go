package harness

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/gobuild"
)

// install calls the target's Install. That of a target file builds its clients, which takes real
// time, and which an attached cluster needs too.
func (r *run) install(ctx context.Context, progress func(string)) (err error) {
	switch {
	case r.Target.Install == nil:
	case r.Target.File != "":
		r.aside(func(ctx context.Context) { err = r.Target.Install(ctx, r.World.Name(), progress) })
	case !r.isShared():
		err = r.guard.Do(ctx, "the target's Install", func(ctx context.Context) error { return r.Target.Install(ctx, r.World.Name(), progress) })
	}
	return err
}

// nodePackages records the nodes whose programs are Go packages.
type nodePackages struct {
	mu     sync.Mutex
	byNode map[cluster.Node]placedProgram
}

type placedProgram struct {
	place   cluster.Place
	program cluster.Program
}

func (n *nodePackages) note(place cluster.Place, program cluster.Program) {
	if program.Package == "" {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.byNode == nil {
		n.byNode = map[cluster.Node]placedProgram{}
	}
	n.byNode[place.Node] = placedProgram{place, program}
}

// buildPackages builds the packages that the world has asked about, and their upgrades, so that no
// start has to wait for the compiler.
func (r *run) buildPackages(progress func(string)) (err error) {
	r.packages.mu.Lock()
	byNode := maps.Clone(r.packages.byNode)
	r.packages.mu.Unlock()
	var programs []cluster.Program
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		programs = append(programs, byNode[node].program)
		if upgrade := r.Target.Upgrade; upgrade != nil {
			next, err := cluster.Spec{Program: upgrade.Program}.ProgramAt(byNode[node].place)
			if err != nil {
				return err
			}
			programs = append(programs, next)
		}
	}
	if len(programs) > 0 {
		_, virtual := r.World.(cluster.Virtual)
		r.aside(func(ctx context.Context) { err = gobuild.All(ctx, programs, virtual, progress) })
	}
	return err
}
