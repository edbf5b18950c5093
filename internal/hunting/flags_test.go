package hunting

import (
	"flag"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// namespaces stands in for the netns world, whose modules our users would have to download if this test imported it.
type namespaces struct{ cluster.World }

func (namespaces) Name() string { return worldrules.Netns }

func linkNamespaces() {
	worldrules.Link(worldrules.Netns, func() cluster.World { return namespaces{process.World()} })
}

func setWorld(t *testing.T, name string) {
	t.Helper()
	t.Cleanup(func() { testFlags.world = "" })
	if err := flag.Set("rashomon.world", name); err != nil {
		t.Fatal(err)
	}
}

func callOf(t *testing.T, own cluster.World, program cluster.Program) *checkCall {
	target := harness.Target{Name: "store", Program: func(cluster.Place) cluster.Program { return program }}
	return newCheckCall(t, ForHunt, harness.Trial{World: own, Target: target}, Options{})
}

func TestWorldFlag(t *testing.T) {
	linkNamespaces()
	if flag.Set("rashomon.world", "dokcer") == nil {
		t.Error("an unknown world was accepted")
	}
	for _, name := range []string{"sim", "process", "netns"} {
		if name == "netns" && worldrules.Host.OS != "linux" {
			continue
		}
		setWorld(t, name)
		for _, own := range []cluster.World{sim.World(), process.World(), worldrules.Linked(worldrules.Netns)} {
			if got := callOf(t, own, cluster.Program{Path: "store"}).trial.World.Name(); got != name {
				t.Errorf("-rashomon.world %s moved a trial from %s to %s", name, own.Name(), got)
			}
		}
	}
}

func TestWorldFlagSaysHowToGetAMissingWorld(t *testing.T) {
	linkNamespaces()
	_, err := callOf(t, process.World(), cluster.Program{Path: "store"}).in("kubernetes")
	if err == nil || !strings.Contains(err.Error(), "netns; call kubernetes.Main") {
		t.Errorf("got %v", err)
	}
}

func TestWorldFlagSkipsFailuresOfOtherWorlds(t *testing.T) {
	for _, test := range []struct {
		own               cluster.World
		flag, saved, want string
	}{
		{process.World(), "sim", "", "real time"},
		{process.World(), "sim", "sim", ""},
		{process.World(), "process", "", ""},
		{process.World(), "process", "sim", "the sim world"},
		{sim.World(), "process", "", "the sim world"},
		{sim.World(), "process", "process", ""},
	} {
		setWorld(t, test.flag)
		if got := callOf(t, test.own, cluster.Program{Path: "store"}).excludedWorld(spec.Trial{World: test.saved}); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestFailureUnderTheWorldFlagIsReplayedInThatWorld(t *testing.T) {
	c := callOf(t, sim.World(), cluster.Program{Package: "./store"})
	if got := c.callFor(spec.Trial{World: "process"}).trial.World.Name(); got != "process" {
		t.Errorf("replayed in %s", got)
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
