package raft

import (
	"flag"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// Each seed chooses its own faults, cluster size and load.
func TestHunt(t *testing.T) {
	rashomontest.Hunt(t, harness.Trial{Target: Target(false), Seed: 1}, options())
}

// options are defaults, which flags such as -rashomon.seeds override.
func options() rashomontest.HuntOptions {
	return rashomontest.HuntOptions{Seeds: 10, Parallel: flag.Lookup("test.parallel").Value.(flag.Getter).Get().(int)}
}
