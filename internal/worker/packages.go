package worker

import (
	"context"
	"io"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// BuildPackages builds the Go packages that the trial's nodes and clients need in its world. Workers
// that start afterwards use the same binaries.
func BuildPackages(ctx context.Context, trial harness.Trial, progress io.Writer) error {
	target := trial.Target
	report := func(step string) { oneline.Fprintf(progress, "%s: %s\n", target, step) }
	switch _, attached := trial.World.(worlds.Standing); {
	case trial.World.Name() == worldrules.Docker: // The first worker builds the packages and probes the engine for all.
		_ = gobuild.Share() // A worker that needs the cache reports why it cannot be opened.
	case !attached:
		if err := gobuild.All(ctx, programs.Packages(trial, trial.World.Name()), IsVirtual(trial.World), report); err != nil {
			return err
		}
	}
	if caller.TraitsOf(&target).InstallBuildsClients && target.Install != nil {
		return target.Install(ctx, trial.World.Name(), report)
	}
	return nil
}
