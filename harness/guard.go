package harness

import (
	"context"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/guard"
	"github.com/rashomon-io/rashomon/internal/testflags"
)

// program is the target's. One that panics gets a path at which there is nothing, as
// no path would mean this very binary.
func (r *run) program(place cluster.Place) (program cluster.Program) {
	var err error
	defer func() {
		if err != nil {
			program = cluster.Program{Path: err.Error()}
		}
	}()
	defer r.guard.Recover("the target's Program", &err)
	place.Members, place.Settings = r.members.FoundBy(place.Node), maps.Clone(r.Settings)
	program = r.versions.program(r.Target, place)
	r.packages.note(place, program)
	if program.IsFunction() && program.Path == "" && program.Package == "" && program.Args == nil && program.Container.Image == "" && program.Image == "" { //nolint:staticcheck // The deprecated field still selects an image.
		if _, virtual := r.World.(cluster.Virtual); !virtual { // the node is another process of this binary
			program.Args = r.Target.runs(place)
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

// newGuard returns a guard for calls of the trial's target, workload and nemesis. The caller may replace its Fail.
func (t *Trial) newGuard() *guard.Guard {
	return &guard.Guard{Fail: func(error) {}, Describe: t.Target.describeCall, Logf: t.tell}
}
