package hunting

import (
	"flag"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/world/worldrules"
)

func TestWorldFlag(t *testing.T) {
	t.Cleanup(func() { testFlags.simulate = false })
	if flag.Set("rashomon.world", "docker") == nil {
		t.Error("another world than sim was accepted")
	}
	if err := flag.Set("rashomon.world", "sim"); err != nil {
		t.Fatal(err)
	}
	if world := newCheckCall(t, HuntTrial, harness.Trial{World: process.World()}, Options{}).trial.World; world.Name() != "sim" {
		t.Errorf("the world is %s", world.Name())
	}
}

func TestSimulatedFailureOfAProgramIsReplayedInTheSimulation(t *testing.T) {
	if worldrules.Host != (worldrules.Platform{OS: "linux", Arch: "amd64"}) {
		t.Skip("only linux/amd64 simulates programs")
	}
	for _, test := range []struct {
		program     cluster.Program
		saved, want string
	}{
		{cluster.Program{Path: "store"}, "sim", "sim"},
		{cluster.Program{Path: "store"}, "", "process"},
		{cluster.Program{Package: "./store"}, "sim", "process"}, // The test has chosen that world.
	} {
		target := harness.Target{Program: func(cluster.Place) cluster.Program { return test.program }}
		c := &checkCall{t: t, trial: harness.Trial{World: process.World(), Target: target}}
		if got := c.callFor(spec.Trial{World: test.saved}).trial.World.Name(); got != test.want {
			t.Errorf("%+v: replayed in %s", test, got)
		}
	}
}
