package reported

import (
	"flag"
	"path/filepath"
	"testing"

	"github.com/rashomon-io/rashomon/benchmarks/internal/hunts"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

var replaySeeds = flag.Int("replay-seeds", 100, "number of seeds that TestReplaysAreExact replays for each server")

// Each seed of a default hunt must have the same history and events when its run is replayed.
func TestReplaysAreExact(t *testing.T) {
	testtier.Nightly(t, "runs every seed of four hunts twice")
	binary := command(t)
	targets := map[string]string{"raft": "raft"}
	for _, service := range services {
		targets[service] = absolute(t, filepath.Join(service, "target.yaml"))
	}
	for name, target := range targets {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			replayed, difference := hunts.Hunt{Binary: binary, Target: target, Seed: 1}.Replay(t, *replaySeeds)
			if replayed != *replaySeeds || difference != "" {
				t.Errorf("replayed %d of %d seeds, with the difference %q", replayed, *replaySeeds, difference)
			}
		})
	}
}
