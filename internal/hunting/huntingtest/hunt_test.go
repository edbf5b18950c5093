// Package huntingtest runs hunts on the built-in targets. Nothing imports it, so users do not
// download what those targets need.
package huntingtest

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/hunting"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/targets/paxos"
	"github.com/rashomon-io/rashomon/targets/raft"
)

var catalog = spec.Catalog{
	Program: "mine",
	Target: func(name string) (harness.Target, error) {
		if name == "paxos" { // the correct system, because hashicorp/raft has bugs
			return paxos.Target(paxos.Options{}), nil
		}
		_, text, _ := strings.Cut(name, ":")
		options, err := raft.ParseOptions(text)
		return raft.Target(options), err
	},
}

func TestMain(m *testing.M) {
	worker.Main(catalog.Resolve)
	os.Exit(m.Run())
}

func small(target string) spec.Trial {
	return spec.Trial{Target: target, Workload: "register", Nemesis: "none", Nodes: 3, Rate: 150, Duration: time.Second, Seed: 1}
}

func TestRunStopsAtAPlantedBug(t *testing.T) {
	result, err := hunting.Run(t.Context(), small("raft:bug=blind-cas"), hunting.Options{Catalog: catalog, Dir: t.TempDir(), Parallel: 1})
	if err != nil || result.Conformance() != checker.NotAsClaimed || result.Trials == hunting.DefaultSeeds {
		t.Fatalf("%v\n%s", err, result.Summary())
	}
	found := result.Findings[0]
	if found.Trial.World != "sim" || found.Command != found.Trial.Command("mine") {
		t.Errorf("the command %q does not describe %+v", found.Command, found.Trial)
	}
}

func TestRunPassesACorrectSystem(t *testing.T) {
	testtier.Full(t, "simulates trials")
	result, err := hunting.Run(t.Context(), small("paxos"), hunting.Options{Catalog: catalog, Dir: t.TempDir(), Seeds: 2})
	if err != nil || result.Conformance() != checker.AsClaimed || result.Trials != 2 {
		t.Errorf("%v\n%s", err, result.Summary())
	}
}

func TestADefaultCheckWithEpisodesHasFewerSeeds(t *testing.T) {
	testtier.Nightly(t, "runs two default hunts")
	trial := harness.Trial{Target: paxos.Target(paxos.Options{}), Seed: 1}
	if result := hunting.Check(t, hunting.ForHunt, trial, hunting.Options{Dir: t.TempDir()}); result.Trials != 50 {
		t.Errorf("a hunt with episodes ran %d trials, want 50", result.Trials)
	}
	trial.Duration, trial.Rate = 2*time.Second, 30
	if result := hunting.Check(t, hunting.ForHunt, trial, hunting.Options{Dir: t.TempDir()}); result.Trials != 100 {
		t.Errorf("a hunt with a fixed duration ran %d trials, want 100", result.Trials)
	}
}

func TestAnInterruptedRunIsNoPass(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	result, err := hunting.Run(ctx, small("paxos"), hunting.Options{Catalog: catalog, Dir: t.TempDir()})
	if err == nil && result.Conformance() != checker.Undecided {
		t.Error(result.Summary())
	}
}

func TestRunRejectsInvalidOptions(t *testing.T) {
	for field, options := range map[string]hunting.Options{"Seeds": {Seeds: -1}, "Parallel": {Parallel: hunting.MaxParallel + 1}, "For": {For: -1}, "Explain": {Explain: -1}} {
		options.Catalog = catalog
		if _, err := hunting.Run(t.Context(), small("paxos"), options); err == nil || !strings.Contains(err.Error(), field) {
			t.Errorf("%s: got %v", field, err)
		}
	}
}
