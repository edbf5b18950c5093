package main

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

// TestHunt fails only under go test -race.
func TestHunt(t *testing.T) {
	target, err := fromfile.Target("careless.yaml:mistake=race")
	if err != nil {
		t.Fatal(err)
	}
	faults, err := nemesis.Parse("partition,pause", 0)
	if err != nil {
		t.Fatal(err)
	}
	trial := harness.Trial{Target: target, Nemesis: faults, Seed: 1, Nodes: 3, Duration: 2 * time.Second, Rate: 20}
	trial.Dir = t.TempDir()
	rashomontest.Hunt(t, trial, rashomontest.HuntOptions{Seeds: 20})
}
